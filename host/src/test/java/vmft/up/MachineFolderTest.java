package vmft.up;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import vmft.fleet.Blueprint;
import vmft.fleet.Copy;
import vmft.fleet.Situation;

class MachineFolderTest {
  @TempDir private Path path;

  @Test
  void copyIsIncompleteWhileABackupOverwritesIt() throws IOException {
    Blueprint blueprint = Situation.blueprint(Map.of());
    MachineFolder folder = new MachineFolder("a", path);
    Copy first = folder.newCopy(blueprint);
    Files.writeString(folder.volume(blueprint, first.id()), "blocks");
    assertThat(folder.isIncomplete(blueprint, first)).isFalse();

    Copy second = folder.recycleCopy(blueprint);
    assertThat(folder.volume(blueprint, second.id())).hasContent("blocks");
    assertThat(folder.isIncomplete(blueprint, second)).isTrue();
    folder.markComplete(blueprint, second);
    assertThat(folder.isIncomplete(blueprint, second)).isFalse();
  }
}
