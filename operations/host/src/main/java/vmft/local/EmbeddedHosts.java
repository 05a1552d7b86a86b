package vmft.local;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.FileOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import vmft.control.Registry;
import vmft.control.ThisHost;
import vmft.core.Daemon;
import vmft.core.DurableFile;
import vmft.core.Failure;
import vmft.core.TimeLimit;
import vmft.core.VmftException;
import vmft.event.Event;
import vmft.event.EventSink;
import vmft.host.Alarms;
import vmft.host.ExportArgument;
import vmft.host.HostService;
import vmft.host.files.FolderLock;
import vmft.host.files.MachineFolder;
import vmft.host.loops.Supervisor;
import vmft.host.records.Description.Wanted;
import vmft.host.records.Holder;
import vmft.host.records.MachineRecord;
import vmft.host.records.MachineState;
import vmft.host.records.Obstacle;
import vmft.host.records.Records.Reliance;
import vmft.local.LocalMachine.State;
import vmft.tas.raft.HostArbiter;
import vmft.tls.TlsSettings;

/**
 * The three hosts of a {@link LocalMachine}, each a {@link HostService} on a thread of this
 * process. Their replicas are processes, as on any host.
 */
public final class EmbeddedHosts implements AutoCloseable {
  private static final Duration START = TimeLimit.ofMinutes(2);
  private static final Duration END = TimeLimit.ofSeconds(10);
  private static final Duration ADMISSION = Duration.ofSeconds(1);
  private static final long MAX_LOG_BYTES = 1 << 20;

  /** Starts the process of a replica. */
  @FunctionalInterface
  public interface Launcher {
    /**
     * @param host folder of its host
     * @param number counts the replicas of these hosts from 1
     */
    Process start(Path host, Path log, int number) throws IOException;
  }

  /**
   * @param options see {@link LocalMachine#options}; the next two follow from them
   * @param logs folder for {@code hosts.log}, and for one file for the replicas of each host
   */
  public record Settings(
      List<String> options, TlsSettings tls, Duration silenceLimit, Path logs, Launcher launcher) {}

  /** A disk image that the first host serves at this port. */
  public record Image(Path file, int port) {
    public String uri() {
      return "nbd://127.0.0.1:" + port + "/disk";
    }
  }

  /** A process that these hosts have started. */
  public record Replica(Process process, Path log) {
    /** Whether it has ended only because another host was faster. Reads its log. */
    public boolean hasLostRace() {
      return Obstacle.isLostRace(MachineFolder.lastWordsIn(log));
    }
  }

  private final LocalMachine machine;
  private final FolderLock lock;
  private final Settings settings;
  private final List<Thread> threads = new ArrayList<>();
  private final List<Replica> replicas = new CopyOnWriteArrayList<>();
  private final Semaphore exits = new Semaphore(0);
  private final CompletableFuture<Void> failure = new CompletableFuture<>();
  private int launched;
  private int admitted;
  private PrintStream log;
  private Registry registry;

  /**
   * @param lock of the machine; closed with these hosts
   */
  public EmbeddedHosts(LocalMachine machine, FolderLock lock, Settings settings) {
    this.machine = machine;
    this.lock = lock;
    this.settings = settings;
  }

  /** Returns when all three vote. They start no replica before {@link #admit}. */
  public void start(State state, Optional<Image> image) throws IOException, InterruptedException {
    Optional<UUID> founding =
        machine.state().isEmpty() ? Optional.of(HostArbiter.newGroup()) : Optional.empty();
    if (founding.isPresent()) {
      machine.deleteHosts(); // their creation was cut short
      machine.createHosts();
    }
    machine.setOptions(settings.options());
    log =
        new PrintStream(
            new FileOutputStream(startLog(settings.logs()).toFile(), true), true, UTF_8);
    CompletableFuture<?>[] ready =
        LocalMachine.HOSTS.stream()
            .map(host ->
                startHost(host, image.filter(it -> host.equals(HostService.FIRST_LOCAL)), founding))
            .toArray(CompletableFuture<?>[]::new);
    TlsSettings tls = tlsOf(HostService.FIRST_LOCAL);
    registry = new Registry(ThisHost.hosts(tls), tls);
    try {
      CompletableFuture.anyOf(CompletableFuture.allOf(ready), failure)
          .get(START.toSeconds(), TimeUnit.SECONDS);
    } catch (ExecutionException e) {
      throw e.getCause() instanceof VmftException cause ? cause : new IllegalStateException(e);
    } catch (TimeoutException e) {
      throw new VmftException(
          Failure.UNREACHABLE,
          "the hosts of %s have not started; see %s".formatted(machine.name(), settings.logs()),
          e);
    }
    // Until now, a stopped machine is still stopped, and new hosts count as half made.
    machine.setState(state);
    MachineRecord record = hasReplicas() ? read() : powerOffIfLost();
    machine.volume().requireNoConflict(record);
    machine.volume().fit(record);
  }

