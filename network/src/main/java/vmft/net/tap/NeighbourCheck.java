package vmft.net.tap;

import com.sun.jna.LastErrorException;
import com.sun.jna.Memory;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardProtocolFamily;
import java.nio.ByteBuffer;
import java.nio.channels.DatagramChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import vmft.packet.ArpPacket;
import vmft.packet.EthernetFrame;
import vmft.packet.Ipv4Address;
import vmft.packet.MacAddress;

/**
 * Finds out whether a cable beyond this host is cut. The host's own cable then still has carrier,
 * so this asks by ARP, in the host's name: the default gateway, or if there is none behind the
 * interface, the neighbours that the host knows. Confined to one thread.
 */
final class NeighbourCheck {
  /** Rounds without any answer until the cable counts as cut. Single frames get lost. */
  private static final int MAX_MISSED = 4;

  private static final int ANSWER_MILLIS = 400;

  /** Frames to read after that: on a busy host, an answer may have waited for this thread. */
  private static final int MAX_LATE = 500;

  /** One neighbour may have been switched off; two do not leave at the same moment. */
  private static final int MIN_WITNESSES = 2;

  private static final int MAX_NEIGHBOURS = 8;

  private final NetworkDevice device;

  /** Who answered in the last round with any answer. */
  private Set<Ipv4Address> witnesses = Set.of();

  /** Who answered in the round before. A cut in the middle of a round lets only some answer. */
  private Set<Ipv4Address> earlier = Set.of();

  /** A gateway must answer once before it counts. */
  private int missed = MAX_MISSED;

  NeighbourCheck(NetworkDevice device) {
    this.device = device;
  }

  /**
   * Asks once, for less than half a second. Empty if the network answers or nobody can be asked.
   */
  Optional<String> obstacle() {
    try {
      Optional<Ipv4Address> gateway = gateway();
      Set<Ipv4Address> asked = gateway.isPresent() ? Set.of(gateway.get()) : neighbours();
      Set<Ipv4Address> answered = asked.isEmpty() ? asked : ask(asked);
      if (!answered.isEmpty()) {
        earlier = witnesses;
        witnesses = answered;
        missed = 0;
      } else if (gateway.isPresent()
          || Math.max(witnesses.size(), earlier.size()) >= MIN_WITNESSES) {
        missed++;
      } else {
        missed = 0;
      }
      return missed < MAX_MISSED
          ? Optional.empty()
          : Optional.of(
              gateway
                  .map(address -> "the gateway " + address + " does not answer")
                  .orElse("no neighbour answers any more"));
    } catch (IOException | LastErrorException e) { // no right to ask, or no address to ask from
      return Optional.empty();
    }
  }

  /** Lines of a table of the calling thread's network namespace, split into columns. */
  private static Stream<String[]> table(String name) throws IOException {
    return Files.readAllLines(Path.of("/proc/thread-self/net", name)).stream()
        .skip(1)
        .map(line -> line.strip().split("\\s+"));
  }

  /** The default gateway, if it is behind the interface. */
  private Optional<Ipv4Address> gateway() throws IOException {
    return table("route")
        .filter(route -> route[0].equals(device.name()) && route[1].equals("00000000"))
        .map(route -> new Ipv4Address(Integer.reverseBytes(Integer.parseUnsignedInt(route[2], 16))))
        .filter(address -> !address.equals(Ipv4Address.ANY))
        .findFirst();
  }

  private Set<Ipv4Address> neighbours() throws IOException {
    Stream<Ipv4Address> known =
        table("arp")
            .filter(entry -> entry[5].equals(device.name()) && !entry[2].equals("0x0"))
            .map(entry -> Ipv4Address.parse(entry[0]));
    return Stream.of(witnesses.stream(), earlier.stream(), known)
        .flatMap(hosts -> hosts)
        .distinct()
        .limit(MAX_NEIGHBOURS)
        .collect(Collectors.toSet());
  }

  /** Returns early once every host has answered. */
  private Set<Ipv4Address> ask(Set<Ipv4Address> hosts) throws IOException {
    MacAddress mac = device.macAddress();
    int socket =
        Linux.socket(
            Linux.AF_PACKET,
            Linux.SOCK_RAW | Linux.O_NONBLOCK | Linux.O_CLOEXEC,
            /* protocol= */ 0);
    try {
      Linux.bindToCard(socket, device.index(), (short) EthernetFrame.ARP);
      for (Ipv4Address host : hosts) {
        ArpPacket question = ArpPacket.request(mac, addressTowards(host), host);
        byte[] frame = question.toFrame(MacAddress.BROADCAST).encode();
        Linux.write(socket, frame, frame.length);
      }
      return answers(socket, hosts);
    } finally {
      Linux.close(socket);
    }
  }

  /** The address that this host uses for connections to another one. Sends nothing. */
  private static Ipv4Address addressTowards(Ipv4Address host) throws IOException {
    try (DatagramChannel socket = DatagramChannel.open(StandardProtocolFamily.INET)) {
      byte[] target = ByteBuffer.allocate(Integer.BYTES).putInt(host.bits()).array();
      socket.connect(new InetSocketAddress(InetAddress.getByAddress(target), 9));
      InetSocketAddress own = (InetSocketAddress) socket.getLocalAddress();
      return new Ipv4Address(ByteBuffer.wrap(own.getAddress().getAddress()).getInt());
    }
  }

  private static Set<Ipv4Address> answers(int socket, Set<Ipv4Address> hosts) {
    Set<Ipv4Address> answered = new HashSet<>();
    long deadline = System.nanoTime() + ANSWER_MILLIS * 1_000_000L;
    byte[] buffer = new byte[EthernetFrame.MIN_ENCODED_BYTES];
    try (Memory polled = Linux.pollfds(socket)) {
      for (int late = 0; late < MAX_LATE && answered.size() < hosts.size(); ) {
        int left = (int) Math.max(0, (deadline - System.nanoTime()) / 1_000_000);
        if (Linux.poll(polled, 1, left) == 0) {
          break;
        }
        late += left == 0 ? 1 : 0;
        Linux.read(socket, buffer, buffer.length);
        EthernetFrame.parse(buffer)
            .flatMap(frame -> ArpPacket.parse(frame.payload()))
            .filter(packet -> packet.operation() == ArpPacket.Operation.REPLY)
            .map(ArpPacket::sender)
            .filter(hosts::contains)
            .ifPresent(answered::add);
      }
    }
    return answered;
  }
}
