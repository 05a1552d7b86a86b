package vmft.host.loops;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import vmft.core.Program;
import vmft.core.Spelling;
import vmft.core.TimeLimit;
import vmft.core.VmftException;
import vmft.host.decisions.Adoption;
import vmft.host.decisions.Change;
import vmft.host.decisions.Retention;
import vmft.host.decisions.Transition;
import vmft.host.decisions.Up;
import vmft.host.decisions.UpRequest;
import vmft.host.loops.MachineFiles.Item;
import vmft.host.records.Blueprint;
import vmft.host.records.Copy;
import vmft.host.records.Description;
import vmft.host.records.Fleet;
import vmft.host.records.Holder;
import vmft.host.records.Inventory;
import vmft.host.records.KeptCopy;
import vmft.host.records.MachineRecord;
import vmft.host.records.MachineState;
import vmft.host.records.Records.Reliance;
import vmft.host.records.Records.Write;
import vmft.host.records.Setting;
import vmft.log.Invariants;
import vmft.net.Publication;

/**
 * One command of an operator about one machine. It decides a {@link Change} and makes it. A command
 * that loses a race decides again.
 */
public final class MachineCommand {
  private static final Duration POLL = Duration.ofSeconds(1);

  /** How long a command that is to return waits for a majority: hosts may still be starting. */
  private static final Duration MAJORITY = TimeLimit.ofMinutes(2);

  /** What a command takes from its options and its host. Every method may block. */
  public interface Inputs {
    /** The address of this host's separate disk. */
    Optional<String> ownDisk();

    /** Describes a machine from the files that an older release has left on this host. */
    Optional<Blueprint> ofOlderRelease() throws IOException;

    /**
     * Puts the guest and the first copy of the disk on this host.
     *
     * @return the copy that becomes current; empty if the current ones stay
     */
    Optional<Copy> seed(Change.Boot boot, Inventory local) throws IOException;

    /** The wall clock. */
    long epochSeconds();
  }

  final LoopContext context;
  final String name;
  final MachineFiles files;

  private final EventLoop loop;
  private final ClusterClient cluster;

  private final Inputs inputs;
  private final Observer observer;
  private final IdentityCheck identity;
  private final Notes notes;

  /** The life that {@link #recover} has given the files. */
  private Optional<String> adopted = Optional.empty();

  // Only the command up uses these fields.
  private long firstTerm = -1;
  private boolean runWasReplaced;
  private long answeredAt;

  /**
   * A new machine whose claim has lost, or has won unnoticed. Only the next read shows whether its
   * guest may go.
   */
  private Optional<Blueprint> unborn = Optional.empty();

  public MachineCommand(LoopContext context, String name, MachineFiles files, Inputs inputs) {
    this.context = context;
    this.loop = context.loop();
    this.cluster = context.cluster();
    this.name = name;
    this.files = files;
    this.inputs = inputs;
    this.observer = new Observer(context, name, false);
    this.identity = new IdentityCheck(context);
    this.notes = context.notes();
    this.answeredAt = loop.now();
  }

  // ---- deciding --------------------------------------------------------------------------------

  /**
   * Makes the machine's description fit a request. Waits while the arbiter has no majority, and
   * fails with a {@link VmftException} if the request is refused.
   *
   * @param waitsForGuest whether to wait until another host creates a machine that this one cannot,
   *     and for a majority without a limit
   */
  public Promise<Change> up(UpRequest typed, boolean waitsForGuest) {
    return Promise.repeat(() ->
        observe(true)
            .then(seen -> tryUp(seen, typed, waitsForGuest))
            .recover(e -> awaitMajority(e, waitsForGuest)));
  }

  /** Pauses after a failure of the arbiter, so that the step is repeated. */
  <T> Promise<Optional<T>> awaitMajority(Exception e, boolean withoutLimit) {
    return e instanceof IOException
            && (withoutLimit || loop.since(answeredAt).compareTo(MAJORITY) <= 0)
        ? pause(e.getMessage())
        : Promise.failed(e);
  }

  Promise<Observation> observe(boolean allMachines) {
    return unlessClone(observer.observe(allMachines, ClusterClient.PATIENCE));
  }

  /** Wraps each read that a change may follow. */
  <T> Promise<T> unlessClone(Promise<T> read) {
    return identity.guard(read, true);
  }

