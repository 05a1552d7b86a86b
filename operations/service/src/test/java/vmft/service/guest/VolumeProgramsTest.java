package vmft.service.guest;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import vmft.core.Sha256;
import vmft.service.image.FileSums;

/** Runs the runtime's programs that change the volume on this host, and lets each step fail. */
@Tag("slow")
@EnabledOnOs(architectures = "amd64")
final class VolumeProgramsTest {
  private static final String PRELUDE =
      """
      programs=$0
      history() { "$programs/history" file "$@"; }
      merge() { "$programs/merge" "$1" "$2" old new own; }
      folders() { "$programs/folders" "$PWD" "$1" "$PWD/$2" mounts; }
      put() { for each; do mkdir -p "$(dirname "${each%=*}")" && echo "${each#*=}" >"${each%=*}"; done; }
      show() { (cd own && find . -type f ! -name '.vmft-*' -exec grep -H '' {} + | sort | xargs); }
      mkdir -p old new own
      """;

  private static final String THREE_VERSIONS =
      """
      put old/same=1 old/changed=1 old/gone=1 old/edited=1 old/both=1 old/folder/gone=1 old/kind=1 old/deleted=1
      put new/same=1 new/changed=2 new/edited=1 new/both=2 new/deep/er/added=2 new/kind/now=2 new/deleted=1
      cp -a old/. own && put own/edited=mine own/both=mine own/order=mine && rm own/deleted && chmod 600 own/changed
      """;

  private static final String MERGED =
      "./both:mine ./changed:2 ./deep/er/added:2 ./edited:mine ./kind/now:2 ./order:mine ./same:1\n";

  @TempDir private static Path built;
  @TempDir private Path folder;

  @BeforeAll
  static void compile() throws Exception {
    for (String name : List.of("history", "merge", "folders")) {
      compile(name, built);
    }
  }

  static void compile(String name, Path into) throws Exception {
    String line =
        """
        from=../../guest-images/runtime/programs
        cc -Wall -Wextra -Werror -fsanitize=undefined -fsanitize-undefined-trap-on-error -I$from -I$from/../../linux/programs \\
          -o "$0" src/test/c/faults.c $from/%s.c $from/files.c $from/releases.c $from/system.c $from/text.c
        """
            .formatted(name);
    assertThat(run(new ProcessBuilder("sh", "-c", line, into.resolve(name).toString()))).isEmpty();
  }

  private static String run(ProcessBuilder command) throws Exception {
    return new String(
        command.redirectErrorStream(true).start().getInputStream().readAllBytes(), UTF_8);
  }

  private String shell(String script) throws Exception {
    return run(
        new ProcessBuilder("sh", "-c", PRELUDE + script, built.toString())
            .directory(folder.toFile()));
  }

