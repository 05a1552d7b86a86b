package vmft.inspect;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import vmft.core.Version;
import vmft.device.disk.DiskRequest;
import vmft.device.disk.DiskRequest.Operation;
import vmft.log.MachineIdentity;
import vmft.machine.Machine;
import vmft.nbd.store.BlockStore;
import vmft.nbd.store.FileStore;
import vmft.playback.GuestTimes;
import vmft.playback.OfflineReplay;
import vmft.playback.ReplayResult;
import vmft.playback.StoredPast;
import vmft.replay.DigestSchedule;
import vmft.replica.Durability;
import vmft.replica.Durability.Timing;
import vmft.replica.LiveStart;
import vmft.replica.runtime.NetworkInput;
import vmft.replica.runtime.RunningReplica;
import vmft.replica.runtime.VolumeOfStore;
import vmft.replica.runtime.World;
import vmft.setup.TestGuests;
import vmft.snapshot.Checkpoint;
import vmft.store.Catalog;
import vmft.store.ConsoleTail;
import vmft.store.LogReader;
import vmft.store.LogRecord;
import vmft.store.Recovery;
import vmft.store.RestoredChain;
import vmft.store.Store;
import vmft.store.StoreEnd;
import vmft.store.StoreException;
import vmft.store.StoreFolder;
import vmft.store.StoreLimits;
import vmft.store.StoredVolume;
import vmft.store.VolumePast;
import vmft.testing.Wait;
import vmft.trace.TraceHeader;

