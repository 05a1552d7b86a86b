package vmft.sim.fleet;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** A host: its processes, its files, and what has befallen it. */
final class Node {
  final String name;
  final boolean witness;
  final List<Task> tasks = new ArrayList<>();
  final Map<String, Folder> folders = new TreeMap<>();

  /** The hosts to which its packets get lost. */
  final Set<Node> cutFrom = new HashSet<>();

  /** Its build of the guest. */
  String guest = "g1";

  boolean powered = true;
  boolean shuttingDown;
  boolean draining;
  long frozenUntil;

  /** Null before the first start. */
  Service service;

  /** Since when all its processes run and reach the arbiter. */
  long wellSince;

  Node(String name, boolean witness) {
    this.name = name;
    this.witness = witness;
  }

  boolean reaches(Node other) {
    return powered && other.powered && (cutFrom.isEmpty() || !cutFrom.contains(other));
  }

  boolean votes() {
    return service != null && service.runs();
  }

  Folder folder(String machine) {
    return folders.computeIfAbsent(machine, it -> new Folder(this));
  }

  /** Ends all processes and loses what was not synced. */
  void cutPower() {
    List.copyOf(tasks).forEach(Task::kill);
    folders.values().forEach(Folder::loseUnsynced);
    powered = false;
    shuttingDown = false;
    frozenUntil = 0;
  }

  @Override
  public String toString() {
    return name;
  }
}
