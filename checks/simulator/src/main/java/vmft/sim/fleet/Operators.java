package vmft.sim.fleet;

import static vmft.sim.EventQueue.SECOND;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Stream;
import vmft.host.decisions.Adoption;
import vmft.host.decisions.UpRequest;
import vmft.host.records.Blueprint;
import vmft.host.records.Description;
import vmft.host.records.Setting;
import vmft.net.address.Lan;
import vmft.sim.SimRandom;

/** Types any command on any host. */
final class Operators {
  private static final List<String> DISKS = List.of("nbd://nas/one", "nbd://nas/two");

  /** Whether the operators have gone home. */
  boolean done;

  private final World world;
  private final SimRandom random;
  private final List<String> names;

  /** What {@link #upEverywhere} has last typed for each machine, if that did not run then. */
  private final Map<Truth, List<CommandProcess>> earlyUps = new HashMap<>();

  Operators(World world, List<String> names) {
    this.world = world;
    this.random = world.random;
    this.names = names;
  }

  private <T> T oneOf(List<T> values) {
    return values.get(random.below(values.size()));
  }

  /**
   * Creates each machine, as the guide says.
   *
   * @param durables how many of a hundred are durable
   */
  void createAll(int durables) {
    for (String name : names) {
      Map<Setting, String> given = new TreeMap<>();
      addDisk(given);
      if (random.chance(durables)) {
        given.remove(Setting.DISK);
        given.put(Setting.DURABLE, Setting.YES);
      }
      if (given.containsKey(Setting.VOLUME) && random.chance(40)) {
        given.put(Setting.SERVICES, "main=0");
      }
      if (random.chance(60)) {
        given.put(Setting.PUBLISH, port(names.indexOf(name)));
      }
      if (world.reportsObstacles && !given.containsKey(Setting.PUBLISH) && random.chance(60)) {
        String address = "10.0.2.%d/24".formatted(15 + names.indexOf(name));
        given.put(Setting.ADDRESS, address);
        given.put(Setting.LAN, Lan.of(address).text());
      }
      boolean detach = random.chance(65);
      Node first = oneOf(world.nodes.stream().filter(it -> !it.witness).toList());
      CommandProcess.up(
          world,
          first,
          name,
          request(first, given, detach, false, false, Set.of()).withBackups(anyBackups()));
      for (Node node : world.nodes) {
        if (!detach && node != first && !node.witness && random.chance(80)) {
          world.queue.after(random.between(0, 3 * SECOND), () -> plainUp(node, name));
        }
      }
    }
  }

  /** Creates a detached machine. */
  void create(Node node, String name, Map<Setting, String> given) {
    CommandProcess.up(world, node, name, request(node, given, true, false, false, Set.of()));
  }

  /** Has every host take part in a machine that is not detached. */
  void upEverywhere(Truth truth) {
    if (needsUp(truth)) {
      List<CommandProcess> typed = new ArrayList<>();
      for (Node node : world.nodes) {
        if (!runsUp(node, truth)) {
          plainUp(node, truth.name).ifPresent(typed::add);
        }
      }
      earlyUps.put(truth, truth.survivors().isEmpty() ? typed : new ArrayList<>());
    }
  }

  /**
   * Follows the advice for a machine that has started after {@link #upEverywhere}, which found no
   * description or was sent to another host. An {@code up} that was accepted is never repeated.
   */
  void upOnceItRuns(Truth truth) {
    if (!needsUp(truth)) {
      return;
    }
    if (truth.survivors().isEmpty()) {
      // A host that has just returned may still have been recorded as drained.
      repeat(truth, "is drained");
      return;
    }
    if (!earlyUps.containsKey(truth)) {
      upEverywhere(truth);
    }
    repeat(truth, "type this command on", "so it starts there");
  }

  private void repeat(Truth truth, String... refusals) {
    for (CommandProcess early : List.copyOf(earlyUps.getOrDefault(truth, List.of()))) {
      if (!early.isAlive() && Stream.of(refusals).anyMatch(early.lastWords::contains)) {
        earlyUps.get(truth).remove(early);
        plainUp(early.node, truth.name);
      }
    }
  }

  private static boolean needsUp(Truth truth) {
    return truth.exists()
        && truth.description.wanted() == Description.Wanted.RUNNING
        && !truth.description.detached();
  }

  private static boolean runsUp(Node node, Truth truth) {
    return node.tasks.stream()
        .anyMatch(it ->
            it instanceof ReplicaProcess process && process.invited && process.truth == truth);
  }

  private Optional<CommandProcess> plainUp(Node node, String name) {
    if (!world.nodes.contains(node) || !node.powered || node.shuttingDown) {
      return Optional.empty();
    }
    UpRequest plain = request(node, Map.of(), false, false, false, Set.of());
    return Optional.of(CommandProcess.up(world, node, name, plain));
  }

  /**
   * Returns a random value for the option that sets the number of backups. 0 leaves the option out.
   */
  private int anyBackups() {
    return world.onlyPairs || world.nodes.stream().filter(it -> !it.witness).count() < 3
        ? 0
        : random.below(3);
  }

