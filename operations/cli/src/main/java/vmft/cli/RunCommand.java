package vmft.cli;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import vmft.channel.HostAndPort;
import vmft.core.Failure;
import vmft.core.MachineId;
import vmft.core.Program;
import vmft.core.VmftException;
import vmft.debug.MachineDebugger;
import vmft.disk.FileDiskLink;
import vmft.event.EventSink;
import vmft.host.files.FolderLock;
import vmft.host.records.VolumeSetting;
import vmft.local.LocalMachine;
import vmft.local.LocalVolume;
import vmft.log.LogEntry;
import vmft.log.MachineIdentity;
import vmft.machine.Machine;
import vmft.machine.MachineConfig;
import vmft.nbd.store.DiskCopy;
import vmft.net.netty.LocalCable;
import vmft.playback.Moment;
import vmft.playback.TracedMachine;
import vmft.protocol.ProtocolSettings;
import vmft.replay.DigestSchedule;
import vmft.replica.LiveStart;
import vmft.replica.Watchdog.Cure;
import vmft.replica.runtime.NetworkInput;
import vmft.replica.runtime.RunningReplica;
import vmft.replica.runtime.World;
import vmft.run.ArbiterWatch;
import vmft.run.DiskAttachment;
import vmft.run.MachineOffer.Services;
import vmft.run.Network;
import vmft.run.PreparedMachine;
import vmft.run.ReplicaSetup;
import vmft.run.ReplicaSetup.Audience;
import vmft.run.ReplicaSetup.Surroundings;
import vmft.setup.Engine;
import vmft.store.ImageIdentity;
import vmft.store.SnapshotFile;
import vmft.tls.TlsSettings;
import vmft.trace.TraceException;
import vmft.trace.TraceHeader;
import vmft.trace.TraceHeader.Role;
import vmft.trace.TraceReader;

@Command(name = "run", description = "Run a guest without a backup, until it powers off.")
final class RunCommand extends Subcommand implements ReplicaSetup.Steps {
  private static final int FULL_EACH = 16;

  /** Keeps the time for digests of memory at about 1 % of the run. */
  private static final long FULL_DISTANCE = 250_000_000;

  /** Guests that end earlier are small programs, and start faster without a listener. */
  private static final Duration TIME_WITHOUT_LISTENER = Duration.ofSeconds(1);

  @Mixin private ReplicaOptions own;
  @Mixin FurtherDisksOption furtherDisks;
  @Mixin private UplinkOptions uplinks;
  @Mixin private ServiceOptions service;

  @Parameters(index = "1..*", paramLabel = "-- COMMAND", description = ServiceOptions.COMMAND)
  @SuppressWarnings("UnusedVariable") // read by the mixin
  private List<String> command;

  @Option(
      names = "--volume",
      paramLabel = "PATH:SIZE",
      description =
          "Keep this folder of a service, such as /data:2G, for later commands with its name.")
  private VolumeSetting volume;

  @Option(
      names = "--listen",
      paramLabel = "HOST:PORT",
      description =
          "Where a backup can join this machine, over TCP and UDP (default: a free port on"
              + " 127.0.0.1).")
  private HostAndPort listen;

  @Option(
      names = "--from",
      paramLabel = "FILE",
      description =
          "Continue a machine that 'vmft suspend' or 'vmft snapshot' has saved in this file, or the"
              + " machine of a trace.")
  private Path from;

  @Option(
      names = "--at",
      paramLabel = "COUNT|TIME",
      description =
          "With --from TRACE, leave the recording at this instruction count or guest time, such as"
              + " 2987485 or 1.5s (default: at its end).")
  private Moment at;

  @Option(
      names = "--dump-dtb",
      paramLabel = "FILE",
      description = "Write the machine's device tree to this file and exit.")
  private Path deviceTree;

  @Option(
      names = "--digest-every",
      paramLabel = "N",
      defaultValue = "" + ProtocolSettings.DEFAULT_DIGEST_EVERY,
      description =
          "With --trace, how often to record a digest of the machine for replays to compare: about"
              + " every N instructions, less often in long runs (default ${DEFAULT-VALUE}). 0"
              + " records none.")
  private long digestEvery;

  @Option(
      names = "--gdb",
      paramLabel = "PORT",
      description =
          "Wait for gdb at this port of 127.0.0.1. It can stop the machine, change it, and go back in time.")
  private Integer gdb;

  @Option(names = "--stopped", description = "With --gdb, start the guest when gdb continues it.")
  private boolean stopped;

