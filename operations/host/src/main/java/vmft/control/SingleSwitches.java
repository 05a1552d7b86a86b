package vmft.control;

import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import vmft.channel.HostAndPort;
import vmft.core.MachineId;
import vmft.core.Term;
import vmft.core.VmftException;
import vmft.host.records.Fleet;
import vmft.host.records.MachineRecord;
import vmft.host.records.Records;
import vmft.host.records.Setting;
import vmft.net.LoopbackPorts;
import vmft.net.Publication;
import vmft.net.gateway.GatewayUplink;
import vmft.net.netty.SwitchServer;
import vmft.tas.TestAndSet.Winner;

/**
 * The switches of machines that an older release has started: one host publishes their ports, and
 * their replicas know it by a port number. Such a machine keeps its switch until it is stopped.
 *
 * <p>Their records at the arbiter are requests, with an author and the ports, and answers, which
 * repeat the author and add the address of the switch. Not thread-safe.
 */
public final class SingleSwitches implements AutoCloseable {
  private static final String REQUESTS = "publish/";
  private static final String ANSWERS = "network/";
  private static final int FIRST_PORT = 7100;
  private static final int LAST_PORT = 7199;
  private static final int EXPECTED_RECORDS = LAST_PORT - FIRST_PORT;

  private final Registry registry;
  private final Consumer<String> notes;
  private final Map<String, Open> open = new HashMap<>();

  /** The last fault of each machine, so that each is reported once. */
  private final Map<String, String> faults = new HashMap<>();

  private record Open(SwitchServer server, GatewayUplink uplink, String ports) {}

  private record Entry(long number, String author, String message) {
    static final Entry NONE = new Entry(0, "", "");
  }

  public SingleSwitches(Registry registry, Consumer<String> notes) {
    this.registry = registry;
    this.notes = notes;
  }

  /** What a machine has asked to publish, separated by blanks; empty if it has not. */
  public static String portsOf(Registry registry, String machine) throws IOException {
    return read(registry, REQUESTS).getOrDefault(machine, Entry.NONE).message;
  }

  private static Map<String, Entry> read(Registry registry, String prefix) throws IOException {
    Map<String, Entry> entries = new TreeMap<>();
    for (Winner record :
        registry.read(new Records.Range(prefix, prefix.replace('/', '0')), EXPECTED_RECORDS)) {
      Term term = record.claim().term();
      String[] words = record.claim().claimant().split(" ", 2);
      entries.put(
          MachineId.displayName(term.machine().name()).substring(prefix.length()),
          new Entry(term.number(), words[0], words.length == 2 ? words[1] : ""));
    }
    return entries;
  }

  /** Opens and closes switches as the records say. */
  public void serve(Fleet fleet) throws IOException, InterruptedException {
    Map<String, Entry> requests = read(registry, REQUESTS);
    Map<String, Entry> answers = requests.isEmpty() ? Map.of() : read(registry, ANSWERS);
    for (Map.Entry<String, Entry> request : requests.entrySet()) {
      String machine = request.getKey();
      try {
        serve(fleet.machine(machine), request.getValue(), answers);
        faults.remove(machine);
      } catch (IOException | IllegalArgumentException | VmftException e) {
        if (!Objects.equals(faults.put(machine, e.getMessage()), e.getMessage())) {
          notes.accept("no network for %s: %s".formatted(machine, e.getMessage()));
        }
      }
    }
  }

  private void serve(MachineRecord machine, Entry request, Map<String, Entry> answers)
      throws IOException, InterruptedException {
    String name = machine.name();
    String host = ThisHost.address(registry.hosts());
    Entry answer = answers.getOrDefault(name, Entry.NONE);
    HostAndPort address =
        answer.number == 0 ? unusedAddress(host, answers) : HostAndPort.parse(answer.message);
    boolean answered = answer.author.equals(request.author);
    boolean wanted =
        machine.description().isPresent()
            ? machine
                .blueprint()
                .flatMap(it -> it.get(Setting.SWITCH))
                .equals(Optional.of(answer.message))
            : !answered || machine.term() == 0 || !machine.isOff() || open.containsKey(name);
    Open present = open.get(name);
    if (present != null && !(wanted && present.ports.equals(request.message))) {
      close(name);
    }
    if (!wanted || !address.host().equals(host)) {
      return;
    }
    if (!open.containsKey(name)) {
      open.put(name, open(address, request.message));
      notes.accept(
          "%s has a network at %s, and publishes %s".formatted(name, address, request.message));
    }
    if (!answered) {
      Term next = new Term(registry.hosts().machine(ANSWERS + name), answer.number + 1);
      answers.put(name, new Entry(next.number(), request.author, address.toString()));
      var unused =
          registry.write(new Records.Write(next, request.author + " " + address, List.of()));
    }
  }

  /** A port that a record names stays with its machine, whose replicas may return at any time. */
  private static HostAndPort unusedAddress(String host, Map<String, Entry> answers)
      throws IOException {
    Set<String> named = answers.values().stream().map(Entry::message).collect(Collectors.toSet());
    return IntStream.rangeClosed(FIRST_PORT, LAST_PORT)
        .mapToObj(port -> new HostAndPort(host, port))
        .filter(address -> !named.contains(address.toString()))
        .findFirst()
        .orElseThrow(() -> new IOException("all ports for switches are in use"));
  }

  private Open open(HostAndPort address, String ports) throws IOException, InterruptedException {
    List<Publication> publications = Stream.of(ports.split(" ")).map(Publication::parse).toList();
    SwitchServer server =
        SwitchServer.start(address.toListenAddress(), registry.tls(), Optional.empty());
    try {
      return new Open(
          server,
          GatewayUplink.start(
              publications, LoopbackPorts.NONE, GatewayUplink.Site.SINGLE_SWITCH, server, notes),
          ports);
    } catch (IOException | RuntimeException e) {
      server.close();
      throw e;
    }
  }

  private void close(String machine) {
    Open network = open.remove(machine);
    network.uplink.close();
    network.server.close();
  }

  @Override
  public void close() {
    List.copyOf(open.keySet()).forEach(this::close);
  }
}