  private void addDisk(Map<Setting, String> given) {
    switch (random.below(4)) {
      case 0 -> {}
      case 1 -> given.put(Setting.DISK, oneOf(DISKS));
      default -> given.put(Setting.VOLUME, random.chance(70) ? "/data:1G" : "/data:2G");
    }
  }

  private static String port(int index) {
    return "0.0.0.0:" + (8000 + index) + ":80/tcp";
  }

  /** What an advice says, word for word. */
  UpRequest request(
      Node node,
      Map<Setting, String> given,
      boolean anew,
      boolean discardsMemory,
      Set<String> disks) {
    UpRequest any = request(node, given, false, anew, discardsMemory, disks);
    return new UpRequest(given, any.guest(), false, anew, discardsMemory, disks, false);
  }

  private UpRequest request(
      Node node,
      Map<Setting, String> given,
      boolean detach,
      boolean anew,
      boolean discardsMemory,
      Set<String> disks) {
    Map<Setting, String> settings = new TreeMap<>(given);
    settings.put(Setting.GUEST, node.guest);
    settings.putIfAbsent(Setting.MEMORY, "64");
    Blueprint guest =
        new Blueprint("l" + world.nextNumber(), List.of(), "kernel", settings, given.keySet());
    boolean restores = !disks.isEmpty() && random.chance(15);
    return new UpRequest(given, Optional.of(guest), detach, anew, discardsMemory, disks, restores);
  }

  /** One command, or two at once, or a sequence from the guide. */
  void type() {
    String name = oneOf(names);
    int kind = random.below(100);
    if (kind < 12) {
      stop(name);
      later(() -> anyUp(name, true, Map.of()));
    } else if (kind < 20) {
      stop(name);
      later(() -> {
        remove(name, true);
        later(() -> anyUp(name, false, Map.of()));
      });
    } else if (kind < 26) {
      Map<Setting, String> same = Map.of(Setting.PUBLISH, port(names.size()));
      anyUp(name, true, same);
      anyUp(oneOf(List.of("extra", "other")), true, same);
      anyUp("extra", true, same);
    } else if (kind >= 70
        && world.truth(name).exists()
        && world.truth(name).description.blueprint().hasServices()) {
      on(node -> update(node, name));
    } else {
      any(name);
      if (random.chance(30)) {
        any(name);
      }
    }
  }

  private void stop(String name) {
    on(node -> CommandProcess.stop(world, node, name));
  }

  private void remove(String name, boolean discards) {
    on(node -> CommandProcess.remove(world, node, name, discards));
  }

  /** Replaces the services of a machine that has any, by this host's build of them. */
  CommandProcess update(Node node, String name) {
    Map<Setting, String> given =
        new TreeMap<>(
            Map.of(Setting.GUEST, node.guest, Setting.SERVICES, "main=" + world.nextNumber()));
    return CommandProcess.up(world, node, name, request(node, given, true, false, false, Set.of()));
  }

  private void later(Runnable command) {
    world.queue.after(random.between(SECOND, 12 * SECOND), command);
  }

  private void on(Consumer<Node> command) {
    Node node = oneOf(world.nodes);
    if (done || !node.powered || node.shuttingDown) {
      return;
    }
    command.accept(node);
    Task typed = node.tasks.getLast();
    if (random.chance(15)) {
      world.queue.after(random.between(0, SECOND), typed::kill);
    } else if (random.chance(10)) {
      long thaw = world.now() + random.between(2 * SECOND, 25 * SECOND);
      world.queue.after(random.between(0, SECOND), () -> typed.frozenUntil = thaw);
    }
  }

  private void any(String name) {
    switch (random.below(11)) {
      case 0 -> stop(name);
      case 1, 2 -> on(node -> CommandProcess.start(world, node, name));
      case 3 -> remove(name, random.chance(50));
      case 6 ->
          on(node ->
              CommandProcess.recover(
                  world, node, name, new Adoption.Request(anyCopy(node, name), random.chance(30))));
      case 4, 5 -> on(node -> plainUp(node, name));
      default -> anyUp(name, random.chance(80), Map.of());
    }
  }

  private Optional<String> anyCopy(Node node, String name) {
    List<String> lives = List.copyOf(world.folder(node, name).lives.keySet());
    return lives.isEmpty() || random.chance(70) ? Optional.empty() : Optional.of(oneOf(lives));
  }

  private void anyUp(String name, boolean anew, Map<Setting, String> fixed) {
    Map<Setting, String> given = new TreeMap<>(fixed);
    if (random.chance(30)) {
      addDisk(given);
    }
    if (random.chance(5)) {
      given.put(Setting.DURABLE, random.chance(50) ? Setting.YES : Setting.NO);
    }
    if (random.chance(25)) {
      given.put(Setting.MEMORY, "128");
    }
    if (random.chance(15)) {
      given.putIfAbsent(Setting.PUBLISH, port(random.below(names.size() + 1)));
    }
    Set<String> disks = new TreeSet<>();
    if (anew && random.chance(35)) {
      world.nodes.stream().filter(it -> random.chance(70)).forEach(it -> disks.add(it.name));
    }
    boolean detach = random.chance(50);
    boolean memory = anew && random.chance(50);
    on(node ->
        CommandProcess.up(
            world,
            node,
            name,
            request(node, given, detach, anew, memory, disks).withBackups(anyBackups())));
  }
}
