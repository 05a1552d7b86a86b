package vmft.service.guest;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs {@code guest-images/runtime/data} on this host. A mount needs root, so a copy stands for an
 * overlay, and a file with the text {@code deleted} for its mark. {@code ServicesTest} has real
 * ones.
 */
@Tag("slow")
final class DataScriptTest {
  private static final String PRELUDE =
      """
      . "$0/container"
      . "$0/data"
      storage=$PWD/volume scratch=$PWD/run services=app
      mkdir -p volume run empty
      step() { steps=$((steps + 1)); [ "$steps" != "${cut-}" ] || { echo CUT; exit; }; }
      sync() { step; }
      mv() { step; command mv "$@"; }
      find() { if [ "$2 $3" = '-type c' ]; then unmark "$1"; else command find "$@"; fi; }
      unmark() { grep -rlx deleted "$1" | xargs -r rm; }
      stack() { rm -rf "$3" && cp -a "$2" "$3" && cp -a "$1/." "$3" && unmark "$3"; }
      unstack() { rm -r "$1"; }
      add_mount() { echo "mount $1 $3 ${2#"$PWD"/}"; }
      add_view() { add_mount "$1" "$2" ro; }
      put() { mkdir -p "$(dirname "$1")" && echo "$2" >"$1"; }
      # use ro|rw PATH OVERLAY...
      use() {
        local access=$1 path=$2
        shift 2
        if [ -e "host/$path" ]; then set -- "$PWD/host/$path" present "$@"; else set -- "$PWD/empty" missing "$@"; fi
        import "project/$path" "./$path" "$access" "$@"
      }
      boot() { eval "import_all() { $1; }"; import_data; [ -z "$data_problem" ] || echo "PROBLEM $data_problem"; }
      show() { (cd volume/files/project && grep -r '' . | sort | xargs); }
      """;

  private static final String OLD =
      """
      put host/data/kept old; put host/data/changed old; put host/data/gone old; put host/data/db/.kept old
      old=volume/copies/file%data/files/content
      put $old/changed new; put $old/gone deleted; put $old/db/added new
      """;
  private static final String USE_OLD =
      "boot 'use rw data/db file%data/files/content/db && use rw data file%data/files/content'\n";
  private static final String MIGRATED =
      "./data/changed:new ./data/db/.kept:old ./data/db/added:new ./data/kept:old";

  @TempDir Path folder;

  private String shell(String script) throws Exception {
    Process shell =
        new ProcessBuilder(
                "sh",
                "-c",
                PRELUDE + script,
                Path.of("../../guest-images/runtime").toAbsolutePath().toString())
            .directory(folder.toFile())
            .redirectErrorStream(true)
            .start();
    String output = new String(shell.getInputStream().readAllBytes(), UTF_8);
    assertThat(output).doesNotContain("PROBLEM");
    return output;
  }

  private String files() throws Exception {
    return shell("show").strip();
  }

  @Test
  void folderIsImportedOnceWhateverBecomesOfTheHosts() throws Exception {
    assertThat(shell("put host/data/a 1; put host/data/b 1; boot 'use rw data'"))
        .contains("imported ./data");
    shell("rm volume/files/project/data/b; put volume/files/project/data/c 1");

    assertThat(shell("put host/data/a 2; put host/data/d 2; boot 'use rw data'")).isEmpty();
    assertThat(shell("rm -r host/data; boot 'use rw data'")).isEmpty();
    assertThat(files()).isEqualTo("./data/a:1 ./data/c:1");
  }

  @Test
  void newFolderAroundDataGetsTheRest() throws Exception {
    shell(
        "put host/data/db/a 1; put host/data/b 1; boot 'use rw data/db'; rm volume/files/project/data/db/a");
    shell("put volume/files/project/data/db/order 1; boot 'use rw data'");

    assertThat(files()).isEqualTo("./data/b:1 ./data/db/order:1");
  }

  @Test
  void readOnlyFolderShowsTheDataInsideIt() throws Exception {
    assertThat(
            shell(
                "put host/data/db/a 1; boot 'use rw data/db && use ro data'; bound /all ro project/data $PWD/host/data"))
        .endsWith("mount /all/db ro volume/files/project/data/db\nmount /all ro host/data\n");
    assertThat(
            shell(
                "rm -r host/data/db; boot 'use ro data'; bound /all ro project/data $PWD/host/data; ls run/*.view"))
        .contains("mount /all/db ro volume/files/project/data/db\n")
        .endsWith(".view\ndb\n");
  }

