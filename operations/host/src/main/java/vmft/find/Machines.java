package vmft.find;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import vmft.control.ControlSocket;
import vmft.control.MachineReport;
import vmft.control.Registry;
import vmft.control.ReplicaReport;
import vmft.control.ThisHost;
import vmft.core.Failure;
import vmft.core.MachineId;
import vmft.core.Spelling;
import vmft.core.TimeLimit;
import vmft.core.VmftException;
import vmft.find.FoundMachine.ByHand;
import vmft.find.FoundMachine.Local;
import vmft.host.commands.Checkup;
import vmft.host.loops.MachineCommand;
import vmft.host.records.Fleet;
import vmft.host.records.Records;
import vmft.local.LocalMachine;
import vmft.tls.Hosts;
import vmft.tls.TlsSettings;

/**
 * Finds machines by name, for every command: first on the list of hosts, then on this computer,
 * then among those started by hand. {@link Names} has the rule. Each call asks again.
 *
 * @param tls leads to this computer's list of hosts, if it has one
 * @param tlsOf leads to the hosts of a machine on one computer
 * @param connect opens a connection that the caller closes
 * @param notes receives a line for each replica that does not answer
 */
public record Machines(
    TlsSettings tls,
    Function<LocalMachine, TlsSettings> tlsOf,
    BiFunction<Hosts, TlsSettings, Registry> connect,
    Consumer<String> notes) {
  private static final Duration TAKEOVER_PATIENCE = TimeLimit.ofSeconds(30);
  private static final Duration POLL = Duration.ofMillis(200);

  /** Timeout for a replica's report. It takes milliseconds, unless the process is frozen. */
  public static final Duration PATIENCE = TimeLimit.ofSeconds(5);

  /** Some machines, and the answer of this computer's list of hosts. */
  public record Selection(List<FoundMachine> machines, ListedMachines list) {
    /** Why hosts did not answer: those of the list, and those of each machine on one computer. */
    public List<String> failures() {
      var lists = Stream.concat(Stream.of(list), machines.stream().map(FoundMachine::list));
      return lists.flatMap(it -> it.failure().stream()).distinct().toList();
    }

    /** What a user must type for one of them: its id, if an earlier one has the same name. */
    public String nameOf(FoundMachine machine) {
      var first = machines.stream().filter(it -> it.name().equals(machine.name())).findFirst();
      return first.equals(Optional.of(machine)) ? machine.name() : machine.id();
    }

    private List<String> names() {
      return Names.shown(machines.stream().map(FoundMachine::id).toList());
    }
  }

  /** The one machine with this name or this beginning. Refuses if there are none or several. */
  public FoundMachine find(String name) {
    if (name.isBlank()) {
      throw VmftException.badInput(
          "the name of the machine is empty. Machines: " + line(all().names()));
    }
    Selection found = select(name);
    List<FoundMachine> best =
        Names.prefer(found.machines, List.of(it -> isOfList(it.id()), FoundMachine::isUp));
    requireUnique(name, new Selection(best, found.list).names());
    FoundMachine machine = best.get(0);
    if (found.list.failure().isPresent() && !isOfList(machine.id()) && !name.equals(machine.id())) {
      if (!machine.isUp()) {
        throw unknown(name, found.list, List::of); // the name may mean a machine of the list
      }
      notes.accept(
          "WARNING: the list of hosts does not answer, so '%s' means %s on this computer"
              .formatted(name, machine.id()));
    }
    return machine;
  }

  /** The one machine with this whole name. For commands that stop, delete or overwrite. */
  public FoundMachine findExact(String name) {
    FoundMachine machine = find(name);
    if (!Names.isWhole(name, machine.id())) {
      throw VmftException.badInput(
          "no machine named '%s'; this command needs the whole name. Machines: %s",
          name, line(all().names()));
    }
    return machine;
  }

  /** The same for commands that need its live replica, which wait for the end of a takeover. */
  public FoundMachine findAfterTakeover(String name) {
    long deadline = System.nanoTime() + TAKEOVER_PATIENCE.toNanos();
    while (true) {
      FoundMachine machine = findExact(name);
      if (machine.checkup().filter(it -> it.health().isInTakeover()).isEmpty()
          || System.nanoTime() - deadline > 0) {
        return machine;
      }
      LockSupport.parkNanos(POLL.toNanos());
    }
  }

  public Selection all() {
    return search("");
  }

  /** Every machine that {@link #find} would choose from. Refuses if a name has none. */
  public Selection select(String name) {
    Selection found = search(name);
    if (found.machines.isEmpty() && !name.isEmpty()) {
      throw unknown(name, found.list, () -> all().names());
    }
    return found;
  }

  /**
   * The folder that this whole name means: of a machine on one computer, of {@code vmft run}, or of
   * a mere volume. Asks the list of hosts only if the folder exists and the name has no hash.
   */
  public Optional<LocalMachine> folder(String name) {
    LocalMachine folder = LocalMachine.named(MachineId.displayName(name));
    if (!folder.exists() || isOfList(name)) {
      return Optional.empty();
    }
    Optional<String> id = idOf(folder);
    if (!name.equals(folder.name())) {
      return Optional.of(folder)
          .filter(it -> isRun(it) ? replicaOf(name).isPresent() : id.equals(Optional.of(name)));
    }
    ListedMachines list = list();
    if (list.failure().isPresent()) {
      String advice = id.map(it -> ". For the machine on this computer, type " + it).orElse("");
      throw new VmftException(Failure.UNREACHABLE, list.failure().get() + advice);
    } else if (list.has(name)) {
      id.ifPresent(this::noteNamesake);
      return Optional.empty();
    }
    return Optional.of(folder)
        .filter(it -> id.isPresent() || isRun(it) || replicaOf(name).isEmpty());
  }

  /**
   * Refuses a name without hash that a machine of the list and one on this computer have. For
   * commands that delete data, because advice about either machine shows no hash.
   */
  public void requireNoNamesake(String name) {
    Optional<String> id = idOf(LocalMachine.named(MachineId.displayName(name)));
    if (id.isPresent() && name.equals(MachineId.displayName(name)) && list().has(name)) {
      throw VmftException.badInput(
          "two machines are named '%s'; type %s for that on the list of hosts, or %s for that on this computer",
          name, ThisHost.hosts(tls).machine(name).name(), id.get());
    }
  }

  /** The name under which the list of hosts would have a machine: without their own hash. */
  public String listedName(String name) {
    return isOfList(name) ? MachineId.displayName(name) : name;
  }

  /** The replica on this computer that knows most about a machine. Asks no host. */
  public Optional<ReplicaReport> replicaOf(String name) {
    var found = replicas().stream().filter(it -> Names.isWhole(name, it.machine())).toList();
    requireUnique(name, ids(found));
    return MachineReport.of(found).stream().findFirst().map(MachineReport::first);
  }

  /** The records of this computer's list of hosts, without checkups. */
  public ListedMachines list() {
    return ask(tls, ids -> List.of());
  }

  private Selection search(String name) {
    ListedMachines list = ask(tls, ids -> Names.select(name, List.of(() -> ids)));
    Supplier<List<ReplicaReport>> here = once(this::replicas);
    List<String> listed = // without a majority, only replicas on this host tell what the list has
        list.failure().isPresent()
            ? ids(here.get()).stream().filter(this::isOfList).toList()
            : list.fleet().map(it -> ids(list.hosts().orElseThrow(), it)).orElse(List.of());
    Map<String, LocalMachine> local = new LinkedHashMap<>();
    for (LocalMachine folder : LocalMachine.all()) {
      Optional<String> id = idOf(folder);
      id.ifPresent(it -> local.put(it, folder));
      if (folder.name().startsWith(name) && list.has(folder.name())) {
        id.ifPresent(this::noteNamesake);
      }
    }
    List<FoundMachine> found = new ArrayList<>();
    for (var id : Names.select(name, List.of(() -> listed, local::keySet, () -> ids(here.get())))) {
      Supplier<List<ReplicaReport>> own =
          () -> here.get().stream().filter(it -> it.machine().equals(id)).toList();
      LocalMachine folder = local.get(id);
      if (isOfList(id)) {
        found.add(new FoundMachine.Listed(id, list, own));
      } else if (folder == null) {
        found.add(new ByHand(id, ListedMachines.none(tls), own));
      } else if (folder.hasRunningHosts()) {
        found.add(new Local(id, ask(tlsOf.apply(folder), all -> all), own, folder));
      } else {
        found.add(new Local(id, ListedMachines.none(tls), own, folder));
      }
    }
    return new Selection(found, list);
  }

  /** Reads the records of a list, and checks the machines that the caller picks from its ids. */
  private ListedMachines ask(TlsSettings at, UnaryOperator<List<String>> picks) {
    Optional<Hosts> hosts = ThisHost.list(at);
    if (hosts.isEmpty()) {
      return ListedMachines.none(at);
    }
    try (Registry registry = connect.apply(hosts.get(), at)) {
      Fleet fleet = registry.read();
      var names = picks.apply(ids(hosts.get(), fleet)).stream().map(MachineId::displayName);
      List<Checkup> checkups = Checkup.ofAll(registry, fleet, names.toList());
      return new ListedMachines(at, hosts, Optional.of(fleet), checkups, Optional.empty());
    } catch (IOException e) {
      var failure = Optional.of(e.getMessage());
      return new ListedMachines(at, hosts, Optional.empty(), List.of(), failure);
    }
  }

  private List<ReplicaReport> replicas() {
    String silent =
        "process %d does not answer: it is frozen, or this host is very busy. It may belong to any machine here";
    try {
      return ControlSocket.findReplicas(PATIENCE, it -> notes.accept(silent.formatted(it)));
    } catch (IOException e) {
      throw new VmftException(Failure.FAILED, e.getMessage(), e);
    }
  }

  /** Whether the list of hosts has issued this id. Its arbiter may have forgotten the machine. */
  private boolean isOfList(String id) {
    String name = MachineId.displayName(id);
    return ThisHost.list(tls).filter(it -> it.machine(name).name().equals(id)).isPresent();
  }

  private void noteNamesake(String id) {
    notes.accept(
        "'%s' means the machine on the list of hosts. For that on this computer, type %s"
            .formatted(MachineId.displayName(id), id));
  }

  /** The id of the machine on one computer that has this folder, if there is one. */
  private static Optional<String> idOf(LocalMachine folder) {
    return folder.exists() && !isRun(folder)
        ? folder.hosts().map(it -> it.machine(folder.name()).name())
        : Optional.empty();
  }

  /** Whether a machine that was started by hand has the folder now. */
  private static boolean isRun(LocalMachine folder) {
    return folder.owner().filter(it -> it.kind() == LocalMachine.Owner.Kind.OTHER).isPresent();
  }

  /** Explains why a name has no machine. A computer without a list offers the other names. */
  static VmftException unknown(String name, ListedMachines list, Supplier<List<String>> others) {
    if (list.failure().isPresent()) {
      return new VmftException(Failure.UNREACHABLE, list.failure().get());
    } else if (list.fleet().isPresent()) {
      return MachineCommand.noSuchMachine(name, list.fleet().get().names());
    }
    if (Records.MACHINE_NAME.matcher(name).matches()) {
      LocalMachine.named(name).requireNoRestore();
    }
    List<String> names = others.get();
    return VmftException.badInput(
        "this computer has no machine named '%s', and there is no list of hosts%s.%s Machines: %s",
        name, list.tls().inFolders(), Spelling.didYouMean(name, names), line(names));
  }

  private static void requireUnique(String name, List<String> found) {
    if (found.size() > 1) {
      throw VmftException.badInput(
          "several machines have names that begin with '%s'; choose one of %s", name, line(found));
    }
  }

  private static String line(List<String> names) {
    return names.isEmpty() ? "none" : String.join(", ", names);
  }

  private static List<String> ids(Hosts hosts, Fleet fleet) {
    return fleet.names().stream().map(it -> hosts.machine(it).name()).toList();
  }

  private static List<String> ids(List<ReplicaReport> replicas) {
    return replicas.stream().map(ReplicaReport::machine).distinct().sorted().toList();
  }

  private static <T> Supplier<T> once(Supplier<T> source) {
    AtomicReference<T> value = new AtomicReference<>();
    return () -> value.updateAndGet(it -> it == null ? source.get() : it);
  }
}
