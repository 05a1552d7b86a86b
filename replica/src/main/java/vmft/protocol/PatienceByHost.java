package vmft.protocol;

import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import vmft.channel.Heartbeat;
import vmft.channel.Peer;
import vmft.protocol.ProtocolSettings.Silence;

/**
 * Keeps a {@link Patience} for each other host, so that one that stalls delays no other takeover.
 */
final class PatienceByHost {
  /** Peers choose the names, so any further ones share the patience with unnamed hosts. */
  private static final int MAX_HOSTS = 64;

  private final Silence limits;
  private final Map<String, Patience> byName = new HashMap<>();
  private final Patience unnamed;

  PatienceByHost(Silence limits) {
    this.limits = limits;
    unnamed = new Patience(limits);
    byName.put("", unnamed);
  }

  Patience with(Peer peer) {
    if (byName.size() < MAX_HOSTS) {
      byName.computeIfAbsent(peer.host(), name -> new Patience(limits)).capAt(cap());
    }
    return byName.getOrDefault(peer.host(), unnamed);
  }

  /** The operator's cap applies to all hosts. */
  void capAt(long nanos) {
    byName.values().forEach(it -> it.capAt(nanos));
  }

  long cap() {
    return unnamed.cap();
  }

  /** The host whose silence has last raised a suspicion; empty if there is none. */
  String lastSuspect() {
    return byName.entrySet().stream()
        .filter(it -> it.getValue().suspectedSince() != Long.MIN_VALUE)
        .max(Comparator.comparingLong(it -> it.getValue().suspectedSince()))
        .map(Map.Entry::getKey)
        .orElse("");
  }

  void onHeartbeat(Heartbeat heartbeat, long now) {
    byName.values().forEach(it -> it.onHeartbeat(heartbeat.term(), heartbeat.backup(), now));
  }
}
