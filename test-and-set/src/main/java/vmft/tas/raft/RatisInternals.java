package vmft.tas.raft;

import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.DivisionProperties;
import org.apache.ratis.server.RaftServer.Division;
import org.apache.ratis.util.PeerProxyMap;

/**
 * All private members of Ratis that vmft uses, resolved at the start. If a member is missing or has
 * another type, its feature is off and the server runs ordinary Raft. Safety depends on none of
 * them. docs/internals/MEASUREMENTS.md shows what they save.
 */
final class RatisInternals {
  private static final String SERVER = "org.apache.ratis.server.impl.RaftServerImpl";
  private static final String ROLE = "org.apache.ratis.server.impl.RoleInfo";
  private static final String FOLLOWER = "org.apache.ratis.server.impl.FollowerState";
  private static final String PROXIES = "org.apache.ratis.util.PeerProxyMap";
  private static final String ENTRY = PROXIES + "$PeerAndProxy";

  final Optional<Elections> elections;
  final Optional<Proxies> proxies;

  private final UnaryOperator<String> names;
  private final List<String> warnings = new ArrayList<>();

  RatisInternals() {
    this(name -> name);
  }

  /**
   * @param names renames members, so that tests can imitate another version of Ratis
   */
  RatisInternals(UnaryOperator<String> names) {
    this.names = names;
    elections =
        resolve(
            Elections::new,
            "It uses fixed timeouts: idle hosts need more CPU time, and elections take longer.");
    proxies = resolve(Proxies::new, "It may not reach a host whose address changes.");
  }

  /** One line for each feature that is off. */
  List<String> warnings() {
    return List.copyOf(warnings);
  }

  /** Controls when a server stands for election. */
  final class Elections {
    private final Field role = field(SERVER, "role", Class.forName(ROLE));
    private final Method follower = method(ROLE, "getFollowerState", Optional.class);
    private final Field blockers = field(FOLLOWER, "outstandingOp", AtomicInteger.class);
    private final Method stand = method(SERVER, "changeToCandidate", void.class, boolean.class);
    private final Field timeouts = field(SERVER, "divisionProperties", DivisionProperties.class);

    private Elections() throws ReflectiveOperationException {}

    /**
     * A counter that suspends a follower's election timeout while it is positive. The server gets a
     * new one each time it becomes a follower. Empty in other roles.
     */
    Optional<AtomicInteger> blockers(Division own) {
      return use(() -> (Optional<?>) follower.invoke(role.get(own)))
          .map(state -> use(() -> (AtomicInteger) blockers.get(state)));
    }

    /**
     * Ends a follower's election timeout now, unless its term is over. The public
     * startLeaderElection would skip the pre-vote, so a follower with a bad link could depose a
     * healthy leader.
     */
    void stand(Division own, long term) {
      synchronized (own) {
        if (own.getInfo().isAlive()
            && own.getInfo().isFollower()
            && own.getInfo().getCurrentTerm() == term) {
          var _ = use(() -> stand.invoke(own, false));
        }
      }
    }

    /** Ratis reads these timeouts at each use, but its settings only once. */
    void replaceTimeouts(Division own, DivisionProperties replacement) {
      try {
        timeouts.set(own, replacement);
      } catch (IllegalAccessException e) {
        throw new IllegalStateException("cannot replace the timeouts of Ratis", e);
      }
    }
  }

  /** Opens the table of a server's connections to its peers. */
  final class Proxies {
    private final Field lock = field(PROXIES, "resetLock", Object.class);
    private final Field entries = field(PROXIES, "peers", Map.class);
    private final Field peer = field(ENTRY, "peer", RaftPeer.class);
    private final Method retire = method(ENTRY, "setNullProxyAndClose", Optional.class);

    private Proxies() throws ReflectiveOperationException {}

    /** Guards the replacement of an entry. */
    Object lock(PeerProxyMap<?> table) {
      return use(() -> lock.get(table));
    }

    /** The table's own map, by the id of the peer. */
    Map<?, ?> entries(PeerProxyMap<?> table) {
      return use(() -> (Map<?, ?>) entries.get(table));
    }

    RaftPeer peer(Object entry) {
      return use(() -> (RaftPeer) peer.get(entry));
    }

    /** Keeps an entry from connecting again. Returns its connection, which the caller closes. */
    Optional<?> retire(Object entry) {
      return use(() -> (Optional<?>) retire.invoke(entry));
    }
  }

  private interface Reflection<T> {
    T get() throws ReflectiveOperationException;
  }

  private <T> Optional<T> resolve(Reflection<T> feature, String consequence) {
    try {
      return Optional.of(feature.get());
    } catch (ReflectiveOperationException | RuntimeException e) {
      warnings.add(
          "WARNING: the arbiter runs ordinary Raft, because this version of Apache Ratis differs (%s). %s"
              .formatted(e, consequence));
      return Optional.empty();
    }
  }

  private Field field(String owner, String name, Class<?> type)
      throws ReflectiveOperationException {
    Field field = Class.forName(owner).getDeclaredField(names.apply(name));
    if (field.getType() != type) {
      throw new NoSuchFieldException(type.getSimpleName() + " " + name);
    }
    field.setAccessible(true);
    return field;
  }

  private Method method(String owner, String name, Class<?> result, Class<?>... parameters)
      throws ReflectiveOperationException {
    Method method = Class.forName(owner).getDeclaredMethod(names.apply(name), parameters);
    if (method.getReturnType() != result) {
      throw new NoSuchMethodException(result.getSimpleName() + " " + name);
    }
    method.setAccessible(true);
    return method;
  }

  private static <T> T use(Reflection<T> member) {
    try {
      return member.get();
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("a private member of Ratis has failed", e);
    }
  }
}
