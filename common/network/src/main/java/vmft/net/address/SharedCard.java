package vmft.net.address;

import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import vmft.net.BootHold;
import vmft.net.address.NeighbourMessage.Kind;
import vmft.net.address.NeighbourMessage.Signature;
import vmft.packet.EthernetFrame;
import vmft.packet.MacAddress;

/**
 * Lets a guest share the network card of its host: the network sees the guest's IP addresses at the
 * host's MAC address. Nothing here knows of connections, so a takeover loses nothing.
 *
 * <p>The guest itself answers its neighbours, under the output rule, so a frozen replica is silent.
 * The host sends to the guest through the card, to its own MAC address. It therefore needs no route
 * that a frozen replica could leave in the way.
 *
 * <p>Times are milliseconds. Thread-safe.
 */
public final class SharedCard {
  public static final long TICK_MILLIS = 500;

  private static final long ANNOUNCE_MILLIS = 1000;

  /** A new term is announced for so long, even if the guest is silent. */
  private static final long NEW_TERM_MILLIS = 3000;

  /** Claims that a host may send in a second. With its other messages, that stays below 15. */
  private static final int MAX_CLAIMS = 8;

  /** The part of them for claims that can wait. */
  private static final int MAX_ROUTINE_CLAIMS = 3;

  /** Longest wait for room. Replicas of release 1.1.0 may take all of it. */
  public static final long ROOM_TIMEOUT_MILLIS = 10_000;

  /** Long enough to hear a successor's announcement, or its answer to a {@link #probe}. */
  private static final long YIELD_MILLIS = 2500;

  /** Two defenders of one address must not flood the network. */
  private static final long DEFEND_MILLIS = 100;

  private static final long REMEMBER_MILLIS = 30_000;

  /** A flood of announcements must not fill the memory. */
  private static final int MAX_REMEMBERED = 1024;

  private static final long NEVER = Long.MIN_VALUE / 2;

  /** Where frames go. No method may block. */
  public interface Wires {
    /** Returns false if the frame was dropped. */
    boolean toNetwork(byte[] frame);

    void toGuest(byte[] frame);

    /** Delivers an IP packet to the host, which does not hear what its card sends. */
    boolean toHost(IpAddress destination, byte[] packet);

    /** Tells the host that an address is at its own card. */
    void directHostTo(IpAddress address);

    /** What all replicas at this card have sent; see {@link Neighbours}. */
    Load load();
  }

  /**
   * The share of a host's ARP that its machines cause.
   *
   * @param claims announcements and probes in the last second
   * @param machines how many have announced their addresses lately
   */
  public record Load(int claims, int machines) {
    public boolean leavesRoom() {
      return claims < MAX_CLAIMS;
    }

    public boolean leavesRoomForRoutine() {
      return claims < MAX_ROUTINE_CLAIMS;
    }
  }

  /** The addresses that the card has in the host. */
  public record Host(MacAddress mac, Set<IpAddress> addresses) {}

  /** Another device that uses one of the machine's addresses. */
  public record Rival(IpAddress address, MacAddress mac) {}

  private final MacAddress guest;
  private final List<IpAddress> addresses;
  private final Wires wires;
  private final Map<IpAddress, MacAddress> announcedByOthers = new HashMap<>();
  private final Set<IpAddress> answeredByPrimary = new HashSet<>();
  private Host host;

  /** 0 until the replica is live. */
  private long term;

  /** Whether clients may not know where the machine is, and since when. */
  private boolean mustAnnounce;

  private long mustAnnounceSince;

  /** The sender of the last packet for the guest. */
  private IpAddress client;

  private boolean hasHeardGuest;
  private Rival rival;
  private long tickedAt;
  private long termAt = NEVER;
  private long announcedAt = NEVER;
  private long refreshedAt = NEVER;
  private long defendedAt = NEVER;
  private long pausedAt = NEVER;
  private long deposedAt = NEVER;
  private long rivalAt = NEVER;
  private long forgotAt = NEVER;

  public SharedCard(MacAddress guest, List<IpAddress> addresses, Host host, Wires wires, long now) {
    this.guest = guest;
    this.addresses = addresses;
    this.host = host;
    this.wires = wires;
    this.tickedAt = now;
  }

