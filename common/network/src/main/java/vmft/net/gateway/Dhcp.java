package vmft.net.gateway;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import vmft.net.GatewayPort;
import vmft.packet.Ipv4Address;
import vmft.packet.Ipv4Packet;
import vmft.packet.UdpDatagram;

/** Gives the guest its one address, without a time limit (RFC 2131). */
public final class Dhcp {
  /**
   * What the guest gets.
   *
   * @param routers at most one
   */
  public record Lease(
      Ipv4Address guest,
      Ipv4Address netmask,
      Ipv4Address server,
      List<Ipv4Address> routers,
      List<Ipv4Address> nameServers,
      List<String> searchDomains,
      int mtu) {
    /** That behind published ports. */
    public static final Lease OF_GATEWAY =
        new Lease(
            GatewayPort.GUEST,
            GatewayPort.NETMASK,
            GatewayPort.GATEWAY,
            List.of(GatewayPort.GATEWAY),
            List.of(GatewayPort.NAMESERVER),
            List.of(), // the gateway's name server tries them
            GatewayPort.MTU);
  }

  public static final int SERVER_PORT = 67;
  private static final int CLIENT_PORT = 68;

  private static final int YOUR_ADDRESS = 16;
  private static final int HARDWARE_ADDRESS_END = 44;
  private static final int COOKIE_OFFSET = 236;
  private static final int COOKIE = 0x6382_5363;
  private static final int MIN_REPLY_BYTES = 300;

  /** What every client takes. */
  private static final int MAX_REPLY_BYTES = 548;

  private static final int MAX_DOMAINS_BYTES = 255;
  private static final byte BOOT_REQUEST = 1;
  private static final byte BOOT_REPLY = 2;

  // Options
  private static final byte PADDING = 0;
  private static final byte NETMASK = 1;
  private static final byte ROUTER = 3;
  private static final byte NAME_SERVER = 6;
  private static final byte MTU = 26;
  private static final byte REQUESTED_ADDRESS = 50;
  private static final byte LEASE_SECONDS = 51;
  private static final byte TYPE = 53;
  private static final byte SERVER = 54;
  private static final byte SEARCH_DOMAINS = 119;
  private static final byte END = -1;

  // Types
  private static final int DISCOVER = 1;
  private static final int OFFER = 2;
  private static final int REQUEST = 3;
  private static final int ACK = 5;
  private static final int NAK = 6;

  private Dhcp() {}

  /** Empty if the message needs no answer from this server. */
  public static Optional<Ipv4Packet> answer(byte[] request, Lease lease) {
    if (request.length < COOKIE_OFFSET || request[0] != BOOT_REQUEST) {
      return Optional.empty();
    }
    int server = lease.server.bits();
    int guest = lease.guest.bits();
    int type = option(request, TYPE).orElse(REQUEST); // BOOTP has none
    if ((type != DISCOVER && type != REQUEST) || option(request, SERVER).orElse(server) != server) {
      return Optional.empty();
    }
    boolean granted = type == DISCOVER || option(request, REQUESTED_ADDRESS).orElse(guest) == guest;
    ByteBuffer out = ByteBuffer.allocate(MAX_REPLY_BYTES).put(request, 0, HARDWARE_ADDRESS_END);
    out.put(0, BOOT_REPLY).position(COOKIE_OFFSET).putInt(COOKIE);
    out.put(TYPE).put((byte) 1).put((byte) (type == DISCOVER ? OFFER : granted ? ACK : NAK));
    put(out, SERVER, server);
    if (granted) {
      out.putInt(YOUR_ADDRESS, guest);
      put(out, LEASE_SECONDS, -1);
      put(out, NETMASK, lease.netmask.bits());
      put(out, ROUTER, lease.routers);
      put(out, NAME_SERVER, lease.nameServers);
      putDomains(out, lease.searchDomains);
      if (lease.mtu != GatewayPort.MTU) {
        out.put(MTU).put((byte) Short.BYTES).putShort((short) lease.mtu);
      }
    }
    int length = Math.max(MIN_REPLY_BYTES, out.put(END).position());
    byte[] message = Arrays.copyOf(out.array(), length);
    UdpDatagram reply = new UdpDatagram(SERVER_PORT, CLIENT_PORT, message);
    return Optional.of(reply.toPacket(lease.server, Ipv4Address.BROADCAST));
  }

  private static void put(ByteBuffer out, byte option, int value) {
    out.put(option).put((byte) Integer.BYTES).putInt(value);
  }

  private static void put(ByteBuffer out, byte option, List<Ipv4Address> addresses) {
    if (!addresses.isEmpty()) {
      out.put(option).put((byte) (addresses.size() * Integer.BYTES));
      addresses.forEach(it -> out.putInt(it.bits()));
    }
  }

  /** Puts as many as fit into one option, as DNS writes names (RFC 3397). */
  private static void putDomains(ByteBuffer out, List<String> domains) {
    ByteBuffer names = ByteBuffer.allocate(MAX_DOMAINS_BYTES);
    for (String domain : domains) {
      if (domain.matches("([^.]{1,63}(\\.|$))+") && domain.length() + 2 <= names.remaining()) {
        for (String label : domain.replaceFirst("\\.$", "").split("\\.", -1)) {
          names.put((byte) label.length()).put(label.getBytes(US_ASCII));
        }
        names.put((byte) 0);
      }
    }
    if (names.position() > 0) {
      out.put(SEARCH_DOMAINS).put((byte) names.position()).put(names.flip());
    }
  }

  /** The value of an option with one or four bytes. */
  private static OptionalInt option(byte[] message, byte wanted) {
    int at = COOKIE_OFFSET + Integer.BYTES;
    while (at + 2 < message.length && message[at] != END) {
      int length = Byte.toUnsignedInt(message[at + 1]);
      if (message[at] == wanted && at + 2 + length <= message.length) {
        return OptionalInt.of(
            length == Integer.BYTES ? ByteBuffer.wrap(message).getInt(at + 2) : message[at + 2]);
      }
      at += message[at] == PADDING ? 1 : 2 + length;
    }
    return OptionalInt.empty();
  }
}