  private Promise<Optional<Change>> tryUp(
      Observation seen, UpRequest typed, boolean waitsForGuest) {
    answeredAt = loop.now();
    MachineRecord machine = seen.machine();
    firstTerm = firstTerm < 0 ? machine.term() : firstTerm;
    runWasReplaced |= machine.term() != firstTerm && !machine.isOff();
    return loop.call(() -> gather(seen, runWasReplaced ? typed.lapsed() : typed))
        .then(up -> {
          Optional<Blueprint> known = known(machine, up.inherited());
          if (!waitsForGuest && known.isEmpty() && typed.guest().isEmpty() && machine.isOff()) {
            throw unknown(seen.fleet());
          }
          Change change = context.decisions().up(up);
          boolean adopts = change instanceof Change.Describe && machine.description().isEmpty();
          return make(change, seen, up.here())
              .map(made -> {
                if (made.isPresent() && !adopts && !(change instanceof Change.Boot)) {
                  known.ifPresent(it -> sayWhatStays(typed, it));
                }
                return made.filter(it -> !adopts);
              });
        });
  }

  /** Adds what this host's files say. */
  private Up gather(Observation seen, UpRequest request) throws IOException {
    MachineRecord machine = seen.machine();
    if (unborn.isPresent() && !machine.has(it -> it.life().equals(unborn.get().life()))) {
      Disposal.deleteIfEmpty(files, unborn.get());
    }
    unborn = Optional.empty();
    Optional<Blueprint> inherited =
        machine.description().isEmpty() ? inherited(seen) : Optional.empty();
    Optional<Blueprint> known = known(machine, inherited);
    Inventory local =
        known.isPresent()
            ? files.inventory(known.get(), inputs.ownDisk())
            : Inventory.empty(files.host());
    boolean hasMemory =
        known.isPresent()
            && (local.savedBy().isPresent() || !files.list(known.get(), Item.STORE).isEmpty());
    return new Up(
        seen.fleet(),
        machine,
        seen.watched(),
        seen.holder().isPresent(),
        inherited,
        local,
        hasMemory,
        request);
  }

  private static Optional<Blueprint> known(MachineRecord machine, Optional<Blueprint> inherited) {
    return machine.blueprint().or(() -> inherited);
  }

  private Optional<Blueprint> inherited(Observation seen) throws IOException {
    if (seen.holder().isPresent()) {
      return Optional.empty(); // the replica writes its description again by itself
    }
    Optional<Blueprint> remembered = files.remembered();
    return remembered.isPresent() ? remembered : inputs.ofOlderRelease();
  }

  /** The command has not booted the machine. */
  private void sayWhatStays(UpRequest request, Blueprint blueprint) {
    if (request.hasOtherGuestThan(blueprint) && !blueprint.chosen().contains(Setting.GUEST)) {
      context.note(
          "%s keeps its guest, which differs from the one of that name here. --new boots this host's.",
          name);
    }
    if (request.anew() && request.detach()) {
      context.note(
          Program.named(
              "--new leaves %s as it is, because it runs or continues by itself. To boot it anew: ./vmft stop %1$s, then add --discard-memory"),
          name);
    }
  }

  /**
   * Changes a machine that has a description. Fails if there is no such machine or no majority, or
   * if the change is refused.
   */
  public Promise<Change> change(Function<Observation, Change> decision) {
    return untilMade(seen -> {
      if (seen.machine().described().isEmpty()) {
        throw unknown(seen.fleet());
      }
      return make(decision.apply(seen), seen, Inventory.empty(files.host()));
    });
  }

  /** Continues the machine from files on this host. Fails if the request is refused. */
  public Promise<Change> recover(Adoption.Request request) {
    return untilMade(
        seen -> loop.call(files::keptCopies).then(it -> tryRecover(seen, it, request)));
  }

  /** Repeats an attempt, each time with a new observation. */
  private Promise<Change> untilMade(Function<Observation, Promise<Optional<Change>>> attempt) {
    return Promise.repeat(() -> observe(true).then(attempt));
  }

  private Promise<Optional<Change>> tryRecover(
      Observation seen, List<KeptCopy> here, Adoption.Request typed) {
    MachineRecord machine = seen.machine();
    Adoption.Request request =
        adopted
            .map(it ->
                new Adoption.Request(Optional.of(it), typed.discardsMemory(), typed.isArchive()))
            .orElse(typed);
    Change change =
        new Adoption(
                seen.fleet(),
                machine,
                seen.watched(),
                seen.holder().isPresent(),
                files.host(),
                here)
            .change(request, cluster.newId());
    if (!(change instanceof Change.Adopt adopt)) {
      return make(change, seen, Inventory.empty(files.host()));
    }
    return whileLocked(change, () -> adopt(adopt, seen));
  }

