package vmft.replica.runtime;

import java.net.InetSocketAddress;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import vmft.channel.Heartbeat;
import vmft.channel.HostAndPort;
import vmft.channel.Message;
import vmft.channel.ReplicaId;
import vmft.channel.netty.HeartbeatSocket;
import vmft.channel.netty.LogChannel;

/**
 * The way to one other replica: the logging channel over TCP, heartbeats over UDP. What arrives is
 * deposited with the agent, in order.
 */
final class PartnerConnection implements LogChannel.Listener {
  /** Some tenths of a second of a busy log or a snapshot. Beyond it the channel is not read. */
  private static final int MAX_WAITING_BYTES = 16 << 20;

  /** A smaller message counts as this much, because it takes time, too. */
  private static final int MIN_MESSAGE_BYTES = MAX_WAITING_BYTES / 1024;

  private final Partners partners;
  private final ReplicaAgent agent;
  private final OverdueHeartbeat overdue = new OverdueHeartbeat();
  private final AtomicInteger waitingBytes = new AtomicInteger();

  /** Null while this end is connecting. */
  private volatile LogChannel channel;

  /** The channel's name; null until the replica has accepted the partner. */
  private volatile ReplicaId id;

  /** The partner's last heartbeat, and where it came from; null until it is known. */
  private volatile Heard partner;

  /** Where the partner listens, under the name that its certificate has; null if it is unknown. */
  private volatile HostAndPort partnerName;

  /** The sender of our heartbeats; null before the first. */
  private volatile Heartbeat.Sender ownRole;

  /** Whether the replica wants to read; written on its thread. */
  private volatile boolean reading = true;

  /** Why the replica has closed it; null if it has not. */
  private volatile String closed;

  /**
   * @param heartbeat null before the first
   */
  private record Heard(Heartbeat heartbeat, InetSocketAddress from) {
    boolean outdates(Heartbeat other) {
      if (heartbeat == null) {
        return false;
      }
      int age = Long.compare(heartbeat.term().number(), other.term().number());
      boolean sameMachine = heartbeat.term().machine().equals(other.term().machine());
      return age > 0 || (age == 0 && sameMachine && heartbeat.sequence() >= other.sequence());
    }
  }

  PartnerConnection(Partners partners, ReplicaAgent agent, LogChannel channel) {
    this.partners = partners;
    this.agent = agent;
    this.channel = channel;
  }

  void onRegistered(ReplicaId name) {
    id = name;
  }

  void onConnected(LogChannel opened, HostAndPort replica) {
    partnerName = replica;
    partner = new Heard(null, replica.toSocketAddress());
    channel = opened;
    if (isClosed()) {
      opened.close(closed);
    }
  }

  // ---- what arrives ----------------------------------------------------------------------------

  /**
   * Ignores stale heartbeats. They come from an earlier partner that was frozen, or from an
   * attacker who repeats recorded ones to redirect ours.
   */
  void onHeartbeat(Heartbeat heartbeat, InetSocketAddress from) {
    Heard last = partner;
    if (channel == null
        || heartbeat.sender() == ownRole
        || (last != null && last.outdates(heartbeat))) {
      return;
    }
    partner = new Heard(heartbeat, from);
    overdue.onHeard(System.nanoTime());
    agent.deliverQuietly((to, now) -> to.onHeartbeat(heartbeat, now));
  }

  @Override
  public void onMessage(Message message) {
    int bytes = Math.max(MIN_MESSAGE_BYTES, payloadBytes(message));
    if (waitingBytes.addAndGet(bytes) >= MAX_WAITING_BYTES) {
      channel().ifPresent(LogChannel::pauseReading);
    }
    ReplicaAgent.Deposit arrival =
        (to, now) -> {
          if (waitingBytes.addAndGet(-bytes) <= MAX_WAITING_BYTES / 2 && reading) {
            channel().ifPresent(LogChannel::resumeReading);
          }
          if (id == null && !isClosed()) {
            partners.admit(this, message, to);
          }
          if (isCurrent()) {
            to.onMessage(id, message, now);
          }
        };
    if (message instanceof Message.Batch || message instanceof Message.Acknowledgement) {
      agent.deliver(arrival); // outputs wait for both
    } else {
      agent.deposit(arrival);
    }
  }

  private static int payloadBytes(Message message) {
    if (message instanceof Message.SnapshotPart part) {
      return part.data().length;
    }
    return message instanceof Message.Batch batch ? batch.entries().length : 0;
  }

  /** Whether the replica talks to this partner; decided between its turns. */
  private boolean isCurrent() {
    return id != null && partners.at(id).orElse(null) == this;
  }

  @Override
  public void onWritable() {
    agent.deposit(ReplicaAgent.NOTHING); // the next turn continues the guest
  }

  @Override
  public void onClosed(String reason) {
    agent.deposit((to, now) -> {
      if (isCurrent()) {
        to.onChannelClosed(id, reason, now);
      }
    });
  }

  // ---- what leaves -----------------------------------------------------------------------------

  void send(Message message) {
    channel().ifPresent(it -> it.send(message));
  }

  void sendHeartbeat(Heartbeat heartbeat, HeartbeatSocket socket, Runnable onSilence) {
    if (overdue.onSent(System.nanoTime())) {
      onSilence.run();
    }
    Heard to = partner;
    ownRole = heartbeat.sender();
    if (to != null) {
      socket.send(heartbeat, to.from(), heartbeatKey().orElse(null));
    }
  }

  void close(String reason) {
    closed = reason;
    channel().ifPresent(it -> it.close(reason));
  }

  void setReading(boolean enabled) {
    reading = enabled;
    channel().ifPresent(enabled ? LogChannel::resumeReading : LogChannel::pauseReading);
  }

  boolean isClosed() {
    return closed != null;
  }

  Optional<LogChannel> channel() {
    return Optional.ofNullable(channel);
  }

  Optional<byte[]> heartbeatKey() {
    return channel().map(LogChannel::heartbeatKey);
  }

  /** Where the partner listens. */
  Optional<HostAndPort> address() {
    return Optional.ofNullable(partnerName)
        .or(() -> Optional.ofNullable(partner).map(it -> HostAndPort.of(it.from())));
  }
}
