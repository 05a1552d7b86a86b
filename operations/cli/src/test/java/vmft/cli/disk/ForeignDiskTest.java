package vmft.cli.disk;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import vmft.core.Subprocess;

@Tag("slow")
class ForeignDiskTest {
  @TempDir private Path folder;

  /** The disk's size is no multiple of a grain. */
  @ParameterizedTest
  @CsvSource({"monolithicSparse, disk.vmdk", "twoGbMaxExtentSparse, disk-s001.vmdk"})
  void vmdkThatLacksOnlyItsLastSectorIsRefused(String kind, String part) throws Exception {
    shell(
        "yes | head -c 1025K >raw; qemu-img convert -O vmdk -o subformat=%s raw disk.vmdk"
            .formatted(kind));
    ForeignDisk disk = ForeignDisk.of(folder.resolve("disk.vmdk"));
    assertThatCode(disk::requireConfined).doesNotThrowAnyException();

    shell("truncate -s -512 " + part);

    assertThatThrownBy(disk::requireConfined).hasMessageContaining("cut short in " + part);
  }

  private void shell(String script) throws Exception {
    var _ =
        new Subprocess(
                new ProcessBuilder("sh", "-ec", script)
                    .directory(folder.toFile())
                    .redirectErrorStream(true))
            .run()
            .ofSuccess();
  }
}
