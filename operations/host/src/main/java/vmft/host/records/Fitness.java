package vmft.host.records;

import java.util.Comparator;
import java.util.Optional;
import java.util.stream.Stream;
import vmft.core.Program;
import vmft.host.records.Obstacle.Effect;
import vmft.host.records.Obstacle.Kind;
import vmft.net.address.Refusals;

/**
 * Decides whether a host can take a replica of a machine, and says why not. Placement, drains and
 * every command that names a spare ask here.
 *
 * <p>A host's facts hold for all machines. What depends on the machine, such as the room for its
 * volume, the host finds out itself, and {@linkplain Obstacle.Report reports}.
 */
public record Fitness(HostRecord host, MachineRecord machine) {
  /** The worst one. */
  public Optional<Obstacle> obstacle() {
    return Stream.of(ofHost(), ofAddress(), reported(), ofMemory())
        .flatMap(Optional::stream)
        .min(Comparator.comparing(Obstacle::effect));
  }

  /** Whether the host is a spare, unless it has a replica already. */
  public boolean isFit() {
    return obstacle().filter(it -> it.effect() != Effect.RETRIES).isEmpty();
  }

  /** Whether it takes a replica at least if no other host does. */
  public boolean servesInNeed() {
    return obstacle().filter(it -> it.effect() == Effect.EXCLUDES).isEmpty();
  }

  /** What the host has last reported, which may be long ago if it is down. */
  public Optional<Obstacle> reported() {
    return machine.reports().obstacleOf(host.name()).obstacle();
  }

  /** The obstacle as a sentence with the host's name, unless status has another line for it. */
  public Optional<String> complaint() {
    return obstacle()
        .filter(it ->
            it.kind().isReported()
                || (it.kind() == Kind.MEMORY && !machine.hasReplicaOn(host.name())))
        .map(this::sentence);
  }

  String sentence(Obstacle obstacle) {
    return host.name() + " " + obstacle.text();
  }

  private Optional<Obstacle> ofHost() {
    if (host.facts().filter(HostFacts::witness).isPresent()) {
      return found(Kind.WITNESS, "is a witness");
    }
    if (host.present().isEmpty()) {
      return found(Kind.DOWN, "is down");
    }
    if (host.isDraining()) {
      return found(Kind.DRAINING, "is drained");
    }
    return host.disk()
        .filter(HostDisk::isSick)
        .map(it ->
            new Obstacle(
                it.isUnusable() ? Kind.DISK : Kind.DAMAGING_DISK,
                "has a disk that " + it.state().text));
  }

  /** An {@code up} in the foreground runs the replica itself, with its own rights and release. */
  private Optional<Obstacle> ofAddress() {
    if (!machine.isDetached() || !machine.has(Blueprint::sharesCard) || host.facts().isEmpty()) {
      return Optional.empty();
    }
    return host.facts().get().addresses()
        ? Optional.empty()
        : found(Kind.NETWORK, Program.named("runs a ./vmft host that ") + Refusals.LACKS_RIGHTS);
  }

  private Optional<Obstacle> ofMemory() {
    int needed = machine.description().map(it -> it.blueprint().memoryMiB()).orElse(0);
    return host.present()
        .filter(it -> it.freeMiB() < needed)
        .flatMap(it ->
            found(
                Kind.MEMORY,
                "has %d MiB of free memory, and needs %d".formatted(it.freeMiB(), needed)));
  }

  private static Optional<Obstacle> found(Kind kind, String text) {
    return Optional.of(new Obstacle(kind, text));
  }
}
