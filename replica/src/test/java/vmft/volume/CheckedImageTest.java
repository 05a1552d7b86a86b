package vmft.volume;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static vmft.volume.TestVolume.BLOCK;
import static vmft.volume.TestVolume.MIB;
import static vmft.volume.TestVolume.flip;
import static vmft.volume.TestVolume.noise;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import vmft.nbd.store.BlockStore.Extent;
import vmft.nbd.store.FileStore;

/** What the simulator's small blocks and modelled files cannot show. */
class CheckedImageTest {
  private static final int BYTES = 8 * MIB + 512;

  private final byte[] data = noise(2 * MIB, 1);
  private TestVolume own;
  private TestVolume other;

  @BeforeEach
  void createCopies(@TempDir Path folder) throws IOException {
    own = new TestVolume(folder, "own").open(BYTES).write(MIB, data).reopen();
    other = new TestVolume(folder, "other").open(BYTES);
    other.copyFrom(own);
  }

  @AfterEach
  void close() throws IOException {
    own.checked.close();
    other.checked.close();
  }

  @Test
  void damagedBlockIsReadFromTheOtherCopyAndWrittenAgain() throws IOException {
    own.others = other.asOther();
    flip(own.image, MIB + BLOCK + 7);

    assertThat(own.checked.readAtOnce(MIB, ByteBuffer.allocate(2 * BLOCK))).isFalse();
    assertThat(own.read(MIB, data.length)).isEqualTo(data);
    assertThat(own.repaired).containsExactly((long) MIB + BLOCK);
    assertThat(own.image).hasSameBinaryContentAs(other.image);
  }

  @Test
  void blockThatNoCopyHasFailsAloneUntilItIsOverwritten() throws IOException {
    own.others = other.asOther();
    flip(own.image, MIB + 7);
    flip(other.image, MIB + 8);

    assertThatThrownBy(() -> own.read(MIB, 512))
        .isInstanceOfSatisfying(DamageException.class, it -> assertThat(it.isEverywhere()).isTrue())
        .hasMessageContaining("at byte 1048576");
    assertThatThrownBy(() -> own.write(MIB + 512, new byte[512]))
        .isInstanceOf(DamageException.class);
    assertThat(own.read(MIB + BLOCK, BLOCK)).isEqualTo(Arrays.copyOfRange(data, BLOCK, 2 * BLOCK));
    assertThat(own.checked.damagedBlocks()).isOne();

    own.write(MIB, noise(BLOCK, 2));
    assertThat(own.read(MIB, BLOCK)).isEqualTo(noise(BLOCK, 2));
    assertThat(own.checked.damagedBlocks()).isZero();
  }

  @Test
  void badSectorIsRepairedLikeDamage() throws IOException {
    own.badSector = 2 * MIB + 5000;
    assertThatThrownBy(() -> own.read(2 * MIB, MIB)).hasMessage("Input/output error");

    own.others = other.asOther();
    assertThat(own.checked.scrub(2)).isZero();
    assertThat(own.repaired).containsExactly(2L * MIB + BLOCK);
    assertThat(own.badSector).isNegative();
  }

  @Test
  void holeWhereDataBelongsIsNoHole() throws IOException {
    own.checked.close();
    try (FileStore raw = FileStore.open(own.image, false)) {
      raw.trim(MIB, BLOCK);
    }
    own.open(BYTES);

    assertThat(own.checked.extents(0, BYTES)).containsExactly(new Extent(MIB, true));
    assertThat(own.checked.extents(MIB, MIB).get(0).hole()).isFalse();
    assertThat(own.checked.scrub(1)).isOne();
  }

