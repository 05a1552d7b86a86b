package vmft.cli;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import vmft.channel.HostAndPort;
import vmft.cli.NextStep.End;
import vmft.cli.NextStep.Join;
import vmft.cli.NextStep.Start;
import vmft.cli.NextStep.Wait;
import vmft.cli.NextStep.Wish;
import vmft.control.ReplicaReport;
import vmft.net.MacAddress;
import vmft.net.passt.Publication;
import vmft.protocol.ReplicaState;
import vmft.replica.ReplicaStatus;
import vmft.replica.host.RunningReplica;
import vmft.tas.raft.ArbiterGroup;
import vmft.tls.Hosts;
import vmft.tls.MachineId;
import vmft.tls.MachineId.Reader;
import vmft.tls.Term;
import vmft.tls.TlsException;
import vmft.tls.TlsSettings;
import vmft.trace.TraceHeader.Role;

/**
 * Runs a machine if no host does, protects it if one does, and otherwise waits until it is needed.
 * So the same command is right on every host, at every moment.
 */
@Command(
    name = "up",
    description = {
      "Run a machine that survives the loss of its host. Type the same command on every host.",
      "",
      "The first host runs the machine, the second protects it, and the others wait until one of"
          + " the two fails. Only the first one needs the guest and its options. On a computer"
          + " without a list of hosts (./vmft certs), everything runs there."
    },
    footer = {
      "",
      "Examples:",
      "  ./vmft up kv",
      "  ./vmft up linux-redis-server --publish 6379:6379"
    },
    mixinStandardHelpOptions = true)
final class UpCommand extends PairCommand {
  private static final long POLL_MILLIS = 1_000;
  private static final int POLLS_UNTIL_NOTE = 3;

  /** A takeover needs about so long. */
  private static final long FIRST_POLL_MILLIS = 50;

  /** A replica answers in milliseconds, unless its host is very busy. */
  private static final Duration PATIENCE = Duration.ofSeconds(3);

  private static final String NEW = "--new";
  private static final String PUBLISH = "--publish";

  /** What {@code protect} does in any case: every start is a new one, and the console is there. */
  private static final Set<String> IMPLIED = Set.of(NEW, "--interactive");

  @Option(
      names = NEW,
      description =
          "Start the machine from the beginning if its last run has ended, or was lost with its"
              + " hosts.")
  private boolean anew;

  @Option(
      names = PUBLISH,
      paramLabel = "[HOST:]PORT:GUESTPORT[/udp]",
      converter = PublicationConverter.class,
      description =
          "Forward a port of the host that runs './vmft host --switch' to the guest. Repeatable."
              + " HOST is one of its addresses (default: all). A machine without this option has no"
              + " network, unless --switch or --bridge names one.")
  private List<Publication> ports = List.of();

  /** Clients are on other hosts, so that a port without an address is for all of them. */
  static final class PublicationConverter implements ITypeConverter<Publication> {
    @Override
    public Publication convert(String text) {
      Publication parsed = new Main.Parser<>(Publication::parse).convert(text);
      return text.split(":").length == 3
          ? parsed
          : new Publication("0.0.0.0", parsed.port(), parsed.guestPort(), parsed.protocol());
    }
  }

  private final KnownMachines known = KnownMachines.ofUser(System.getenv());

  /** Unique name under which this process asks for a network. */
  private final String request = UUID.randomUUID().toString();

  private Hosts hosts;
  private String name;
  private NextStep step;
  private MachineRecord seen;
  private long seenSince;

  /** The last one; null if none has started. */
  private RunningReplica replica;

  private String lastReason = "";
  private int lasting;
  private boolean rehearsed;

  /** Where the machine runs while it has a backup on another host; else null. */
  private HostAndPort protectedAt;

  /** What that replica has said just now, if it is still protected. */
  private Optional<ReplicaReport> stillProtected = Optional.empty();

  /** Shorter than usual right after a failure. */
  private long pollMillis = POLL_MILLIS;

  @Override
  public Integer call() throws InterruptedException {
    TlsSettings tls = options().tls();
    Optional<Hosts> listed = tls.folder().flatMap(Hosts::read);
    if (listed.isEmpty()) {
      return onThisComputer();
    }
    hosts = listed.get();
    name = options().guestName();
    options().useMac(macOf(machine()));
    watchStdin();
    try (ArbiterRecords records = new ArbiterRecords(hosts, tls)) {
      while (true) {
        step = nextStep(records);
        if (step instanceof End nothing) {
          note(nothing.why());
          return ExitStatus.OK.code();
        }
        if (step instanceof Wait wait) {
          if (pollMillis == POLL_MILLIS) {
            noteOnceItLasts(wait.why());
          }
        } else {
          pollMillis = POLL_MILLIS;
          Optional<Integer> exitCode = live(records);
          if (exitCode.isPresent()) {
            return exitCode.get();
          }
        }
        awaitNextPoll(tls);
      }
    }
  }

