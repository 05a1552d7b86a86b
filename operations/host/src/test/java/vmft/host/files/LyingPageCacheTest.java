package vmft.host.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.MappedByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import vmft.core.Sha256;
import vmft.host.records.Progress;
import vmft.host.volume.Findings;
import vmft.host.volume.Pace;
import vmft.host.volume.ProgressFile;
import vmft.host.volume.Repairs;
import vmft.host.volume.Scrubber;
import vmft.host.volume.VolumeFiles;
import vmft.nbd.store.BlockStore;
import vmft.nbd.store.DiskCopy;
import vmft.nbd.store.FileStore;
import vmft.run.GuestCache;
import vmft.run.GuestFile;
import vmft.store.StoreFiles;
import vmft.store.StoreFolder;
import vmft.testing.LoopDisk;
import vmft.volume.CheckedImage;
import vmft.volume.CheckedSource;
import vmft.volume.ImageCopy;

/** In each test, a real disk lacks a block that its page cache has. */
@Tag("slow")
class LyingPageCacheTest {
  private static final int LOST_AT = 5 << 19;

  private final byte[] data = new byte[4 << 20];
  @TempDir private Path sound;
  private LoopDisk disk;
  private Path file;

  @BeforeEach
  void mount() throws IOException {
    disk = LoopDisk.mountIn(sound).orElse(null);
    assumeTrue(disk != null, "needs root and loop devices");
    file = disk.folder().resolve("disk.img");
    new Random(1).nextBytes(data);
  }

  @AfterEach
  void unmount() throws IOException {
    if (disk != null) {
      disk.close();
    }
  }

  private void loseBlock() throws IOException {
    disk.lose(Arrays.copyOfRange(data, LOST_AT, LOST_AT + 4096));
  }

  private void assertDiskHasTheData(Path path) throws IOException {
    assertThat(Arrays.mismatch(LoopDisk.readFromDisk(path), data))
        .as("first wrong byte")
        .isNegative();
  }

  /** A volume as a replica has opened it. */
  private record Open(CheckedImage image, ProgressFile progress) implements AutoCloseable {
    @Override
    public void close() throws IOException {
      try (progress) {
        image.close();
      }
    }
  }

  private Open open(Path image) throws IOException {
    VolumeFiles files = new VolumeFiles(image);
    if (Files.notExists(image)) {
      files.trust();
    }
    ProgressFile progress = new ProgressFile(files.progress(), 0);
    FileStore raw = FileStore.create(image, data.length);
    return new Open(files.open(raw, progress, new Repairs(Findings.NONE)), progress);
  }

  private static void join(Open backup, Open live) throws IOException {
    try (var replaced = new VolumeFiles(Path.of("unused")).replacedBlocks()) {
      new ImageCopy(backup.image, new CheckedSource(live.image), replaced).copyAll();
    }
  }

  @Test
  void joinCopiesTheBlockThatAFailedFlushHasLost() throws IOException {
    try (Open live = open(sound.resolve("disk.img"))) {
      live.image.write(0, ByteBuffer.wrap(data));
      List<Path> others =
          List.of(file.resolveSibling("checksums"), file.resolveSibling("progress"));
      byte[][] whileHot = new byte[others.size()][];
      try (Open backup = open(file)) {
        join(backup, live);
        for (int i = 0; i < others.size(); i++) {
          whileHot[i] = Files.readAllBytes(others.get(i));
        }
      }
      for (int i = 0; i < others.size(); i++) { // as a replica leaves them after a failed flush
        Files.write(others.get(i), whileHot[i]);
      }
      loseBlock();

      try (Open backup = open(file)) {
        assertThat(backup.image.hadTable()).isTrue();
        join(backup, live);
      }
    }
    assertDiskHasTheData(file);
  }

  @Test
  void scrubFindsDamageInAVolumeThatAnotherProgramHasMapped() throws IOException {
    try (Open volume = open(file)) {
      volume.image.write(0, ByteBuffer.wrap(data));
    }
    try (Open volume = open(file);
        FileChannel other = FileChannel.open(file)) {
      // No eviction drops a mapped page.
      MappedByteBuffer mapped = other.map(FileChannel.MapMode.READ_ONLY, 0, data.length).load();
      loseBlock();

      assertThat(new Scrubber(volume.image).step(LOST_AT >> 20, Pace.FULL).damaged()).isOne();
      assertThat(mapped).isEqualTo(ByteBuffer.wrap(data));
    }
  }

  @Test
  void scrubOfFilesReadsTheDisk() throws IOException {
    Files.write(file, data);
    FileScrub.Check check = (InputStream in) -> Arrays.equals(in.readAllBytes(), data);
    assertThat(FileScrub.isIntact(file, check, Pace.FULL)).isTrue();
    assertThat(file).hasBinaryContent(data);
    loseBlock();

    assertThat(FileScrub.isIntact(file, check, Pace.FULL)).isFalse();
  }

  @Test
  void guestFileThatOnlyTheCacheHasIsFetchedAgain() throws IOException {
    String digest = HexFormat.of().formatHex(Sha256.create().digest(data));
    GuestFile wanted = new GuestFile(Path.of("Image"), digest, 0, data.length);
    GuestCache shelf = new GuestCache(disk.folder(), Long.MAX_VALUE, () -> Long.MAX_VALUE);
    var _ = shelf.get(wanted, out -> out.write(data));
    loseBlock();

    assertDiskHasTheData(shelf.get(wanted, out -> out.write(data)));
  }

  @Test
  void levellingComparesWithTheDisk() throws IOException {
    Files.write(file, data);
    loseBlock();

    try (BlockStore from = FileStore.open(Files.write(sound.resolve("disk.img"), data), true);
        BlockStore to = FileStore.open(file, false)) {
      assertThat(DiskCopy.level(from, to, DiskCopy.Progress.NONE)).isEqualTo(64 << 10);
    }
    assertDiskHasTheData(file);
  }

  @Test
  void storeShowsWhatItsDiskHas() throws IOException {
    Files.write(file, data);
    loseBlock();

    try (StoreFiles.Input log = new StoreFolder(disk.folder()).openUncached("disk.img")) {
      assertThat(log.read(LOST_AT - 1, 3)).containsExactly(data[LOST_AT - 1], 0, 0);
    }
  }

  @Test
  void progressThatTheDiskLacksDoesNotCount() throws IOException {
    try (ProgressFile progress = new ProgressFile(file, 0)) {
      progress.onTerm(123_456_789);
    }
    byte[] line = Files.readAllBytes(file);
    assertThat(ProgressFile.read(file).term()).isEqualTo(123_456_789);
    assertThat(file).hasBinaryContent(line);
    disk.lose(line);

    assertThat(ProgressFile.read(file)).isEqualTo(Progress.NONE);
  }
}