  /** The file {@code hosts.log} in a folder; a long one is started anew. */
  public static Path startLog(Path folder) throws IOException {
    Path file = DurableFile.createFolders(folder).resolve("hosts.log");
    if (file.toFile().length() > MAX_LOG_BYTES) {
      Files.delete(file);
    }
    return file;
  }

  private TlsSettings tlsOf(String host) {
    return settings.tls().withHostsIn(machine.folderOf(host));
  }

  private CompletableFuture<Void> startHost(
      String host, Optional<Image> image, Optional<UUID> founding) {
    HostService service =
        new HostService(
            machine.folderOf(host).resolve("arbiter"),
            image.map(it -> new ExportArgument("disk", it.file(), Optional.empty(), false)).stream()
                .toList(),
            image.map(Image::port).orElse(0),
            new Alarms(null, null),
            false,
            settings.silenceLimit(),
            (_, file) -> launch(new MachineFolder(host, file.getParent())),
            founding);
    int port =
        ThisHost.hosts(tlsOf(host)).members().stream()
            .filter(it -> it.name().equals(host))
            .findFirst()
            .map(it -> it.port(0))
            .orElse(0);
    CompletableFuture<Void> ready = new CompletableFuture<>();
    EventSink sink =
        event -> {
          log.println(host + ": " + event);
          if (event.name().equals(Event.READY) && event.port() == port) {
            ready.complete(null);
          }
        };
    Thread thread = Daemon.threads("host-" + host).newThread(() -> run(service, host, sink));
    threads.add(thread);
    thread.start();
    return ready;
  }

  private void run(HostService service, String host, EventSink sink) {
    try {
      service.run(tlsOf(host), sink);
    } catch (InterruptedException e) {
      // closed
    } catch (RuntimeException e) {
      sink.note(String.valueOf(e.getMessage()));
      failure.completeExceptionally(e);
    }
  }

  /** Returns the arbiter as the first host sees it. */
  public Registry registry() {
    return registry;
  }

  public MachineRecord read() throws IOException {
    return registry.readMachine(machine.name());
  }

  // ---- replicas --------------------------------------------------------------------------------

  /** Lets the hosts run up to this many processes at a time. */
  public synchronized void admit(int processes) {
    admitted = processes;
    notifyAll();
  }

  private boolean isFull() {
    return replicas.stream().filter(it -> it.process().isAlive()).count() >= admitted;
  }