  @Option(
      names = "--pid-file",
      paramLabel = "FILE",
      description = "Write the number of this process to this file, and delete it at the end.")
  private Path pidFile;

  @Option(
      names = "--discard-writes",
      description =
          "Run a disk as the guest, or the volume of --from, and drop its writes at the end.")
  private boolean discardsWrites;

  private DigestSchedule digests;
  private boolean outputLost;
  private boolean hasServices;

  /** The debugger, or null without {@code --gdb}. */
  private MachineDebugger debugger;

  /** Keeps other machines from recording into the trace; null for none. */
  private FileChannel traceLock;

  @Override
  public Integer call() throws InterruptedException {
    if (from != null) {
      refuse(
          option -> ServiceOptions.isOne(option) || option.longestName().equals("--volume"),
          " cannot be combined with --from: the machine keeps its guest");
    }
    if (from == null && own.machine().foreignMachine().isPresent()) {
      if (!discardsWrites) {
        throw VmftException.badInput(
            Program.named(
                "%s: run would drop the guest's writes at the end. To keep them, use ./vmft up; to drop them, add --discard-writes"),
            own.machine().foreignMachine().get());
      }
      MachineOptions machine = DiskGuest.inspect(own.machine(), this);
      DiskGuest guest = machine.diskGuest().orElseThrow();
      guest.requireUnused();
      guest.report(machine, this);
      own = own.with(machine.withDevices(machine.devices().withDisks(guest.overlay())));
    } else if (discardsWrites && from == null) {
      throw VmftException.badInput(
          "--discard-writes needs a disk as the guest; with --disk, write FILE,mode=cow");
    }
    own =
        own.with(
            service.buildFor(
                own.machine(),
                () -> ArchitectureFacts.of(LocalMachine.named(own.machine().guestName()))));
    Optional<ServiceGuest> services = from == null ? own.machine().services() : Optional.empty();
    if (services.isEmpty() && volume != null) {
      throw VmftException.badInput(
          Program.named(
              "--volume needs a service, or ./vmft up; for other guests, use --disk FILE,mode=rw"));
    }
    return services.isPresent() ? runServices(services.get()) : runMachine();
  }

  private int runServices(ServiceGuest guest) throws InterruptedException {
    String name = own.machine().guestName();

    if (isGiven("--switch") || isGiven("--bridge")) {
      guest.requireNoPrivatePorts();
    } else {
      uplinks = uplinks.orPorts(guest.ports());
    }
    hasServices = true;
    if (isGiven("--disk")) {
      refuse(
          option -> option.longestName().equals("--volume"),
          " cannot be combined with --disk; the guest has one disk");
      if (!typed()
          .matchedOptionValue("--append", "")
          .contains("vmft.volume=")) { // else the caller has chosen all of them
        own = own.with(bootingOnce(guest.volume()));
      }
      return runMachine();
    }
    LocalMachine machine = LocalMachine.named(name);
    machine.requireNoRestore();
    LocalVolume kept = machine.volume();
    guest.check(volume);
    try (FolderLock lock = takeFromHosts(machine)) {
      if (volume != null) {
        kept.check(volume, !guest.routed());
      }
      VolumeSetting used = volume != null ? volume : kept.setting().orElse(guest.volume());
      machine.requireArchitecture(own.machine().architecture());
      machine.setArchitecture(own.machine().architecture());
      kept.prepare(used);
      machine.announce(LocalMachine.Owner.Kind.OTHER);
      own = own.with(bootingOnce(used).withDevices(own.machine().devices().orDisk(kept.image())));
      return runMachine();
    } catch (IOException e) {
      throw machine.failure(e);
    }
  }

  private MachineOptions bootingOnce(VolumeSetting used) {
    return own.machine().withBootArguments("vmft.once vmft.volume=" + used.path());
  }

  /**
   * Takes a machine's lock from its hosts. If they were killed, it asks their arbiter first, which
   * alone knows which copy of the volume is current.
   */
  private static FolderLock takeFromHosts(LocalMachine machine)
      throws IOException, InterruptedException {
    if (machine.state().equals(Optional.of(LocalMachine.State.STARTED))) {
      var _ = LocalHostOptions.inspect(machine);
    }
    FolderLock lock = machine.lock().orElseThrow(machine::isRunning);
    if (machine.state().filter(it -> it != LocalMachine.State.OFF).isPresent()) {
      lock.close();
      throw VmftException.badInput(
          Program.named(
              "%s still has its memory, which belongs to its volume. To let its services end: ./vmft start %1$s && ./vmft stop %1$s --power-off"),
          machine.name());
    }
    return lock;
  }

