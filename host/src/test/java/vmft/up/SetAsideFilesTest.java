package vmft.up;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import vmft.controller.MachineFiles.Item;
import vmft.fleet.Blueprint;
import vmft.fleet.KeptCopy;
import vmft.fleet.Progress;
import vmft.fleet.Setting;
import vmft.fleet.Situation;
import vmft.run.ProgressFile;

/** What the real files of a machine say about themselves, and how they are set aside. */
class SetAsideFilesTest {
  private static final Blueprint BANK = Situation.blueprint(Map.of(Setting.VOLUME, "/data:1G"));

  @TempDir private Path path;
  private MachineFolder folder;
  private String copy;

  @BeforeEach
  void createVolume() throws IOException {
    folder = new MachineFolder("a", path);
    folder.remember(BANK);
    copy = folder.newCopy(BANK).id();
    Files.writeString(folder.volume(BANK, copy), "transfers");
    Files.writeString(Files.createDirectories(folder.guest(BANK)).resolve("kernel"), "code");
    try (ProgressFile progress = new ProgressFile(folder.progress(BANK, copy), 0)) {
      progress.onTerm(7);
    }
  }

  @Test
  void copyThatIsSetAsideKeepsItsGuestAndSurvivesTheRemovalOfItsMachine() throws IOException {
    Blueprint aside = BANK.withLife("aside");

    folder.move(BANK, aside, Map.of(Item.COPY, List.of(copy)));
    folder.deleteLife(BANK.life());

    assertThat(folder.keptCopies())
        .containsExactly(
            new KeptCopy(aside, Optional.of(copy), Optional.empty(), Optional.empty()));
    assertThat(folder.volume(aside, copy)).hasContent("transfers");
    assertThat(folder.guest(aside).resolve("kernel")).hasContent("code");
    assertThat(folder.progress(aside, Item.COPY, copy)).isEqualTo(new Progress(7, 0));
  }

  @Test
  void lifeOfAnOlderReleaseStaysUsableWhenAnotherOneBegins() throws IOException {
    Files.delete(folder.life(BANK).resolve("blueprint.json"));

    folder.remember(BANK.withLife("next"));

    assertThat(folder.keptCopies()).extracting(KeptCopy::blueprint).containsExactly(BANK);
  }

  @Test
  void copyThatIsOverwrittenHasNoProgressAndIsNoVolume() throws IOException {
    String recycled = folder.recycleCopy(BANK).id();

    assertThat(folder.progress(BANK, Item.COPY, recycled)).isEqualTo(Progress.NONE);
    assertThat(folder.keptCopies().get(0).disk()).isEmpty();
  }
}
