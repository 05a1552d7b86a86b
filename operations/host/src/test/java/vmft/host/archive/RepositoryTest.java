package vmft.host.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import vmft.host.files.Blueprints;
import vmft.host.files.MachineFolder;
import vmft.host.records.Blueprint;
import vmft.host.records.Setting;
import vmft.image.GuestFiles;
import vmft.machine.MachineConfig;
import vmft.nbd.store.BlockStore;
import vmft.nbd.store.FileStore;
import vmft.riscv64.boot.RiscvImages;
import vmft.setup.Engine;
import vmft.setup.TestGuests;
import vmft.testing.Wait;

/** Stores archives with the real restic. */
@Tag("slow")
class RepositoryTest {
  private static final long VOLUME_BYTES = 100L << 30;

  /** Where the volume has data: across two pieces, and at its very end. */
  private static final long[] PLACES = {1_000_000, VOLUME_BYTES - 3_000_000};

  @TempDir private Path folder;
  private final byte[] data = new byte[3_000_000];
  private ArchiveTar.Head head;

  @BeforeEach
  void makeMachine() throws Exception {
    GuestFiles files = GuestFiles.of(TestGuests.path("kv"));
    Map<Setting, String> settings = Blueprints.settings(MachineConfig.DEFAULT, Engine.JIT);
    settings.put(
        Setting.GUEST, RiscvImages.load(files, MachineConfig.DEFAULT.imageRange()).sha256());
    settings.put(Setting.VOLUME, "/data:100G");
    settings.put(Setting.PUBLISH, "0.0.0.0:80:80/tcp");
    Blueprint blueprint = new Blueprint("life", List.of(), files.text(), settings, Set.of());
    head = new ArchiveTar.Head(ArchiveTar.FORMAT, blueprint, 1, "", 60, 2);
    Files.copy(
        files.kernel(), folder.resolve(Blueprints.guestFiles(blueprint).getFirst().sha256()));
    new Random(1).nextBytes(data);
    try (BlockStore volume = FileStore.create(folder.resolve("volume"), VOLUME_BYTES)) {
      for (long place : PLACES) {
        volume.write(place, ByteBuffer.wrap(data));
      }
    }
  }

  private Repository repository(String password) {
    return new Repository(
        Map.of(
            Repository.ADDRESS,
            folder.resolve("repository").toString(),
            Repository.PASSWORD,
            password));
  }

  private byte[] tar() throws IOException {
    ByteArrayOutputStream tar = new ByteArrayOutputStream();
    try (BlockStore volume = FileStore.open(folder.resolve("volume"), true)) {
      ArchiveTar.write(head, folder, volume, tar);
    }
    return tar.toByteArray();
  }

  private List<Path> packs() throws IOException {
    try (Stream<Path> files = Files.walk(folder.resolve("repository"))) {
      return files
          .filter(Files::isRegularFile)
          .sorted(Comparator.comparingLong(it -> it.toFile().length()))
          .toList();
    }
  }

  private long storedBytes() throws IOException {
    return packs().stream().mapToLong(it -> it.toFile().length()).sum();
  }

