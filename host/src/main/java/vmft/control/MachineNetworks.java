package vmft.control;

import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import vmft.channel.HostAndPort;
import vmft.core.MachineId;
import vmft.net.netty.SwitchServer;
import vmft.net.passt.PasstUplink;
import vmft.net.passt.Publication;
import vmft.tls.Hosts;
import vmft.tls.TlsSettings;

/**
 * The networks that a host offers to the machines of all hosts. Each machine has one of its own: a
 * switch, and an uplink that publishes its ports here.
 *
 * <p>Hosts talk about them through the arbiter. Whoever starts a machine writes a request, with a
 * unique name and the ports. The answer repeats that name and adds the address of the switch.
 */
public final class MachineNetworks implements AutoCloseable {
  private static final String REQUESTS = "publish/";
  private static final String ANSWERS = "network/";
  private static final int FIRST_PORT = 7100;
  private static final int LAST_PORT = 7199;

  /** For how long a request counts. A machine starts in less. */
  private static final Duration PATIENCE = Duration.ofSeconds(10);

  private static final long POLL_MILLIS = 1_000;

  private final Hosts hosts;
  private final TlsSettings tls;
  private final ArbiterRecords records;
  private final String host;
  private final Consumer<String> notes;
  private final Map<String, Network> networks = new HashMap<>();

  /** Whether the arbiter has known this host as the one that offers networks. */
  private boolean offered;

  private final Thread thread = new Thread(this::serve, "machine-networks");

  /**
   * @param ports that the uplink publishes
   */
  private record Network(SwitchServer server, PasstUplink uplink, String ports)
      implements AutoCloseable {
    @Override
    public void close() {
      uplink.close();
      server.close();
    }
  }

  /**
   * Starts to offer networks.
   *
   * @param host the address of this host
   * @param notes receives one line for each change, on another thread
   */
  public MachineNetworks(
      Hosts hosts, TlsSettings tls, ArbiterRecords records, String host, Consumer<String> notes) {
    this.hosts = hosts;
    this.tls = tls;
    this.records = records;
    this.host = host;
    this.notes = notes;
    thread.setDaemon(true);
    thread.start();
  }

  /** Whether a record is about a network, not about a machine. */
  public static boolean isOne(String id) {
    return id.startsWith(REQUESTS) || id.startsWith(ANSWERS);
  }

  // ---- for a machine that starts ---------------------------------------------------------------

  /**
   * Asks for a network. Of several hosts that ask at the same time, the last one gets it, unless it
   * has given up since.
   *
   * @param ports to publish
   * @param author unique name of the request, which may be repeated
   */
  public static void request(
      Hosts hosts, ArbiterRecords records, String machine, List<Publication> ports, String author)
      throws IOException {
    MachineId request = hosts.machine(REQUESTS + machine);
    MachineRecord last = records.of(request);
    boolean asked = last.author().equals(author);
    if (!asked && (last.term() == 0 || last.silence().compareTo(PATIENCE) > 0)) {
      String text =
          author + " " + ports.stream().map(Object::toString).collect(Collectors.joining(" "));
      records.replace(request, last.term(), text);
    }
  }

  /** Where the network is that a request has asked for; empty if no host offers it yet. */
  public static Optional<HostAndPort> answer(
      Hosts hosts, ArbiterRecords records, String machine, String author) throws IOException {
    MachineRecord answer = records.of(hosts.machine(ANSWERS + machine));
    return answer.author().equals(author) ? answer.address() : Optional.empty();
  }

  // ---- for the host that offers them -----------------------------------------------------------

  private void serve() {
    while (!thread.isInterrupted()) {
      try {
        Map<String, MachineRecord> all = records.all();
        if (!isOurs(all)) {
          notes.accept(
              "Another host offers the machines' networks now; this one keeps only those it has.");
          return;
        }
        for (String id : List.copyOf(all.keySet())) {
          if (id.startsWith(REQUESTS)) {
            serve(MachineId.displayName(id.substring(REQUESTS.length())), all.get(id), all);
          }
        }
      } catch (IOException e) {
        // the arbiter has no majority; the networks go on
      }
      try {
        Thread.sleep(POLL_MILLIS);
      } catch (InterruptedException e) {
        return;
      }
    }
  }

  private MachineRecord find(MachineId id, Map<String, MachineRecord> all) {
    return all.getOrDefault(id.name(), MachineRecord.NONE);
  }

  /** Whether this host offers the networks: the last one that was told to. */
  private boolean isOurs(Map<String, MachineRecord> all) {
    MachineId offer = hosts.machine(ANSWERS);
    MachineRecord last = find(offer, all);
    if (last.text().equals(host)) {
      offered = true;
    } else if (!offered) {
      records.replace(offer, last.term(), host);
    }
    return last.text().equals(host) || !offered;
  }

  private void serve(String machine, MachineRecord request, Map<String, MachineRecord> all) {
    MachineRecord run = find(hosts.machine(machine), all);
    boolean off = run.isOff() && request.silence().compareTo(run.silence()) > 0;
    MachineId id = hosts.machine(ANSWERS + machine);
    try {
      serve(machine, request, id, find(id, all), off);
    } catch (IOException | IllegalArgumentException e) {
      notes.accept("no network for %s: %s".formatted(machine, e.getMessage()));
    } catch (InterruptedException e) {
      thread.interrupt();
    }
  }

  private void serve(
      String machine, MachineRecord request, MachineId id, MachineRecord answer, boolean off)
      throws IOException, InterruptedException {
    Network network = networks.get(machine);
    if (network != null && (off || !network.ports.equals(request.message()))) {
      networks.remove(machine).close();
      network = null;
    }
    if (off) {
      return;
    }
    if (network == null) {
      boolean mine = answer.address().map(HostAndPort::host).filter(host::equals).isPresent();
      network = open(mine ? answer.address().get().port() : 0, request.message());
      networks.put(machine, network);
      notes.accept(
          "%s has a network at %s%s"
              .formatted(
                  machine,
                  address(network),
                  network.ports.isEmpty() ? "" : ", and publishes " + network.ports));
    }
    String text = request.author() + " " + address(network);
    if (!answer.text().equals(text)) {
      records.replace(id, answer.term(), text);
    }
  }

  private HostAndPort address(Network network) {
    return new HostAndPort(host, network.server.address().getPort());
  }

  /**
   * @param wanted the port that replicas know from before; 0 if there is none
   */
  private Network open(int wanted, String ports) throws IOException, InterruptedException {
    List<Publication> publications =
        ports.isEmpty()
            ? List.of()
            : Arrays.stream(ports.split(" ")).map(Publication::parse).toList();
    SwitchServer server = listen(wanted);
    try {
      return new Network(
          server, PasstUplink.start(PasstUplink.program(), publications, server, notes), ports);
    } catch (IOException | InterruptedException | RuntimeException e) {
      server.close();
      throw e;
    }
  }

  private SwitchServer listen(int wanted) throws IOException {
    for (int port = wanted == 0 ? FIRST_PORT : wanted; ; port++) {
      try {
        return SwitchServer.start(
            new HostAndPort(host, port).toListenAddress(), tls, Optional.empty());
      } catch (IOException e) {
        if (wanted != 0 || port == LAST_PORT) {
          throw e;
        }
      }
    }
  }

  @Override
  public void close() {
    thread.interrupt();
    try {
      thread.join();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    networks.values().forEach(Network::close);
  }
}