  @Test
  void fileFollowsTheReleaseUnlessTheServiceHasChangedItsContent() throws Exception {
    assertThat(shell(THREE_VERSIONS + "merge check plain | LC_ALL=C sort | xargs; cat own/changed"))
        .isEqualTo("-/folder/gone -/gone /both\n1\n");
    assertThat(
            shell(
                "merge apply plain; show; stat -c %a own/changed; test -e own/folder || echo empty"))
        .isEqualTo("/both\n" + MERGED + "600\nempty\n");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "!"})
  void mergeLosesNothingAndEndsTheSameWhereverItIsCut(String dies) throws Exception {
    int cut = 0;
    String attempt;
    do {
      attempt =
          shell(
              "rm -rf old new own; mkdir own\n"
                  + THREE_VERSIONS
                  + "printf '%d%s' >cut; merge apply plain >/dev/null 2>&1; echo code $?; rm cut; show"
                      .formatted(++cut, dies));
      assertThat(attempt)
          .contains("./both:mine", "./edited:mine", "./order:mine")
          .containsPattern("./changed:[12] ");
      assertThat(shell("merge apply plain; show")).as("cut %d", cut).isEqualTo("/both\n" + MERGED);
    } while (!attempt.startsWith("code 0"));

    assertThat(cut).isGreaterThan(30);
  }

  @Test
  void upperLayerHidesNoNewFileThatTheServiceHasOnlyTouched() throws Exception {
    assertThat(
            shell(
                """
                put old/touched=1 old/gone=1 old/same=1 old/both=1 old/edited=1 new/touched=2 new/same=1 new/both=2 new/edited=1
                put own/touched=1 own/gone=1 own/same=1 own/both=mine own/edited=mine own/order=mine
                merge check upper; merge apply upper; show
                """))
        .isEqualTo("/both\n/both\n./both:mine ./edited:mine ./order:mine ./same:1\n");
  }

  @ParameterizedTest
  @ValueSource(strings = {"plain", "upper"})
  void rollbackKeepsWhatAServiceHasWrittenAlthoughAReleaseHasBroughtTheSame(String kind)
      throws Exception {
    assertThat(
            shell(
                """
                put old/db=seed old/code=1 new/code=2 own/code=1 own/db=orders own/upload=photo
                cp own/db own/upload new && touch -d @9 new/*
                merge apply %s && merge apply %1$s && mv new later && mv old new && mv later old
                merge return %1$s; show
                """
                    .formatted(kind)))
        .isEqualTo(
            "/db\n%s./db:orders ./upload:photo\n"
                .formatted(kind.equals("plain") ? "./code:1 " : ""));
  }

  @Test
  void sumsSaveALookAtWhatIsTheSameInBothReleases() throws Exception {
    assertThat(shell(THREE_VERSIONS + "put old/tree/same=1 new/tree/same=1 own/tree/same=1"))
        .isEmpty();
    writeSums("old");
    writeSums("new");

    assertThat(shell("put new/same=unseen new/tree/same=unseen; merge apply plain; show"))
        .isEqualTo("/both\n" + MERGED.replace("\n", " ./tree/same:1\n"));
  }

  private void writeSums(String release) throws Exception {
    Path root = folder.resolve(release);
    FileSums sums = new FileSums();
    try (Stream<Path> files = Files.walk(root)) {
      for (Path file : files.skip(1).toList()) {
        String path = "/" + root.relativize(file);
        String content = Files.isDirectory(file) ? "" : Files.readString(file);
        sums.add(path, Sha256.create().digest((path + content).getBytes(UTF_8)));
      }
    }
    Files.write(folder.resolve(release + FileSums.SUFFIX), sums.table());
  }

  @Test
  void linkOfAServiceLeadsNoFileElsewhere() throws Exception {
    assertThat(
            shell(
                """
                put old/folder/page=1 new/folder/page=2 outside/page=1; ln -s ../outside own/folder
                merge apply plain; cat outside/page
                """))
        .isEqualTo("/folder/page\n1\n");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "!"})
  void historyIsTheOldOneOrTheNewOneWhereverAChangeIsCut(String dies) throws Exception {
    for (String change : List.of("add 7 a", "works 0", "add 8 b wish", "fails 1", "return")) {
      String before = shell("history read");
      String after = shell("cp file saved 2>/dev/null; history " + change);
      assertThat(after).isNotEqualTo(before);
      for (int cut = 1; cut <= 6; cut++) {
        String script =
            "rm -f file; cp saved file 2>/dev/null; printf '%d%s' >cut; history %s >/dev/null 2>&1 && echo done; rm cut; history read";
        assertThat(shell(script.formatted(cut, dies, change)))
            .isIn(before, after, "done\n" + after);
      }
    }
    assertThat(shell("history read"))
        .isEqualTo("1 0 worked 0 5 wish\n0 7 worked a\n1 8 failed b\n");
  }

  /** The steps of a start-first update in which both containers have written, and a boot. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "copy copies/app     | app/files/__pycache__/a.pyc=cache app+next/files/order=kept",
        "accept copies/app   | app/files/a=kept app+next/files/b=kept app+old/files/c=kept",
        "aside copies/app+old | app/files/a=kept app+old/files/__pycache__/a.pyc=cache",
        "prune copies/app    | app/files/a=kept older/files/b=kept oldest/work/work/x=cache",
        "recover copies      | app+old/files/a=kept app+next/files/b=kept"
      })
  void noFileOfAServiceGoesWhereverAChangeOfFoldersIsCut(String step, String files)
      throws Exception {
    long kept = Pattern.compile("=kept").matcher(files).results().count();
    for (String dies : List.of("", "!")) {
      String attempt = "";
      for (int cut = 1; !attempt.startsWith("code 0") || cut <= 3; cut++) {
        attempt =
            shell(
                """
                rm -rf copies; mkdir copies; (cd copies && put %s)
                printf '%d%s' >cut; { folders %s; } >/dev/null 2>&1; echo code $?; rm cut
                folders recover copies >/dev/null; grep -r kept copies | wc -l; ls copies | grep -Ex 'app([+]old|[+]next)?'
                """
                    .formatted(files, cut, dies, step));
        assertThat(attempt).as("cut %d%s", cut, dies).endsWith("\n" + kept + "\napp\n");
      }
    }
  }

  @Test
  void folderThatCannotBeSearchedIsNotDeleted() throws Exception {
    assertThat(
            shell(
                """
                mkdir -p copies/app+old/files/$(printf 'deep/%.0s' $(seq 40))
                (ulimit -n 20; folders aside copies/app+old >/dev/null); ls copies
                """))
        .isEqualTo("app+aside.1\n");
  }

  @Test
  void bootTakesEachWishOnceAndOnlyForAnotherRelease() throws Exception {
    assertThat(
            shell(
                """
                choose() { history choose "$@"; printf ' '; }
                choose built.1 '' a; history add 7 a built.1 >/dev/null; history works 0 >/dev/null
                choose built.1 '' b; choose built.2 '' a; choose offered.2 '' b
                choose staged.3 staged.3 a; choose staged.4 staged.3 a; choose held.5 '' a; choose none staged.3 b
                """))
        .isEqualTo("built return return built staged return held return ");
  }

  @Test
  void damagedHistoryIsNotTakenForAnEmptyOne() throws Exception {
    assertThat(
            shell(
                "history add 7 a >/dev/null; sed -i s/untried/worked./ file; history read; echo $?"))
        .isEqualTo("the history of its releases is damaged\n1\n");
  }
}