  @Test
  void archivesShareTheirDataAndComeBackWholeOrNotAtAll() throws IOException {
    Repository repository = repository("right");
    assertThat(repository.openOrCreate()).isTrue();
    assertThatThrownBy(repository("wrong")::openOrCreate).hasMessageContaining("wrong password");
    repository.add("db", "other", Optional.empty(), 1000, out -> out.write(tar()));
    long first = storedBytes();
    repository.add("db", "own", Optional.of(7L), 2000, out -> out.write(tar()));
    assertThat(storedBytes() - first).isLessThan(first / 100);

    repository.add("db", "own", Optional.of(8L), 3000, out -> out.write(tar()));
    repository.prune("own", 1);
    List<Repository.Archive> archives = repository.archivesOf("db");
    assertThat(archives).map(it -> it.series() + it.release()).containsExactly("other", "own8");

    Path home = folder.resolve("machine");
    try (FetchedArchive fetched =
        FetchedArchive.of(repository, archives.getLast(), home, true, _ -> {})) {
      assertThat(fetched.blueprint().ports()).isEmpty();
      Path image = fetched.folder().lastVolume(fetched.blueprint()).orElseThrow();
      try (BlockStore volume = FileStore.open(image, true)) {
        for (long place : PLACES) {
          ByteBuffer found = ByteBuffer.allocate(data.length);
          volume.read(place, found);
          assertThat(found.array()).isEqualTo(data);
        }
      }
    }

    Path pack = packs().getLast();
    byte[] damaged = Files.readAllBytes(pack);
    damaged[damaged.length / 2]++;
    Files.delete(pack);
    Files.write(pack, damaged);
    assertThatThrownBy(() -> FetchedArchive.of(repository, archives.getLast(), home, true, _ -> {}))
        .hasMessageMatching("nothing has changed, .* restic says: .*verification failed.*");
    assertThat(home.resolve("restoring/files")).doesNotExist();
    assertThatThrownBy(
            () -> repository.add("db", "own", Optional.empty(), 9000, out -> out.write(tar())))
        .hasMessageContaining("cannot be read back");
  }

  @Test
  void inputThatEndsWithItsProcessBecomesNoArchive() throws IOException {
    Repository repository = repository("right");
    var _ = repository.openOrCreate();
    assertThatThrownBy(() ->
            repository.add(
                "db",
                "own",
                Optional.empty(),
                4000,
                out -> {
                  out.write(data);
                  out.flush();
                  ProcessHandle.current()
                      .descendants()
                      .filter(it -> it.info().command().orElse("").endsWith("/cat"))
                      .forEach(ProcessHandle::destroyForcibly); // restic would see a usual end
                  Wait.until(() -> ProcessHandle.current().children().findAny().isEmpty());
                }))
        .isInstanceOf(IOException.class);

    assertThat(repository.archivesOf("db")).isEmpty();
  }

  /** Needs root, and restic repeats its writes for a minute. */
  @Test
  @Tag("campaign")
  void fullRepositoryKeepsItsArchives() throws Exception {
    String mount = Files.createDirectory(folder.resolve("repository")).toString();
    assertThat(
            new ProcessBuilder("mount", "-t", "tmpfs", "-o", "size=8m", "small", mount)
                .start()
                .waitFor())
        .isZero();
    try {
      Repository repository = repository("right");
      var _ = repository.openOrCreate();
      repository.add("db", "own", Optional.of(1L), 5000, out -> out.write(tar()));
      byte[] more = new byte[16 << 20];
      new Random(2).nextBytes(more);

      assertThatThrownBy(
              () -> repository.add("db", "own", Optional.of(2L), 6000, out -> out.write(more)))
          .hasMessageMatching(".*no space left on device.*");

      List<Repository.Archive> archives = repository.archivesOf("db");
      assertThat(archives).hasSize(1);
      FetchedArchive.of(repository, archives.getFirst(), folder.resolve("machine"), true, _ -> {})
          .close();
    } finally {
      var _ = new ProcessBuilder("umount", mount).start().waitFor();
    }
  }

  @Test
  void tarThatIsCutShortIsRefused() throws IOException {
    byte[] tar = tar();
    MachineFolder into = new MachineFolder("a", folder.resolve("machine"));
    for (int missing : new int[] {1536, 1 << 20, tar.length - 600, tar.length}) {
      byte[] cut = Arrays.copyOf(tar, tar.length - missing);
      assertThatThrownBy(() -> ArchiveTar.read(new ByteArrayInputStream(cut), into, it -> it))
          .isInstanceOf(IOException.class);
    }
    assertThat(into.lives()).isEmpty();
  }

  @Test
  void addressIsShownWithoutItsPassword() {
    assertThat(new Repository(Map.of(Repository.ADDRESS, "rest:https://me:s@cret@nas/a")))
        .hasToString("rest:https://me:***@nas/a");
  }
}