  private int runMachine() throws InterruptedException {
    if (deviceTree != null && from == null) {
      own.machine().writeDeviceTree(deviceTree);
      return ExitStatus.OK.code();
    }
    OutputFiles.requireOwn(typed()); // before the pid file
    own.watchStdin();
    digests = digests();
    writePidFile();
    int code;
    try {
      code =
          ReplicaOptions.exitCode(
              own.setup(Audience.OPERATOR)
                  .run(from == null ? own.described(null) : restored(), this, this::start));
    } finally {
      OutputFiles.unlock(traceLock);
    }
    code = debugger != null && debugger.wasCutShort() ? ExitStatus.OK.code() : code;
    return outputLost && code == 0 ? ExitStatus.FAILED.code() : code;
  }

  private void writePidFile() {
    if (pidFile != null) {
      try {
        Files.writeString(pidFile, ProcessHandle.current().pid() + "\n");
        if (Files.isRegularFile(pidFile)) {
          pidFile.toFile().deleteOnExit();
        }
      } catch (IOException e) {
        throw VmftException.badInput(
            "--pid-file: cannot write %s: %s", pidFile, TraceException.reason(e));
      }
    }
  }

  private RunningReplica start(Surroundings with) throws InterruptedException {
    if (listen != null && needsThisProcess(with)) {
      throw VmftException.badInput(
          Program.named(
              "--listen cannot be combined with --nat, --publish, --tap or a disk with mode=rw: a"
                  + " backup could not use them; start ./vmft switch and ./vmft disk serve instead"));
    }
    PreparedMachine machine = with.prepared();
    MachineIdentity self = machine.self();
    // Whatever else can fail comes before an old trace is replaced.
    debugger = gdb == null ? null : new MachineDebugger(gdb, stopped, with.events()::note);
    traceLock = OutputFiles.lockTrace(own.tracePath());
    Consumer<LogEntry> log = with.tracing().begin(self, Role.UNPROTECTED, machine.guestFiles());
    machine.disk().begin(self);
    World world =
        with.world().waitingFor(() -> with.console().keepsUp() && with.tracing().keepsUp());
    if (gdb == null) {
      return start(with, world, log, digests);
    }
    RunningReplica replica =
        start(with, world.tiedTo(debugger), log.andThen(debugger::record), digests);
    debugger.serve(
        replica, machine.machine(), Engine.of(machine.self().engine()), with.tracing()::dropLast);
    return replica;
  }

  private static RunningReplica start(
      Surroundings with, World world, Consumer<LogEntry> log, DigestSchedule digests) {
    PreparedMachine machine = with.prepared();
    LiveStart start = new LiveStart(machine.machine(), machine.at(), log);
    return RunningReplica.unprotected(
        start, machine.self().powerOnEpochNanos(), digests, world, with.input(), with.watch());
  }

  private boolean needsThisProcess(Surroundings with) {
    return uplinks.any() || with.prepared().disk() instanceof DiskAttachment.ChangingFile;
  }

  @Override
  public void started(RunningReplica replica, Surroundings with) throws InterruptedException {
    if (hasServices && gdb == null && !own.events().json()) {
      CleanStop.onSignals(with.control()::mail, with.events()::note);
    }
    if (gdb == null) { // it may set the machine back to before a checkpoint
      with.tracing().saveCheckpoints(replica);
    }
    if (!needsThisProcess(with) && (listen != null || !replica.awaitEnd(TIME_WITHOUT_LISTENER))) {
      acceptBackup(replica, with);
    }
  }

  /**
   * Returns what happens to a dead guest, or empty under gdb. There the guest stops and goes back
   * in time, and its user is there to see a panic.
   */
  @Override
  public Optional<Cure> cure() {
    return gdb == null ? own.death.cureOr(Cure.POWER_OFF) : Optional.empty();
  }

  @Override
  public void ended(Surroundings with) {
    outputLost = !with.console().finish();
  }

  private void acceptBackup(RunningReplica replica, Surroundings with) {
    try {
      replica.acceptBackup(
          ImageIdentity.startingFrom(null, with.prepared().self()),
          listen == null ? HostAndPort.parse("127.0.0.1:0") : listen,
          own.machine().tls(),
          ArbiterWatch.claimers(ProtocolSettings.defaults(), own.machine().tls(), with.events()));
    } catch (IOException e) {
      throw new VmftException(Failure.BAD_INPUT, e.getMessage(), e);
    }
    if (listen != null) {
      with.events().note("To protect this machine: " + with.control().protectionCommand());
      with.events().ready("", replica.address().port());
    }
  }

