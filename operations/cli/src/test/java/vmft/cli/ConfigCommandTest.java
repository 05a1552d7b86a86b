package vmft.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** None of these images and packages exists, so a fetch or a build would fail. */
class ConfigCommandTest {
  @TempDir private Path folder;

  @Test
  void showsAComposeFileWithoutItsSecrets() throws IOException {
    Files.writeString(folder.resolve(".env"), "WORD='hush hush'\nTAG=8\n");
    Files.writeString(folder.resolve("Dockerfile"), "FROM scratch\n");
    Path file =
        Files.writeString(
            folder.resolve("compose.yaml"),
            """
            services:
              db:
                image: ./none:${TAG}
                command: serve --word ${WORD} --root hush-root
                environment: {ROOT_PASSWORD: hush-root, PLAIN: hush}
                healthcheck: {test: "ping $WORD", interval: 5s}
                post_start: [{command: [greet, $WORD], environment: [OTHER=hush]}]
                secrets: [word]
                volumes: [data:/data]
              web:
                build: {context: ., args: [ARGUMENT=hush]}
                ports: ["0.0.0.0:8000-8001:80-81"]
                depends_on: {db: {condition: service_healthy}}
            volumes: {data: }
            secrets: {word: {environment: WORD}}
            """);

    String shown = config("--file " + file);

    assertThat(shown).doesNotContain("hush").containsPattern("architecture: amd64, \\w+");
    assertThat(shown.lines())
        .containsSubsequence(
            "memory: 768 MiB",
            "publish: 0.0.0.0:8000-8001:8000-8001/tcp",
            "volume: /volume:4G",
            "service db:",
            "  image: ./none:8",
            "  command: [\"serve\",\"--word\",\"${WORD}\",\"--root\",\"${ROOT_PASSWORD}\"]",
            "  variables: PLAIN, ROOT_PASSWORD",
            "  mount: /data is the volume data",
            "  health check: [\"/bin/sh\",\"-c\",\"ping ${WORD}\"]",
            "  health interval: 5 s",
            "service web:",
            "  build: " + folder,
            "  port: 8001 to 81/tcp",
            "  waits for: db, until healthy");
  }

  @Test
  void showsTheOptionsOfUp() {
    assertThat(
            config(
                    "config-test --arch amd64 --package none -m 1G --publish 0.0.0.0:30000-30002:30000-30002 --durable"
                        + " --sysctl vm.overcommit_memory=0 --env WORD=hush --user anna -- serve café")
                .lines())
        .containsExactly(
            "name: config-test",
            "architecture: amd64, as --arch says",
            "durable: yes",
            "memory: 1024 MiB",
            "publish: 0.0.0.0:30000-30002:30000-30002/tcp",
            "volume: /volume:4G",
            "sysctl: vm.max_map_count=1048576, vm.overcommit_memory=0",
            "service main:",
            "  packages: none",
            "  command: [\"serve\",\"café\"]",
            "  variables: WORD",
            "  user: anna",
            "  init: yes");
  }

  @Test
  void showsAGuestWithoutServices() {
    assertThat(config("kv --arch amd64 --smp 1"))
        .contains("kv-amd64", "architecture: amd64, as its guest is\n", "smp: 1\n");
  }

  private static String config(String line) {
    String[] arguments = ("config " + line).split(" ", -1);
    StringWriter text = new StringWriter();
    PrintWriter both = new PrintWriter(text);
    int code = Main.commandLineFor(arguments).setOut(both).setErr(both).execute(arguments);
    assertThat(code).as(text.toString()).isZero();
    return text.toString();
  }
}
