package vmft.launcher;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import vmft.launcher.FakeMachine.Result;

/** {@code tools/release}, which runs a command on an older release. */
@Tag("slow")
class ReleaseToolTest {
  private static final String COMMIT =
      "git add . && git -c user.name=x -c user.email=x@example.com commit -q --allow-empty -m ";

  @TempDir private Path folder;
  private FakeMachine machine;

  @BeforeEach
  void createClone() throws IOException {
    machine = new FakeMachine(folder).withAllTools("25.0.1").copyIntoClone("tools/release");
    machine.tool("git", "export PATH=/usr/local/bin:/usr/bin:/bin && exec git \"$@\"");
  }

  @Test
  void buildsReleaseOnceAndPassesCommandOn() throws Exception {
    Result old = machine.bash("git init -q && " + COMMIT + "old && git rev-parse HEAD");
    String commit = old.out().strip();
    assertThat(machine.bash("rm vmft && " + COMMIT + "new").exit()).isZero();

    Result first = release(commit);
    Result second = release(commit.substring(0, 7));

    assertThat(first.err()).contains("building vmft " + commit.substring(0, 7)).contains("built");
    assertThat(second.err()).isEmpty();
    assertThat(first.exit() + second.exit()).isZero();
    assertThat(machine.callsOf("java"))
        .filteredOn(call -> call.endsWith("vmft.cli.Main replay old.trace --json"))
        .hasSize(2)
        .allSatisfy(call -> assertThat(call).contains("/.cache/vmft/releases/" + commit));
  }

  @Test
  void versionStandsForTheCommitThatSetsIt() throws Exception {
    String set = "echo '  <version>%s</version>' >pom.xml && " + COMMIT + "version";
    String commit =
        machine
            .bash("git init -q && " + set.formatted("1.3.0") + " && git rev-parse HEAD")
            .out()
            .strip();
    assertThat(machine.bash(COMMIT + "later && " + set.formatted("1.4.0")).exit()).isZero();

    assertThat(release("1.3.0").err()).contains("building vmft 1.3.0+" + commit.substring(0, 7));
    assertThat(release("1.5.0").err()).contains("sets the version 1.5.0").hasLineCount(1);
  }

  @Test
  void skippedArchivesAreAddedOnRequest() throws Exception {
    String commit =
        machine.bash("git init -q && " + COMMIT + "old && git rev-parse HEAD").out().strip();
    assertThat(release(commit).exit()).isZero();
    Path archive =
        folder.resolve(
            "home/.cache/vmft/releases/" + commit + "/checks/lab/target/vmft-25.0.1.aot");
    Files.write(archive, new byte[0]);

    assertThat(release(commit).err()).isEmpty();
    Result again = machine.bash("VMFT_RELEASE_ARCHIVES=1 tools/release " + commit + " --version");

    assertThat(again.exit()).isZero();
    assertThat(again.err()).contains("building Java code");
  }

  @Test
  void cachedReleaseOutlivesTheClone() throws Exception {
    String commit =
        machine.bash("git init -q && " + COMMIT + "old && git rev-parse HEAD").out().strip();
    assertThat(release(commit).exit()).isZero();

    Result head =
        machine.bash(
            "rm -rf .git && git -C ../home/.cache/vmft/releases/" + commit + " log --format=%H");

    assertThat(head.out().strip()).isEqualTo(commit);
  }

  @Test
  void saysHowToGetMissingHistory() throws Exception {
    String commit = "a8f80d76d105b8fcfe0f7a4adaa80061c9bce5b9";
    refused(commit, "has no history to build vmft a8f80d7 from");
    machine.bash("git init -q && " + COMMIT + "first && " + COMMIT + "second");
    refused(commit, "vmft a8f80d7 is not in the history of this clone's branch");
    machine.bash("git rev-parse HEAD >.git/shallow");
    refused(commit, "fetch --unshallow");
    assertThat(folder.resolve("home/.cache")).isDirectoryNotContaining("glob:**/releases");
  }

  @Test
  void unpackedPackageReplacesHistory() throws Exception {
    machine.bash(
        """
        package=../home/.cache/vmft/releases/vmft-1.2.0
        mkdir -p $package
        echo 1.2.0+a8f80d76d105b8fcfe0f7a4adaa80061c9bce5b9 >$package/version
        printf '#!/bin/sh\\necho "$0 $*"' >$package/vmft
        chmod +x $package/vmft
        """);
    Result result = release("1.2.0+a8f80d76d105b8fcfe0f7a4adaa80061c9bce5b9");
    assertThat(result.out()).endsWith("/vmft-1.2.0/vmft replay old.trace --json\n");
  }

  @Test
  void refusesCommitsOfOtherBranches() throws Exception {
    machine.bash("git init -q && " + COMMIT + "first && git checkout -q -b fetched");
    Result fetched = machine.bash(COMMIT + "hostile && git rev-parse HEAD");
    machine.bash("git checkout -q -");
    refused(fetched.out().strip(), "is not in the history of this clone's branch");
  }

  @Test
  void versionIsThatOfThePomAndCountsCommitsSinceItWasSet() throws Exception {
    String version = "VMFT_HOME=$PWD && source tools/launcher/build.sh && built_version";
    machine.bash("printf '  <version>1.1.0</version>\\n    <version>7</version>\\n' >pom.xml");
    machine.bash("git init -q && " + COMMIT + "zeroth");
    machine.bash("sed -i s/1.1.0/1.2.0/ pom.xml && " + COMMIT + "release");
    assertThat(machine.bash(version).out()).matches("1\\.2\\.0\\+[0-9a-f]{40}\n");
    machine.bash("sed -i s/7/8/ pom.xml && " + COMMIT + "library");
    machine.bash(COMMIT + "third && echo >>pom.xml");
    assertThat(machine.bash(version).out()).matches("1\\.2\\.0-2\\+[0-9a-f]{40}\\.modified\n");
  }

  private void refused(String commit, String reason) throws Exception {
    Result result = release(commit);
    assertThat(result.err()).contains(reason).hasLineCount(1);
    assertThat(result.exit()).isEqualTo(3);
  }

  private Result release(String commit) throws Exception {
    return machine.bash("tools/release " + commit + " replay old.trace --json");
  }
}
