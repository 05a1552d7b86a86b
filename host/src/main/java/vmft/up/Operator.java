package vmft.up;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import vmft.control.Registry;
import vmft.control.ReplicaReport;
import vmft.control.SingleSwitches;
import vmft.core.Failure;
import vmft.core.Spelling;
import vmft.core.VmftException;
import vmft.fleet.Blueprint;
import vmft.fleet.Change;
import vmft.fleet.Copy;
import vmft.fleet.Description;
import vmft.fleet.Fleet;
import vmft.fleet.Here;
import vmft.fleet.Holder;
import vmft.fleet.Holder.Phase;
import vmft.fleet.MachineRecord;
import vmft.fleet.Records;
import vmft.fleet.Records.Reliance;
import vmft.fleet.Records.Write;
import vmft.fleet.Setting;
import vmft.fleet.Up;
import vmft.fleet.Wish;
import vmft.image.GuestFiles;
import vmft.run.MachineOffer;
import vmft.run.RemoteDiskArgument;
import vmft.tls.Hosts;
import vmft.tls.TlsSettings;
import vmft.up.Lookout.Sight;

/** Carries out an operator's commands about one machine: decides a {@link Change} and makes it. */
public final class Operator {
  private static final long POLL_MILLIS = 1_000;

  /** How long a command that is to return waits for a majority: hosts may still be starting. */
  private static final Duration MAJORITY = Duration.ofMinutes(2);

  private final Registry registry;
  private final TlsSettings tls;
  private final String name;
  private final MachineFolder folder;
  private final Lookout lookout;
  private final Consumer<String> operator;
  private final Notes notes;

  /**
   * The files on this host that a wish names.
   *
   * @param guest those files of the guest that this host has
   * @param volumeContent image for a new volume; null for zeros
   * @param ownDisk this host's separate disk
   */
  public record Sources(
      GuestFiles guest, Path volumeContent, Optional<RemoteDiskArgument> ownDisk) {}

  /**
   * @param operator receives one line when the command has to wait
   */
  public Operator(Registry registry, TlsSettings tls, String name, Consumer<String> operator) {
    this.registry = registry;
    this.tls = tls;
    this.name = name;
    this.folder = MachineFolder.of(registry.hosts(), name);
    this.lookout = new Lookout(registry, tls, name);
    this.operator = operator;
    this.notes = new Notes(operator);
  }

  /**
   * Makes the machine's description fit a wish. Waits while the arbiter has no majority.
   *
   * @param waitsForGuest whether to wait until another host creates a machine that this one cannot,
   *     and for a majority without a limit
   * @throws VmftException if the wish is refused
   */
  public void up(Wish typed, Sources sources, boolean waitsForGuest) throws InterruptedException {
    Wish wish = typed;
    long firstTerm = -1;
    long answeredAt = System.nanoTime();
    while (true) {
      try {
        Sight sight = lookout.look(true, Lookout.PATIENCE);
        answeredAt = System.nanoTime();
        MachineRecord machine = sight.machine();
        if (firstTerm >= 0 && machine.term() != firstTerm && machine.phase() != Phase.OFF) {
          wish = wish.lapsed();
        }
        firstTerm = firstTerm < 0 ? machine.term() : firstTerm;
        Optional<Blueprint> inherited =
            machine.description().isEmpty() ? inherited(sight) : Optional.empty();
        Optional<Blueprint> known =
            machine.described().map(Description::blueprint).or(() -> inherited);
        if (!waitsForGuest
            && known.isEmpty()
            && wish.guest().isEmpty()
            && machine.phase() == Phase.OFF) {
          throw unknown(sight.fleet());
        }
        Here here = here(known, sources);
        Change change =
            new Up(
                    sight.fleet(),
                    machine,
                    sight.watched(),
                    sight.holder().isPresent(),
                    inherited,
                    here,
                    wish)
                .change();
        boolean adopts = change instanceof Change.Describe && machine.description().isEmpty();
        if (make(change, machine, here, sources) && !adopts) {
          if (!(change instanceof Change.Boot)) {
            known.ifPresent(it -> sayWhatStays(typed, it));
          }
          return;
        }
      } catch (IOException e) {
        if (!waitsForGuest && System.nanoTime() - answeredAt > MAJORITY.toNanos()) {
          throw new VmftException(Failure.UNREACHABLE, e.getMessage(), e);
        }
        pause(e.getMessage());
      }
    }
  }

  /** The command has not booted the machine. */
  private void sayWhatStays(Wish wish, Blueprint blueprint) {
    if (wish.hasOtherGuestThan(blueprint) && !blueprint.chosen().contains(Setting.GUEST)) {
      operator.accept(
          "%s keeps its guest, which differs from the one of that name here. --new boots this host's."
              .formatted(name));
    }
    if (wish.anew() && wish.detach()) {
      operator.accept(
          "--new leaves %s as it is, because it runs or continues by itself. To boot it anew: ./vmft stop %1$s, then add --discard-memory"
              .formatted(name));
    }
  }

  private Here here(Optional<Blueprint> blueprint, Sources sources) throws IOException {
    Optional<String> own =
        sources
            .ownDisk()
            .map(it -> it.uri().toString())
            .or(() -> formerDisk(registry.hosts(), name));
    return blueprint.isPresent()
        ? folder.here(blueprint.get(), own)
        : new Here(folder.host(), Set.of(), Optional.empty(), false);
  }

