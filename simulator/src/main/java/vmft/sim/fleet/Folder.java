package vmft.sim.fleet;

import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import vmft.fleet.Blueprint;
import vmft.fleet.Description;
import vmft.fleet.Here;
import vmft.fleet.Setting;

/** What a host keeps of one machine, like {@link vmft.up.MachineFolder}. */
final class Folder {
  /** The writes to one disk that clients have been told of. A disk that is given up ends it. */
  static final class Ledger {
    long acknowledged;

    /** The hosts that have got the last write. */
    final Set<String> hosts = new HashSet<>();
  }

  /** A copy of a volume, or a shared disk. */
  static final class Disk {
    static final long TORN = -1;

    Ledger ledger = new Ledger();

    /** The number of the last write. */
    long content;

    boolean synced = true;

    boolean hasAllOf(Ledger writes) {
      return ledger == writes && content >= writes.acknowledged;
    }
  }

  /** A file with the memory of a replica. */
  record Saved(String replica, long memory) {}

  /** The files of one {@link Blueprint#life}. */
  static final class Life {
    /** By id, the newest last. */
    final Map<String, Disk> copies = new LinkedHashMap<>();

    final Set<String> guests = new HashSet<>();

    /** Null if there is none. */
    Saved saved;
  }

  final Node node;
  final Map<String, Life> lives = new TreeMap<>();

  /** The last process that has taken the lock. */
  Agent owner;

  Folder(Node node) {
    this.node = node;
  }

  boolean isLocked() {
    return owner != null && owner.alive;
  }

  /** Null if none runs. */
  Replica replica() {
    return isLocked() ? owner.replica : null;
  }

  Life life(Blueprint blueprint) {
    return lives.computeIfAbsent(blueprint.life(), it -> new Life());
  }

  Here here(Blueprint blueprint) {
    Life life = life(blueprint);
    return new Here(
        node.name,
        new TreeSet<>(life.copies.keySet()),
        Optional.ofNullable(life.saved).map(Saved::replica),
        life.guests.contains(guestOf(blueprint)));
  }

  static String guestOf(Blueprint blueprint) {
    return blueprint.settings().get(Setting.GUEST);
  }

  void deleteRemoved(Description description) {
    description.blueprint().formerLives().forEach(lives::remove);
    if (description.wanted() == Description.Wanted.REMOVED) {
      lives.remove(description.blueprint().life());
    }
  }

  Stream<Disk> disks() {
    return lives.values().stream().flatMap(life -> life.copies.values().stream());
  }

  void loseUnsynced() {
    disks().filter(disk -> !disk.synced).forEach(disk -> disk.content = Disk.TORN);
  }
}