  /** A spare learns from the live replica that it is needed, or from its broken connection. */
  private void awaitNextPoll(TlsSettings tls) throws InterruptedException {
    boolean wasProtected = stillProtected.isPresent();
    stillProtected =
        Optional.ofNullable(protectedAt)
            .flatMap(address -> OfferedMachine.watchProtected(address, tls))
            .filter(this::runsMachine);
    if (stillProtected.isPresent()) {
      pollMillis = POLL_MILLIS;
    } else {
      pollMillis = wasProtected ? FIRST_POLL_MILLIS : Math.min(2 * pollMillis, POLL_MILLIS);
      TimeUnit.MILLISECONDS.sleep(pollMillis);
    }
  }

  /** Without other hosts, this one runs both replicas and all that they need. */
  private int onThisComputer() {
    refuse(
        option ->
            !MachineOptions.isSetting(option)
                && !MachineOptions.isFile(option)
                && !IMPLIED.contains(option.longestName())
                && !option.longestName().equals(PUBLISH),
        " needs a list of hosts, which './vmft certs' writes");
    List<String> given =
        new ArrayList<>(spec().root().commandLine().getParseResult().originalArgs());
    given.set(0, "protect");
    given.removeAll(IMPLIED);
    String[] arguments = given.toArray(String[]::new);
    return Main.commandLineFor(arguments).execute(arguments);
  }

  /** Machines can share a network, so each has its own address, of the kind for local use. */
  private static MacAddress macOf(MachineId machine) {
    byte[] hash = new byte[Long.BYTES];
    System.arraycopy(machine.keyFor(Reader.SWITCH), 0, hash, 3, 5);
    hash[2] = 0x02;
    return new MacAddress(ByteBuffer.wrap(hash).getLong());
  }

  private NextStep nextStep(ArbiterRecords records) {
    HostAndPort watchedAt = stillProtected.isPresent() ? protectedAt : null;
    protectedAt = null;
    try {
      MachineRecord record = watched(records.of(machine()));
      Optional<ReplicaReport> holder =
          record.address().flatMap(it -> it.equals(watchedAt) ? stillProtected : ask(it));
      NextStep next = NextStep.of(new Wish(name, anew, survivesPowerCut()), record, holder);
      if (holder.filter(it -> it.status().isProtected()).isPresent()) {
        protectedAt = record.address().orElseThrow();
        if (!rehearsed) { // A spare gets ready now, and its operator learns now if it could not.
          rehearse(OfferedMachine.fetch(protectedAt, options().tls(), PATIENCE));
        }
      }
      if (next instanceof Start && !isKnown() && !options().hasGuest()) {
        return new Wait(
            "WAITING: no host runs %s, and this one has no such guest. Type the command on a host that has"
                .formatted(name));
      }
      return next instanceof Start && !hasNetwork(records)
          ? new Wait(
              "WAITING: no host offers the machine's network. On the host that clients connect to,"
                  + " type: ./vmft host --switch")
          : next;
    } catch (IOException | TlsException | CommandException e) {
      seen = null;
      return new Wait("WAITING: " + e.getMessage());
    }
  }

  /**
   * The record, silent for at most as long as this process has watched it without a gap. When the
   * arbiter answers again after a pause, a backup that waits to take over must come first.
   */
  private MachineRecord watched(MachineRecord record) {
    if (seen == null || seen.term() != record.term()) {
      seen = record;
      seenSince = System.nanoTime();
    }
    Duration watched = Duration.ofNanos(System.nanoTime() - seenSince);
    return watched.compareTo(record.silence()) < 0
        ? new MachineRecord(record.term(), record.text(), watched)
        : record;
  }

  /** Whether the machine can start; if not, asks for its network. */
  private boolean hasNetwork(ArbiterRecords records) throws IOException {
    NetworkOptions network = networkOptions();
    if (network.isGiven() || isKnown() || ports.isEmpty()) {
      return true;
    }
    MachineNetworks.request(hosts, records, name, ports, request);
    Optional<HostAndPort> offered = MachineNetworks.answer(hosts, records, name, request);
    offered.ifPresent(network::useSwitch);
    return offered.isPresent();
  }

  private boolean isKnown() {
    return lastRun().isPresent();
  }

  /** What the machine was like, unless it shall start anew from the guest on this host. */
  private Optional<MachineOffer> lastRun() {
    return anew && options().hasGuest() ? Optional.empty() : known.find(machine());
  }

  private MachineId machine() {
    return hosts.machine(name);
  }

