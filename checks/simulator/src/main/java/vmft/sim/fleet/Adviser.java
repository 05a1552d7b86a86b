package vmft.sim.fleet;

import static vmft.sim.EventQueue.SECOND;

import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import vmft.core.Program;
import vmft.host.decisions.Adoption;
import vmft.host.records.Blueprint.Storage;
import vmft.host.records.Description;
import vmft.host.records.Setting;
import vmft.sim.Report;
import vmft.sim.Violation;
import vmft.sim.Waiver;

/**
 * An operator who brings one machine back after all faults have ended. It knows only the lines that
 * vmft prints, and types the commands in them. It gives data up only when nothing else is left.
 */
final class Adviser {
  static final String DEAD_END = "the advice leads to a running machine";
  static final String LOSS = "the advice gives up no data that a host has";

  /** The silence after which a machine is lost, and the turns and reports of the hosts. */
  private static final long PATIENCE = 44 * SECOND;

  /** Bounds a circle of commands that all succeed. */
  private static final int MAX_COMMANDS = 100;

  private static final String END_UP = Program.named("if that is ./vmft up, end it");
  private static final String NAMED_GUEST = " GUEST --name";
  private static final String OPTIONS = "((?: --new| --discard-memory| --discard-disk [\\w,]+)*)";
  private static final Pattern COMMAND =
      Pattern.compile(Pattern.quote(Program.NAME) + " (up|start|recover) (\\w+)" + OPTIONS);
  private static final Pattern ADDITION =
      Pattern.compile(
          "(?:add|too:|vmft up)( --discard-memory| --discard-disk [\\w,]+|" + NAMED_GUEST + ")");
  private static final Pattern DISKS = Pattern.compile("--discard-disk ([\\w,]+)");
  private static final Pattern CHOICE =
      Pattern.compile("choose one of this host's copies of \\w+: ([\\w, ]+)");
  private static final Pattern HOST = Pattern.compile("type (?:this command )?on (\\w+)");

  /**
   * @param copy empty for none
   */
  private record Command(Node node, String verb, String options, String copy) {
    Set<String> disks() {
      return DISKS
          .matcher(options)
          .results()
          .flatMap(it -> Stream.of(it.group(1).split(",", -1)))
          .collect(Collectors.toCollection(TreeSet::new));
    }

    boolean discardsMemory() {
      return options.contains("--discard-memory");
    }

    int harm() {
      return (discardsMemory() ? 1 : 0) + 2 * disks().size();
    }
  }

  private final World world;
  private final Operators operators;
  private final Inspector inspector;
  private final Truth truth;
  private final String name;

  /** What is advised for the present state, and what has been tried in vain. */
  private final Set<Command> advised = new LinkedHashSet<>();

  private final Set<Command> tried = new HashSet<>();
  private final Set<String> lines = new LinkedHashSet<>();

  Adviser(World world, Operators operators, Inspector inspector, Truth truth) {
    this.world = world;
    this.operators = operators;
    this.inspector = inspector;
    this.truth = truth;
    this.name = truth.name;
  }

  /** Returns whether there was anything to do. */
  boolean bringBack() {
    boolean waited = false;
    int typed = 0;
    Set<Command> refused = new HashSet<>();
    Set<Command> refusedEarlier = new HashSet<>(); // before the last change, so worth another try
    while (isDown()) {
      readStatus();
      Optional<Command> next =
          advised.stream()
              .filter(it -> !tried.contains(it))
              .min(Comparator.comparingInt(Command::harm));
      if (!waited && next.filter(it -> it.harm() == 0).isEmpty()) {
        await(this::isDown);
        waited = true;
        continue;
      }
      if (next.isEmpty() && tried.removeAll(refusedEarlier)) {
        refusedEarlier.clear();
        continue;
      }
      Violation.unless(
          next.isPresent() && typed++ < MAX_COMMANDS, DEAD_END, () -> String.join(" | ", lines));
      CommandProcess command = type(next.get());
      await(() -> command.isAlive() && !command.lastWords.contains(END_UP));
      if (command.isAlive() && command.lastWords.contains(END_UP)) {
        endReplicas(command.node);
        await(command::isAlive);
      }
      if (command.hasChanged) {
        refusedEarlier.addAll(refused);
        refused.clear();
        advised.clear();
        lines.clear();
        operators.upEverywhere(truth);
        await(this::isDown);
        waited = true;
      } else if (world.waives(
          Waiver.NEW_ARBITER,
          world.mayMixUpPorts() && command.lastWords.matches(".*port \\d+ belongs to.*"))) {
        break; // only the operator knows which of the two machines matters
      } else {
        command.kill();
        refused.add(next.get());
        readRefusal(next.get(), command.lastWords);
      }
    }
    return waited || typed > 0;
  }

