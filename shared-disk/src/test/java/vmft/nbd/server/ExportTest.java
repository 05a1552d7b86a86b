package vmft.nbd.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import vmft.core.Daemon;
import vmft.core.Term;
import vmft.nbd.ExportName;
import vmft.nbd.Holder;
import vmft.nbd.NbdException;
import vmft.nbd.server.RequestRunner.Outcome;
import vmft.nbd.store.FileStore;
import vmft.nbd.store.OwnerFile;
import vmft.nbd.wire.NbdError;
import vmft.nbd.wire.Request;
import vmft.testing.RecordedFolder;
import vmft.testing.Wait;

@Timeout(300)
final class ExportTest {
  @TempDir private Path folder;

  private final MemoryStore store = new MemoryStore(4096, false);
  private final List<ServerEvent> events = new CopyOnWriteArrayList<>();
  private OwnerFile record;
  private Export export;

  @BeforeEach
  void serve() throws IOException {
    record = new OwnerFile(folder.resolve("owner"));
    export = new Export("disk", store, record, events::add);
  }

  private Session open(String machine, long term, boolean begins) throws Exception {
    return export.open(heldBy(machine, term, begins), "somewhere", () -> {});
  }

  private static ExportName heldBy(String machine, long term, boolean begins) {
    return ExportName.of("disk", Optional.of(new Holder(new Term(machine, term), begins)));
  }

  private Session openPlainly() throws Exception {
    return export.open(ExportName.of("disk", Optional.empty()), "elsewhere", () -> {});
  }

  private static Outcome write(Session session, int offset, int value) {
    session.arrive();
    return runner(session)
        .run(new Request(Request.WRITE, 1, offset, 1), ByteBuffer.wrap(new byte[] {(byte) value}));
  }

  private static int read(Session session, int offset) {
    session.arrive();
    ByteBuffer into = ByteBuffer.allocate(1);
    assertThat(runner(session).run(new Request(Request.READ, 1, offset, 1), into).ok()).isTrue();
    return into.get(0);
  }

  private static RequestRunner runner(Session session) {
    return new RequestRunner(session, new ServerHandshake.Agreement(false, List.of()));
  }

  private List<ServerEvent.Kind> kinds() {
    return events.stream().map(ServerEvent::kind).toList();
  }

  @Test
  void openingRecordsOwnerAndShutsOutPredecessor() throws Exception {
    Session old = open("m", 1, true);
    assertThat(write(old, 0, 7)).isEqualTo(Outcome.OK);
    Session fresh = open("m", 2, false);
    assertThat(record.load()).contains(new Term("m", 2));
    assertThat(write(old, 0, 8).error()).isEqualTo(NbdError.EPERM);
    assertThat(store.at(0)).isEqualTo((byte) 7);
    assertThat(write(fresh, 0, 9)).isEqualTo(Outcome.OK);
    assertThat(kinds())
        .containsExactly(
            ServerEvent.Kind.TAKEN_OVER,
            ServerEvent.Kind.OPENED,
            ServerEvent.Kind.TAKEN_OVER,
            ServerEvent.Kind.SHUT_OUT,
            ServerEvent.Kind.OPENED,
            ServerEvent.Kind.LATE);
  }

  @Test
  void afterARestartOtherMachinesWaitForTheOwner() throws Exception {
    open("m", 1, true);
    export = new Export("disk", store, record, events::add).reserveForOwner(Duration.ofMinutes(1));
    assertThatThrownBy(() -> open("n", 1, true))
        .isInstanceOfSatisfying(
            NbdException.class,
            e -> assertThat(e.reason()).isEqualTo(NbdException.Reason.UNREACHABLE))
        .hasMessageContaining("belongs to machine m term 1, which may still return within 60 s");
    open("m", 1, false);
    assertThatThrownBy(() -> open("n", 1, true)).hasMessageContaining("which is using it");
    export.reserveForOwner(Duration.ZERO);
    assertThatThrownBy(() -> open("n", 1, true)).hasMessageContaining("which is using it");
  }

