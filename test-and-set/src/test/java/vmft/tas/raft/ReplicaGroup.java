package vmft.tas.raft;

import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import vmft.tls.TlsSettings;

/** Three replica processes on free ports. */
final class ReplicaGroup implements AutoCloseable {
  private final ArbiterGroup group;
  private final Path directory;
  private final Map<String, ReplicaProcess> running = new LinkedHashMap<>();

  ReplicaGroup(Path directory) {
    this.directory = directory;
    this.group = LocalGroups.next();
  }

  /** Starts the replicas that are not running and waits until all are ready. */
  ReplicaGroup startAll() throws Exception {
    for (ArbiterGroup.Member member : group.members()) {
      launch(member.id());
    }
    for (ReplicaProcess replica : running.values()) {
      replica.awaitReady();
    }
    return this;
  }

  /** Starts a replica and waits until it is ready. */
  void start(String id) throws Exception {
    launch(id).awaitReady();
  }

  boolean areAllAlive() {
    return running.size() == group.members().size()
        && running.values().stream().allMatch(ReplicaProcess::isAlive);
  }

  RaftTestAndSet newClient() {
    return new RaftTestAndSet(group, TlsSettings.LOCAL_ONLY);
  }

  ArbiterGroup group() {
    return group;
  }

  ReplicaProcess replica(String id) {
    return running.get(id);
  }

  void kill(String... ids) throws InterruptedException {
    for (String id : ids) {
      running.remove(id).kill();
    }
  }

  void killAll() throws InterruptedException {
    kill(running.keySet().toArray(String[]::new));
  }

  @Override
  public void close() throws InterruptedException {
    killAll();
  }

  private ReplicaProcess launch(String id) {
    return running.computeIfAbsent(
        id, absent -> new ReplicaProcess(group, absent, directory.resolve(absent)));
  }
}
