package vmft.up;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import vmft.channel.HostAndPort;
import vmft.control.ArbiterRecords;
import vmft.control.MachineNetworks;
import vmft.control.MachineRecord;
import vmft.control.ReplicaReport;
import vmft.control.ThisHost;
import vmft.core.Failure;
import vmft.core.MachineId;
import vmft.core.MachineId.Reader;
import vmft.core.Term;
import vmft.core.VmftException;
import vmft.net.passt.Publication;
import vmft.packet.MacAddress;
import vmft.protocol.ReplicaState;
import vmft.replica.ReplicaStatus;
import vmft.replica.runtime.RunningReplica;
import vmft.run.MachineOffer;
import vmft.run.MachineOffer.Services;
import vmft.run.OfferedMachine;
import vmft.run.PreparedMachine;
import vmft.run.ProtectedRun;
import vmft.run.ReplicaEnd;
import vmft.run.ReplicaSetup.Surroundings;
import vmft.store.ImageIdentity;
import vmft.tls.Hosts;
import vmft.tls.TlsException;
import vmft.tls.TlsSettings;
import vmft.trace.TraceHeader;
import vmft.up.NextStep.End;
import vmft.up.NextStep.Join;
import vmft.up.NextStep.Start;
import vmft.up.NextStep.Wait;
import vmft.up.NextStep.Wish;

/** Takes this host's {@link NextStep} for one machine, again and again, until the machine ends. */
public final class UpLoop implements ProtectedRun.Role {
  private static final long POLL_MILLIS = 1_000;

  private static final int POLLS_UNTIL_NOTE = 3;

  /** Typical duration of a takeover. */
  private static final long FIRST_POLL_MILLIS = 50;

  /** A replica answers in milliseconds, unless its host is very busy. */
  private static final Duration PATIENCE = Duration.ofSeconds(3);

  /**
   * What the operator asks for.
   *
   * @param anew whether an earlier run may be given up
   * @param network names a switch or a bridge, if any
   * @param ownDisk this host's disk if the machine has separate disks; may be null
   * @param described creates the machine from the guest on this host
   */
  public record Request(
      String name,
      boolean anew,
      List<Publication> ports,
      Services network,
      String ownDisk,
      BooleanSupplier hasGuest,
      Supplier<PreparedMachine> described) {}

  private final Hosts hosts;
  private final String arbiter;
  private final ProtectedRun run;
  private final TlsSettings tls;
  private final Request wanted;
  private final String name;
  private boolean anew;
  private Services network;

  private final KnownMachines known = KnownMachines.ofUser(System.getenv());

  /** Unique name under which this process asks for a network. */
  private final String request = UUID.randomUUID().toString();

  private NextStep step;

  private MachineRecord seen;

  private long seenSince;

  private String lastReason = "";

  private int lasting;

  private boolean rehearsed;

  /** Where the machine runs while it has a backup on another host; else null. */
  private HostAndPort protectedAt;

  /** What that replica has said just now, if it is still protected. */
  private Optional<ReplicaReport> stillProtected = Optional.empty();

  /** Shorter than usual right after a failure. */
  private long pollMillis = POLL_MILLIS;

  public UpLoop(Hosts hosts, String arbiter, ProtectedRun run, Request wanted) {
    this.hosts = hosts;
    this.arbiter = arbiter;
    this.run = run;
    this.tls = run.setup().tls();
    this.wanted = wanted;
    this.name = wanted.name();
    this.anew = wanted.anew();
    this.network = wanted.network();
  }

  /**
   * @return how the last replica ended; empty if the machine was off already
   */
  public Optional<ReplicaEnd> run() throws InterruptedException {
    try (ArbiterRecords records = new ArbiterRecords(hosts, tls)) {
      while (true) {
        step = nextStep(records);
        if (step instanceof End nothing) {
          note(nothing.why());
          return Optional.empty();
        }
        if (step instanceof Wait wait) {
          if (pollMillis == POLL_MILLIS) {
            noteOnceItLasts(wait.why());
          }
        } else {
          pollMillis = POLL_MILLIS;
          Optional<ReplicaEnd> end = live(records);
          if (end.isPresent()) {
            return end;
          }
        }
        awaitNextPoll();
      }
    }
  }

  private PreparedMachine described() {
    PreparedMachine machine = wanted.described().get();
    Services services =
        new Services(machine.services().disk(), network.network(), network.bridge());
    return new PreparedMachine(
        machine.machine(), machine.self(), machine.guestFiles(), machine.disk(), services, null);
  }

