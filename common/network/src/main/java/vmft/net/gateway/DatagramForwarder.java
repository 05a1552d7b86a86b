package vmft.net.gateway;

import java.io.IOException;
import java.net.Inet6Address;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import vmft.linux.Errno;
import vmft.net.Flow;
import vmft.net.GatewayPort;
import vmft.net.LruTable;
import vmft.net.gateway.MessageBuffer.Message;
import vmft.net.gateway.NativeSocket.Option;
import vmft.packet.IcmpEcho;
import vmft.packet.Ipv4Address;
import vmft.packet.Ipv4Packet;

/** Carries UDP and pings between the guest and the host's sockets. No flow expires with time. */
final class DatagramForwarder {
  /** Each takes one of the host's 28,000 ephemeral ports, which all its machines share. */
  private static final int MAX_OWN_FLOWS = 1024;

  /**
   * The size of a socket's queue, for bursts of large datagrams. The kernel grants at most {@code
   * net.core.rmem_max}.
   */
  private static final int QUEUE_BYTES = 4 << 20;

  /** The silence after which a client gives way to another one that looks the same to the guest. */
  private static final long RESERVED_MILLIS = 180_000;

  private static final int MAX_PORT_ATTEMPTS = 16;

  // Where in_pktinfo and in6_pktinfo name the interface.
  private static final int IPV4_INTERFACE = MessageBuffer.CONTROL_HEADER_BYTES;
  private static final int IPV6_INTERFACE = MessageBuffer.CONTROL_HEADER_BYTES + 16;

  private final Poller poller;
  private final GuestLink guest;
  private final LoopbackGuard loopback;
  private final GatewayUplink.Site site;
  private final Consumer<IOException> failures;
  private final Set<Integer> publishedPorts = new HashSet<>();
  private final Map<Flow, Client> clients = LruTable.of(Flow.MAX);
  private final Map<Flow, NativeSocket> ownFlows = LruTable.of(MAX_OWN_FLOWS, NativeSocket::close);

  /**
   * A client of a published port.
   *
   * @param source ancillary data that makes answers come from the address that the client has
   *     chosen
   */
  private record Client(
      NativeSocket socket, InetSocketAddress address, byte[] source, long heardMillis) {
    boolean givesWayTo(Client next) {
      return next.heardMillis - heardMillis > RESERVED_MILLIS
          || (socket.equals(next.socket)
              && address.equals(next.address)
              && Arrays.equals(source, next.source));
    }
  }

  DatagramForwarder(
      Poller poller,
      GuestLink guest,
      LoopbackGuard loopback,
      GatewayUplink.Site site,
      Consumer<IOException> failures) {
    this.poller = poller;
    this.guest = guest;
    this.loopback = loopback;
    this.site = site;
    this.failures = failures;
  }

  /** Forwards the datagrams to an unbound socket, which this binds. */
  void publish(NativeSocket socket, InetSocketAddress address, int guestPort) throws IOException {
    boolean ipv6 = address.getAddress() instanceof Inet6Address;
    withLargeQueues(socket)
        .set(ipv6 ? Option.IPV6_RECVPKTINFO : Option.IP_PKTINFO, 1)
        .bind(address);
    publishedPorts.add(guestPort);
    socket.watch(
        Poller.READABLE,
        ready -> {
          try {
            socket.receive().ifPresent(message -> fromClient(socket, message, ipv6, guestPort));
          } catch (IOException e) {
            failures.accept(e);
          }
        });
  }

  /** Forgets the clients of a port that is no longer published. */
  void forget(NativeSocket socket) {
    clients.values().removeIf(it -> it.socket.equals(socket));
  }

  private static NativeSocket withLargeQueues(NativeSocket socket) {
    return socket.set(Option.SO_RCVBUF, QUEUE_BYTES).set(Option.SO_SNDBUF, QUEUE_BYTES);
  }