  @Test
  void scrubRestoresATableThatWasEmptiedWhileItWasOpen() throws IOException {
    own.checked.scrubTable();
    assertThat(own.tableRepairs).isZero();
    Files.write(own.table, new byte[0]);

    own.checked.scrubTable();
    assertThat(own.tableRepairs).isOne();
    assertThat(own.checked.scrub(1) + own.checked.scrub(2)).isZero();

    own.kill();
    flip(own.image, MIB + 7);
    own.open(BYTES);
    assertThat(own.checked.hadTable()).isTrue();
    assertThat(own.checked.scrub(1)).isOne();
  }

  /** The bit lies in the first header, in the second one, in a summary, or in a page. */
  @ParameterizedTest
  @ValueSource(ints = {20, 4096 + 20, 8192 + 16, 8192 + 2 * 4096 + 100})
  void flippedBitInTheTableLosesNoChecksum(int offset) throws IOException {
    own.checked.close();
    flip(own.table, offset);
    flip(own.image, MIB + 9 * BLOCK);
    own.open(BYTES);

    assertThat(own.checked.hadTable()).isTrue();
    assertThat(own.checked.scrub(1)).isOne();
    assertThat(own.tableRepairs).isEqualTo(offset < Layout.HEADERS_END ? 0 : 1);
  }

  @Test
  void tableFromThePastCondemnsNoBlock() throws IOException {
    byte[] past = Files.readAllBytes(own.table);
    own.write(MIB, noise(BLOCK, 3)).checked.close();
    Files.write(own.table, past);
    own.others = other.asOther();
    own.open(BYTES);

    assertThat(own.checked.hadTable()).isFalse();
    assertThat(own.read(MIB, BLOCK)).isEqualTo(noise(BLOCK, 3));
  }

  @Test
  void afterACrashOnlyTheHotZoneIsHashedAgain() throws IOException {
    own.checked.cool();
    own.write(MIB, noise(BLOCK, 4)).kill();
    flip(own.image, 2 * MIB);
    own.bytesRead = 0;
    own.open(BYTES);

    assertThat(own.bytesRead).isBetween((long) MIB, MIB + 4L * BLOCK);
    assertThat(own.checked.scrub(1)).isZero();
    assertThat(own.checked.scrub(2)).isOne();
  }

  @Test
  void commitsInASteadyStateNeedNoSyncOfTheTable() throws IOException {
    Random random = new Random(5);
    int syncs = 0;
    for (int commit = 0; commit < 1000; commit++) {
      own.write(random.nextInt(8 * MIB / BLOCK) * (long) BLOCK, noise(BLOCK, commit));
      if (commit % 200 == 199) {
        own.checked.cool();
      }
      syncs = commit < 200 ? own.tableSyncs : syncs;
    }
    assertThat(own.tableSyncs).isEqualTo(syncs);
  }

  @Test
  void scatteredWritesHeatALargeVolumeWithFewSyncs() throws IOException {
    own.checked.close();
    own.open(2048L * MIB).tableSyncs = 0;
    for (long region = 0; region < 2048; region++) {
      own.write(region * 769 % 2048 * MIB, noise(512, region));
    }
    assertThat(own.tableSyncs).isLessThan(50);
  }

  @Test
  void volumeGrowsWithItsChecksums() throws IOException {
    own.write(BYTES - 512, noise(512, 6)).checked.close();
    own.open(1L << 40);
    own.write((1L << 40) - BLOCK, noise(BLOCK, 7)).reopen();

    assertThat(own.checked.hadTable()).isTrue();
    assertThat(own.read(BYTES - 512, 1024)).isEqualTo(Arrays.copyOf(noise(512, 6), 1024));
    assertThat(own.read((1L << 40) - BLOCK, BLOCK)).isEqualTo(noise(BLOCK, 7));
    assertThat(own.checked.usedBytes()).isEqualTo(4L * MIB);
  }

  @Test
  void discardedDataGivesItsRoomBack() throws IOException {
    own.checked.trim(0, BYTES);
    own.reopen();

    assertThat(own.checked.extents(0, BYTES)).containsExactly(new Extent(BYTES, true));
    assertThat(own.checked.usedBytes()).isZero();
  }
}
