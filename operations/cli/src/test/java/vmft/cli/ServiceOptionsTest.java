package vmft.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Wrong input is refused before anything is fetched or built. */
class ServiceOptionsTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          run shop --package python3                          | needs a command
          run --package python3 -- true                       | needs a command
          run ./shop --package python3 -- true                | expected a name
          run shop --package python3 python3 app.py           | unexpected argument 'python3'
          run shop --env KEY=hush hush --package sl -- true   | put a value with blanks in quotes
          run shop --envv=KEY=hush -- true                    | unknown option '--envv'. Did you mean --env?
          run shop --copy src:/s --env hush-hush -- true        | --env: expected KEY=VALUE
          run shop --copy src:/s --env-file missing.env -- true            | cannot read missing.env: there is no such file
          run shop --copy missing:/shop -- true               | there is no file or folder
          run shop --copy src -- true                         | expected FROM:TO
          run shop --copy src:/ -- true                       | nothing can be mounted at /
          run shop --copy src:/data --volume /data:1G -- true | already the place
          run shop --memory 64 -- true                        | needs 192 to 4096 MiB, or up to 65536 on amd64, not 64
          run shop --container ./none --package python3       | choose one of --container and --package
          run shop --file missing.yaml                        | cannot read missing.yaml
          run shop --file missing.yaml --publish 80:80        | --publish cannot be combined with --file
          run shop --file missing.yaml -- true                | a command cannot be combined with --file
          run shop --kernel pom.xml -- true                   | --kernel cannot be combined with a service
          run shop --env KEY=hush -- true | One option alone changes a machine that runs
          run shop --arch riscv64 --copy /bin:/b -- /b/true | is built for amd64, and the machine needs linux/riscv64
          up shop --change-arch --package sl -- true | --change-arch needs --arch
          run shop --copy .:/s -- /s/pom.xml | is not executable
          run hello --volume /data:1G                         | --volume needs a service
          image hello -- true                                 | the name hello is taken
          run shop --container ./none --profile tools         | --profile needs a Compose file
          run shop --file pom.xml --env-file missing.env      | cannot read missing.env
          run shop --copy src:/s --sysctl swappiness -- true  | --sysctl: expected NAME=VALUE
          run hello --publish 8000-8002:80                    | two rising ranges of the same length
          config shop --package sl --volume /:1G -- true      | name a folder
          config shop --package sl --kernel pom.xml -- true   | --kernel cannot be combined with a service
          config --file missing.yaml                          | cannot read missing.yaml
          cp pom.xml other                                    | expected one NAME:PATH
          cp missing shop:/data                               | there is no file or folder missing
          cp shop:/data missing/data                          | there is no folder
          exec shop --machine --user root -- true             | --machine cannot be combined
          """)
  void mistakeGetsOneLineWithoutSecrets(String line, String expected) {
    String[] arguments = line.split(" ", -1);
    StringWriter err = new StringWriter();
    assertThat(Main.commandLineFor(arguments).setErr(new PrintWriter(err)).execute(arguments))
        .isEqualTo(ExitStatus.USAGE.code());
    assertThat(err.toString()).contains(expected).hasLineCount(1).doesNotContain("hush");
  }
}
