package vmft.sim.fleet;

import static vmft.sim.EventQueue.SECOND;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import vmft.fleet.Blueprint;
import vmft.fleet.Change;
import vmft.fleet.Copy;
import vmft.fleet.Description;
import vmft.fleet.Fleet;
import vmft.fleet.Here;
import vmft.fleet.Holder;
import vmft.fleet.MachineRecord;
import vmft.fleet.Records.Reliance;
import vmft.fleet.Records.Write;
import vmft.fleet.Up;
import vmft.fleet.Watch;
import vmft.fleet.Wish;
import vmft.sim.fleet.Folder.Disk;
import vmft.tas.TestAndSet.Verdict;

/** An operator's command about one machine: mirrors {@link vmft.up.Operator}. */
final class Command extends Task {
  private final Truth truth;
  private final Watch watch = new Watch();

  /** What the operator has typed, and thus agreed to lose. */
  private final Wish typed;

  /** Null for {@code up}. */
  private final BiFunction<MachineRecord, Boolean, Change> decision;

  private Wish wish;
  private long firstTerm = -1;

  private Command(
      World world,
      Node node,
      String machine,
      Wish typed,
      BiFunction<MachineRecord, Boolean, Change> decision) {
    super(world, node);
    this.truth = world.truth(machine);
    this.typed = typed;
    this.wish = typed;
    this.decision = decision;
    afterMillis(1, 40, this::look);
  }

  static void up(World world, Node node, String machine, Wish wish) {
    world.tell(node, "types: up", machine, wish);
    var unused = new Command(world, node, machine, wish, null);
  }

  static void start(World world, Node node, String machine) {
    world.tell(node, "types: start", machine);
    var unused = new Command(world, node, machine, consent(false), Change::start);
  }

  static void stop(World world, Node node, String machine) {
    world.tell(node, "types: stop", machine);
    var unused =
        new Command(world, node, machine, consent(false), (it, answers) -> Change.stop(it));
  }

  static void remove(World world, Node node, String machine, boolean discards) {
    world.tell(node, "types: remove", machine, discards ? "--discard" : "");
    var unused =
        new Command(
            world,
            node,
            machine,
            consent(discards),
            (it, answers) -> Change.remove(it, answers, discards));
  }

  private static Wish consent(boolean discards) {
    return new Wish(Map.of(), Optional.empty(), false, false, discards, Set.of(), false);
  }

  private void look() {
    Sight.take(this, watch, truth.name, this::decide, decision == null ? this::pause : this::exit);
  }

  private void pause() {
    after(SECOND, this::look);
  }

  private void decide(Sight sight) {
    MachineRecord machine = sight.machine();
    boolean answers = sight.holder().isPresent();
    Here here =
        machine
            .described()
            .map(it -> node.folders.getOrDefault(truth.name, new Folder(node)).here(it.blueprint()))
            .orElse(new Here(node.name, Set.of(), Optional.empty(), false));
    if (decision != null) {
      if (machine.described().isEmpty()) {
        exit();
      } else {
        make(decision.apply(machine, answers), machine, here);
      }
      return;
    }
    if (firstTerm >= 0 && machine.term() != firstTerm && machine.phase() != Holder.Phase.OFF) {
      wish = wish.lapsed();
    }
    firstTerm = firstTerm < 0 ? machine.term() : firstTerm;
    Up up = new Up(sight.fleet(), machine, sight.watched(), answers, Optional.empty(), here, wish);
    make(world.decisions.up(up), machine, here);
  }

  private void make(Change change, MachineRecord machine, Here here) {
    if (change instanceof Change.Wait) {
      pause();
      return;
    }
    world.tell(node, "decides about", truth.name + ":", change);
    if (change instanceof Change.Describe describe) {
      describe(machine, describe.next(), describe.reliance(), () -> {});
    } else if (change instanceof Change.Boot boot) {
      boot(boot, machine, here);
    } else if (change instanceof Change.None) {
      finish(true);
    } else {
      exit();
    }
  }

  private void describe(MachineRecord seen, Description next, Reliance reliance, Runnable effect) {
    world.arbiter.store(next.blueprint());
    world.arbiter.claim(
        this,
        world.arbiter.records.describe(seen, next, reliance),
        Arbiter.FOR_EVER,
        () -> {
          truth.onDescribed(next, typed);
          effect.run();
        },
        verdict -> finish(verdict == Verdict.WON));
  }

  private void boot(Change.Boot boot, MachineRecord machine, Here here) {
    Blueprint blueprint = boot.next().blueprint();
    Folder folder = node.folder(truth.name);
    Folder.Life life = folder.life(blueprint);
    if (wish.guest().map(Folder::guestOf).equals(Optional.of(Folder.guestOf(blueprint)))) {
      life.guests.add(Folder.guestOf(blueprint));
    }
    Optional<String> seed =
        switch (boot.seed()) {
          case NONE -> Optional.empty();
          case OWN_COPY -> Optional.of(here.copies().iterator().next());
          case FRESH -> Optional.of("c" + world.nextNumber());
        };
    Disk seeded = seed.map(id -> life.copies.computeIfAbsent(id, it -> new Disk())).orElse(null);
    if (seeded != null && !seeded.synced) {
      world.tell(node, "refuses its incomplete copy of", truth.name); // as vmft.up.Seeding does
      exit();
      return;
    }
    List<Copy> copies = seed.map(id -> List.of(new Copy(node.name, id))).orElse(boot.copies());
    Holder holder = Holder.booting("o" + world.nextNumber(), boot.next().version(), copies);
    Write claim = world.arbiter.records.claim(machine, holder.text(), boot.reliance());
    Consumer<Verdict> then =
        verdict -> {
          if (verdict == Verdict.WON) {
            MachineRecord claimed = machine.claimed(claim.term().number(), holder);
            describe(claimed, boot.next(), Reliance.DESCRIPTION, truth::onBootDescribed);
            return;
          }
          Consumer<Fleet> tidy =
              fleet -> {
                if (boot.seed() == Change.Seed.FRESH
                    && !fleet.machine(truth.name).currentCopies().containsAll(copies)) {
                  life.copies.remove(seed.orElseThrow());
                  truth.afterDeletion(folder);
                }
                look();
              };
          world.arbiter.read(this, tidy, this::pause);
        };
    Runnable effect = () -> truth.onBootAsked(node, typed, seeded, !copies.isEmpty());
    afterMillis(1, 1000, () -> world.arbiter.claim(this, claim, Arbiter.FOR_EVER, effect, then));
  }

  private void finish(boolean done) {
    if (!done) {
      look();
      return;
    }
    exit();
    if (decision == null && !typed.detach()) {
      var unused = Agent.launch(world, node, truth.name, true);
    }
  }
}
