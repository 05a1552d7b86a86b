package vmft.soak.connections;

import java.util.List;
import java.util.Locale;
import vmft.cluster.HostGroup;

/** One server under test: a kind of guest, and the way in to it. */
public record Target(Way way, Kind kind) {
  /** The server on a plain host, without vmft, with which the guests are compared. */
  static final Target REFERENCE = new Target(null, null);

  /** How clients reach a machine. */
  public enum Way {
    PUBLISHED,
    ADDRESS,
    BRIDGE
  }

  /** What runs the server. */
  public enum Kind {
    LINUX,
    CONTAINER,
    COMPOSE
  }

  /** Whether it is among three targets that together have each way and each kind. */
  public boolean isSample() {
    return way.ordinal() + kind.ordinal() == 2;
  }

  boolean isMachine() {
    return way != null;
  }

  boolean hasOwnAddress() {
    return isMachine() && way != Way.PUBLISHED;
  }

  String name() {
    return isMachine() ? (way + "-" + kind).toLowerCase(Locale.ROOT) : "reference";
  }

  private int number() {
    return isMachine() ? way.ordinal() * Kind.values().length + kind.ordinal() : 9;
  }

  /** Where it starts. */
  String home() {
    return HostGroup.NAMES.get(number() % HostGroup.NAMES.size());
  }

  /** Clients of a published port choose a, which also carries the guest's own traffic. */
  private int lastByte() {
    return hasOwnAddress() ? 50 + number() : 1;
  }

  String ipv4() {
    return "10.77.0." + lastByte();
  }

  String ipv6() {
    return "fd77::" + lastByte();
  }

  /** Returns the server's port for steps over TCP and for datagrams. */
  int port() {
    return 21_000 + 10 * number();
  }

  int echoPort() {
    return port() + 1;
  }

  int lowPort() {
    return 53 + number();
  }

  int sshPort() {
    return way == Way.PUBLISHED ? port() + 2 : 22;
  }

  /** Differs wherever ports are mapped: equal ones would hide that a NAT forgets a connection. */
  private String inside(int port) {
    return Integer.toString(way == Way.PUBLISHED || kind == Kind.COMPOSE ? port + 500 : port);
  }

  /** The server's ports, in the syntax of Compose and of {@code --publish}. */
  List<String> ports() {
    return List.of(map(port()), map(echoPort()), map(port()) + "/udp", map(lowPort()) + "/udp");
  }

  private String map(int port) {
    return port + ":" + inside(port);
  }

  List<String> serverCommand(String script) {
    return List.of("/usr/bin/python3", "-S", script, inside(port()), inside(lowPort()));
  }
}
