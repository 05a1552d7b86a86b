package vmft.net;

import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import vmft.packet.TcpFrame;

/**
 * The new clients of one TCP port of a booting guest. They enter in the order of their arrival, and
 * a few at a time. All at once, they would overflow the queue of a cold server. Those that have
 * waited longest would then lose, because they pause for 8 s and more between two attempts.
 *
 * <p>A client is known by its port. Times are monotonic nanoseconds. Not thread-safe.
 */
final class ClientQueue {
  /** The interval at which clients enter. It is also the time for a request after a handshake. */
  static final Duration TURN_INTERVAL = Duration.ofMillis(20);

  /** The interval at which the guest gets a frame that it has not answered. */
  static final Duration RETRY_INTERVAL = Duration.ofMillis(200);

  /**
   * The time after its first answer in which a port keeps the order. All clients retry within it.
   */
  static final Duration ORDERLY_PERIOD = Duration.ofSeconds(20);

  /** The longest time for which a client keeps its place in the entrance. It may have gone. */
  static final Duration MAX_STAY = Duration.ofSeconds(1);

  /** The most clients that enter at the same time. Small servers queue no more. */
  static final int ENTRANCE = 8;

  private enum Stage {
    /** Its SYN waits here. */
    QUEUED,
    /** The guest has got its SYN. */
    KNOCKING,
    /** The guest has answered that. The connection may still find the server's queue full. */
    WELCOMED,
    /** The guest has got its first data, and acknowledges that once the connection is queued. */
    ASKING
  }

  private static final class Client {
    Stage stage = Stage.QUEUED;
    byte[] frame;
    int firstByte;
    long sentAt;
    long leavesEntranceAt;

    Client(long now) {
      sentAt = now;
    }

    void enter(Stage next, long now, Duration stay) {
      stage = next;
      sentAt = now;
      leavesEntranceAt = now + stay.toNanos();
    }

    boolean isInEntrance(long now) {
      return stage != Stage.QUEUED && now - leavesEntranceAt < 0;
    }

    boolean isOverdue(long now, Duration interval) {
      return stage != Stage.WELCOMED && now - sentAt >= interval.toNanos();
    }
  }

  private final SequencedMap<Integer, Client> clients = new LinkedHashMap<>();
  private boolean listens;
  private long listensSince;

  int size() {
    return clients.size();
  }

  /** Starts over at a boot. It keeps the clients without an answer, whose SYN is still valid. */
  void onBoot() {
    listens = false;
    clients.values().removeIf(it -> it.stage == Stage.WELCOMED || it.stage == Stage.ASKING);
    clients.values().forEach(it -> it.stage = Stage.QUEUED);
  }

  /** Whether clients may be waiting for a place in the entrance. */
  boolean admitsInTurn(long now) {
    return isOrderly(now) || (listens && queued() > 0);
  }

  private boolean isOrderly(long now) {
    return listens && now - listensSince < ORDERLY_PERIOD.toNanos();
  }

  int queued() {
    return (int) clients.values().stream().filter(it -> it.stage == Stage.QUEUED).count();
  }

  private long inEntrance(long now) {
    return clients.values().stream().filter(it -> it.isInEntrance(now)).count();
  }

  /** Returns whether this SYN waits for its turn. */
  boolean delays(int port, byte[] syn, long now) {
    if (listens && !isOrderly(now)) {
      clients.remove(port);
      return false;
    }
    boolean mayEnter = listens && queued() == 0 && inEntrance(now) < ENTRANCE;
    Client client = clients.computeIfAbsent(port, _ -> new Client(now));
    client.frame = syn.clone();
    if (mayEnter || client.stage != Stage.QUEUED) {
      client.enter(Stage.KNOCKING, now, MAX_STAY);
    }
    return listens && client.stage == Stage.QUEUED;
  }

  /** The guest has answered a SYN. It repeats that while its server's queue is full. */
  void onWelcome(int port, int firstByte, long now) {
    if (!listens) {
      listens = true;
      listensSince = now;
    }
    Client client = clients.get(port);
    if (client != null && (client.stage == Stage.QUEUED || client.stage == Stage.KNOCKING)) {
      client.firstByte = firstByte;
      client.enter(Stage.WELCOMED, now, RETRY_INTERVAL);
    }
  }

  /** A client has ended its handshake, or sends data. */
  void onSegment(int port, int sequence, TcpFrame segment, long now) {
    Client client = clients.get(port);
    if (client == null || client.stage != Stage.WELCOMED || sequence != client.firstByte) {
      return;
    }
    if (segment.payloadBytes() == 0) {
      client.enter(Stage.WELCOMED, now, TURN_INTERVAL);
    } else {
      client.frame = segment.bytes().clone();
      client.enter(Stage.ASKING, now, MAX_STAY);
    }
  }

  /** The guest has taken a connection, or its client has reset it. */
  void forget(int port) {
    clients.remove(port);
  }

  /**
   * Returns the frames that the guest should get now. Until the port listens, that is only the SYN
   * of the last client, which is most likely still there.
   */
  List<byte[]> takeDueFrames(long now) {
    if (!listens) {
      Client last = clients.isEmpty() ? null : clients.lastEntry().getValue();
      if (last == null || !last.isOverdue(now, RETRY_INTERVAL)) {
        return List.of();
      }
      last.sentAt = now;
      return List.of(last.frame.clone());
    }
    // A client that has been idle for this long repeats its first data soon enough itself.
    clients
        .values()
        .removeIf(it -> it.stage == Stage.WELCOMED && now - it.sentAt > 2 * MAX_STAY.toNanos());
    long free = ENTRANCE - inEntrance(now);
    List<byte[]> frames = new ArrayList<>();
    for (Client client : clients.values()) {
      // Two answers to one SYN can reset its connection, if the server has too many half-open ones.
      Duration interval = client.isInEntrance(now) ? RETRY_INTERVAL : MAX_STAY;
      if (client.stage == Stage.QUEUED && free-- > 0) {
        client.enter(Stage.KNOCKING, now, MAX_STAY);
        frames.add(client.frame.clone());
      } else if (client.stage != Stage.QUEUED
          && client.isOverdue(now, interval)
          && frames.size() < ENTRANCE) {
        client.sentAt = now;
        frames.add(client.frame.clone());
      }
    }
    return List.copyOf(frames);
  }
}