  /** Connects the machine to its network. With uplinks, it has a switch in this process. */
  @Override
  public Network connect(Services services, NetworkInput input, TlsSettings tls, EventSink sink)
      throws InterruptedException {
    if (!uplinks.any()) {
      return Network.attach(services, input, tls);
    }
    if (services.hasNetwork()) {
      throw VmftException.badInput(
          (services.bridge() == null ? "--switch" : "--bridge")
              + Program.named(
                  " cannot be combined with --nat, --publish, --host-port or --tap; give those to ./vmft"
                      + " switch"));
    }
    try {
      UplinkOptions.ConnectedSwitch ethernet =
          uplinks.start(
              new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
              TlsSettings.LOCAL_ONLY,
              Optional.empty(),
              sink::note);
      LocalCable cable = new LocalCable(ethernet.server(), input);
      return new Network(
          cable,
          () -> {
            cable.close();
            ethernet.close();
          });
    } catch (IOException e) {
      throw new VmftException(Failure.BAD_INPUT, e.getMessage(), e);
    }
  }

  private PreparedMachine restored() throws InterruptedException {
    refuse(
        option -> MachineOptions.isSetting(option) || option.longestName().equals("--dump-dtb"),
        " cannot be combined with --from: the machine keeps the settings it has");
    if (TraceReader.isTrace(from)) {
      return leaveRecording();
    }
    if (at != null) {
      throw VmftException.badInput("--at needs a trace, but %s is none", from);
    }
    return restored(from);
  }

  /** The new machine's own trace, if there is one, starts from the state saved here. */
  private PreparedMachine leaveRecording() throws InterruptedException {
    Path trace = own.tracePath();
    try (TraceFolder temporary = TraceFolder.of(null)) {
      Path state = trace == null ? temporary.file("state") : SnapshotFile.startOf(trace);
      TraceCommand.read(
          from,
          err(),
          recording -> {
            TracedMachine.of(from, recording.header(), own.machine().namedFiles())
                .save(recording, at == null ? Moment.END : at, state);
            return ExitStatus.OK.code();
          });
      return restored(state);
    }
  }

  private PreparedMachine restored(Path snapshot) {
    SnapshotFile saved = SnapshotFile.open(snapshot);
    TraceHeader description = saved.description();
    Machine machine =
        TracedMachine.of(snapshot, description, own.machine().namedFiles())
            .create(Engine.of(description.identity().engine()).here());
    MachineId copy = MachineId.create(description.identity().machine().name());
    return new PreparedMachine(
        machine,
        saved.identity(copy, machine.engineIdentity()),
        description.guestFiles(),
        machine.hasRemoteDisk()
            ? copyOfVolume(snapshot, description, machine)
            : own.machine().disk(),
        own.services(),
        saved.at());
  }

  /** The guest changes a copy that has no name, so that the snapshot can be started again. */
  private DiskAttachment copyOfVolume(Path snapshot, TraceHeader description, Machine machine) {
    Path volume = SnapshotFile.volumeOf(snapshot);
    if (!discardsWrites && Files.exists(volume)) {
      machine.close();
      throw VmftException.badInput(
          Program.named(
              "%s: run would drop the writes to its volume at the end. To keep them, use ./vmft up --volume-from %s; to drop them, add --discard-writes"),
          snapshot,
          volume);
    }
    try (TraceFolder temporary = TraceFolder.of(null)) {
      long bytes =
          MachineConfig.parse(description.identity().configuration()).disk().orElseThrow().bytes();
      if (Files.size(volume) < bytes) {
        throw new IOException(
            "it is cut short: expected %d bytes, found %d".formatted(bytes, Files.size(volume)));
      }
      return new DiskAttachment.ChangingFile(
          new FileDiskLink(DiskCopy.copyImage(volume, temporary.file("volume"))));
    } catch (IOException e) {
      machine.close();
      throw VmftException.badInput(
          "the saved machine has a volume, which cannot be copied from %s: %s",
          volume, TraceException.reason(e));
    }
  }

  private DigestSchedule digests() {
    Ranges.require("--digest-every", digestEvery, 0, Long.MAX_VALUE);
    if (stopped && gdb == null) {
      throw VmftException.badInput("--stopped needs --gdb: nothing else can start the guest");
    }
    if (gdb != null) {
      return MachineDebugger.DIGESTS;
    }
    return isGiven("--trace")
        ? DigestSchedule.growingFrom(digestEvery)
            .withFullEach(FULL_EACH)
            .withFullDistance(FULL_DISTANCE)
        : DigestSchedule.OFF;
  }
}
