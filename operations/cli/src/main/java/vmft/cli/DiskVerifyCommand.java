package vmft.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;
import vmft.channel.HostAndPort;
import vmft.control.Registry;
import vmft.control.ThisHost;
import vmft.find.Machines;
import vmft.host.files.Neighbours;
import vmft.host.loops.MachineCommand;
import vmft.host.records.Blueprint;
import vmft.host.records.Copy;
import vmft.host.records.Finding;
import vmft.host.records.Fleet;
import vmft.host.records.MachineRecord;
import vmft.host.records.MachineState;
import vmft.host.volume.Scrubbed;
import vmft.host.volume.VolumeQuestion;
import vmft.host.volume.VolumeQuestion.Kind;
import vmft.json.Json;
import vmft.local.LocalMachine;
import vmft.run.Orders;
import vmft.tls.TlsSettings;
import vmft.volume.Layout;

/** Makes the hosts of a machine scrub its files at once, one host after the other. */
@Command(
    name = "verify",
    description = {
      "Check a machine's volume, saved memory and guest on its hosts, and repair them.",
      "",
      "The machine runs on, or stays stopped. Hosts do the same slowly, once a day."
    },
    footer = {
      "",
      "The exit code is 1 if something stays damaged, and 4 if a host could not be checked."
    })
final class DiskVerifyCommand extends Subcommand {
  /** A step takes a second, unless it repairs blocks or reads the saved memory. */
  private static final Duration STEP = Duration.ofMinutes(5);

  @Parameters(paramLabel = "NAME", description = "The machine.")
  private String name;

  @Mixin private TlsOptions tls;

  private Neighbours neighbours;
  private MachineRecord machine;

  /** Whether the machine is on one computer, and its hosts do not run. */
  private boolean hostsAreDown;

  @Override
  public Integer call() throws InterruptedException {
    Fleet fleet = connect(tls.machines(this::note));
    machine = fleet.machine(name);
    if (machine.described().isEmpty()) {
      throw MachineCommand.noSuchMachine(name, fleet.names());
    }
    List<String> hosts =
        hosts().stream().filter(it -> fleet.host(it).isPresent() || hostsAreDown).toList();
    if (hosts.isEmpty()) {
      println("%s has no memory and no volume on the hosts.".formatted(name));
    }
    ExitStatus result = ExitStatus.OK;
    for (String host : hosts) {
      ExitStatus status = verifyOn(host);
      result = result == ExitStatus.FAILED || status == ExitStatus.OK ? result : status;
    }
    if (machine.currentCopies().size() == 1 && machine.has(it -> it.volume().isPresent())) {
      println("No other host has a current copy of the volume.");
    }
    if (result == ExitStatus.FAILED) {
      note("%s stays damaged. docs/reference/VOLUMES.md says what you can do.".formatted(name));
    }
    return result.code();
  }

  private Fleet connect(Machines machines) throws InterruptedException {
    LocalMachine local = machines.folder(ListedHosts.requireName(name)).orElse(null);
    boolean isOwn = local != null && local.state().isPresent();
    TlsSettings settings = isOwn ? LocalHostOptions.tlsOf(local) : tls.settings();
    if (ThisHost.list(settings).isEmpty()) {
      throw machines.findExact(name).refusal();
    }
    name = isOwn ? local.name() : machines.listedName(name);
    hostsAreDown = isOwn && !local.hasRunningHosts();
    Fleet fleet =
        hostsAreDown
            ? new Fleet(List.of(), Map.of(name, LocalHostOptions.recordOf(local)))
            : ListedHosts.with(settings, Registry::read);
    neighbours = new Neighbours(ThisHost.hosts(settings), settings, () -> fleet);
    return fleet;
  }

  private List<String> hosts() {
    List<String> hosts = new ArrayList<>(machine.keepers());
    if (machine.hasReplica()) {
      hosts.add(machine.holder().host());
      hosts.addAll(machine.backupHosts());
    }
    return hosts;
  }

  private ExitStatus verifyOn(String host) {
    try {
      List<Finding> known = neighbours.findings(host);
      Scrubbed files = step(it -> askHost(host, it), VolumeQuestion.of(Kind.VERIFY_FILES, 0));
      Optional<Scrubbed> volume = Optional.empty();
      if (machine.has(it -> it.volume().isPresent()) && copyOn(host).isPresent()) {
        volume = Optional.of(verifyVolume(host));
      }
      neighbours.findings(host).stream()
          .filter(it -> it.machine().equals(name) && !known.contains(it))
          .forEach(it -> println(it.sentence(host)));
      println(summary(host, files, volume));
      boolean intact = files.damaged() + volume.map(Scrubbed::damaged).orElse(0L) == 0;
      boolean checked = volume.filter(it -> it.regions() == 0).isEmpty();
      return !intact ? ExitStatus.FAILED : checked ? ExitStatus.OK : ExitStatus.UNREACHABLE;
    } catch (IOException e) {
      note("cannot verify %s on %s: %s".formatted(name, host, e.getMessage()));
      return ExitStatus.UNREACHABLE;
    }
  }

  private String summary(String host, Scrubbed files, Optional<Scrubbed> volume) {
    List<String> parts = new ArrayList<>();
    volume.ifPresent(it ->
        parts.add(
            it.regions() == 0
                ? "the volume is NOT CHECKED, because its image is new or was changed by hand; its next start takes it as it is"
                : "the volume " + state(it.damaged(), "block")));
    boolean saved = machine.state() == MachineState.SAVED;
    parts.add((saved ? "the saved machine " : "the guest ") + state(files.damaged(), "file"));
    return "%s: %s.".formatted(host, String.join("; ", parts));
  }

  private static String state(long damaged, String unit) {
    return damaged == 0
        ? "is intact"
        : "has %d DAMAGED %s%s".formatted(damaged, unit, damaged == 1 ? "" : "s");
  }

  private Scrubbed verifyVolume(String host) throws IOException {
    Optional<HostAndPort> replica = machine.addressOn(host);
    VolumeQuestion.Asker asker =
        replica
            .filter(it -> machine.hasReplica() && !hostsAreDown)
            .map(it ->
                Orders.aboutVolume(it, neighbours.tls(), neighbours.hosts().machine(name), STEP))
            .orElse(it -> askHost(host, it));
    try (DiskProgress progress = DiskProgress.on(err())) {
      Scrubbed all = new Scrubbed(0, 1, 0);
      while (!all.isLast()) {
        Scrubbed step = step(asker, VolumeQuestion.of(Kind.VERIFY, all.next()));
        all = new Scrubbed(step.next(), step.regions(), all.damaged() + step.damaged());
        if (!all.isLast()) {
          progress.at(
              (long) all.next() * Layout.REGION_BYTES,
              (long) all.regions() * Layout.REGION_BYTES,
              "");
        }
      }
      return all;
    }
  }

  private static Scrubbed step(VolumeQuestion.Asker asker, VolumeQuestion question)
      throws IOException {
    return Json.read(new String(asker.ask(question), UTF_8), Scrubbed.class)
        .filter(it -> it.isLast() || it.next() > question.at())
        .orElseThrow(() -> new IOException("expected the result of a scrub"));
  }

  private Optional<Copy> copyOn(String host) {
    return Copy.on(host, machine.currentCopies());
  }

  private byte[] askHost(String host, VolumeQuestion question) throws IOException {
    String life = machine.blueprint().map(Blueprint::life).orElseThrow();
    String copy = copyOn(host).map(Copy::id).orElse(null);
    return neighbours.ask(host, name, question.about(life, copy), STEP);
  }
}