  private void fromClient(NativeSocket socket, Message message, boolean ipv6, int guestPort) {
    // The host's routes choose the interface of an answer.
    ByteBuffer source =
        ByteBuffer.wrap(message.control()).putInt(ipv6 ? IPV6_INTERFACE : IPV4_INTERFACE, 0);
    Client client = new Client(socket, message.peer(), source.array(), Poller.nowMillis());
    Flow flow = guest.flowOf(Ipv4Packet.UDP, message.peer(), guestPort);
    for (int attempt = 0; attempt < MAX_PORT_ATTEMPTS; attempt++) {
      if (clients.getOrDefault(flow, client).givesWayTo(client)) {
        clients.put(flow, client);
        guest.sendDatagram(flow, message.data());
        return;
      }
      // A prime step leaves the ports that the same client is likely to use next.
      flow = flow.withPeerPort(1 + (flow.peerPort() + 30_010) % 65_535);
    }
  }

  /**
   * @param mayBegin false if the replica has offered the datagram to several hosts
   */
  void fromGuest(Flow flow, byte[] data, boolean mayBegin) {
    Client client = clients.get(flow);
    boolean mayAnswerAnotherHost = site.isEveryHost() && publishedPorts.contains(flow.guestPort());
    if (client != null) {
      client.socket.send(new Message(client.address, client.source, data));
    } else if (ownFlows.containsKey(flow) || (mayBegin && !mayAnswerAnotherHost)) {
      send(flow, data, answer -> guest.sendDatagram(flow, answer));
    }
  }

  /** Reaches other hosts only if {@code net.ipv4.ping_group_range} includes this user. */
  void ping(Ipv4Packet packet, IcmpEcho request) {
    Ipv4Address peer = packet.destination();
    if (peer.equals(GatewayPort.GATEWAY) || peer.equals(GatewayPort.NAMESERVER)) {
      guest.send(request.reply().toPacket(peer, GatewayPort.GUEST));
      return;
    }
    int identifier = request.identifier(); // the host's kernel replaces it
    send(
        new Flow(Ipv4Packet.ICMP, peer, 0, identifier),
        packet.payload(),
        answer ->
            IcmpEcho.parse(new Ipv4Packet(peer, GatewayPort.GUEST, Ipv4Packet.ICMP, answer))
                .map(it -> new IcmpEcho(it.kind(), identifier, it.sequence(), it.payload()))
                .ifPresent(reply -> guest.send(reply.toPacket(peer, GatewayPort.GUEST))));
  }

  private void send(Flow flow, byte[] data, Consumer<byte[]> answers) {
    if (loopback.refuses(flow)) {
      guest.sendUnreachable(flow, 0, /* refused= */ true);
      return;
    }
    try {
      NativeSocket socket = ownFlows.get(flow);
      if (socket != null) {
        int result = socket.send(data);
        if (result >= 0 || result == -Errno.EAGAIN) {
          return;
        }
        ownFlows.remove(flow).close(); // an earlier datagram was refused, or the host has moved
      }
      Optional<InetSocketAddress> peer = Addresses.destinationOf(flow);
      if (peer.isPresent()) {
        open(flow, peer.get(), answers).send(data);
      }
    } catch (CallFailed e) {
      report(flow, e);
    } catch (IOException e) {
      failures.accept(e);
    }
  }

  private NativeSocket open(Flow flow, InetSocketAddress peer, Consumer<byte[]> answers)
      throws IOException {
    NativeSocket socket =
        withLargeQueues(NativeSocket.open(poller, peer, flow.protocol())).connect(peer);
    ownFlows.put(flow, socket);
    socket.watch(
        Poller.READABLE,
        ready -> {
          try {
            // The lookup counts as a use of the flow.
            ownFlows.get(flow).receive().map(Message::data).ifPresent(answers);
          } catch (CallFailed e) {
            report(flow, e);
          }
        });
    return socket;
  }

  private void report(Flow flow, CallFailed failure) {
    if (flow.protocol() == Ipv4Packet.UDP) {
      guest.sendUnreachable(flow, 0, failure.errno == Errno.ECONNREFUSED);
    }
  }
}
