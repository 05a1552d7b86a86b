package vmft.cli;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import vmft.control.Registry;
import vmft.core.FreePorts;
import vmft.core.Program;
import vmft.core.VmftException;
import vmft.host.commands.ServiceOperator;
import vmft.host.decisions.UpRequest;
import vmft.host.files.FolderLock;
import vmft.host.records.Blueprint;
import vmft.host.records.MachineRecord;
import vmft.linux.LateProfiling;
import vmft.local.EmbeddedHosts;
import vmft.local.LocalMachine;
import vmft.local.LocalMachine.Owner;
import vmft.local.LocalMachine.State;
import vmft.machine.Architecture;
import vmft.run.Tracing;
import vmft.tls.TlsSettings;

/**
 * Finds or starts the hosts for {@code vmft up} on one computer. From there on, the command is the
 * same as with {@code --detach} on a list of hosts.
 *
 * @param logs empty for the machine's own folder
 * @param update what the command has done so far
 */
record LocalUp(UpArguments up, Optional<Path> logs, ServiceUpdate.Result update) {
  static final String LIMIT = "One computer protects against the loss of a process only.";

  /** Runs a new machine that is named after its guest: NAME, or else NAME-2 and so on. */
  int runAnother(String guest) throws InterruptedException {
    for (int number = 1; ; number++) {
      LocalMachine machine = LocalMachine.named(number == 1 ? guest : guest + "-" + number);
      try {
        Optional<FolderLock> lock = machine.exists() ? Optional.empty() : machine.lock();
        if (lock.isPresent()) {
          return inForeground(machine, lock.get());
        }
      } catch (IOException e) {
        throw machine.failure(e);
      }
    }
  }

  int run(LocalMachine machine) throws InterruptedException {
    try {
      machine.volume().noteOnChange().ifPresent(up.command()::note);
      long deadline = LocalHostsCommand.deadline();
      while (true) {
        Optional<Owner> owner = machine.owner();
        if (owner.filter(it -> it.kind() == Owner.Kind.OTHER || isPostponed()).isPresent()) {
          throw machine.isRunning();
        } else if (owner.filter(it -> it.kind() == Owner.Kind.FOREGROUND).isPresent()) {
          replaceOther(machine);
          LocalHostsCommand.awaitEnd(machine, owner);
          deadline = LocalHostsCommand.deadline();
        } else if (owner.isPresent() || up.upOptions().detaches()) {
          return inBackground(machine, owner.isPresent());
        } else {
          Optional<FolderLock> lock = machine.lock();
          if (lock.isPresent()) { // otherwise another command is just starting or ending it
            return inForeground(machine, lock.get());
          }
          LocalHostsCommand.pause(
              deadline, machine, "start, because another process holds their lock");
        }
      }
    } catch (IOException e) {
      throw machine.failure(e);
    }
  }

  private boolean isPostponed() {
    return update instanceof ServiceUpdate.Result.Postponed;
  }

  /** Ends the services that another {@code up} runs if this one changes them, or else refuses. */
  private void replaceOther(LocalMachine machine) throws InterruptedException {
    UpOptions.Order order = up.order(true, update);
    UpRequest next =
        LocalHostsCommand.withHosts(
            machine,
            LocalHostOptions.of(machine),
            registry ->
                new ServiceOperator(registry, machine.name(), up.command()::note)
                    .makeWayFor(order.request(), order.sources()));
    if (next.equals(order.request())) {
      throw VmftException.badInput(
          Program.named(
              "%s is running, in process %s. To see it: ./vmft console %1$s; to end it: ./vmft stop %1$s; for a second machine, add --name"),
          machine.name(),
          machine.owner().map(it -> Long.toString(it.process())).orElse("?"));
    }
  }

  private int inBackground(LocalMachine machine, boolean runs) throws InterruptedException {
    LocalHostOptions options = LocalHostOptions.of(machine, up.command().spec);
    if (runs
        && (!options.typed().equals(machine.options()) || trace() != null || logs.isPresent())) {
      throw VmftException.badInput(
          Program.named(
              "%s runs in the background, and its replicas keep their options. To change them, first: ./vmft stop %1$s"),
          machine.name());
    }
    UpOptions.Order order = up.order(true, update);
    if (!runs) {
      requireFreePorts(order);
    }
    String protection =
        LocalHostsCommand.withHosts(
            machine,
            options,
            Optional.of(architectureOf(machine, order)),
            registry -> {
              boolean isUpdate = describe(registry, machine, order);
              return up.awaitEnd(registry, update, isUpdate, up.command()::note);
            });
    if (up.upOptions().detaches()) {
      up.command().println(protection);
      up.command().note(LIMIT);
      return ExitStatus.OK.code();
    }
    up.command().note(protection);
    up.command()
        .note(
            Program.named(
                    "It runs in the background, also after this command. To end it: ./vmft stop ")
                + machine.name());
    String[] watch =
        up.machine().services().isPresent()
            ? new String[] {"logs", "--follow", machine.name()}
            : new String[] {"console", machine.name()};
    return Main.commandLineFor(watch).execute(watch);
  }