  /** Makes a change that relies on this host's files. Empty if the command has to decide again. */
  private Promise<Optional<Change>> whileLocked(Change change, Supplier<Promise<Boolean>> attempt) {
    return loop.<Optional<? extends MachineFiles.Lock>>call(files::lock)
        .then(lock ->
            lock.isEmpty()
                ? pause(
                    Program.named(
                            "another process uses the files of %s on this host; if that is ./vmft up, end it")
                        .formatted(name))
                : attempt
                    .get()
                    .handle(
                        won ->
                            loop.run(lock.get()::close)
                                .map(done -> Optional.of(change).filter(it -> won)),
                        e -> loop.run(lock.get()::close).then(done -> Promise.failed(e))));
  }

  /**
   * Makes a kept copy the machine's current one. If the command is cut short, the files are set
   * aside, and it can be repeated.
   */
  private Promise<Boolean> adopt(Change.Adopt adopt, Observation seen) {
    MachineRecord machine = seen.machine();
    Description next = adopt.next();
    KeptCopy copy = adopt.copy();
    Map<Item, List<String>> moved =
        Map.of(
            Item.COPY, copy.disk().stream().toList(),
            Item.STORE, copy.store().stream().toList(),
            Item.SAVED, copy.savedBy().stream().toList());

    long term = nextTerm(machine, true);
    Holder holder = copy.holder(files.host(), cluster.newId(), next.version());
    context.decisions().check(Transition.COMMAND, machine, holder, adopt.reliance());
    Write claim = cluster.records().claim(machine, term, holder.text(), Reliance.NOTHING);
    Write describe = describe(machine, next, adopt.reliance());
    adopted = Optional.of(next.blueprint().life());
    return loop.run(
            () -> {
              files.move(copy.blueprint(), next.blueprint(), moved);
              // Until the claim names these files, no other start may take them for older ones.
              files.setRecordedTerm(next.blueprint(), Retention.FORGOTTEN);
              Disposal.deleteIfEmpty(files, copy.blueprint());
            })
        .then(done -> cluster.store(next.blueprint()))
        .then(done ->
            seen.fleet().hasTransactions()
                ? takePorts(seen.fleet(), next, describe.and(claim), this::persist)
                : persist(describe).then(won -> won ? persist(claim) : Promise.of(false)));
  }

