package vmft.replica.runtime;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import vmft.channel.Heartbeat;
import vmft.channel.HostAndPort;
import vmft.channel.Message;
import vmft.channel.Message.Join;
import vmft.channel.Message.Refusal;
import vmft.channel.ReplicaId;
import vmft.channel.netty.ChannelClient;
import vmft.channel.netty.ChannelServer;
import vmft.channel.netty.HeartbeatSocket;
import vmft.channel.netty.LogChannel;
import vmft.channel.netty.Responder;
import vmft.core.Daemon;
import vmft.core.TimeLimit;
import vmft.protocol.Action;
import vmft.protocol.Rejection;
import vmft.replica.Replica;
import vmft.tls.TlsSettings;

/**
 * The network between a replica and the others of its machine: a {@link PartnerConnection} for
 * each, and the sockets that they share. A replica that listens can get new partners. One without
 * any drops what it sends.
 */
final class Partners implements AutoCloseable {
  /** The protocol gives a new primary up sooner. */
  private static final Duration CONNECT = TimeLimit.ofSeconds(5);

  private final ReplicaAgent agent;
  private final Runnable onSilence;
  private final Function<Join, Optional<Rejection>> joins;

  /**
   * Closed ones stay until the next partner comes, for their last heartbeats. Changed between
   * turns.
   */
  private final Map<ReplicaId, PartnerConnection> byChannel = new ConcurrentHashMap<>();

  private Responder answers = Responder.NONE;
  private TlsSettings tls;
  private ChannelServer server;
  private volatile ChannelClient client;
  private volatile HostAndPort address;
  private volatile HeartbeatSocket heartbeats;

  /**
   * @param joins prepares this replica for a new backup, on the replica's thread; returns why that
   *     is impossible
   * @param onSilence runs on the replica's thread when a partner's heartbeat is overdue
   */
  Partners(ReplicaAgent agent, Function<Join, Optional<Rejection>> joins, Runnable onSilence) {
    this.onSilence = onSilence;
    this.agent = agent;
    this.joins = joins;
  }

  /** Answers questions from hosts that are no partners; {@link #listen} comes later. */
  void answerWith(Responder toOthers) {
    answers = toOthers;
  }

  /**
   * Waits for partners, on the same port for TCP and UDP.
   *
   * @param wanted port 0 takes a free port
   * @param settings decide whether partners need a certificate
   * @throws IOException with one line if the address cannot be used
   */
  void listen(HostAndPort wanted, TlsSettings settings) throws IOException {
    MemoryKeeper.start();
    tls = settings;
    server =
        ChannelServer.listen(
            wanted, tls, answers, channel -> new PartnerConnection(this, agent, channel));
    HostAndPort own = new HostAndPort(wanted.host(), server.port());
    heartbeats = HeartbeatSocket.open(own, tls, this::heartbeatKeys, this::onHeartbeat);
    address = own.forOtherHosts();
  }

  /**
   * Connects to the first partner, before the replica runs; {@link #listen} comes first.
   *
   * @param term its number; 0 if the other replica decides about it
   * @param patience how long to retry
   * @throws IOException with one line if no replica answers
   */
  void connect(HostAndPort replica, long term, Duration patience) throws IOException {
    client = new ChannelClient(tls);
    PartnerConnection partner = new PartnerConnection(this, agent, null);
    register(ReplicaId.NONE, partner);
    partner.onConnected(client.connect(replica, term, patience, partner), replica);
  }

  /** Connects a backup that has joined a machine to its next primary. Does not block. */
  void connect(Action.Connect wanted) {
    PartnerConnection partner = new PartnerConnection(this, agent, null);
    register(ReplicaId.NONE, partner);
    Daemon.start(
        "channel-connect",
        () -> {
          try {
            partner.onConnected(
                client.connectOnce(wanted.primary(), wanted.term(), CONNECT, partner),
                wanted.primary());
            partner.send(wanted.first());
          } catch (IOException | RuntimeException e) {
            partner.onClosed(String.valueOf(e.getMessage()));
          }
        });
  }

  /** Decides between two turns about a connection that has sent its first message. */
  void admit(PartnerConnection partner, Message first, Replica replica) {
    Optional<Rejection> refusal = replica.refusalOf(first);
    if (refusal.isEmpty() && first instanceof Join join) {
      refusal = joins.apply(join);
    }
    if (refusal.isPresent()) {
      partner.send(new Refusal(refusal.get().text()));
      partner.close(refusal.get().text());
    } else {
      register(first.channel(), partner);
    }
  }

  private void register(ReplicaId channel, PartnerConnection partner) {
    partner.onRegistered(channel);
    byChannel.values().removeIf(PartnerConnection::isClosed);
    byChannel.put(channel, partner);
  }

  Optional<PartnerConnection> at(ReplicaId channel) {
    return Optional.ofNullable(byChannel.get(channel));
  }

  private List<byte[]> heartbeatKeys() {
    return byChannel.values().stream().flatMap(it -> it.heartbeatKey().stream()).toList();
  }

  private void onHeartbeat(Heartbeat heartbeat, InetSocketAddress from) {
    at(heartbeat.backup()).ifPresent(it -> it.onHeartbeat(heartbeat, from));
  }

  void sendHeartbeat(ReplicaId channel, Heartbeat heartbeat) {
    at(channel).ifPresent(it -> it.sendHeartbeat(heartbeat, heartbeats, onSilence));
  }

  /** Where this replica waits for partners; null before {@link #listen}. */
  HostAndPort address() {
    return address;
  }

  /** Where a partner listens, or the last one did; null if there was none. */
  HostAndPort partnerAddress() {
    return byChannel.values().stream()
        .sorted(Comparator.comparing(PartnerConnection::isClosed))
        .flatMap(it -> it.address().stream())
        .findFirst()
        .orElse(null);
  }

  /** Sums a figure of the logging channels. */
  long sum(ToLongFunction<LogChannel> figure) {
    return byChannel.values().stream().flatMap(it -> it.channel().stream()).mapToLong(figure).sum();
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
