package vmft.run;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import vmft.channel.HostAndPort;
import vmft.channel.ReplicaId;
import vmft.channel.netty.Responder;
import vmft.control.ControlSocket;
import vmft.control.ReplicaReport;
import vmft.control.ReplicaRequest;
import vmft.core.Daemon;
import vmft.core.MachineId;
import vmft.core.Program;
import vmft.engine.jit.memory.WindowRules;
import vmft.engine.jit.platform.HostLimits;
import vmft.host.records.Reach;
import vmft.host.volume.VolumeQuestion;
import vmft.image.GuestFiles;
import vmft.json.Json;
import vmft.log.LogEntry.Command;
import vmft.log.MachineIdentity;
import vmft.machine.MachineConfig;
import vmft.mail.Mailbox;
import vmft.mail.ServicesReport;
import vmft.protocol.Objection;
import vmft.protocol.ReplicaState;
import vmft.replay.MachineSnapshot;
import vmft.replica.Input;
import vmft.replica.LiveReplica;
import vmft.replica.ReplicaStatus;
import vmft.replica.runtime.RunningReplica;
import vmft.run.MachineOffer.Services;
import vmft.setup.Engine;
import vmft.snapshot.Checkpoint;
import vmft.store.ImageIdentity;
import vmft.store.SnapshotFile;
import vmft.tas.raft.ArbiterGroup;
import vmft.trace.TraceException;

/**
 * Answers {@code vmft status} and other commands about one replica, and questions of other hosts.
 */
public final class ReplicaControl implements Responder, AutoCloseable {
  /**
   * The timeout of a planned change. It is longer than a change takes while the arbiter answers.
   */
  private static final long CHANGE_SECONDS = 10;

  /** The timeout of a reset, which is longer than {@code vmft restart} waits for one answer. */
  private static final long RESET_SECONDS = 60;

  private static final long POLL_MILLIS = 2;
  private static final String NO_SUCH_ORDER = "it takes no such order, or runs another machine";

  private final MachineIdentity machine;
  private final String guestFiles;
  private final Services services;
  private final String connectionOptions;
  private final ReplicaWatch watch;
  private final boolean supervised;
  private final GuestShelf shelf;
  private final Mailbox mail;
  private final DiskAttachment disk;

  final Deaths deaths;

  /** The replica, or null before {@link #serve}. */
  private volatile RunningReplica replica;

  private volatile Runnable look = () -> {};
  private volatile Responder stock = Responder.NONE;
  private volatile Function<ReplicaState, Reach> reach = state -> new Reach(false, List.of(), null);
  private volatile String console;
  private volatile long consoleRun;

  /** Limits the long polls of spares, so that most threads stay free for other questions. */
  private final Semaphore watchers = new Semaphore(4);

  /**
   * @param prepared what the replica runs; its name counts until the pair has agreed on one
   * @param connectionOptions see {@link ReplicaSetup}
   * @param watch hears of every milestone
   * @param supervised see {@link ReplicaReport#supervised}
   */
  ReplicaControl(
      PreparedMachine prepared,
      String connectionOptions,
      ReplicaWatch watch,
      boolean supervised,
      Mailbox mail) {
    this.mail = mail;
    this.disk = prepared.disk();
    this.watch = watch;
    this.deaths = new Deaths(MachineId.displayName(prepared.self().machine().name()), watch.sink());
    this.machine = prepared.self();
    this.guestFiles = prepared.guestFiles();
    this.services = prepared.services();
    this.connectionOptions = connectionOptions;
    this.supervised = supervised;
    this.shelf = new GuestShelf(GuestFile.of(machine, GuestFiles.parse(guestFiles)));
  }

  /**
   * @param action runs on another thread for each {@link ReplicaRequest.Kind#LOOK}; must not block
   */
  public void onLook(Runnable action) {
    look = action;
  }

  /**
   * @param handler gets the argument of each {@link ReplicaRequest.Kind#STOCK}
   */
  public void onStock(Responder handler) {
    stock = handler;
  }

  /** See {@link Mailbox#services}. */
  public Optional<ServicesReport> services() {
    return mail.services();
  }

  /**
   * See {@link Mailbox#exchange}. Only a live replica takes mail: a backup would keep it for its
   * takeover.
   */
  public byte[] mail(byte[] request) throws IOException {
    if (!replica.status().state().isLive()) {
      throw new IOException("this replica does not run the machine");
    }
    return mail.exchange(request);
  }

  /**
   * @param listening the address of the replica's console; null if it has none
   */
  void describe(Function<ReplicaState, Reach> surroundings, HostAndPort listening) {
    reach = surroundings;
    console = Objects.toString(listening, null);
  }

  /** Sets and returns {@link ReplicaReport#consoleRun}. */
  public long consoleRun(long run) {
    consoleRun = run;
    return run;
  }

  /** Answers other hosts, but no commands. */
  void answerFor(RunningReplica running) {
    replica = running;
  }