  private VmftException unknown(Fleet fleet) {
    if (fleet.machine(name).state() == MachineState.UNDESCRIBED) {
      return VmftException.badInput(
          Program.named("the arbiter lacks the settings of %s; type ./vmft up %1$s first"), name);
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

  // ---- making a change -------------------------------------------------------------------------

  /** Returns the change if it is made, and nothing if the command has to decide again. */
  private Promise<Optional<Change>> make(Change change, Observation seen, Inventory local) {
    MachineRecord machine = seen.machine();
    if (change instanceof Change.Refuse refusal) {
      throw VmftException.badInput(refusal.why());
    }
    if (change instanceof Change.Wait wait) {
      return pause(wait.why());
    }
    Promise<Boolean> made = Promise.of(true);
    if (change instanceof Change.Describe describe) {
      Write write = describe(machine, describe.next(), describe.reliance());
      made =
          cluster
              .store(describe.next().blueprint())
              .then(_ -> describe.next().update().map(cluster::store).orElseGet(Promise::done))
              .then(done -> takePorts(seen.fleet(), describe.next(), write, cluster::write));
    } else if (change instanceof Change.Boot boot) {
      Blueprint next = boot.next().blueprint();
      if (boot.seed() == Change.Seed.OWN_COPY
          && !machine.hasReplica()
          && next.volume().isPresent()) {
        // This host's fetch of a second copy would overwrite the older one that the boot chooses.
        return whileLocked(
            change,
            () ->
                loop.call(() -> files.list(next, Item.COPY).containsAll(local.copies()))
                    .then(unchanged ->
                        unchanged ? prepareAndBoot(boot, seen, local) : Promise.of(false)));
      }
      made = prepareAndBoot(boot, seen, local);
    }
    return made.map(won -> Optional.of(change).filter(it -> won));
  }

  private Promise<Boolean> prepareAndBoot(Change.Boot boot, Observation seen, Inventory local) {
    return loop.call(() -> prepare(boot, seen.machine(), local)).then(it -> boot(boot, seen, it));
  }

  /**
   * Sends a write with a description, and returns whether it has won. New ports are taken in the
   * same write. If other machines have only taken other ports meanwhile, the write is repeated,
   * because a new decision might have to copy a volume again.
   *
   * @param fleet a read of all machines, in which the ports are free
   */
  private Promise<Boolean> takePorts(
      Fleet fleet, Description next, Write write, Function<Write, Promise<Boolean>> send) {
    List<Publication> owned =
        fleet.machine(name).described().map(Description::ports).orElse(List.of());
    if (!fleet.hasTransactions() || owned.containsAll(next.ports())) {
      return send.apply(write);
    }
    return send.apply(write.and(cluster.records().ports(fleet)))
        .then(won ->
            won
                ? Promise.of(true)
                : cluster
                    .read()
                    .then(now ->
                        now.hasTransactions()
                                && now.portsVersion() > fleet.portsVersion()
                                && now.machine(name).version() < next.version()
                                && now.conflict(name, next.ports()).isEmpty()
                            ? takePorts(now, next, write, send)
                            : Promise.of(false)));
  }

  private Write describe(MachineRecord machine, Description next, Reliance reliance) {
    Invariants.check(
        next.version() == machine.version() + 1,
        "versions count up: seen=%d next=%d",
        machine.version(),
        next.version());
    return cluster.records().describe(machine, next, reliance);
  }

  /**
   * Disks and the record of a backup remember the terms that the arbiter has forgotten. Such a
   * machine continues with the clock's seconds, which exceed every earlier term; see {@link
   * Retention}.
   */
  private long nextTerm(MachineRecord machine, boolean hasFiles) {
    boolean hadTerms = hasFiles || !machine.lastBackup().isEmpty();
    return machine.term() == 0 && hadTerms ? inputs.epochSeconds() : machine.term() + 1;
  }

  /** The term that a boot claims, and its new first copy. */
  private record Prepared(long term, Optional<Copy> seed) {}

  private Prepared prepare(Change.Boot boot, MachineRecord machine, Inventory local)
      throws IOException {
    boolean hasFiles = machine.term() == 0 && files.remembered().isPresent();
    Blueprint next = boot.next().blueprint();
    if (boot.seed() == Change.Seed.FRESH
        && new Retention(machine, files.host()).isForgotten(files.recordedTerm(next))) {
      // The host will report the new copy, and the forgotten ones must not pass for older then.
      files.setRecordedTerm(next, Retention.FORGOTTEN);
    }
    return new Prepared(nextTerm(machine, hasFiles), inputs.seed(boot, local));
  }

  private Promise<Boolean> boot(Change.Boot boot, Observation seen, Prepared prepared) {
    MachineRecord machine = seen.machine();
    List<Copy> copies = prepared.seed.map(List::of).orElse(boot.copies());
    Holder holder = new Holder.Boot(cluster.newId(), boot.next().version(), copies);
    context.decisions().check(Transition.COMMAND, machine, holder, boot.reliance());
    Write claim = cluster.records().claim(machine, prepared.term, holder.text(), boot.reliance());
    Write describe =
        describe(machine.claimed(prepared.term, holder), boot.next(), Reliance.DESCRIPTION);
    boolean atomic = seen.fleet().hasTransactions();
    return cluster
        .store(boot.next().blueprint())
        .then(done ->
            atomic
                ? takePorts(seen.fleet(), boot.next(), claim.and(describe), this::persist)
                : persist(claim))
        .then(won -> {
          if (!won) {
            return undo(boot, machine, prepared.seed).map(done -> false);
          }
          if (machine.hasReplica()) {
            context.note(
                "%s boots anew. What it had in memory on %s is given up.",
                name, machine.holder().host());
          }
          firstTerm =
              prepared.term; // if the description loses, no other command has replaced the run
          return atomic ? Promise.of(true) : persist(describe);
        });
  }

  /** Deletes what a boot has prepared in vain. */
  private Promise<Void> undo(Change.Boot boot, MachineRecord machine, Optional<Copy> seed) {
    Blueprint blueprint = boot.next().blueprint();
    // The claim may have won unnoticed, and a later one may have kept its copy.
    Promise<Void> unseeded =
        boot.seed() == Change.Seed.FRESH
            ? cluster
                .read(name)
                .map(it -> it.machine(name).currentCopies())
                .then(current ->
                    loop.run(
                        () -> Disposal.deleteSeed(files, blueprint, seed.orElseThrow(), current)))
            : Promise.done();
    return unseeded.then(done ->
        loop.run(() -> {
          if (machine.described().isEmpty() && files.remembered().isEmpty()) {
            unborn = Optional.of(blueprint);
          }
        }));
  }

  /** A claim without a verdict may still win, so a boot cannot simply be decided again. */
  private Promise<Boolean> persist(Write write) {
    return Promise.repeat(() ->
        cluster
            .write(write)
            .map(Optional::of)
            .recover(e -> e instanceof IOException ? pause(e.getMessage()) : Promise.failed(e)));
  }

  private <T> Promise<Optional<T>> pause(String why) {
    notes.onceItLasts("WAITING: " + why);
    return loop.delay(POLL).map(over -> Optional.empty());
  }
}
