package vmft.host.loops;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import vmft.host.decisions.Advice;
import vmft.host.records.BrokenLink;
import vmft.host.records.Fleet;
import vmft.host.records.HostFacts;
import vmft.host.records.HostRecord;
import vmft.host.records.LinkRecord;

/**
 * Probes the other hosts, and keeps this host's {@link LinkRecord}. It counts probes instead of
 * seconds, so a host that was frozen or cut off itself blames no link.
 */
final class LinkWatch {
  /**
   * The number of failed probes after which a link counts as broken. They take longer than the
   * arbiter needs to notice that a host is dead.
   */
  private static final int FAILED_PROBES = 5;

  /**
   * The number of answered probes after which a host that the arbiter does not hear from is
   * reported. They take longer than a starting host needs for its first record.
   */
  private static final int ANSWERED_PROBES = 3;

  private final LoopContext context;
  private final Map<String, Peer> peers = new HashMap<>();
  private Promise<Boolean> write = Promise.of(true);
  private List<BrokenLink> logged = List.of();

  LinkWatch(LoopContext context) {
    this.context = context;
  }

  void onRead(Fleet fleet) {
    HostRecord self = fleet.host(context.cluster().self()).orElse(null);
    if (self == null || fleet.isOneComputer()) {
      return;
    }
    LinkRecord found = probe(fleet, self);
    if (!found.saysSameAs(self.links()) && !write.isPending()) {
      // The next read shows whether the write has to be repeated.
      write = context.cluster().write(context.cluster().records().links(self.name(), found));
    }
    log(fleet.brokenLinks().stream().filter(it -> it.endsAt(self.name())).toList());
  }

  /** Whether the last probe of each host has succeeded. */
  boolean allAnswer() {
    return peers.values().stream().allMatch(it -> it.failures == 0);
  }

  /** Starts the probes that are due, and returns what the earlier ones have shown. */
  private LinkRecord probe(Fleet fleet, HostRecord self) {
    List<String> unreached = new ArrayList<>();
    List<String> strays = new ArrayList<>();
    peers.keySet().removeIf(name -> fleet.host(name).isEmpty());
    for (HostRecord host : fleet.hosts()) {
      if (host.name().equals(self.name()) || host.facts().isEmpty()) {
        continue;
      }
      Peer peer = peers.computeIfAbsent(host.name(), name -> new Peer(name, self.links()));
      peer.onRead(fleet);
      if (peer.failures == FAILED_PROBES) {
        unreached.add(host.name());
      } else if (peer.answers == ANSWERED_PROBES) {
        strays.add(host.name());
      }
    }
    return new LinkRecord(self.links().version() + 1, unreached, strays);
  }

  private void log(List<BrokenLink> broken) {
    if (!logged.containsAll(broken)) {
      context.note("WARNING: %s.", Advice.brokenLinks(broken));
    }
    logged = broken;
  }

  private final class Peer {
    private final String name;

    /** The number of probes in a row that have failed while other hosts hear from the host. */
    private int failures;

    /**
     * The number of probes in a row that the host has answered while the arbiter does not hear from
     * it.
     */
    private int answers;

    private Promise<Boolean> probe = Promise.of(true);
    private long dueAt = context.loop().now();

    /** A restart of this host mends no link, so its record holds until a probe differs. */
    Peer(String name, LinkRecord recorded) {
      this.name = name;
      failures = recorded.unreached().contains(name) ? FAILED_PROBES : 0;
      answers = recorded.strays().contains(name) ? ANSWERED_PROBES : 0;
    }

    void onRead(Fleet fleet) {
      // A sick disk closes the port that is probed. That host still probes the same link.
      boolean listens =
          fleet
              .host(name)
              .flatMap(HostRecord::present)
              .filter(HostFacts::arbiterDiskSick)
              .isEmpty();
      failures = listens && fleet.isHeardOf(name) ? failures : 0;
      answers = fleet.isUp(name) ? 0 : answers;
      if (!probe.isPending() && context.loop().now() - dueAt >= 0) {
        dueAt = context.loop().now() + HostFacts.PERIOD.toNanos();
        probe = context.cluster().probe(name);
        probe.listen(this::onResult, failure -> onResult(false));
      }
    }

    private void onResult(boolean answered) {
      failures = answered ? 0 : Math.min(failures + 1, FAILED_PROBES);
      answers = answered ? Math.min(answers + 1, ANSWERED_PROBES) : 0;
    }
  }
}
