package vmft.volume;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static vmft.volume.TestVolume.BLOCK;
import static vmft.volume.TestVolume.MIB;
import static vmft.volume.TestVolume.flip;
import static vmft.volume.TestVolume.noise;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class ImageCopyTest {
  private static final int BYTES = 32 * MIB + 1024;

  private TestVolume live;
  private TestVolume backup;

  @BeforeEach
  void createCopies(@TempDir Path folder) throws IOException {
    live = new TestVolume(folder, "live").open(BYTES).write(0, noise(BYTES, 1));
    backup = new TestVolume(folder, "backup").open(BYTES);
    backup.copyFrom(live);
    live.reopen();
    backup.reopen();
  }

  @AfterEach
  void close() throws IOException {
    live.checked.close();
    backup.checked.close();
  }

  @Test
  void copyReadsOnlyWhatHasChanged() throws IOException {
    live.write(5 * MIB, noise(2 * BLOCK, 2)).write(BYTES - 512, noise(512, 3));
    live.checked.trim(9 * MIB, MIB);
    live.bytesRead = 0;
    backup.bytesRead = 0;

    ImageCopy copy = new ImageCopy(backup.checked, new CheckedSource(live.checked), backup);
    assertThat(copy.progress()).isEqualTo(new ImageCopy.Progress(0, 3 * MIB));
    copy.copyAll();

    assertThat(copy.progress().done()).isEqualTo(3 * MIB);
    assertThat(backup.image).hasSameBinaryContentAs(live.image);
    assertThat(live.bytesRead).isLessThan(MIB + 4 * BLOCK);
    assertThat(backup.bytesRead).isLessThan(4 * BLOCK);
  }

  @Test
  void damagedBlockNeverReplacesTheIntactOne() throws IOException {
    byte[] intact = live.read(MIB, BLOCK);
    live.write(MIB + BLOCK, noise(BLOCK, 4));
    flip(live.image, MIB);

    backup.copyFrom(live);

    assertThat(backup.read(MIB, BLOCK)).isEqualTo(intact);
  }

  @Test
  void blockThatIsLostStaysAnErrorAndKeepsTheOlderValue() throws IOException {
    byte[] older = live.read(MIB, BLOCK);
    live.write(MIB, noise(2 * BLOCK, 5));
    flip(live.image, MIB);

    backup.copyFrom(live);
    backup.reopen();

    assertThatThrownBy(() -> backup.read(MIB, BLOCK)).isInstanceOf(DamageException.class);
    assertThat(backup.read(MIB + BLOCK, BLOCK)).isEqualTo(live.read(MIB + BLOCK, BLOCK));
    assertThat(backup.checked.unchecked().readRegion(1).array()).startsWith(older);
  }

  @Test
  void copiesWithoutChecksumsKeepBothValuesUnlessTheGuestHasWrittenOne() throws IOException {
    for (TestVolume copy : List.of(live, backup)) {
      copy.checked.close();
      copy.revision = Revision.NONE;
    }
    flip(live.image, 3 * MIB + 1);
    live.open(BYTES).write(4 * MIB, noise(BLOCK, 6));

    backup.open(BYTES).copyFrom(live);

    assertThat(backup.kept).containsExactly(3L * MIB);
    assertThat(backup.image).hasSameBinaryContentAs(live.image);
  }

  @Test
  void malformedAnswersChangeNothing() throws IOException {
    byte[] before = backup.read(0, BLOCK);
    live.write(0, noise(BLOCK, 9));
    List<UnaryOperator<byte[]>> faults =
        List.of(
            it -> Arrays.copyOf(it, 100),
            it -> changed(it, 0, 9),
            it -> changed(it, 5, it[5] + 1),
            it -> changed(it, 2000, it[2000] + 1));
    for (UnaryOperator<byte[]> fault : faults) {
      assertThatThrownBy(() -> new ImageCopy(backup.checked, with(fault), backup).copyAll())
          .isInstanceOf(IOException.class);
    }
    assertThat(backup.read(0, BLOCK)).isEqualTo(before);
  }

  private static byte[] changed(byte[] answer, int at, int value) {
    answer[at] = (byte) value;
    return answer;
  }

  private CopySource with(UnaryOperator<byte[]> fault) {
    CopySource source = new CheckedSource(live.checked);
    return new CopySource() {
      @Override
      public byte[] summaries(int firstRegion) throws IOException {
        return source.summaries(firstRegion);
      }

      @Override
      public byte[] differences(long key, long first, byte[] checksums) throws IOException {
        return fault.apply(source.differences(key, first, checksums));
      }
    };
  }

  @Test
  void sourceRefusesQuestionsBeyondTheVolume() throws IOException {
    CopySource source = new CheckedSource(live.checked);
    long key = live.checked.table().hash().key();
    for (long block : List.of(-1L, 255L, 32L * 256, Long.MAX_VALUE)) {
      assertThatThrownBy(() -> source.differences(key, block, new byte[32]))
          .hasMessageContaining("expected");
    }
    assertThatThrownBy(() -> source.differences(key + 1, 0, new byte[16]))
        .hasMessageContaining("key");
    assertThatThrownBy(() -> source.summaries(33)).hasMessageContaining("expected");
  }
}