  /** Starts to answer. The caller closes the result before the replica. */
  public ControlSocket serve(RunningReplica running) {
    answerFor(running);
    ControlSocket socket = new ControlSocket(this::answer, this::mail);
    socket.start();
    return socket;
  }

  @Override
  public void close() {
    shelf.close();
  }

  /** Answers other hosts. Only {@link Orders} change anything. */
  @Override
  public InputStream to(String subject) throws IOException {
    if (replica == null) {
      throw new IOException("it is still starting");
    }
    return switch (subject) {
      case OfferedMachine.STATUS -> text(Json.line(report(null)));
      case OfferedMachine.CHANGE -> text(Json.line(reportChange()));
      case MachineOffer.QUESTION -> text(Json.line(offer()));
      default ->
          subject.startsWith(ReplicaRequest.ORDER_PREFIX) ? obey(subject) : shelf.read(subject);
    };
  }

  private InputStream obey(String order) throws IOException {
    ReplicaRequest request =
        ReplicaRequest.fromOrder(order, machine.machine())
            .orElseThrow(() -> new IOException(NO_SUCH_ORDER));
    return switch (request.kind()) {
      case MAIL -> new ByteArrayInputStream(mail(request.mail()));
      case STOCK -> stock.to(request.argument());
      case SEND_SNAPSHOT -> snapshot(request.argument());
      case VOLUME -> new ByteArrayInputStream(disk.answer(VolumeQuestion.from(request)));
      case FILES, LOGS, ARCHIVE -> throw new IOException(NO_SUCH_ORDER);
      default -> text(Json.line(answer(request)));
    };
  }

  private InputStream snapshot(String guest) throws IOException {
    // In a file first, because the guest's memory is copied on write until all of it has been read.
    Path file = Files.createTempFile("vmft-snapshot", null);
    String obstacle = save(file, guest, false).obstacle();
    if (obstacle != null) {
      Files.deleteIfExists(file);
      throw new IOException(obstacle);
    }
    return Files.newInputStream(file, StandardOpenOption.DELETE_ON_CLOSE);
  }

  private ReplicaReport reportChange() throws IOException {
    if (!watchers.tryAcquire()) {
      throw new IOException("enough spares wait already");
    }
    try {
      replica.awaitUnprotected(OfferedMachine.WATCH);
      return report(null);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("the process ends");
    } finally {
      watchers.release();
    }
  }

  private static InputStream text(String text) {
    return new ByteArrayInputStream(text.getBytes(UTF_8));
  }

  private MachineOffer offer() throws IOException {
    if (!replica.status().state().isLive()) {
      HostAndPort partner = replica.partnerAddress();
      throw new IOException(
          "it does not run the machine; ask the other replica"
              + (partner == null ? "" : ", at " + partner));
    }
    String files = GuestFiles.parse(guestFiles).withSnapshot(null).text();
    return new MachineOffer(
        ImageIdentity.startingFrom(null, machine), files, services, replica.arbiter());
  }

  /** Carries a request out, which may take seconds. */
  public ReplicaReport answer(ReplicaRequest request) {
    try {
      return switch (request.kind()) {
        case STATUS -> report(null);
        case FAILOVER -> change(LiveReplica::handOver);
        case UNPROTECT -> change(LiveReplica::unprotect);
        case REPROTECT -> change(LiveReplica::reprotect);
        case RESET ->
            MachineConfig.parse(machine.configuration()).restarts()
                ? report(obstacle(replica.reset(), RESET_SECONDS))
                : report("it has --no-reboot, so a reset would switch it off");
        case POWER_OFF -> press(Command.POWER_OFF);
        case POWER_BUTTON ->
            MachineConfig.parse(machine.configuration()).slots().pci().isPresent()
                ? press(Command.POWER_BUTTON)
                : report("it has no power button");
        case SNAPSHOT -> save(Path.of(request.argument()), guestFiles, false);
        case SUSPEND -> suspend(Path.of(request.argument()));
        case DROP_BACKUP -> change(LiveReplica::dropBackups);
        case DISMISS ->
            change((live, answer) -> live.dismiss(ReplicaId.parse(request.argument()), answer));
        case MAIL, SEND_SNAPSHOT, STOCK, FILES, LOGS, ARCHIVE, VOLUME -> report(NO_SUCH_ORDER);
        case LOOK -> {
          look.run();
          yield report(null);
        }
      };
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return report("the process ends");
    }
  }

  /**
   * Presses a button that a takeover may forget. The caller repeats it until the machine is off.
   */
  private ReplicaReport press(Command button) {
    if (!replica.status().state().isLive()) {
      return report("this replica does not run the machine");
    }
    replica.input(new Input.Operator(button));
    return report(null);
  }