/** Real machines in real folders. The simulator covers power cuts, and pairs of replicas. */
@Tag("slow")
class StoreTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);
  private static final Checkpoint START = new Checkpoint(0, 0, 0);
  private static final Timing OFTEN =
      new Timing(Duration.ofMillis(10), Duration.ofMillis(30), TIMEOUT, TIMEOUT);
  private static final Timing NEVER = new Timing(TIMEOUT, TIMEOUT, TIMEOUT, TIMEOUT);

  @TempDir private Path folder;
  private final ExecutorService log = Executors.newSingleThreadExecutor();
  private final ExecutorService checkpoints = Executors.newSingleThreadExecutor();
  private final ExecutorService rewrites = Executors.newSingleThreadExecutor();
  private Path image = TestGuests.path("kv");
  private Duration keep = TIMEOUT;

  @AfterEach
  void endWorkers() {
    log.shutdown();
    checkpoints.shutdown();
    rewrites.shutdown();
  }

  private StoreFolder files() {
    return new StoreFolder(folder.resolve("store"));
  }

  private Store.Parts parts(MachineIdentity machine, String guest) {
    return new Store.Parts(
        files(),
        Optional.empty(),
        Version.ofTheBuild(),
        machine,
        guest,
        new StoreLimits(keep, 1 << 30, 0, 2_000, 1 << 30, 3),
        log::execute,
        checkpoints::execute,
        rewrites::execute,
        System::currentTimeMillis,
        new Random(1)::nextInt);
  }

  private Store.Parts parts(Machine machine) {
    TraceHeader header = TestGuests.header(image, machine);
    String board = TestGuests.CONFIG.withHarts(machine.harts().size()).canonicalText();
    return parts(header.identity().withConfiguration(board), header.guestFiles());
  }

  private static void finish(Store store) {
    Wait.until(store::isIdle);
    assertThat(store.failure()).isEmpty();
    store.fail("the test has ended");
    Wait.until(store::isIdle);
  }

  /**
   * Lets a guest take random input until its store is as wanted.
   *
   * @param stops whether the log ends with a checkpoint
   */
  private void record(Timing timing, Predicate<Catalog> enough, boolean stops) throws Exception {
    DigestSchedule digests = DigestSchedule.every(5_000).withFullEach(1_000);
    LiveRecording inputs = new LiveRecording(digests, TestGuests.CONFIG.mac(), 5, TIMEOUT);
    try (Machine machine = TestGuests.machine(image)) {
      machine.powerOn(1_700_000_000_000_000_000L);
      Store store = Store.create(parts(machine), machine, START);
      Wait.until(store::isIdle);
      Durability durability = new Durability(() -> store, timing);
      durability.continueWith(store, false);
      World world = World.withoutNetwork(bytes -> {}).storedBy(durability);
      try (RunningReplica replica =
          RunningReplica.unprotected(
              new LiveStart(machine, START, entry -> {}),
              0,
              digests,
              world,
              new NetworkInput(),
              it -> {})) {
        store.listen(replica::onStore);
        Wait.until(() -> {
          replica.input(inputs.randomInput());
          return enough.test(Catalog.of(files()));
        });
        if (stops) {
          assertThat(replica.shutDownInStore(it -> true).get()).isTrue();
        }
      }
      finish(store);
    }
  }

  private void recordLongLog(boolean stops) throws Exception {
    record(NEVER, it -> it.logs().size() > 3 && files().bytes(last(it.logs())) > 1_000, stops);
  }

  private static String last(List<?> names) {
    return names.getLast().toString();
  }

  /** Returns the digest of the recovered machine. */
  private String recover() {
    try (Machine machine = TestGuests.machine(image)) {
      finish(Recovery.of(parts(machine), machine).store());
      return machine.digest(true).toString();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"kv", "torture-accessed", "harts"})
  void recoveryAndReplayFromEveryCheckpointReachTheSameState(String guest) throws Exception {
    image = TestGuests.path(guest);
    record(OFTEN, it -> it.checkpoints().size() > 5, false);

    String recovered = recover();

    assertThat(recover()).isEqualTo(recovered);
    try (StoredPast past = new StoredPast(files(), folder)) {
      assertThat(past.counts()).hasSizeGreaterThan(5).startsWith(0L);
      assertThat(GuestTimes.ticksAt(past, past.counts().get(3)))
          .isBetween(1L, GuestTimes.ticksAt(past, past.counts().get(5)));
      for (int start : List.of(0, 2, 5)) {
        try (OfflineReplay replay = past.replay(start)) {
          ReplayResult result = replay.run();
          assertThat(result.same()).as(result.difference()).isTrue();
          assertThat(result.digest()).isEqualTo(recovered);
        }
      }
    }
  }

  @Test
  void endIsFoundAlthoughOldLogFilesHaveAGap() throws Exception {
    recordLongLog(true);
    Catalog catalog = Catalog.of(files());
    List<Catalog.LogName> needed = catalog.logsFrom(catalog.newest().position());
    long end = StoreEnd.count(files());

    files().delete(catalog.logs().get(catalog.logs().indexOf(needed.get(0)) - 1).toString());

    assertThat(StoreEnd.count(files())).isPositive().isEqualTo(end);
  }

  /** If such a store had an end, its host would report it as a good copy. */
  @Test
  void storeWithoutItsLogHasNoEnd() {
    var _ = storeLargeMachine(new byte[1]);
    assertThat(StoreEnd.count(files())).isZero();

    Catalog.of(files()).logs().forEach(it -> files().delete(it.toString()));

    assertThatThrownBy(() -> StoreEnd.count(files())).isInstanceOf(StoreException.class);
  }

  /** Stores a machine whose checkpoint is large enough to be read ahead, and returns its name. */
  private String storeLargeMachine(byte[] data) {
    try (Machine machine = TestGuests.machine(image)) {
      machine.powerOn(0);
      machine.memory().write(machine.memory().base() + (2 << 20), data, 0, data.length);
      finish(Store.create(parts(machine), machine, START));
    }
    return Catalog.of(files()).newest().toString();
  }

  private static byte[] incompressible() {
    byte[] data = new byte[5 << 20];
    new Random(1).nextBytes(data);
    return data;
  }

  @Test
  void largeCheckpointIsRestoredIntoAMachineWithoutItsGuest() {
    byte[] data = incompressible();
    var _ = storeLargeMachine(data);
    String digest = recover();

    try (Machine machine =
        Machine.toRestore(TestGuests.CONFIG, TestGuests.image(image), null, TestGuests.ENGINE)) {
      assertThatThrownBy(() -> machine.powerOn(0)).hasMessageContaining("a guest in RAM");
      finish(Recovery.of(parts(machine), machine).store());
      byte[] found = new byte[data.length];
      machine.memory().read(machine.memory().base() + (2 << 20), found, 0, found.length);
      assertThat(Arrays.mismatch(found, data)).isEqualTo(-1);
      assertThat(machine.digest(true).toString()).isEqualTo(digest);
    }
  }

  @Test
  void damageInALargeCheckpointIsFound() throws Exception {
    String name = storeLargeMachine(incompressible());
    Path file = files().path().resolve(name);
    byte[] whole = Files.readAllBytes(file);

    flipByte(name, whole.length / 2);
    assertThatThrownBy(this::recover).hasMessageContainingAll(name, "checksum");
    Files.write(file, Arrays.copyOf(whole, whole.length - 100_000));
    assertThatThrownBy(this::recover).hasMessageContainingAll(name, "cut off");
  }

  /** Changes a page, and stores a checkpoint with it. */
  private void checkpointChange(Store store, Machine machine, int value) {
    machine.memory().putInt(machine.memory().base() + (2 << 20) + 4096L * value, value);
    store.checkpoint(Store.Purpose.SHORTCUT, machine, START, ConsoleTail.EMPTY, 0, true);
    var _ = store.cut(0, 0, true);
    Wait.until(store::isWritten);
  }

  private String restoredDigest() {
    try (Machine machine = TestGuests.machine(image)) {
      var _ = RestoredChain.of(files(), machine, () -> true);
      return machine.digest(true).toString();
    }
  }

  private List<String> kindsOfChain() {
    Catalog catalog = Catalog.of(files());
    return catalog.chainOf(catalog.newest()).stream()
        .map(it -> it.number() + (it.full() ? " full" : ""))
        .toList();
  }

  @Test
  void checkpointsGoOnWhileAFullOneIsWritten() throws Exception {
    Semaphore disk = new Semaphore(0);
    rewrites.execute(disk::acquireUninterruptibly);
    try (Machine machine = TestGuests.machine(image)) {
      machine.powerOn(0);
      Store store = Store.create(parts(machine), machine, START);
      for (int number = 2; number <= 7; number++) {
        checkpointChange(store, machine, number);
        assertThat(store.isCheckpointing()).isFalse();
      }
      assertThat(store.isIdle()).isFalse();
      assertThat(kindsOfChain()).containsExactly("1 full", "2", "3", "4", "5", "6", "7");
      assertThat(restoredDigest()).isEqualTo(machine.digest(true).toString());
      checkpointChange(store, machine, 8);
      assertThat(store.isCheckpointing()).as("the next chain is long, too").isTrue();
      Path changes = files().path().resolve(Catalog.of(files()).checkpoints().get(4).toString());
      byte[] replaced = Files.readAllBytes(changes);

      disk.release();
      finish(store);

      assertThat(changes).doesNotExist();
      Files.write(changes, replaced); // as after a power cut
      assertThat(kindsOfChain()).containsExactly("5 full", "6", "7", "8");
      assertThat(restoredDigest()).isEqualTo(machine.digest(true).toString());
    } finally {
      disk.release();
    }
  }

  @Test
  void readerIgnoresWhatIsWrittenIntoTheReservedEndLater() {
    try (Machine machine = TestGuests.machine(image)) {
      machine.powerOn(0);
      Store store = Store.create(parts(machine), machine, START);
      Wait.until(store::isIdle);
      String name = last(Catalog.of(files()).logs());
      // The first reserve is as long as the header, and so depends on the name of the version.
      long initial = files().bytes(name);
      int records = 1;
      for (; files().bytes(name) == initial; records++) {
        long cut = store.cut(1, 0, true);
        Wait.until(() -> store.synced() >= cut);
      }
      Catalog catalog = Catalog.of(files());
      long reserved = files().bytes(name);
      try (LogReader reader = new LogReader(files(), catalog, 0)) {
        long first = store.cut(1, 0, true);
        Wait.until(() -> store.synced() >= first);
        assertThat(files().bytes(name)).isEqualTo(reserved);
        while (Catalog.of(files()).logs().size() == 1) {
          long cut = store.cut(1, 0, true);
          Wait.until(() -> store.synced() >= cut);
        }

        LogReader.Cursor cursor = reader.fromStart();
        assertThat(cursor.next()).isInstanceOf(LogRecord.Header.class);
        for (int i = 0; i < records; i++) {
          assertThat(cursor.next()).isInstanceOf(LogRecord.Entries.class);
        }
        assertThat(cursor.next()).isNull();
      }
      finish(store);
    }
  }

  @Test
  void tornEndIsCutOffAndTheStoreGoesOn() throws Exception {
    recordLongLog(false);
    Path file = files().path().resolve(last(Catalog.of(files()).logs()));
    byte[] whole = Files.readAllBytes(file);
    int end;
    try (LogReader log = new LogReader(files(), Catalog.of(files()), 0)) {
      LogReader.Cursor cursor = log.fromStart();
      while (cursor.next() != null) {}
      end = (int) cursor.place().offset();
    }
    byte[] torn = Arrays.copyOf(whole, whole.length + 600);
    System.arraycopy(whole, 0, torn, end, 37);
    Files.write(file, torn);

    assertThat(recover()).isEqualTo(recover());
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 3})
  void damageInAnyLogFileIsFound(int fromEnd) throws Exception {
    recordLongLog(false);
    List<Catalog.LogName> logs = Catalog.of(files()).logs();
    String name = logs.get(logs.size() - 1 - fromEnd).toString();
    flipByte(name, 40);

    assertThatThrownBy(this::recover)
        .isInstanceOf(StoreException.class)
        .hasMessageContaining("is damaged");
  }

  @Test
  void damagedCheckpointIsFoundAndAnEarlierOneReplacesIt() throws Exception {
    recordLongLog(true);
    assertThat(Recovery.fallBack(files())).isFalse();
    String digest;
    try (StoredPast past = new StoredPast(files(), folder);
        OfflineReplay replay = past.replay(0)) {
      digest = replay.run().digest();
    }
    String name = Catalog.of(files()).newest().toString();
    flipByte(name, (int) files().bytes(name) - 30);

    assertThatThrownBy(this::recover).hasMessageStartingWith(name + " is damaged");
    try (StoredPast past = new StoredPast(files(), folder)) {
      assertThat(past.damage()).singleElement().asString().contains(name);
      assertThat(past.counts()).containsExactly(0L);
    }
    assertThat(Recovery.fallBack(files())).isTrue();
    assertThat(recover()).isEqualTo(digest);
  }

  @Test
  void damagedCheckpointStaysIfTheLogCannotReplaceIt() throws Exception {
    recordLongLog(true);
    Catalog before = Catalog.of(files());
    flipByte(before.newest().toString(), (int) files().bytes(before.newest().toString()) - 30);
    flipByte(before.logs().get(1).toString(), 40);

    assertThat(Recovery.fallBack(files())).isFalse();
    assertThat(Catalog.of(files())).isEqualTo(before);
  }

  @Test
  void lostEndThatWasSyncedIsNoTornEnd() throws Exception {
    recordLongLog(false);
    Catalog catalog = Catalog.of(files());
    assertThat(catalog.marks()).hasSize(1);
    Catalog.SyncMark mark = catalog.marks().get(0);
    for (Catalog.LogName log : catalog.logs()) {
      Path file = files().path().resolve(log.toString());
      if (log.number() == mark.file()) {
        Files.write(file, Arrays.copyOf(Files.readAllBytes(file), (int) mark.bytes() - 1));
      } else if (log.number() > mark.file()) {
        Files.delete(file);
      }
    }

    assertThatThrownBy(this::recover).hasMessageContaining("is damaged");
  }

  private void flipByte(String name, int offset) throws IOException {
    byte[] bytes = Files.readAllBytes(files().path().resolve(name));
    bytes[offset] ^= 1;
    Files.write(files().path().resolve(name), bytes);
  }

  @Test
  void deletedLastLogFileIsMissed() throws Exception {
    recordLongLog(false);
    files().delete(last(Catalog.of(files()).logs()));

    assertThatThrownBy(this::recover).hasMessageContaining("the file that continues it is missing");
  }

  @Test
  void releaseWithOtherResultsContinuesOnlyALogThatEndsWithACheckpoint() throws Exception {
    recordLongLog(false);
    assertThatThrownBy(this::recoverInLaterRelease).hasMessageContaining("can replay its log");

    var _ = recover();
    recoverInLaterRelease();
  }

  private void recoverInLaterRelease() {
    try (Machine machine = TestGuests.machine(image)) {
      Store.Parts now = parts(machine);
      finish(
          Recovery.of(parts(now.machine().withEngine("jit 999"), now.guestFiles()), machine)
              .store());
    }
  }

  @Test
  void storeWithoutAPastKeepsOneChainThatOnlyItsOwnerReads() throws Exception {
    keep = Duration.ZERO;
    record(OFTEN, it -> it.checkpoints().stream().anyMatch(name -> name.number() > 12), true);

    Catalog left = Catalog.of(files());
    assertThat(left.checkpoints()).isEqualTo(left.chainOf(left.newest())).hasSizeLessThan(5);
    assertThat(left.logs()).isEqualTo(left.logsFrom(left.newest().position()));
    for (String name : files().names()) {
      assertThat(Files.getPosixFilePermissions(files().path().resolve(name)))
          .isEqualTo(PosixFilePermissions.fromString("rw-------"));
    }
    assertThat(recover()).isNotEmpty();
  }

  @Test
  void volumeGoesBackToEachCheckpoint() throws Exception {
    Random random = new Random(3);
    Path file = folder.resolve("volume");
    List<byte[]> before = new ArrayList<>();
    try (Machine machine = TestGuests.machine(image);
        BlockStore disk = FileStore.create(file, 300 * 1024 + 512)) {
      machine.powerOn(0);
      StoredVolume volume = new VolumeOfStore(disk);
      Store.Parts plain = parts(machine);
      Store store =
          Store.create(
              new Store.Parts(
                  files(),
                  Optional.of(volume),
                  plain.release(),
                  plain.machine(),
                  plain.guestFiles(),
                  plain.limits(),
                  plain.log(),
                  plain.checkpoints(),
                  plain.rewrites(),
                  plain.millis(),
                  plain.salts()));
      for (int round = 0; round < 4; round++) {
        before.add(Files.readAllBytes(file));
        store.checkpoint(Store.Purpose.ORIGIN, machine, START, ConsoleTail.EMPTY, 0, true);
        for (int change = 0; change < 12; change++) {
          DiskRequest request = randomChange(random, (int) volume.bytes() / 512);
          assertThat(store.beforeChange(request)).isTrue();
          long cut = store.cut(0, 0, true);
          Wait.until(() -> store.synced() >= cut);
          volume.change(request);
        }
      }
      finish(store);
    }

    for (Catalog.CheckpointName checkpoint : Catalog.of(files()).checkpoints()) {
      Files.copy(file, folder.resolve("copy"), StandardCopyOption.REPLACE_EXISTING);
      try (BlockStore copy = FileStore.open(folder.resolve("copy"), false)) {
        VolumePast.rewind(files(), checkpoint, new VolumeOfStore(copy));
      }
      assertThat(folder.resolve("copy")).hasBinaryContent(before.remove(0));
    }
    assertThat(before).isEmpty();
  }

  private static DiskRequest randomChange(Random random, int sectors) {
    int first = random.nextInt(sectors);
    byte[] data = new byte[512 * (1 + random.nextInt(sectors - first))];
    random.nextBytes(data);
    return random.nextInt(4) == 0
        ? new DiskRequest(0, Operation.WRITE_ZEROES_AND_UNMAP, first * 512L, data.length)
        : new DiskRequest(0, Operation.WRITE, first * 512L, data.length, data);
  }
}
