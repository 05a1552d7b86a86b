package vmft.net.tap;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static vmft.net.tap.Netlink.attribute;
import static vmft.net.tap.Netlink.nested;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import vmft.linux.Errno;
import vmft.net.address.IpAddress;

/**
 * Hides a machine's packets from its host, after the packet socket has copied them. A host that
 * forwards, as with Docker, would otherwise duplicate them, or its firewall would reject them.
 *
 * <pre>
 * table netdev vmft-… { flags owner
 *   chain machine { type filter hook ingress device CARD priority -500; ip daddr ADDRESS drop } }
 * </pre>
 *
 * The numbers of the attributes are those of {@code linux/netfilter/nf_tables.h}.
 */
final class IngressDrop {
  private static final int BATCH_BEGIN = 16;
  private static final int BATCH_END = 17;
  private static final byte NFTABLES = 10;
  private static final int NEW_TABLE = 0;
  private static final int NEW_CHAIN = 3;
  private static final int NEW_RULE = 6;

  private static final byte NETDEV = 5;
  private static final int OWNER = 2;
  private static final int INGRESS = 0;
  private static final int PRIORITY = -500;
  private static final int VERDICT = 0;
  private static final int REGISTER = 1;
  private static final int PROTOCOL = 1;
  private static final int NETWORK_HEADER = 1;
  private static final int EQUAL = 0;
  private static final int DROP = 0;
  private static final String CHAIN = "machine";

  private IngressDrop() {}

  /**
   * @return the owner of the table. The kernel removes the table when this socket closes
   * @throws Errno without nftables, or before Linux 5.12
   */
  static Netlink install(NetworkDevice card, List<IpAddress> addresses) {
    byte[] table = text(1, "vmft-%08x".formatted(ThreadLocalRandom.current().nextInt()));
    byte[] hook = nested(4, number(1, INGRESS), number(2, PRIORITY), text(3, card.name()));
    Netlink owner = new Netlink(Netlink.NETFILTER);
    try {
      create(owner, NEW_TABLE, table, number(2, OWNER));
      create(owner, NEW_CHAIN, table, text(3, CHAIN), hook, text(7, "filter"));
      for (IpAddress address : addresses) {
        create(owner, NEW_RULE, table, text(2, CHAIN), dropping(address));
      }
      return owner;
    } catch (Errno e) {
      owner.close();
      throw e;
    }
  }

  private static byte[] dropping(IpAddress address) {
    byte[] etherType = address.isIpv6() ? new byte[] {(byte) 0x86, (byte) 0xdd} : new byte[] {8, 0};
    int destination = address.isIpv6() ? 24 : 16;
    return nested(
        4,
        expression("meta", number(1, REGISTER), number(2, PROTOCOL)),
        equalTo(etherType),
        expression(
            "payload",
            number(1, REGISTER),
            number(2, NETWORK_HEADER),
            number(3, destination),
            number(4, address.toBytes().length)),
        equalTo(address.toBytes()),
        expression("immediate", number(1, VERDICT), nested(2, nested(2, number(1, DROP)))));
  }

  private static byte[] equalTo(byte[] value) {
    return expression("cmp", number(1, REGISTER), number(2, EQUAL), nested(3, attribute(1, value)));
  }

  private static byte[] expression(String name, byte[]... attributes) {
    return nested(1, text(1, name), nested(2, attributes));
  }

  private static void create(Netlink kernel, int what, byte[]... attributes) {
    byte[] batch = {0, 0, 0, NFTABLES};
    kernel.ask(
        Netlink.message(BATCH_BEGIN, 0, batch),
        Netlink.message(
            NFTABLES << 8 | what,
            Netlink.CREATE | Netlink.ACK,
            new byte[] {NETDEV, 0, 0, 0},
            Netlink.join(attributes)),
        Netlink.message(BATCH_END, 0, batch));
  }

  private static byte[] text(int type, String value) {
    return attribute(type, (value + "\0").getBytes(US_ASCII));
  }

  private static byte[] number(int type, int value) {
    return attribute(type, ByteBuffer.allocate(Integer.BYTES).putInt(value).array());
  }
}
