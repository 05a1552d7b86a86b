package vmft.cli;

import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import vmft.control.Registry;
import vmft.control.ThisHost;
import vmft.core.Failure;
import vmft.core.VmftException;
import vmft.find.Machines;
import vmft.host.records.Records;
import vmft.tls.Hosts;
import vmft.tls.TlsSettings;

/** Commands that talk to the hosts of this host's list. */
final class ListedHosts {
  /** Each machine on one computer has hosts of its own. */
  private static final int MAX_KEPT = 16;

  /** The last used one comes last. */
  private static final Map<String, Registry> KEPT = new LinkedHashMap<>();

  private static int keepers;

  private ListedHosts() {}

  /** Lets all later commands of this process share their connections to the hosts. */
  static synchronized void keepConnections() {
    keepers++;
  }

  /** Undoes one {@link #keepConnections}. */
  static synchronized void releaseConnections() {
    if (--keepers == 0) {
      KEPT.values().forEach(Registry::close);
      KEPT.clear();
    }
  }

  /** The caller closes the result. */
  static synchronized Registry open(Hosts hosts, TlsSettings tls) {
    if (keepers == 0) {
      return new Registry(hosts, tls);
    }
    String key = List.of(hosts.cluster(), hosts.members(), tls).toString();
    Registry kept = KEPT.containsKey(key) ? KEPT.remove(key) : new Registry(hosts, tls);
    KEPT.put(key, kept);
    if (KEPT.size() > MAX_KEPT) {
      KEPT.remove(KEPT.keySet().iterator().next()).close();
    }
    return kept.lend();
  }

  static Machines machines(TlsSettings tls, Consumer<String> notes) {
    return new Machines(tls, LocalHostOptions::tlsOf, ListedHosts::open, notes);
  }

  /** What such a command does. */
  @FunctionalInterface
  interface Action<T> {
    T run(Registry registry) throws IOException, InterruptedException;
  }

  /**
   * @throws VmftException if there is no list, or the hosts do not answer
   */
  static <T> T with(TlsSettings tls, Action<T> action) throws InterruptedException {
    try (Registry registry = open(ThisHost.hosts(tls), tls)) {
      return action.run(registry);
    } catch (IOException e) {
      throw new VmftException(Failure.UNREACHABLE, e.getMessage(), e);
    }
  }

  /** Returns the name, if a machine may have it. */
  static String requireName(String name) {
    if (!Records.MACHINE_NAME.matcher(name).matches()) {
      throw VmftException.badInput(
          "expected a machine's name of up to 100 letters, digits and _.- but found '%s'",
          name.replaceAll("\\p{Cntrl}", "?"));
    }
    return name;
  }
}
