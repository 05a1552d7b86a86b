package vmft.replica.runtime;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import vmft.channel.Heartbeat;
import vmft.channel.HostAndPort;
import vmft.channel.Message;
import vmft.channel.Message.Join;
import vmft.channel.Message.Refusal;
import vmft.channel.netty.ChannelClient;
import vmft.channel.netty.ChannelServer;
import vmft.channel.netty.HeartbeatSocket;
import vmft.channel.netty.LogChannel;
import vmft.channel.netty.Responder;
import vmft.protocol.Rejection;
import vmft.replica.Replica;
import vmft.tls.TlsSettings;

/**
 * The network between the two replicas of a pair: the logging channel over TCP, heartbeats over
 * UDP. What arrives is deposited with the agent, in order. A replica that listens can get another
 * partner when it has lost the first one. A machine without a partner has an unconnected one, which
 * drops everything.
 */
final class PartnerConnection implements AutoCloseable {
  /** Some tenths of a second of a busy log or a snapshot. Beyond it the channel is not read. */
  private static final int MAX_WAITING_BYTES = 16 << 20;

  /** A smaller message counts as this much, because it takes time, too. */
  private static final int MIN_MESSAGE_BYTES = MAX_WAITING_BYTES / 1024;

  private final ReplicaAgent agent;
  private final Function<Join, Optional<Rejection>> joins;
  private Responder answers = Responder.NONE;
  private final AtomicInteger waitingBytes = new AtomicInteger();
  private ChannelServer server;
  private volatile HostAndPort address;
  private ChannelClient client;
  private volatile HeartbeatSocket heartbeats;

  /** The client's channel; set before the replica runs. */
  private LogChannel connected;

  /** To the present partner, or the last one. Replaced on the replica's thread. */
  private volatile LogChannel channel;

  /** The partner's last heartbeat, and where it came from; null until it is known. */
  private volatile Heard partner;

  /** Where the partner listens, under the name that its certificate has; null if it is unknown. */
  private volatile HostAndPort partnerName;