  /** The replica has won a term, and speaks for the machine. */
  public synchronized void onTerm(long number, long now) {
    term = number;
    termAt = now;
    tickedAt = now;
    pausedAt = NEVER;
    deposedAt = NEVER;
    announceSoon(now);
  }

  public synchronized boolean isLive() {
    return term != 0;
  }

  public synchronized void onHost(Host current, long now) {
    boolean changed = !current.equals(host);
    host = current;
    if (changed) {
      announceSoon(now);
    }
  }

  /** Call it every {@link #TICK_MILLIS}. */
  public synchronized void onTick(long now) {
    pausedAt = hasMissedTicks(now) ? now : pausedAt;
    tickedAt = now;
    if (mustAnnounce) {
      announceSoon(now);
    } else if (now - termAt < NEW_TERM_MILLIS && wires.load().leavesRoomForRoutine()) {
      announce(now);
    } else if (!hasHeardGuest && now - termAt < BootHold.LIMIT.toMillis()) {
      refresh(now); // it boots, and its clients would give up if nobody had its address
    }
  }

  /** Whether this replica may have a successor, which a {@link #probe} would find. */
  public synchronized boolean suspectsSuccessor(long now) {
    return isLive() && !mayClaim(now);
  }

  private boolean hasMissedTicks(long now) {
    return now - tickedAt > 3 * TICK_MILLIS;
  }

  private boolean maySend(long now) {
    return isLive() && now - deposedAt >= YIELD_MILLIS;
  }

  /** A replica that was frozen may have a successor, so it listens first. */
  private boolean mayClaim(long now) {
    return maySend(now) && !hasMissedTicks(now) && now - pausedAt >= YIELD_MILLIS;
  }

  /** Transmits a released frame; false if it was dropped. */
  public synchronized boolean fromGuest(byte[] frame, long now) {
    Optional<NeighbourMessage> message = NeighbourMessage.parse(frame);
    hasHeardGuest |= message.filter(it -> addresses.contains(it.sender())).isPresent();
    if (message.isPresent()) {
      return mayClaim(now) && relay(message.get(), EthernetFrame.destinationOf(frame), now);
    }
    if (!maySend(now) || !Frames.isIp(frame) || !addresses.contains(Frames.source(frame))) {
      return false;
    }
    if (now - refreshedAt > 2 * ANNOUNCE_MILLIS) {
      refresh(now);
    }
    IpAddress destination = Frames.destination(frame);
    if (host.addresses.contains(destination)) {
      return wires.toHost(destination, Arrays.copyOfRange(frame, Frames.IP, frame.length));
    }
    byte[] sent = frame.clone();
    System.arraycopy(host.mac.toBytes(), 0, sent, MacAddress.BYTES, MacAddress.BYTES);
    return wires.toNetwork(sent);
  }

  private boolean relay(NeighbourMessage message, MacAddress to, long now) {
    IpAddress peer = message.peer();
    boolean forHost = host.addresses.contains(peer);
    if (message.kind() == Kind.ANNOUNCEMENT) {
      refresh(now);
    } else if (message.kind() == Kind.QUESTION && forHost) {
      wires.toGuest(
          new NeighbourMessage(
                  Kind.ANSWER,
                  host.mac,
                  /* sender= */ peer,
                  /* peer= */ message.sender(),
                  Optional.empty())
              .toFrame(guest));
    } else if (message.kind() == Kind.QUESTION) {
      // Linux may ask from its link-local address, where no answer would arrive.
      addresses.stream()
          .filter(own -> own.isIpv6() == peer.isIpv6() && !own.equals(peer))
          .forEach(own -> send(Kind.QUESTION, own, peer, to));
    } else if (!addresses.contains(message.sender())) {
      return false;
    } else if (forHost) {
      wires.directHostTo(message.sender());
    } else {
      send(Kind.ANSWER, message.sender(), peer, to);
    }
    return true;
  }

  /** Announces the addresses now, or at the first tick at which the host has room for that. */
  private void announceSoon(long now) {
    mustAnnounceSince = mustAnnounce ? mustAnnounceSince : now;
    mustAnnounce = mayClaim(now);
    if (mustAnnounce
        && (wires.load().leavesRoom() || now - mustAnnounceSince >= ROOM_TIMEOUT_MILLIS)) {
      announce(now);
    }
  }

