package vmft.sim.fleet;

import static vmft.sim.EventQueue.SECOND;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import vmft.host.records.HostDisk;
import vmft.sim.Violation;

/** A host: its processes, its files, and what has befallen it. */
final class Node {
  static final String CLONE = "a clone starts nothing, wins no term and changes no record";

  /** Unwinds the step that was running when a fault struck. */
  static final class Crash extends Error {
    private static final long serialVersionUID = 1L;

    final transient Runnable fault;

    Crash(Runnable fault) {
      super(null, null, false, false);
      this.fault = fault;
    }
  }

  /** Unwinds a job at its first access to a disk that hangs. The job is repeated later. */
  static final class Hang extends Error {
    private static final long serialVersionUID = 1L;

    Hang() {
      super(null, null, false, false);
    }
  }

  final String name;
  final boolean witness;
  final List<Task> tasks = new ArrayList<>();
  final Map<String, Folder> folders = new TreeMap<>();

  /** The hosts to which its packets get lost. */
  final Set<Node> cutFrom = new HashSet<>();

  final Equipment equipment = new Equipment(this);

  /** The host's build of the guest. */
  String guest = "g1";

  boolean powered = true;
  boolean shuttingDown;
  boolean draining;
  boolean wasWiped;
  long frozenUntil;

  /**
   * The time until which the host's processes take no step. A stall is too short for a question to
   * time out.
   */
  long stalledUntil;

  /** Last night's copy of its folders; null if there is none. */
  Map<String, Folder> backup;

  /** The folders on a disk that is not mounted; null while it is. */
  Map<String, Folder> unmounted;

  boolean wasRestored;

  /** A clone has the name and the files of a host, and is none of {@link World#nodes}. */
  boolean isClone;

  /** Whether its requests come from the host's address. Those of a clone do if they share a NAT. */
  boolean sendsFromAddress = true;

  /** Whether the other hosts still list its former address. */
  boolean hasMoved;

  // Its disk
  HostDisk.State sickness = HostDisk.State.WORKS;
  long sickSince;
  long sickUntil;
  long slowUntil;

  /** When a single sync has last failed; -1 if none has. */
  long syncFailedAt = -1;

  /** Accesses to the disk before {@link #crash}; 0 if none is due. */
  int fuse;

  Crash crash;

  /** The host's service, or null before its first start. */
  HostProcess service;

  /**
   * The time since which the host's disk works, and all its processes run and reach the arbiter.
   */
  long wellSince;

  /** The last line that this host has logged about each machine. */
  final Map<String, String> lastWords = new HashMap<>();

  Node(String name, boolean witness) {
    this.name = name;
    this.witness = witness;
  }

  /** A connection needs both directions. */
  boolean reaches(Node other) {
    return deliversTo(other) && other.deliversTo(this);
  }

  boolean deliversTo(Node other) {
    return powered && other.powered && (cutFrom.isEmpty() || !cutFrom.contains(other));
  }

  boolean votes() {
    return service != null && service.runs();
  }

  /** Whether clients reach a replica through the ports that this host publishes. */
  boolean serves(SimReplica replica) {
    return !witness && votes() && service.publishes && reaches(replica.node);
  }

  HostDisk.State disk(long now) {
    return now < sickUntil ? sickness : HostDisk.State.WORKS;
  }

  boolean refusesWrites(long now) {
    return disk(now) == HostDisk.State.FULL || disk(now) == HostDisk.State.FAILS;
  }

  /** A volume of a durable machine waits instead of failing, and resumes after the other files. */
  boolean holdsVolumes(long now) {
    return sickness != HostDisk.State.FULL
        && sickness != HostDisk.State.WORKS
        && now < sickUntil + 3 * SECOND;
  }

  /** Precedes all that only a real host may do. */
  void requireReal(String deed) {
    Violation.unless(!isClone, CLONE, () -> this + " " + deed);
  }

  /** Precedes each change of a file. */
  void onDiskAccess() {
    if (fuse > 0 && --fuse == 0) {
      throw crash;
    }
  }

  /** Ends all processes and loses what was not synced. */
  void cutPower() {
    powered = false;
    List.copyOf(tasks).forEach(Task::kill);
    folders.values().forEach(Folder::loseUnsynced);
    shuttingDown = false;
    frozenUntil = 0;
  }

  @Override
  public String toString() {
    return isClone ? "clone-of-" + name : name;
  }
}
