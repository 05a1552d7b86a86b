package vmft.run;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.HexFormat;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import vmft.core.DurableFile;
import vmft.core.Sha256;
import vmft.host.records.Room;
import vmft.testing.RecordedFolder;

class GuestCacheTest {
  private static final int MAX_BYTES = 25;

  @TempDir private Path parent;
  private Path folder;
  private GuestCache cache;

  @BeforeEach
  void create() {
    folder = parent.resolve("not/yet/there");
    cache = new GuestCache(folder, MAX_BYTES);
  }

  private static GuestFile file(String content) {
    byte[] digest = Sha256.create().digest(content.getBytes(US_ASCII));
    return new GuestFile(Path.of("/there/Image"), HexFormat.of().formatHex(digest), 0, 100);
  }

  private Path add(String content) throws IOException {
    return cache.get(file(content), copy -> copy.write(content.getBytes(US_ASCII)));
  }

  private static void failIfAsked() throws IOException {
    throw new IOException("asked");
  }

  @Test
  void copiesEachFileOnce() throws IOException {
    Path first = add("kernel");
    assertThat(first).hasContent("kernel");
    assertThat(cache.get(file("kernel"), copy -> failIfAsked())).isEqualTo(first);
  }

  @Test
  void damagedCopyIsReplaced() throws IOException {
    Path copy = add("kernel");
    assertThat(copy.toFile().setWritable(true)).isTrue();
    Files.writeString(copy, "kernfl");
    assertThat(add("kernel")).hasContent("kernel");
  }

  @Test
  void wrongOrUnfinishedFileIsNotKept() {
    assertThatThrownBy(() -> cache.get(file("kernel"), copy -> copy.write('x')))
        .isInstanceOf(IOException.class)
        .hasMessageStartingWith("/there/Image has changed since the guest started");
    assertThatThrownBy(() ->
            cache.get(
                file("kernel"),
                copy -> {
                  copy.write('k');
                  failIfAsked();
                }))
        .hasMessage("asked");
    assertThat(folder).isEmptyDirectory();
  }

  @Test
  void deletesWhatHasNotBeenUsedForLongest() throws IOException {
    Path oldest = use(add("0123456789"), 1);
    Path old = use(add("1234567890"), 2);
    Path recent = use(add("2345678901"), 3);
    cache.prune(Set.of());
    assertThat(folder).isDirectoryContaining(recent::equals).isDirectoryContaining(old::equals);
    assertThat(oldest).doesNotExist();

    Path large = use(add("x".repeat(MAX_BYTES + 1)), 1);
    cache.prune(Set.of(large));
    assertThat(folder.toFile().list()).containsExactly(large.getFileName().toString());
  }

  @Test
  void filesThatAnotherProcessWritesAreLeftAlone() throws IOException {
    add("kernel");
    Path writing = Files.createFile(folder.resolve("1.unfinished"));
    Path abandoned = use(Files.createFile(folder.resolve("2.unfinished")), 1);
    cache.prune(Set.of());
    assertThat(writing).exists();
    assertThat(abandoned).doesNotExist();
  }

  @Test
  void copyIsDurable() throws IOException {
    RecordedFolder disk = new RecordedFolder(parent);
    cache = new GuestCache(disk.resolve("c"), MAX_BYTES);
    String name = "c/" + add("kernel").getFileName();
    assertThat(disk.steps().stream().map(step -> step.replace(name, "f")))
        .containsExactly("mkdir c", "force .", "write f~", "force f~", "rename f~ f", "force c");
  }

  @Test
  void diskThatDoesNotFitIsNotFetched() {
    cache = new GuestCache(folder, MAX_BYTES, () -> 1000L << 20);
    GuestFile disk = new GuestFile(Path.of("/disk.img"), "0".repeat(64), 1L << 30, 1L << 30);
    assertThatThrownBy(() -> cache.get(disk, copy -> failIfAsked()))
        .hasMessageStartingWith(
            "/disk.img does not fit into %s: expected at least 1088 MiB free, found 1000 MiB;",
            folder);
  }

  @Test
  void frozenFileOfAnotherFileSystemLeavesTheReserveFree() throws IOException {
    Path original = Files.createTempFile(Path.of("/dev/shm"), "kernel", "");
    try {
      assertThat(Files.writeString(original, "kernel").toFile().setReadOnly()).isTrue();
      cache = new GuestCache(folder, MAX_BYTES, () -> Room.RESERVE_BYTES);
      assertThatThrownBy(() -> cache.add(file("kernel"), original))
          .hasMessageContaining("does not fit");
    } finally {
      Files.delete(original);
    }
  }

  @Test
  void fileOfUnknownSizeLeavesTheReserveFree() {
    AtomicLong free = new AtomicLong(Room.RESERVE_BYTES + 25);
    cache = new GuestCache(folder, MAX_BYTES, free::get);
    DurableFile.Content large =
        copy -> {
          for (int part = 0; part < 10; part++) {
            copy.write(new byte[10]);
            free.addAndGet(-10);
          }
        };
    assertThatThrownBy(() -> cache.get(file("kernel"), large)).hasMessageContaining("does not fit");
    assertThat(free).hasValue(Room.RESERVE_BYTES + 5);
    assertThat(folder).isEmptyDirectory();
  }

  private static Path use(Path file, int second) throws IOException {
    return Files.setLastModifiedTime(file, FileTime.fromMillis(second * 1000L));
  }
}