  /** A spare learns from the live replica that it is needed, or from its broken connection. */
  private void awaitNextPoll() throws InterruptedException {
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

  /** Machines can share a network, so each has its own address, of the kind for local use. */
  public static MacAddress macOf(MachineId machine) {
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
          rehearse(OfferedMachine.fetch(protectedAt, tls, PATIENCE));
        }
      }
      if (next instanceof Start && !isKnown() && !wanted.hasGuest().getAsBoolean()) {
        return new Wait(
            "WAITING: no host runs %s, and this one has no such guest. Type the command on a host that has"
                .formatted(name));
      }
      return next instanceof Start && !hasNetwork(records)
          ? new Wait(
              "WAITING: no host offers the machine's network. On the host that clients connect to,"
                  + " type: ./vmft host --switch")
          : next;
    } catch (IOException | TlsException | VmftException e) {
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
    if (network.hasNetwork() || isKnown() || wanted.ports().isEmpty()) {
      return true;
    }
    MachineNetworks.request(hosts, records, name, wanted.ports(), request);
    Optional<HostAndPort> offered = MachineNetworks.answer(hosts, records, name, request);
    offered.ifPresent(address -> network = new Services(null, address.toString(), null));
    return offered.isPresent();
  }

  private boolean isKnown() {
    return lastRun().isPresent();
  }

  /** What the machine was like, unless it shall start anew from the guest on this host. */
  private Optional<MachineOffer> lastRun() {
    return anew && wanted.hasGuest().getAsBoolean() ? Optional.empty() : known.find(machine());
  }

  private MachineId machine() {
    return hosts.machine(name);
  }

  /** Right after a failure, the address may be that of the dead host, so this waits less. */
  private Optional<ReplicaReport> ask(HostAndPort address) {
    Duration patience = PATIENCE.multipliedBy(pollMillis).dividedBy(POLL_MILLIS);
    try {
      return Optional.of(OfferedMachine.status(address, tls, patience)).filter(this::runsMachine);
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
   * @return empty unless the machine has ended, too
   */
  private Optional<ReplicaEnd> live(ArbiterRecords records) throws InterruptedException {
    try {
      ReplicaEnd ended = run.run(arbiter, this);
      ReplicaStatus end = ended.status();
      lastReason = "";
      if (end.state() == ReplicaState.POWERED_OFF) {
        records.replace(machine(), end.term(), MachineRecord.OFF); // the other replica may, too
      }
      if (end.state() != ReplicaState.HALTED) { // off, or suspended to a file
        return Optional.of(ended);
      }
    } catch (VmftException e) {
      if (e.failure() == Failure.BAD_INPUT || e.failure() == Failure.MISSING) {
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
    run.setup().events().note(line);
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

  /** A machine that has run keeps its settings. */
  @Override
  public PreparedMachine prepare() {
    try {
      if (step instanceof Join join) {
        OfferedMachine offered = OfferedMachine.fetch(join.live(), tls, PATIENCE);
        if (!rehearsed && MachineOffer.isOfOtherBoard(join.live(), tls, PATIENCE)) {
          rehearse(offered); // a newer release takes over without having replayed anything
        }
        return withOwnDisk(offered).prepare(network);
      }
      Optional<MachineOffer> before = lastRun();
      PreparedMachine machine =
          before.isPresent()
              ? OfferedMachine.known(before.get(), tls).prepare(network)
              : described();
      return machine.in(new Term(machine(), ((Start) step).term()));
    } catch (IOException e) {
      throw new VmftException(Failure.UNREACHABLE, e.getMessage(), e);
    }
  }

  /** The option is the same on all hosts for a shared disk, which the live replica names. */
  private OfferedMachine withOwnDisk(OfferedMachine offered) {
    return offered.hasSeparateDisks() && wanted.ownDisk() != null
        ? offered.withDisk(wanted.ownDisk())
        : offered;
  }

  @Override
  public HostAndPort listen() {
    return ProtectedRun.freePort(ThisHost.address(hosts));
  }

  @Override
  public RunningReplica start(RunningReplica.Parts parts, Surroundings with) throws IOException {
    PreparedMachine machine = with.prepared();
    known.remember(
        machine(),
        new MachineOffer(
            ImageIdentity.startingFrom(null, parts.own()),
            machine.guestFiles(),
            machine.services(),
            arbiter));
    anew = false; // only its next start
    String ready;
    RunningReplica replica;
    if (step instanceof Join join) {
      replica = ProtectedRun.join(parts, join.live(), PATIENCE, null);
      ready =
          "%s runs at %s. This host copies it to protect it (process %d)."
              .formatted(name, join.live(), ProcessHandle.current().pid());
    } else {
      machine.disk().beginOncePaired();
      replica =
          RunningReplica.elected(
                  parts,
                  with.tracing()
                      .begin(parts.own(), TraceHeader.Role.UNPROTECTED, machine.guestFiles()))
              .orElseThrow(() -> new IOException("another host has just started " + name));
      ready =
          "%s starts on this host (process %d). To protect it, type on another one: ./vmft up %1$s"
              .formatted(name, ProcessHandle.current().pid());
    }
    with.events().ready(ready, replica.address().port());
    return replica;
  }
}
