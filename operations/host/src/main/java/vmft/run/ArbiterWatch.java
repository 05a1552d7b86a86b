package vmft.run;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import vmft.event.EventSink;
import vmft.protocol.ProtocolSettings;
import vmft.replica.runtime.TermClaimer;
import vmft.tas.raft.ArbiterGroup;
import vmft.tas.raft.ArbiterGroup.Member;
import vmft.tas.raft.RaftTestAndSet;
import vmft.tls.TlsSettings;

/**
 * Warns when no failover is possible because the arbiter has no majority. Takes the result of each
 * probe. Short outages, and services that start after the replicas, cause no warning.
 */
public final class ArbiterWatch implements Consumer<Boolean> {
  /** A failed probe takes two seconds, and the next one follows after another second. */
  static final int FAILURES_BEFORE_WARNING = 4;

  private static final int CONNECT_MILLIS = 500;

  private final Supplier<ArbiterGroup> group;
  private final EventSink events;
  private int failures;

  /**
   * Connects to arbiter replicas and watches them.
   *
   * @param tls decides whether connections are encrypted
   * @param events receives warnings
   */
  public static Function<String, TermClaimer> claimers(
      ProtocolSettings settings, TlsSettings tls, EventSink events) {
    Duration timeout = settings.questions().timeout();
    return text -> {
      ArbiterGroup group = ArbiterGroup.parse(text);
      var _ = group.resolve(tls).isProtectedBy(tls); // reports missing certificates here
      return new TermClaimer(
          () -> new RaftTestAndSet(group, tls),
          timeout,
          new ArbiterWatch(() -> group.resolve(tls), events));
    };
  }

  /**
   * @param group the present replicas
   */
  ArbiterWatch(Supplier<ArbiterGroup> group, EventSink events) {
    this.group = group;
    this.events = events;
  }

  @Override
  public synchronized void accept(Boolean reachable) {
    if (!reachable) {
      failures++;
      if (failures == FAILURES_BEFORE_WARNING) {
        events.note(warning());
      }
      return;
    }
    if (failures >= FAILURES_BEFORE_WARNING) {
      events.note("The arbiter answers again: failover is possible.");
    }
    failures = 0;
  }

  private String warning() {
    ArbiterGroup present = group.get();
    Map<Member, Boolean> up = new LinkedHashMap<>();
    present.members().forEach(member -> up.put(member, accepts(member)));
    String problem =
        Collections.frequency(up.values(), true) < present.majority()
            ? "fewer than %d of the %d arbiter replicas answer (%s)"
                .formatted(present.majority(), up.size(), states(up))
            : "the arbiter replicas are running but have not elected a leader, or do not"
                + " accept this host's certificate";
    return "WARNING: no failover possible: " + problem + ". Retrying.";
  }

  private static String states(Map<Member, Boolean> up) {
    return up.entrySet().stream()
        .map(member -> member.getKey().id() + (member.getValue() ? " ok" : " no answer"))
        .collect(Collectors.joining(", "));
  }

  /** Whether a server accepts connections. */
  private static boolean accepts(Member member) {
    try (Socket socket = new Socket()) {
      socket.connect(new InetSocketAddress(member.host(), member.port()), CONNECT_MILLIS);
      return true;
    } catch (IOException e) {
      return false;
    }
  }
}