  private int inForeground(LocalMachine machine, FolderLock lock)
      throws IOException, InterruptedException {
    LateProfiling.begin(); // not earlier, because building a large guest needs C2
    Path folder = logs.orElse(machine.logs());
    LocalHostOptions options = LocalHostOptions.of(machine, up.command().spec);
    LocalReplicas replicas = options.replicas(machine, folder, this::replicaOptions);
    try (EmbeddedHosts hosts = options.hosts(machine, lock, folder, replicas)) {
      Foreground foreground = new Foreground(machine, hosts, up.command().err());
      if (isPostponed()) {
        updateAt(hosts, machine, replicas, foreground);
      } else {
        bootAt(hosts, machine, replicas);
      }
      machine.announce(Owner.Kind.FOREGROUND);
      return foreground.run();
    }
  }

  private void bootAt(EmbeddedHosts hosts, LocalMachine machine, LocalReplicas replicas)
      throws IOException, InterruptedException {
    MachineOptions guest = up.machine();
    boolean temporary = !machine.keepsHosts() && up.keepsNothing();
    Optional<EmbeddedHosts.Image> image =
        temporary && !up.command().isGiven("--disk")
            ? Optional.ofNullable(guest.files().disk())
                .map(it -> new EmbeddedHosts.Image(it, FreePorts.next()))
            : Optional.empty();
    UpOptions.Order order =
        image
            .map(it -> up.with(guest.withDevices(guest.devices().withDisk(it.uri()))))
            .orElse(up)
            .order(true, update);
    if (!machine.hasReplicas()) {
      requireFreePorts(order);
      replicas.expect(architectureOf(machine, order));
    }
    TlsSettings tls =
        start(
            hosts,
            machine,
            image.isPresent()
                ? State.TEMPORARY_ON_IMAGE
                : temporary ? State.TEMPORARY : State.STARTED,
            image);
    try {
      ListedHosts.with(tls, registry -> describe(registry, machine, order));
    } catch (VmftException e) {
      var _ = hosts.closeIfIdle();
      throw e;
    }
  }

  /** Boots a stopped machine, and gives it its next release, as {@code --detach} does. */
  private void updateAt(
      EmbeddedHosts hosts, LocalMachine machine, LocalReplicas replicas, Foreground foreground)
      throws IOException, InterruptedException {
    ArchitectureFacts facts = ArchitectureFacts.of(machine);
    machine.architecture().ifPresent(replicas::expect);
    TlsSettings tls = start(hosts, machine, State.STARTED, Optional.empty());
    foreground.showBootDuring(() ->
        ListedHosts.with(
            tls,
            registry -> {
              ServiceUpdate.Done done =
                  new ServiceUpdate(up, Optional.of(registry), ServiceUpdate.Place.FOREGROUND)
                      .run(() -> facts);
              return !(done.result() instanceof ServiceUpdate.Result.Begun)
                  && describe(
                      registry,
                      machine,
                      done.up().keepingVolumeOf(machine).order(true, done.result()));
            }));
  }

  /** Returns the settings of the host that has the machine's data. */
  private TlsSettings start(
      EmbeddedHosts hosts, LocalMachine machine, State state, Optional<EmbeddedHosts.Image> image)
      throws IOException, InterruptedException {
    up.command()
        .note(
            "Starting three hosts in this process. %s Logs go to %s"
                .formatted(LIMIT, logs.orElse(machine.logs())));
    if (trace() != null) {
      up.command()
          .note(
              "Each replica records to a file of its own: %s, %1$s.2 and so on".formatted(trace()));
    }
    hosts.start(state, image);
    return LocalHostOptions.tlsAtData(hosts.read(), machine);
  }

  private static Architecture architectureOf(LocalMachine machine, UpOptions.Order order) {
    return order
        .request()
        .guest()
        .map(Blueprint::architecture)
        .or(machine::architecture)
        .orElse(Architecture.RISCV64);
  }

  /** Where the first replica records; null for nowhere. */
  private Path trace() {
    return up.command().typed().matchedOptionValue("--trace", null);
  }

  /** The replicas end with this process, however it ends. */
  private List<String> replicaOptions(int number) {
    List<String> options = new ArrayList<>(List.of("--stop-with-stdin"));
    if (trace() != null) {
      options.add("--trace=" + Tracing.numbered(trace(), number));
    }
    return options;
  }

  /** A machine that is off boots without {@code --new}: no other host can be about to do that. */
  private boolean describe(Registry registry, LocalMachine machine, UpOptions.Order order)
      throws IOException, InterruptedException {
    MachineRecord before = registry.readMachine(machine.name());
    UpRequest request = before.isOff() ? order.request().booting(Set.of()) : order.request();
    Optional<Architecture> next = request.guest().map(Blueprint::architecture);
    if (next.isPresent() && before.blueprint().isEmpty()) {
      machine.setArchitecture(next.get());
    }
    boolean isUpdate =
        up.describe(registry, machine.name(), new UpOptions.Order(request, order.sources()));
    if (next.isPresent() && request.changesArchitecture()) {
      machine.setArchitecture(next.get());
    }
    return isUpdate;
  }

  private static void requireFreePorts(UpOptions.Order order) {
    order.request().guest().map(Blueprint::ports).ifPresent(PortCheck::requireFree);
  }
}