  /**
   * Waits until the members have changed: this replica has halted, or continues without a backup.
   */
  private ReplicaReport change(BiConsumer<LiveReplica, Consumer<Optional<Objection>>> change)
      throws InterruptedException {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(CHANGE_SECONDS);
    ReplicaStatus before = replica.status();
    String obstacle = obstacle(replica.change(change), CHANGE_SECONDS);
    if (obstacle != null) {
      return report(obstacle);
    }
    while (!hasChanged(before)) {
      if (System.nanoTime() > deadline) {
        return report("the arbiter does not answer; the machine pauses until it does");
      }
      TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
    }
    return report(null);
  }

  private static String obstacle(CompletableFuture<Optional<Objection>> answer, long seconds)
      throws InterruptedException {
    try {
      return answer.get(seconds, TimeUnit.SECONDS).map(Objection::text).orElse(null);
    } catch (ExecutionException | TimeoutException e) {
      return "the replica does not answer";
    }
  }

  /** A backup would take the machine over, so it has to end first. */
  private ReplicaReport suspend(Path file) throws InterruptedException {
    if (replica.status().isProtected()) {
      Path folder = file.toAbsolutePath().getParent();
      if (!Files.isWritable(folder)) {
        return report("cannot write to the folder " + folder);
      }
      String obstacle = obstacle(replica.checkSaving(), CHANGE_SECONDS);
      if (obstacle != null) {
        return report(obstacle);
      }
      ReplicaReport unprotected = change(LiveReplica::unprotect);
      if (unprotected.obstacle() != null) {
        return unprotected;
      }
    }
    return save(file, guestFiles, true);
  }

  /**
   * Writes the machine to a file, which can take minutes.
   *
   * @param end whether the replica ends afterwards; otherwise the guest runs on meanwhile
   */
  private ReplicaReport save(Path file, String guest, boolean end) {
    CompletableFuture<Optional<Objection>> written = new CompletableFuture<>();
    CompletableFuture<Optional<Objection>> begun =
        end
            ? replica.suspend((at, snapshot) -> {
              written.complete(write(file, guest, at, snapshot));
              return written.join().isEmpty();
            })
            : replica.save((at, snapshot) -> {
              var _ =
                  written.completeAsync(
                      () -> write(file, guest, at, snapshot), Daemon.executor("snapshot-writer"));
            });
    var _ = begun.thenAccept(obstacle -> obstacle.ifPresent(it -> written.complete(obstacle)));
    return report(written.join().map(Objection::text).orElse(null));
  }

  /** Returns why the file could not be written. */
  private Optional<Objection> write(
      Path file, String guest, Checkpoint at, MachineSnapshot snapshot) {
    try (snapshot) {
      SnapshotFile.write(file, UUID.randomUUID().toString(), machine, guest, at, snapshot);
      return Optional.empty();
    } catch (IOException e) {
      return Optional.of(
          new Objection(
              Objection.Cause.WRITE_FAILED,
              "cannot write " + file + ": " + TraceException.reason(e)));
    } catch (IllegalStateException e) { // the machine has ended
      return Optional.of(new Objection(Objection.Cause.MACHINE_OFF, e.getMessage()));
    }
  }

  private boolean hasChanged(ReplicaStatus before) {
    ReplicaStatus now = replica.status();
    return now.state().isFinal() || now.state().isUnprotected() || now.term() > before.term();
  }

  private ReplicaReport report(String obstacle) {
    ReplicaStatus status = replica.status();
    long age = System.nanoTime() - replica.protectionChangedAt();
    long now = ChronoUnit.MICROS.between(Instant.EPOCH, Instant.now());
    return new ReplicaReport(
        obstacle,
        now,
        name(),
        ProcessHandle.current().pid(),
        Objects.toString(replica.address(), null),
        Objects.toString(replica.partnerAddress(), null),
        protectionCommand(),
        supervised,
        now - age / 1000,
        watch.takeover(),
        status,
        reach.apply(status.state()).with(replica.storeReport()),
        console,
        mail.services().orElse(null),
        warnings(),
        deaths.last(),
        consoleRun);
  }

  private List<String> warnings() {
    boolean generatesCode = Engine.of(machine.engine()).here() == Engine.JIT;
    Optional<String> ban = generatesCode ? WindowRules.knownObstacle() : Optional.empty();
    return Stream.of(
            ban.map(WindowRules::warning),
            WindowRules.shortage(),
            Engine.slowPathWarning().filter(it -> generatesCode),
            HostLimits.HERE.cgroupWarning())
        .flatMap(Optional::stream)
        .toList();
  }

  /** The pair may not have agreed on a name yet. */
  private String name() {
    return Objects.requireNonNullElse(replica.status().machine(), machine.machine().name());
  }

  /** What to type on another host, or on this one, to protect the machine; null if impossible. */
  public String protectionCommand() {
    if (replica.address() == null) {
      return null;
    }
    String arbiter = replica.arbiter();
    String command =
        ArbiterGroup.isCluster(arbiter)
            ? Program.named("./vmft up ") + MachineId.displayName(name())
            : Program.named("./vmft backup --join ")
                + replica.address()
                + (arbiter.isEmpty() ? " --tas ID=HOST:PORT,…" : "");
    return command + connectionOptions;
  }
}