  /** Right after a failure, the address may be that of the dead host, so this waits less. */
  private Optional<ReplicaReport> ask(HostAndPort address) {
    Duration patience = PATIENCE.multipliedBy(pollMillis).dividedBy(POLL_MILLIS);
    try {
      return Optional.of(OfferedMachine.status(address, options().tls(), patience))
          .filter(this::runsMachine);
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  /** Another machine may have taken the address since. */
  private boolean runsMachine(ReplicaReport replica) {
    return replica.machine().equals(machine().name()) && replica.status().state().isLive();
  }

  private boolean survivesPowerCut() {
    return known.find(machine()).map(MachineOffer::survivesPowerCut).orElse(false);
  }

  /**
   * Runs a replica until it ends.
   *
   * @return the exit code if the machine has ended, too
   */
  private Optional<Integer> live(ArbiterRecords records) throws InterruptedException {
    try {
      int code = runReplica();
      ReplicaStatus end = replica.status();
      lastReason = "";
      if (end.state() == ReplicaState.POWERED_OFF) {
        records.replace(machine(), end.generation(), MachineRecord.OFF); // so may the other replica
      }
      if (end.state() != ReplicaState.HALTED) { // off, or suspended to a file
        return Optional.of(code);
      }
    } catch (CommandException e) {
      if (e.status() == ExitStatus.USAGE || e.status() == ExitStatus.MISSING) {
        throw e;
      }
      noteOnceItLasts(e.getMessage());
    } catch (TlsException e) { // the operator may be copying the files right now
      noteOnceItLasts(e.getMessage());
    }
    return Optional.empty();
  }

  private void rehearse(OfferedMachine offered) {
    offered.rehearse();
    rehearsed = true;
  }

  private void note(String line) {
    events().sink().note(line);
  }

  /**
   * Most reasons to wait are gone within seconds, and then not worth a line. So are failures when
   * several machines or hosts start at once.
   */
  private void noteOnceItLasts(String reason) {
    lasting = reason.equals(lastReason) ? lasting + 1 : 0;
    lastReason = reason;
    if (lasting == POLLS_UNTIL_NOTE) {
      note(reason);
    }
  }

  // ---- one replica -----------------------------------------------------------------------------

  /** A machine that has run keeps its settings. */
  @Override
  PreparedMachine prepare() {
    TlsSettings tls = options().tls();
    try {
      if (step instanceof Join join) {
        OfferedMachine offered = OfferedMachine.fetch(join.live(), tls, PATIENCE);
        if (!rehearsed && MachineOffer.isOfOtherBoard(join.live(), tls, PATIENCE)) {
          rehearse(offered); // a newer release takes over without having replayed anything
        }
        return withOwnDisk(offered).prepare(givenNetwork());
      }
      Optional<MachineOffer> before = lastRun();
      PreparedMachine machine =
          before.isPresent()
              ? OfferedMachine.known(before.get(), tls).prepare(givenNetwork())
              : described(null);
      return machine.in(new Term(machine(), ((Start) step).term()));
    } catch (IOException e) {
      throw new CommandException(ExitStatus.UNREACHABLE, e.getMessage(), e);
    }
  }

  /** The option is the same on all hosts for a shared disk, which the live replica names. */
  private OfferedMachine withOwnDisk(OfferedMachine offered) {
    return offered.hasSeparateDisks() && isGiven("--disk")
        ? offered.withDisk(value("--disk"))
        : offered;
  }

  @Override
  HostAndPort listen() {
    return freePort(HostCommand.ownAddress(hosts));
  }

  @Override
  String arbiter() {
    return ArbiterGroup.of(hosts).toString();
  }

  @Override
  RunningReplica start(RunningReplica.Parts parts, Surroundings with) throws IOException {
    PreparedMachine machine = with.prepared();
    known.remember(
        machine(),
        new MachineOffer(
            ImageIdentity.startingFrom(null, parts.own()),
            machine.guestFiles(),
            machine.services(),
            arbiter()));
    anew = false; // only its next start
    String ready;
    if (step instanceof Join join) {
      replica = join(parts, join.live(), PATIENCE, null);
      ready =
          "%s runs at %s. This host copies it to protect it (process %d)."
              .formatted(name, join.live(), ProcessHandle.current().pid());
    } else {
      machine.disk().beginOncePaired();
      replica =
          RunningReplica.elected(
                  parts, with.tracing().begin(parts.own(), Role.UNPROTECTED, machine.guestFiles()))
              .orElseThrow(() -> new IOException("another host has just started " + name));
      ready =
          "%s starts on this host (process %d). To protect it, type on another one: ./vmft up %1$s"
              .formatted(name, ProcessHandle.current().pid());
    }
    with.events().ready(ready, replica.address().port());
    return replica;
  }
}