  /** The sender of our heartbeats; null before the first. */
  private volatile Heartbeat.Sender ownRole;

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
      return age > 0 || age == 0 && sameMachine && heartbeat.sequence() >= other.sequence();
    }
  }

  /** Whether the replica wants to read; written on its thread. */
  private volatile boolean reading = true;

  /**
   * @param joins prepares this replica for a new backup, on the replica's thread; returns why that
   *     is impossible
   */
  PartnerConnection(ReplicaAgent agent, Function<Join, Optional<Rejection>> joins) {
    this.agent = agent;
    this.joins = joins;
  }

  /** Answers questions from hosts other than the partner; {@link #listen} comes later. */
  void answerWith(Responder toOthers) {
    answers = toOthers;
  }

  /**
   * Waits for partners, on the same port for TCP and UDP.
   *
   * @param wanted port 0 takes a free port
   * @param tls decides whether partners need a certificate
   * @throws IOException with one line if the address cannot be used
   */
  void listen(HostAndPort wanted, TlsSettings tls) throws IOException {
    MemoryKeeper.start();
    server = ChannelServer.listen(wanted, tls, answers, Receiver::new);
    HostAndPort own = new HostAndPort(wanted.host(), server.port());
    heartbeats = HeartbeatSocket.open(own, this::heartbeatKey, this::onHeartbeat);
    address = own.forOtherHosts();
  }

  /**
   * Connects to the other replica; {@link #listen} comes first.
   *
   * @param term its number; 0 if the other replica decides about it
   * @param patience how long to retry
   * @throws IOException with one line if no replica answers
   */
  void connect(HostAndPort replica, TlsSettings tls, long term, Duration patience)
      throws IOException {
    client = new ChannelClient(tls);
    connected = client.connect(replica, term, patience, new Receiver(null));
    channel = connected;
    partnerName = replica;
    partner = new Heard(null, replica.toSocketAddress());
  }

  private byte[] heartbeatKey() {
    LogChannel current = channel;
    return current == null ? null : current.heartbeatKey();
  }

  /**
   * Ignores stale heartbeats. They come from an earlier partner that was frozen, or from an
   * attacker who repeats recorded ones to redirect ours.
   */
  private void onHeartbeat(Heartbeat heartbeat, InetSocketAddress from) {
    Heard last = partner;
    if (channel == null
        || heartbeat.sender() == ownRole
        || last != null && last.outdates(heartbeat)) {
      return;
    }
    partner = new Heard(heartbeat, from);
    agent.deliverQuietly((to, now) -> to.onHeartbeat(heartbeat, now));
  }

  /** Deposits what arrives on one channel. */
  private final class Receiver implements LogChannel.Listener {
    private final LogChannel source;

    /**
     * @param source null for the client's channel, which is not known before it is connected
     */
    Receiver(LogChannel source) {
      this.source = source;
    }

    @Override
    public void onMessage(Message message) {
      int bytes = Math.max(MIN_MESSAGE_BYTES, payloadBytes(message));
      if (waitingBytes.addAndGet(bytes) >= MAX_WAITING_BYTES && channel != null) {
        channel.pauseReading();
      }
      ReplicaAgent.Deposit arrival =
          (to, now) -> {
            if (waitingBytes.addAndGet(-bytes) <= MAX_WAITING_BYTES / 2
                && reading
                && channel != null) {
              channel.resumeReading();
            }
            if (isCurrent() || admits(message, to)) {
              to.onMessage(message, now);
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
      return source() == channel;
    }

    private LogChannel source() {
      return source == null ? connected : source;
    }

    private boolean admits(Message first, Replica replica) {
      Optional<Rejection> refusal = replica.refusalOf(first);
      if (refusal.isEmpty() && first instanceof Join join) {
        refusal = joins.apply(join);
      }
      if (refusal.isPresent()) {
        source().send(new Refusal(refusal.get().text()));
        source().close(refusal.get().text());
        return false;
      }
      channel = source();
      reading = true;
      partnerName = null;
      partner = null; // the next one counts its heartbeats from 0, and may be elsewhere
      return true;
    }

    @Override
    public void onWritable() {
      agent.deposit(ReplicaAgent.NOTHING); // the next turn continues the guest
    }

    @Override
    public void onClosed(String reason) {
      agent.deposit(
          (to, now) -> {
            if (isCurrent()) {
              to.onChannelClosed(reason, now);
            }
          });
    }
  }

  void send(Message message) {
    if (channel != null) {
      channel.send(message);
    }
  }

  void sendHeartbeat(Heartbeat heartbeat) {
    Heard to = partner;
    ownRole = heartbeat.sender();
    if (to != null) {
      heartbeats.send(heartbeat, to.from());
    }
  }

  void closeChannel(String reason) {
    if (channel != null) {
      channel.close(reason);
    }
  }

  void setReading(boolean enabled) {
    reading = enabled;
    if (enabled) {
      channel.resumeReading();
    } else {
      channel.pauseReading();
    }
  }

  boolean isWritable() {
    return channel == null || channel.isWritable();
  }

  /** Where this replica waits for partners; null before {@link #listen}. */
  HostAndPort address() {
    return address;
  }

  /** Where the partner listens; null if there was none. */
  HostAndPort partnerAddress() {
    Heard last = partner;
    HostAndPort name = partnerName;
    return name != null || last == null ? name : HostAndPort.of(last.from());
  }

  /** Bytes sent on the logging channel, framing included. */
  long bytesSent() {
    return channel == null ? 0 : channel.bytesSent();
  }

  /** Bytes received on the logging channel, framing included. */
  long bytesReceived() {
    return channel == null ? 0 : channel.bytesReceived();
  }

  @Override
  public void close() {
    if (client != null) {
      client.close();
    }
    if (server != null) {
      server.close();
    }
    if (heartbeats != null) {
      heartbeats.close();
    }
  }
}