  /** Before its flush, the owner may still have to repeat writes that a power failure removed. */
  @Test
  void completeViewWaitsUntilTheOwnerHasFlushed() throws Exception {
    export = new Export("disk", store, record, events::add);
    Session owner = open("m", 1, true);
    Session reader = openPlainly();
    flush(reader);
    assertThatThrownBy(this::openComplete)
        .isInstanceOfSatisfying(
            NbdException.class,
            e -> assertThat(e.reason()).isEqualTo(NbdException.Reason.UNREACHABLE))
        .hasMessageContaining("has not flushed it since the server started");
    flush(owner);
    assertThat(read(openComplete(), 0)).isZero();
  }

  private Session openComplete() throws Exception {
    return export.open(ExportName.frozen("disk", true), "elsewhere", () -> {});
  }

  private static Outcome flush(Session session) {
    session.arrive();
    return runner(session).run(new Request(Request.FLUSH, 1, 0, 0), ByteBuffer.allocate(0));
  }

  @Test
  void flushAndForcedWriteAreAnsweredOnlyAfterASync() throws Exception {
    Files.write(folder.resolve("image"), new byte[4096]);
    RecordedFolder disk = new RecordedFolder(folder);
    try (FileStore image = FileStore.open(disk.resolve("image"), false)) {
      export = new Export("disk", image, record, events::add);
      Session session = openPlainly();
      int before = disk.steps().size();

      assertThat(write(session, 2048, 1)).isEqualTo(Outcome.OK);
      assertThat(flush(session)).isEqualTo(Outcome.OK);
      session.arrive();
      Request forced = new Request(Request.FLAG_FUA, Request.WRITE, 2, 2048, 1);
      assertThat(runner(session).run(forced, ByteBuffer.allocate(1))).isEqualTo(Outcome.OK);

      assertThat(disk.steps().stream().skip(before))
          .containsExactly("write image", "force image", "write image", "force image");

      disk.failAt("force image");
      assertThat(flush(session).error()).isEqualTo(NbdError.EIO);
      disk.failAt("nothing");
      assertThat(flush(session).error()).as("the kernel has dropped pages").isEqualTo(NbdError.EIO);
    }
  }

  @Test
  void operatorLearnsOnceThatStorageIsFull() throws Exception {
    Session session = openPlainly();
    store.fill();
    events.clear();
    assertThat(write(session, 0, 1).error()).isEqualTo(NbdError.ENOSPC);
    assertThat(write(session, 1, 1).error()).isEqualTo(NbdError.ENOSPC);
    assertThat(events)
        .containsExactly(
            new ServerEvent(
                ServerEvent.Kind.FAULT,
                "export 'disk': image x: no space left; clients get I/O errors"));
  }

  @Test
  void openingWaitsForRunningWritesAndRefusesQueuedOnes() throws Exception {
    Session old = open("m", 1, true);
    CountDownLatch begun = store.hold();
    CompletableFuture<Outcome> first =
        CompletableFuture.supplyAsync(() -> write(old, 0, 1), Daemon.executor("test"));
    assertThat(begun.await(10, TimeUnit.SECONDS)).isTrue();
    old.arrive();
    CompletableFuture<Session> opening =
        CompletableFuture.supplyAsync(
            () -> {
              try {
                return open("m", 2, false);
              } catch (Exception e) {
                throw new IllegalStateException(e);
              }
            },
            Daemon.executor("test"));
    Wait.until(() -> kinds().contains(ServerEvent.Kind.SHUT_OUT));
    Outcome second =
        runner(old).run(new Request(Request.WRITE, 2, 1, 1), ByteBuffer.wrap(new byte[] {2}));
    assertThat(second.error()).isEqualTo(NbdError.EPERM);
    assertThat(opening).isNotDone();

    store.release();
    assertThat(first.get().ok()).isTrue();
    Session fresh = opening.get();
    assertThat(store.at(0)).isEqualTo((byte) 1);
    assertThat(store.at(1)).isZero();
    assertThat(write(fresh, 1, 3).ok()).isTrue();
    assertThat(events)
        .extracting(ServerEvent::detail)
        .anyMatch(it -> it.contains("waiting for 1 running requests, refusing 1 queued ones"));
  }

  @Test
  void reconnectingShutsOutOldConnectionOfSameHolder() throws Exception {
    Session old = open("m", 1, true);
    Session again = open("m", 1, false);
    assertThat(write(old, 0, 1).error()).isEqualTo(NbdError.EPERM);
    assertThat(write(again, 0, 2).ok()).isTrue();
  }