  @Test
  void dataStaysWhenItsMountBecomesReadOnlyUntilItIsRenamed() throws Exception {
    String readOnly = "boot 'use ro site'; bound /a ro project/site $PWD/host/site";
    shell("put host/site/a 1; boot 'use rw site'");

    assertThat(shell(readOnly)).contains("does not follow the host", "volume/files/project/site\n");
    assertThat(shell("boot true")).contains("no service mounts the data in");
    assertThat(shell("mv volume/files/project/site volume/aside; " + readOnly))
        .isEqualTo("mount /a ro host/site\n");
  }

  @Test
  void singleFileFollowsTheHostUntilAServiceChangesIt() throws Exception {
    shell("put host/a.conf 1; boot 'use rw a.conf'; put host/a.conf 22; boot 'use rw a.conf'");
    assertThat(files()).isEqualTo("./a.conf:22");

    assertThat(shell("put volume/files/project/a.conf own; boot 'use rw a.conf'")).isEmpty();
    assertThat(shell("put host/a.conf 55555; boot 'use rw a.conf'"))
        .contains("keeps its own ./a.conf");
    assertThat(files()).isEqualTo("./a.conf:own");
  }

  @Test
  void changedFileStaysAlthoughAPowerCutHasLostItsNewTime() throws Exception {
    shell("put host/a.db old; boot 'use rw a.db'");
    shell(
        "put volume/files/project/a.db new; touch -r host/a.db volume/files/project/a.db; boot 'use rw a.db'");

    assertThat(files()).isEqualTo("./a.db:new");
  }

  @Test
  void linkInDataDoesNotLeadOffTheVolume() throws Exception {
    shell("mkdir -p host/data outside; ln -s $PWD/outside host/data/link; boot 'use rw data'");

    assertThat(shell("boot 'use rw data/link/db'; bound /a rw project/data/link/db -"))
        .contains("mount /a rw volume/files/");
    assertThat(folder.resolve("outside")).isEmptyDirectory();
  }

  @Test
  void migrationKeepsChangedAddedAndDeletedFilesWhereverItIsCut() throws Exception {
    int cut = 1;
    while (shell("rm -rf volume host; mkdir volume\n" + OLD + "cut=" + cut + "\n" + USE_OLD)
        .contains("CUT")) {
      assertThat(shell(USE_OLD + "show"))
          .as("cut %d", cut)
          .doesNotContain("WARNING")
          .endsWith(MIGRATED + "\n");
      cut++;
    }

    assertThat(cut).isGreaterThan(10);
    assertThat(files()).isEqualTo(MIGRATED);
  }

  @Test
  void migrationOnAHostWithoutTheFolderWarnsAndIsCompletedLater() throws Exception {
    assertThat(shell(OLD + "mv host away\n" + USE_OLD))
        .contains("WARNING: ./data has only what services have written");
    Files.delete(folder.resolve("volume/files/project/data/changed"));

    assertThat(shell("mv away host\n" + USE_OLD)).isEmpty();
    assertThat(files()).isEqualTo(MIGRATED.replace("./data/changed:new ", ""));
  }

  @Test
  void missingFileIsImportedOnceTheHostHasItAndThenStays() throws Exception {
    shell(
        "boot 'use rw a.conf'; put host/a.conf 1; boot 'use rw a.conf'; rm host/a.conf; boot 'use rw a.conf'");
    assertThat(files()).isEqualTo("./a.conf:1");
  }

  @Test
  void missingFolderIsImportedLaterOnlyWhileTheMachinesIsEmpty() throws Exception {
    String both = "boot 'use rw late && use rw used'";
    shell(both + "; put volume/files/project/used/own 1; put host/late/a 1; put host/used/a 1");
    assertThat(shell(both)).contains("imported ./late", "has its own ./used");
    assertThat(files()).isEqualTo("./late/a:1 ./used/own:1");
    assertThat(shell("rm volume/files/project/*/*; " + both)).isEmpty();
  }

  @Test
  void failedImportIsRepeatedOnceTheVolumeHasMoreRoom() throws Exception {
    String script =
        """
        put host/data/a 1; free=0
        room() { echo $free; }
        cp() { echo attempt; [ $free != 0 ] && command cp "$@"; }
        import_all() { use rw data; }
        import_data; retry_import; free=9; retry_import; retry_import
        """;
    assertThat(shell(script)).startsWith("attempt\nattempt\nvmft: imported").hasLineCount(3);
    assertThat(files()).isEqualTo("./data/a:1");
  }
}
