package vmft.net;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import vmft.core.MachineId;
import vmft.core.Term;
import vmft.packet.MacAddress;
import vmft.packet.TcpFrame;

/**
 * Decides which port speaks for a machine. After a takeover it does two things:
 *
 * <ul>
 *   <li>It silences the old primary. If that replica thaws later, it repeats what its successor has
 *       said, and a late frame would make the switch look for the machine at the old port.
 *   <li>It hands the new primary the frames recently sent to the machine. The old primary may have
 *       received them without logging them. TCP would retransmit after 200 ms or more. The newest
 *       come first, because the new primary drops those that the log has.
 * </ul>
 *
 * <p>Ports without a term are ordinary hosts and are never fenced. Confined to one thread; times
 * are milliseconds of a monotonic clock.
 */
final class Fence {
  /** Machines remembered, even while none of their replicas is connected. */
  static final int MAX_MACHINES = 1024;

  /**
   * The backup's log lags less. Older datagrams are stale. TCP ages only until the machine falls
   * silent: its senders back off during an outage, and its receivers ignore duplicates.
   */
  static final long MAX_AGE_MILLIS = 2_000;

  /** Recent frames kept per address: some hundred concurrent requests. */
  static final int MAX_FRAMES = 256;

  /** Addresses of machines for which frames are kept. */
  private static final int MAX_ADDRESSES = 64;

  private final Map<Integer, Term> terms = new HashMap<>();

  /** The newest holder of each machine, least recently shown first. */
  private final Map<MachineId, Holder> holders = LruTable.byInsertion(MAX_MACHINES);

  private final Map<MacAddress, Mailbox> mailboxes = LruTable.byInsertion(MAX_ADDRESSES);

  private record Holder(long term, int port) {}

  /** Frames of one address, newest first. */
  private static final class Mailbox {
    final MachineId machine;
    final Deque<RecentFrame> frames = new ArrayDeque<>();
    long lastSpokeMillis;

    Mailbox(MachineId machine) {
      this.machine = machine;
    }

    boolean isFresh(RecentFrame recent, long nowMillis) {
      long until = TcpFrame.parse(recent.frame).isPresent() ? lastSpokeMillis : nowMillis;
      return until - recent.atMillis <= MAX_AGE_MILLIS;
    }
  }

  private record RecentFrame(byte[] frame, long atMillis) {}

  /**
   * A port shows its term.
   *
   * @return the frames to deliver to it now, newest first; none unless it takes over from another
   *     port
   */
  List<byte[]> show(int port, Term term, long nowMillis) {
    terms.put(port, term);
    Holder before = holders.remove(term.machine());
    boolean newer = before == null || term.number() > before.term;
    holders.put(term.machine(), newer ? new Holder(term.number(), port) : before);
    return newer && before != null && before.port != port
        ? takeFrames(term.machine(), nowMillis)
        : List.of();
  }

  private List<byte[]> takeFrames(MachineId machine, long nowMillis) {
    List<byte[]> taken = new ArrayList<>();
    for (Mailbox mailbox : mailboxes.values()) {
      if (mailbox.machine.equals(machine)) {
        mailbox.frames.stream()
            .filter(recent -> mailbox.isFresh(recent, nowMillis))
            .forEach(recent -> taken.add(recent.frame));
        mailbox.frames.clear();
      }
    }
    return withoutOvertakenSyns(taken);
  }

  /**
   * Leaves out each SYN that would arrive after a later segment of its connection. After a FIN, a
   * guest's conntrack takes it for a new connection, and drops the rest of the real one.
   */
  private static List<byte[]> withoutOvertakenSyns(List<byte[]> newestFirst) {
    Set<Flow> seen = new HashSet<>();
    List<byte[]> kept = new ArrayList<>();
    for (byte[] frame : newestFirst) {
      boolean isNewest = Flow.toGuest(frame).map(seen::add).orElse(true);
      if (isNewest || Segment.parse(frame).filter(Segment::opens).isEmpty()) {
        kept.add(frame);
      }
    }
    return kept;
  }

  /** Whether the switch forwards what this port sends. */
  boolean admits(int port) {
    Term term = terms.get(port);
    Holder holder = term == null ? null : holders.get(term.machine());
    return holder == null || term.number() >= holder.term;
  }

  /** A port sent a frame from this address. If it is a replica, the address is the machine's. */
  void sentFrom(int port, MacAddress source, long nowMillis) {
    Term term = terms.get(port);
    if (term == null) {
      return;
    }
    Mailbox known = mailboxes.get(source);
    if (known == null || !known.machine.equals(term.machine())) {
      mailboxes.remove(source);
      mailboxes.put(source, new Mailbox(term.machine()));
    }
    mailboxes.get(source).lastSpokeMillis = nowMillis;
  }

  /** Keeps a frame for a possible takeover if it is addressed to a machine. */
  void sentTo(MacAddress destination, byte[] frame, long nowMillis) {
    Mailbox mailbox = mailboxes.get(destination);
    if (mailbox != null) {
      mailbox.frames.addFirst(new RecentFrame(frame, nowMillis));
      if (mailbox.frames.size() > MAX_FRAMES) {
        mailbox.frames.removeLast();
      }
    }
  }

  /** Forgets the port, but not what its term said about the machine. */
  void detach(int port) {
    terms.remove(port);
  }
}