  @SuppressWarnings("WaitNotInLoop") // an early end costs only time
  private synchronized Process launch(MachineFolder folder) throws IOException {
    if (admitted > 0 && isFull()) { // its host would try again only at its next turn
      try {
        wait(ADMISSION.toMillis());
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
    if (isFull()) {
      throw new Supervisor.HeldBackException("its command admits no further replica yet");
    }
    if (machine.volume().exists()) {
      machine.volume().giveToHosts(read());
    }
    // The host reads and limits its own log, which therefore is a link.
    Path file = settings.logs().resolve(folder.host() + ".log").toAbsolutePath();
    if (!Files.deleteIfExists(folder.log())) {
      Files.deleteIfExists(file);
    }
    Files.createSymbolicLink(folder.log(), file);
    Process process = settings.launcher().start(machine.folderOf(folder.host()), file, ++launched);
    replicas.removeIf(it -> it.log().equals(file) && !it.process().isAlive());
    replicas.add(new Replica(process, file));
    var _ = process.onExit().thenRun(this::wake);
    return process;
  }

  /** The last process of each host. */
  public List<Replica> replicas() {
    return List.copyOf(replicas);
  }

  /** Whether any replica runs, including those that earlier hosts have started. */
  public boolean hasReplicas() throws IOException {
    return replicas.stream().anyMatch(it -> it.process().isAlive()) || machine.hasReplicas();
  }

  /** Ends the next or present {@link #pause}. Any thread may call this. */
  public void wake() {
    exits.release();
  }

  /** Lets a record that {@link #registry} has not read end a {@link #pause} too, from now on. */
  public void wakeOnChanges() {
    Registry watched = registry;
    Thread thread =
        Daemon.threads("changes").newThread(() -> watched.followChanges(this::wake, () -> {}));
    threads.add(thread);
    thread.start();
  }

  /** Waits until a replica ends, for at most this long. */
  public void pause(Duration time) throws InterruptedException {
    var _ = exits.tryAcquire(time.toNanos(), TimeUnit.NANOSECONDS);
    exits.drainPermits();
  }

  /** Kills all replicas, because the machine's folder has been deleted. */
  public void killReplicas() {
    admit(0);
    replicas.forEach(it -> it.process().destroyForcibly());
  }

  /** Ends replicas that watch their input, like a power cut. */
  public void endReplicas() throws IOException, InterruptedException {
    admit(0);
    for (Replica replica : replicas) {
      replica.process().getOutputStream().close();
    }
    for (Replica replica : replicas) {
      if (!replica.process().waitFor(END.toSeconds(), TimeUnit.SECONDS)) { // it is frozen
        replica.process().destroyForcibly().waitFor();
      }
    }
  }

  /**
   * Records that a machine without replicas has lost its memory, unless a store or a file has that.
   * Hosts on several computers cannot know this, and have to wait out a silence.
   */
  private MachineRecord powerOffIfLost() throws IOException {
    MachineRecord record = read();
    if (!record.hasReplica() || record.described().isEmpty() || !record.currentStores().isEmpty()) {
      return record;
    }
    for (MachineFolder folder : machine.replicaFolders()) {
      if (folder.inventory(record.blueprint().get(), Optional.empty()).hasMemoryOf(record)) {
        return record;
      }
    }
    String off = new Holder.Off(record.holder().copies()).text();
    var _ = registry.write(registry.records().claim(record, off, Reliance.NOTHING));
    return read();
  }

  // ---- the end ---------------------------------------------------------------------------------

  /**
   * Ends the hosts if they have nothing to do: no replica runs or is wanted, and no command uses
   * them. It writes down the machine's state for the commands that find no hosts.
   *
   * @return whether they have ended
   */
  public boolean closeIfIdle() throws IOException, InterruptedException {
    if (hasReplicas()) {
      return false;
    }
    try (FileChannel clients = machine.openClients()) {
      if (clients.tryLock() == null || !stopLaunchingIfIdle(read())) {
        return false;
      }
      MachineRecord record = powerOffIfLost();
      stopHosts();
      boolean hasMemory = record.state() == MachineState.SAVED || record.hasReplica();
      if (record.described().isEmpty()
          || (!hasMemory && machine.state().orElseThrow().isTemporary())) {
        machine.deleteHosts();
      } else {
        machine.volume().takeFromHosts(record);
        machine.setState(hasMemory ? State.SAVED : State.OFF);
      }
      close(); // before the next command may look at the lock
      return true;
    }
  }

  private synchronized boolean stopLaunchingIfIdle(MachineRecord record) throws IOException {
    boolean boots = !record.isOff() || record.state() == MachineState.REPLACING;
    boolean wanted = boots && record.isWanted(Wanted.RUNNING);
    if ((wanted && admitted > 0) || hasReplicas()) {
      return false;
    }
    admitted = 0;
    return true;
  }

  private void stopHosts() throws InterruptedException {
    admit(0);
    if (registry != null) {
      registry.close();
      registry = null;
    }
    threads.forEach(Thread::interrupt);
    for (Thread thread : threads) {
      thread.join(END.toMillis());
    }
    threads.clear();
  }

  /** Leaves the replicas alone. */
  @Override
  public void close() throws IOException, InterruptedException {
    try (lock) {
      stopHosts();
      if (log != null) {
        log.close();
      }
    }
  }
}