  @Test
  void openingWaitsForRunningWriteOfClosedConnection() throws Exception {
    Session old = open("m", 1, true);
    CountDownLatch begun = store.hold();
    CompletableFuture<Outcome> running =
        CompletableFuture.supplyAsync(() -> write(old, 0, 1), Daemon.executor("test"));
    assertThat(begun.await(10, TimeUnit.SECONDS)).isTrue();
    old.close();
    CompletableFuture<Byte> opening =
        CompletableFuture.supplyAsync(
            () -> {
              try {
                open("n", 1, true);
                return store.at(0);
              } catch (Exception e) {
                throw new IllegalStateException(e);
              }
            },
            Daemon.executor("test"));
    Wait.until(
        () -> events.stream().filter(it -> it.kind() == ServerEvent.Kind.SHUT_OUT).count() >= 1);
    assertThat(opening).isNotDone();
    store.release();
    assertThat(running.get().ok()).isTrue();
    assertThat(opening.get()).isEqualTo((byte) 1);
  }

  @Test
  void refusesAnotherMachineAndNamesTheOwner() throws Exception {
    open("m", 3, true);
    assertThatThrownBy(() -> open("n", 1, true))
        .isInstanceOf(NbdException.class)
        .hasMessageContaining("belongs to machine m term 3, which is using it");
    assertThat(record.load()).contains(new Term("m", 3));
  }

  @Test
  void anonymousClientWritesUntilAMachineOwnsTheDisk() throws Exception {
    Session tool = openPlainly();
    assertThat(tool.flags().readOnly()).isFalse();
    assertThat(write(tool, 0, 1).ok()).isTrue();
    Session machine = open("m", 1, true);
    assertThat(write(tool, 0, 2).error()).isEqualTo(NbdError.EPERM);
    Session reader = openPlainly();
    assertThat(reader.flags().readOnly()).isTrue();
    reader.arrive();
    ByteBuffer into = ByteBuffer.allocate(1);
    assertThat(runner(reader).run(new Request(Request.READ, 1, 0, 1), into).ok()).isTrue();
    open("m", 2, false);
    assertThat(reader.isShutOut()).isFalse();
    assertThat(machine.isShutOut()).isTrue();
  }

  @Test
  void openingFailsWithoutEffectIfOwnerCannotBeRecorded() throws Exception {
    Session old = open("m", 1, true);
    Files.delete(folder.resolve("owner"));
    Files.createDirectory(folder.resolve("owner")); // instead of the file to be written
    assertThatThrownBy(() -> open("m", 2, false))
        .isInstanceOf(NbdException.class)
        .hasMessageContaining("cannot record the new owner");
    assertThat(write(old, 0, 1).ok()).isTrue();
    assertThat(open("m", 1, false).isOpen()).isTrue();
  }

  @Test
  void ownerSurvivesRestart() throws Exception {
    open("m", 4, true);
    export = new Export("disk", store, record, events::add);
    assertThatThrownBy(() -> open("m", 3, false)).isInstanceOf(NbdException.class);
    assertThat(openPlainly().flags().readOnly()).isTrue();
    assertThat(open("m", 4, false).mayWrite()).isTrue();
  }

  @Test
  void limitsConnectionsThatAreShutOut() throws Exception {
    AtomicInteger disconnected = new AtomicInteger();
    for (int term = 1; term <= 20; term++) {
      export.open(heldBy("m", term, term == 1), "somewhere", disconnected::incrementAndGet);
    }
    assertThat(disconnected.get()).isPositive();
  }

  @Test
  void frozenViewSurvivesTakeover() throws Exception {
    export = new Export("disk", store, record, events::add);
    Session machine = open("m", 1, true);
    write(machine, 7, 1);
    Session view = export.open(ExportName.frozen("disk", false), "elsewhere", () -> {});
    assertThat(view.flags().readOnly()).isTrue();
    write(open("m", 2, false), 7, 2);
    assertThat(view.isOpen()).isTrue();
    assertThat(read(view, 7)).isEqualTo(1);
    assertThat(read(openPlainly(), 7)).isEqualTo(2);
  }

  @Test
  void readOnlyExportIsNotFenced() throws Exception {
    export = new Export("disk", new MemoryStore(4096, true), record, events::add);
    assertThat(open("m", 1, false).flags().readOnly()).isTrue();
    assertThat(record.load()).isEmpty();
  }
}
