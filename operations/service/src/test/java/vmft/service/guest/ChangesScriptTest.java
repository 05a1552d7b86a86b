package vmft.service.guest;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Path;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs {@code guest-images/runtime/changes} on this host, with real overlays and a small volume.
 */
@Tag("slow")
@EnabledOnOs(architectures = "amd64")
final class ChangesScriptTest {
  private static final String PRELUDE =
      """
      . "$0/changes"
      . "$0/container"
      mount -t tmpfs run /run && cd /run && mkdir -p volume image/tmp app/content || exit
      storage=/run/volume programs=$1 name=main title='the service' layers=/run/image
      mount -t tmpfs -o size=1m volume volume
      take_rights() { :; }
      merge_copies() { :; } # see VolumeProgramsTest
      use() { id=$1 bundle=/run/services/$1 root=/run/services/$1/root; }
      # start ID IMAGE [VERSION]
      start() {
        [ ! -d services/main ] || { mkdir services/main+ && : >services/main+/beside; }
        use "$1" && image=$2 version=${3-} && mkdir -p "$bundle" && mount_root >/dev/null && merged /app /run/app app
      }
      accept() { accept_changes && rm "$bundle/beside"; }
      remove() { use "$1" && umount "$bundle/copies/app" "$root" 2>/dev/null; release_changes; rm -r "$bundle"; }
      old=/run/services/main new=/run/services/main+
      """;

  @TempDir private static Path built;

  @BeforeAll
  static void compile() throws Exception {
    VolumeProgramsTest.compile("folders", built);
  }

  private static String shell(String script) throws Exception {
    assumeTrue(System.getProperty("user.name").equals("root"), "mounts need root");
    String runtime = Path.of("../../guest-images/runtime").toAbsolutePath().toString();
    Process shell =
        new ProcessBuilder(
                "unshare", "--mount", "sh", "-c", PRELUDE + script, runtime, built.toString())
            .redirectErrorStream(true)
            .start();
    return new String(shell.getInputStream().readAllBytes(), UTF_8);
  }

  @Test
  void containerWithFilesGetsNoSecondOneBesideIt() throws Exception {
    for (String file : new String[] {"copies/app/orders", "root/orders"}) {
      assertThat(
              shell(
                  "file=$old/%s\n".formatted(file)
                      + """
                      start main packages && head -c 600000 /dev/zero >$file
                      start main+ packages || remove main+
                      echo >>$file && wc -c <$file\
                      """))
          .contains("has written outside its volumes", "/orders)")
          .endsWith("\n600001\n");
    }
  }

  @Test
  void oldContainerCannotWriteWhatTheNewOneWouldMiss() throws Exception {
    assertThat(
            shell(
                """
                start main packages && mkdir $old/copies/app/uploads && start main+ packages
                touch $old/copies/app/late $old/root/late 2>&1 | grep -c Read-only
                accept && echo teapot >$new/copies/app/uploads/order && remove main
                ls volume/copies volume/changes/main | xargs; cat volume/copies/app/files/uploads/order\
                """))
        .isEqualTo("2\nvolume/changes/main: packages volume/copies: app\nteapot\n");
  }

  @Test
  void failedContainerKeepsItsFilesAndLetsTheOldOneWriteAgain() throws Exception {
    assertThat(
            shell(
                """
                start main packages && start main+ packages && echo new >$new/copies/app/order && remove main+
                echo old >$old/copies/app/order && cat volume/copies/app/files/order volume/copies/app+aside.*/files/order\
                """))
        .endsWith("\nold\nnew\n");
  }

  @Test
  void fullVolumeFailsTheNewContainerAndChangesNothing() throws Exception {
    assertThat(
            shell(
                """
                start main packages && mkdir $old/copies/app/__pycache__ && file=$old/copies/app/__pycache__/a.pyc
                head -c 600000 /dev/zero >$file
                start main+ packages || remove main+
                echo >>$file && ls volume/copies && wc -c <$file\
                """))
        .contains("has no room")
        .endsWith("\napp\n600001\n");
  }

  @Test
  void eachImageAndVersionFindsItsFilesAgainAndEmptyOnesGo() throws Exception {
    assertThat(
            shell(
                """
                for each in 'a 1' 'a 2' 'b 1'; do start main $each && ls $root | grep -x order; echo $each >$root/order; remove main; done
                start main c 1 && remove main && start main d 1 && prune_changes && remove main
                ls volume/changes/main | xargs
                for each in 'b 1' 'a 1' 'a 2'; do start main $each && cat $root/order; remove main; done\
                """))
        .isEqualTo("a a-2 b d\nb 1\na 1\na 2\n");
  }

  @Test
  void oldContainerOfAnotherImageWritesOnIntoItsOwnFiles() throws Exception {
    assertThat(
            shell(
                """
                start main a && start main+ b && accept && echo late >$old/root/order && remove main
                use main+ && prune_changes && cat volume/changes/main/a/files/order\
                """))
        .isEqualTo("late\n");
  }

  @Test
  void bootUndoesHalfARenameAndDeletesNoFile() throws Exception {
    assertThat(
            shell(
                """
                cd volume && mkdir -p copies/app+old/files copies/app+next/files
                echo old >copies/app+old/files/order && echo new >copies/app+next/files/order
                recover_changes >/dev/null && cat copies/app/files/order copies/app+aside.*/files/order\
                """))
        .isEqualTo("old\nnew\n");
  }
}
