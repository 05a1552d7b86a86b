package vmft.tas.raft;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import vmft.core.Program;
import vmft.tls.Hosts;
import vmft.tls.Hosts.Host;
import vmft.tls.TlsException;
import vmft.tls.TlsSettings;

/**
 * The replicas of the test-and-set service: 2F+1 of them tolerate F failures. There are two kinds:
 *
 * <ul>
 *   <li>A fixed group, identified by its members. Every replica and every client must use the same
 *       list.
 *   <li>A cluster: one replica on each of the {@link Hosts}. Its members change while it runs.
 * </ul>
 *
 * @param members with distinct ids and addresses; in a fixed group an odd number, at least three.
 *     Empty if {@link #resolve} has not read the members of a cluster yet
 * @param cluster identifies a cluster; empty for a fixed group
 */
public record ArbiterGroup(List<Member> members, Optional<UUID> cluster) {
  /** The port of a host's replica, unless its address names one. */
  public static final int PORT = 7300;

  private static final String CLUSTER = "cluster:";
  private static final Pattern MEMBER =
      Pattern.compile("(?<id>[A-Za-z0-9._-]{1,64})=(?<host>[^=,\\s]{1,255}):(?<port>[0-9]{1,5})");

  /** A replica's id and the TCP address it listens on. */
  public record Member(String id, String host, int port) {
    public String address() {
      return host + ":" + port;
    }

    private Host toHost() {
      return new Host(id, port == PORT ? host : address());
    }

    @Override
    public String toString() {
      return id + "=" + address();
    }
  }

  public ArbiterGroup {
    members = List.copyOf(members);
    if (cluster.isEmpty() && (members.size() < 3 || members.size() % 2 == 0)) {
      throw new IllegalArgumentException(
          "expected an odd number of test-and-set replicas, at least 3, found " + members.size());
    }
    requireDistinct("ids", members, Member::id);
    requireDistinct("addresses", members, Member::address);
  }

  /** The replicas of a cluster, as this host knows them. */
  public static ArbiterGroup of(Hosts hosts) {
    return new ArbiterGroup(
        hosts.members().stream()
            .map(host -> new Member(host.name(), host.host(), host.port(PORT)))
            .toList(),
        Optional.of(hosts.cluster()));
  }

  private static void requireDistinct(
      String what, List<Member> members, Function<Member, String> property) {
    Set<String> seen = new HashSet<>();
    for (Member member : members) {
      String value = property.apply(member);
      if (!seen.add(value)) {
        throw new IllegalArgumentException(
            String.format(
                "expected test-and-set replicas with distinct %s, found \"%s\" twice",
                what, value));
      }
    }
  }

  /**
   * Parses a list such as {@code t1=127.0.0.1:7001,t2=127.0.0.1:7002,t3=127.0.0.1:7003}, or the
   * name of a cluster, such as {@code cluster:53b1fd53-5ad5-4b6a-8a7e-9b5c0d1d0e10}.
   *
   * @throws IllegalArgumentException with a one-line message for the user
   */
  public static ArbiterGroup parse(String list) {
    if (isCluster(list)) {
      return new ArbiterGroup(List.of(), Optional.of(parseId(list.substring(CLUSTER.length()))));
    }
    return new ArbiterGroup(
        Stream.of(list.split(",", -1)).map(member -> parseMember(member.strip())).toList(),
        Optional.empty());
  }

  /** Whether a text that {@link #parse} accepts names a cluster. */
  public static boolean isCluster(String text) {
    return text.startsWith(CLUSTER);
  }

  private static UUID parseId(String text) {
    if (!text.matches("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}")) {
      throw new IllegalArgumentException("expected the id of a cluster, found \"" + text + "\"");
    }
    return UUID.fromString(text);
  }

  /**
   * Reads the present members of a cluster from the list beside this host's certificate. A fixed
   * group stays as it is.
   *
   * @throws TlsException if this host does not belong to the cluster
   */
  public ArbiterGroup resolve(TlsSettings tls) {
    if (cluster.isEmpty()) {
      return this;
    }
    Optional<Hosts> hosts = tls.hostsFolder().flatMap(Hosts::read);
    if (!hosts.map(Hosts::cluster).equals(cluster)) {
      throw new TlsException(
          "this host does not belong to %s; copy its certificate and its list of hosts from the"
                  .formatted(this)
              + Program.named(" folder of ./vmft certs"),
          null);
    }
    return of(hosts.get());
  }

  private static Member parseMember(String text) {
    Matcher matcher = MEMBER.matcher(text);
    if (!matcher.matches()) {
      throw new IllegalArgumentException(
          "expected test-and-set replicas as id=host:port,id=host:port,..., found \""
              + text
              + "\"");
    }
    int port = Integer.parseInt(matcher.group("port"));
    if (port < 1 || port > 65_535) {
      throw new IllegalArgumentException(
          "expected a port from 1 to 65535 in \"" + text + "\", found " + port);
    }
    return new Member(matcher.group("id"), matcher.group("host"), port);
  }

  /** Returns this group without one of its members. */
  public ArbiterGroup without(String id) {
    return new ArbiterGroup(
        members.stream().filter(member -> !member.id().equals(id)).toList(), cluster);
  }

  /** Writes the members of a cluster to the list that {@link #resolve} reads. */
  public void save(TlsSettings tls) throws IOException {
    Path folder = tls.hostsFolder().orElseThrow();
    Hosts before = Hosts.read(folder).orElseThrow();
    List<Host> hosts = members.stream().map(Member::toHost).toList();
    before.with(before.self(), hosts).write(folder);
  }

  /** Returns the names of the members, such as "a, b, witness". */
  public String names() {
    return members.stream().map(Member::id).collect(Collectors.joining(", "));
  }

  public Optional<Member> member(String id) {
    return members.stream().filter(member -> member.id().equals(id)).findFirst();
  }

  /** Number of replicas that must be running: F+1 of 2F+1. */
  public int majority() {
    return members.size() / 2 + 1;
  }

  /**
   * Whether replicas and clients use TLS: all of them, if one member is on another host. They know
   * the same addresses, so they agree.
   *
   * @throws vmft.tls.TlsException if they should, but this host has no usable certificate
   */
  public boolean isProtectedBy(TlsSettings tls) {
    return members.stream()
        .anyMatch(it -> tls.protects(InetSocketAddress.createUnresolved(it.host(), it.port())));
  }

  /**
   * Identifies a fixed group. The order of the list does not matter, but lists with different
   * addresses are different groups, so a replica started with a wrong list can never vote.
   */
  UUID uuid() {
    String sorted =
        members.stream().map(Member::toString).sorted().collect(Collectors.joining(","));
    return UUID.nameUUIDFromBytes(("vmft test-and-set " + sorted).getBytes(UTF_8));
  }

  /** The form {@link #parse} accepts. */
  @Override
  public String toString() {
    return cluster
        .map(id -> CLUSTER + id)
        .orElseGet(() -> members.stream().map(Member::toString).collect(Collectors.joining(",")));
  }
}