  /** Repeats the announcement. The machines of a host take turns, one a second. */
  private void refresh(long now) {
    if (!mayClaim(now)) {
      return;
    }
    refreshedAt = now;
    Load load = wires.load();
    long interval = load.machines * ANNOUNCE_MILLIS - ANNOUNCE_MILLIS / 2;
    if (now - announcedAt >= interval && load.leavesRoomForRoutine()) {
      announce(now);
    } else {
      addresses.forEach(wires::directHostTo);
    }
  }

  private void announce(long now) {
    if (mayClaim(now)) {
      mustAnnounce = false;
      announcedAt = now;
      refreshedAt = now;
      for (IpAddress address : addresses) {
        send(Kind.ANNOUNCEMENT, address, address, MacAddress.BROADCAST);
        wires.directHostTo(address);
      }
    }
  }

  private void send(Kind kind, IpAddress sender, IpAddress peer, MacAddress to) {
    wires.toNetwork(
        new NeighbourMessage(kind, host.mac, sender, peer, Optional.of(new Signature(guest, term)))
            .toFrame(to));
  }

  /** Takes and may change a frame that has passed the {@link CardFilter}. */
  public synchronized void fromNetwork(byte[] frame, long now) {
    NeighbourMessage message = NeighbourMessage.parse(frame).orElse(null);
    if (message != null && addresses.contains(message.sender())) {
      onClaim(message, now);
    } else if (isLive() && (message == null ? Frames.isIp(frame) : isNews(message, now))) {
      if (!EthernetFrame.destinationOf(frame).isMulticast()) {
        System.arraycopy(guest.toBytes(), 0, frame, 0, MacAddress.BYTES);
      }
      client = message == null ? Frames.source(frame) : client;
      wires.toGuest(frame);
    }
  }

  /** The sender of the last packet for the guest. */
  public synchronized Optional<IpAddress> client() {
    return Optional.ofNullable(client);
  }

  /** Other machines repeat their announcements, and each would wake the guest. */
  private boolean isNews(NeighbourMessage message, long now) {
    if (now - forgotAt >= REMEMBER_MILLIS || announcedByOthers.size() >= MAX_REMEMBERED) {
      announcedByOthers.clear();
      forgotAt = now;
    }
    MacAddress before = announcedByOthers.put(message.sender(), message.mac());
    return message.kind() != Kind.ANNOUNCEMENT || !message.mac().equals(before);
  }

  private void onClaim(NeighbourMessage claim, long now) {
    Optional<Signature> partner = claim.signature().filter(it -> it.machine().equals(guest));
    if (partner.isEmpty()) {
      rival = new Rival(claim.sender(), claim.mac());
      rivalAt = now;
    } else if (partner.get().term() > term) {
      deposedAt = now;
      if (claim.kind() == Kind.ANSWER) {
        answeredByPrimary.add(claim.sender());
      }
    }
    if (now - defendedAt >= DEFEND_MILLIS && mayClaim(now)) {
      defendedAt = now;
      announceSoon(now);
    }
  }

  /** Asks in the host's name who has the addresses; see {@link #rival} and {@link #takeAnswer}. */
  public synchronized void probe() {
    for (IpAddress address : addresses) {
      IpAddress asker =
          host.addresses.stream()
              .filter(it -> it.isIpv6() == address.isIpv6())
              .max(Comparator.comparingInt(address::commonBits))
              .orElse(IpAddress.any(address.isIpv6()));
      send(Kind.QUESTION, asker, address, MacAddress.BROADCAST);
    }
  }

  /** Whether the guest has answered from another replica since the last call. */
  public synchronized boolean takeAnswer(IpAddress address) {
    return answeredByPrimary.remove(address);
  }

  /** The host itself, or a device that has recently claimed an address. */
  public synchronized Optional<Rival> rival(long now) {
    return now - rivalAt < REMEMBER_MILLIS
        ? Optional.of(rival)
        : addresses.stream()
            .filter(host.addresses::contains)
            .findFirst()
            .map(it -> new Rival(it, host.mac));
  }
}