  /** The separate disk that an older release has used on this host. */
  static Optional<String> formerDisk(Hosts hosts, String name) {
    return KnownMachines.ofUser(System.getenv())
        .find(hosts.machine(name))
        .filter(offer -> offer.separateDisk().isPresent())
        .map(offer -> offer.services().disk())
        .map(disk -> RemoteDiskArgument.parse(disk).uri().toString());
  }

  private Optional<Blueprint> inherited(Sight sight) throws IOException {
    Optional<Blueprint> remembered = folder.remembered();
    Optional<MachineOffer> offer =
        sight.holder().isPresent()
            ? Optional.of(
                MachineOffer.ask(
                    sight.machine().holder().address().orElseThrow(), tls, Lookout.PATIENCE))
            : KnownMachines.ofUser(System.getenv()).find(registry.hosts().machine(name));
    boolean ofThisRelease = sight.holder().map(ReplicaReport::reach).isPresent();
    if (ofThisRelease) {
      return Optional.empty(); // that replica writes its description again by itself
    }
    if (offer.isEmpty() || (remembered.isPresent() && sight.holder().isEmpty())) {
      return remembered;
    }
    try {
      return Optional.of(Blueprints.of(offer.get(), SingleSwitches.portsOf(registry, name)));
    } catch (IllegalArgumentException e) {
      throw new IOException("cannot describe %s: %s".formatted(name, e.getMessage()), e);
    }
  }

  /**
   * Decides and makes a change to a machine that has a description.
   *
   * @param decision also learns whether the holder answers
   * @throws VmftException if there is no such machine, no majority, or the change is refused
   */
  public void change(BiFunction<MachineRecord, Boolean, Change> decision)
      throws InterruptedException {
    try {
      while (true) {
        Sight sight = lookout.look(true, Lookout.PATIENCE);
        if (sight.machine().described().isEmpty()) {
          throw unknown(sight.fleet());
        }
        Change change = decision.apply(sight.machine(), sight.holder().isPresent());
        Sources none = new Sources(GuestFiles.NONE, null, Optional.empty());
        if (make(change, sight.machine(), here(Optional.empty(), none), none)) {
          return;
        }
      }
    } catch (IOException e) {
      throw new VmftException(Failure.UNREACHABLE, e.getMessage(), e);
    }
  }

  private VmftException unknown(Fleet fleet) {
    MachineRecord machine = fleet.machine(name);
    if (machine.description().isEmpty() && machine.phase() == Phase.RUNNING) {
      return VmftException.badInput(
          "an older release has started %s; type ./vmft up %1$s with this one first", name);
    }
    return noSuchMachine(name, fleet.names());
  }

  public static VmftException noSuchMachine(String name, List<String> names) {
    return VmftException.badInput(
        "the hosts have no machine named '%s'.%s Machines: %s",
        name,
        Spelling.didYouMean(name, names),
        names.isEmpty() ? "none" : String.join(", ", names));
  }

  /**
   * @return false if the command has to decide again
   */
  private boolean make(Change change, MachineRecord machine, Here here, Sources sources)
      throws IOException, InterruptedException {
    if (change instanceof Change.Refuse refusal) {
      throw VmftException.badInput(refusal.why());
    }
    if (change instanceof Change.Wait wait) {
      pause(wait.why());
      return false;
    }
    if (change instanceof Change.Describe describe) {
      registry.store(describe.next().blueprint());
      return registry.write(
          registry.records().describe(machine, describe.next(), describe.reliance()));
    }
    return !(change instanceof Change.Boot boot) || boot(boot, machine, here, sources);
  }

  private boolean boot(Change.Boot boot, MachineRecord machine, Here here, Sources sources)
      throws IOException {
    Blueprint blueprint = boot.next().blueprint();
    boolean forgotten = machine.term() == 0 && folder.remembered().isPresent();
    Optional<Copy> seed = new Seeding(folder, tls, blueprint, sources).prepare(boot.seed(), here);
    registry.store(blueprint);
    Holder holder =
        Holder.booting(
            MachineFolder.newId(), boot.next().version(), seed.map(List::of).orElse(boot.copies()));
    // Disks remember the terms that the arbiter has forgotten, and no machine has had this many.
    long term = forgotten ? Instant.now().getEpochSecond() : machine.term() + 1;
    Records records = registry.records();
    if (!persist(records.claim(machine, term, holder.text(), boot.reliance()))) {
      // The claim may have won unnoticed, and a later one may have kept its copy.
      if (boot.seed() == Change.Seed.FRESH
          && !registry.read(name).machine(name).currentCopies().contains(seed.orElseThrow())) {
        folder.deleteCopy(blueprint, seed.orElseThrow());
      }
      if (machine.described().isEmpty() && folder.remembered().isEmpty()) {
        folder.deleteLife(blueprint);
      }
      return false;
    }
    if (machine.phase() == Phase.RUNNING) {
      operator.accept(
          "%s boots anew. What it had in memory on %s is given up."
              .formatted(name, machine.holder().host()));
    }
    return persist(
        records.describe(machine.claimed(term, holder), boot.next(), Reliance.DESCRIPTION));
  }

  /** A claim without a verdict may still win, so a boot cannot simply be decided again. */
  private boolean persist(Write write) throws InterruptedIOException {
    while (!Thread.currentThread().isInterrupted()) {
      try {
        return registry.write(write);
      } catch (IOException e) {
        notes.onceItLasts("WAITING: " + e.getMessage());
      }
    }
    throw new InterruptedIOException("interrupted while asking the arbiter");
  }

  private void pause(String why) throws InterruptedException {
    notes.onceItLasts("WAITING: " + why);
    TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
  }
}