  private void await(BooleanSupplier lasts) {
    long deadline = world.now() + PATIENCE;
    while (lasts.getAsBoolean() && world.now() < deadline) {
      world.runFor(SECOND / 4);
    }
  }

  private boolean isDown() {
    if (truth.description == null) {
      return world.nodes.stream().anyMatch(this::hasUsableCopy);
    }
    return truth.description.wanted() == Description.Wanted.RUNNING
        && truth.survivors().isEmpty()
        && !inspector.hasLostPort(truth.description.blueprint());
  }

  private boolean hasUsableCopy(Node node) {
    return world.folder(node, name).kept().stream()
        .anyMatch(it ->
            it.blueprint().storage() == Storage.COPIES ? it.disk().isPresent() : it.hasMemory());
  }

  // ---- reading ---------------------------------------------------------------------------------

  private void readStatus() {
    String status = new Status(world).sentence(name);
    read(status);
    // A host without a survey only logs obstacles, and a waiting vmft up prints to its terminal.
    boolean readsLogs = !world.reportsObstacles && status.contains(" to start it");
    if (readsLogs || hasForegroundUp() || (truth.exists() && !truth.description.detached())) {
      world.nodes.stream().map(it -> it.lastWords.getOrDefault(name, "")).forEach(this::read);
    }
  }

  private boolean hasForegroundUp() {
    return world.nodes.stream()
        .flatMap(it -> it.tasks.stream())
        .anyMatch(it -> it instanceof ReplicaProcess up && up.truth == truth && up.invited);
  }

  private void readRefusal(Command refused, String line) {
    read(line);
    for (MatchResult more : ADDITION.matcher(line).results().toList()) {
      if (!refused.options.contains(more.group(1))) {
        advised.add(
            new Command(refused.node, refused.verb, refused.options + more.group(1), refused.copy));
      }
    }
    CHOICE
        .matcher(line)
        .results()
        .flatMap(it -> Stream.of(it.group(1).split(", ", -1)))
        .forEach(id -> advised.add(new Command(refused.node, refused.verb, refused.options, id)));
  }

  /** The host that a line names comes first. */
  private void read(String printed) {
    // The operator knows whether a command was cut short.
    String line =
        world
            .bugs
            .advice(printed)
            .replaceFirst(truth.chosen ? "^" : "If [^,]* was cut short, repeat it", "");
    if (!lines.add(line)) {
      return;
    }
    List<String> named = HOST.matcher(line).results().map(it -> it.group(1)).toList();
    List<Node> hosts =
        world.nodes.stream().sorted(Comparator.comparing(it -> !named.contains(it.name))).toList();
    for (MatchResult found : COMMAND.matcher(line).results().toList()) {
      // Operators.upEverywhere has typed a plain up already.
      if (found.group(2).equals(name)
          && !found.group().equals(Program.named("./vmft up ") + name)) {
        hosts.forEach(it -> advised.add(new Command(it, found.group(1), found.group(3), "")));
      }
    }
  }

  // ---- typing ----------------------------------------------------------------------------------

  private void endReplicas(Node node) {
    List.copyOf(node.tasks).stream()
        .filter(it -> it instanceof ReplicaProcess process && process.truth == truth)
        .forEach(Task::terminate);
  }

  private CommandProcess type(Command command) {
    Violation.unless(
        !truth.data.losesVolumeWithout(command.disks())
            && !(command.discardsMemory() && truth.canResume()),
        LOSS,
        () -> command + " after " + String.join(" | ", lines));
    tried.add(command);
    world.log.count(Report.Figure.ADVICE);
    Node node = command.node;
    return switch (command.verb) {
      case "start" -> CommandProcess.start(world, node, name);
      case "recover" -> {
        endReplicas(node);
        Optional<String> copy = Optional.of(command.copy).filter(it -> !it.isEmpty());
        yield CommandProcess.recover(
            world, node, name, new Adoption.Request(copy, command.discardsMemory()));
      }
      default ->
          CommandProcess.up(
              world,
              node,
              name,
              operators.request(
                  node,
                  command.options.contains(NAMED_GUEST)
                      ? Map.of(Setting.GUEST, node.guest)
                      : Map.of(),
                  command.options.contains("--new"),
                  command.discardsMemory(),
                  command.disks()));
    };
  }
}
