package vmft.host;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import vmft.channel.HostAndPort;
import vmft.core.Program;
import vmft.host.files.Blueprints;
import vmft.host.files.MachineFolder;
import vmft.host.loops.ClusterClient;
import vmft.host.loops.Supervisor;
import vmft.host.records.Blueprint;
import vmft.host.records.Obstacle;
import vmft.host.records.Obstacle.Kind;
import vmft.host.records.Setting;
import vmft.machine.Architecture;
import vmft.net.tap.Attachment;
import vmft.run.MachineOffer;
import vmft.setup.Engine;
import vmft.tls.Hosts;
import vmft.tls.TlsSettings;

/**
 * The real folders, processes and probes of a {@link Supervisor}.
 *
 * @param onExit runs when the process of a replica has ended
 */
record ReplicaProcesses(
    Hosts hosts, TlsSettings tls, HostService.Launcher launcher, Runnable onExit)
    implements Supervisor.Host {
  private record Launched(Process process, MachineFolder folder) implements Supervisor.Child {
    @Override
    public OptionalInt exitCode() {
      return process.isAlive() ? OptionalInt.empty() : OptionalInt.of(process.exitValue());
    }

    @Override
    public String log() {
      return folder.log().toString();
    }

    @Override
    public String lastWords() {
      return folder.lastWords();
    }
  }

  @Override
  public int processors() {
    return Runtime.getRuntime().availableProcessors();
  }

  @Override
  public MachineFolder files(String machine) {
    return MachineFolder.of(hosts, machine);
  }

  @Override
  public List<String> storedMachines() throws IOException {
    return MachineFolder.withStores(hosts);
  }

  @Override
  public Optional<Obstacle> launchObstacle(Blueprint blueprint) {
    return LaunchProbe.HERE
        .obstacle()
        .or(() -> Blueprints.processorObstacle(blueprint, this::obstacleTo));
  }

  /** Hosts on one computer have no other to choose, so only their replicas test the processor. */
  private Optional<String> obstacleTo(Architecture architecture) {
    return hosts.localFolder().isPresent() ? Optional.empty() : Engine.obstacleTo(architecture);
  }

  @Override
  public Optional<Obstacle> networkObstacle(Blueprint blueprint, boolean runsElsewhere) {
    if (!blueprint.sharesCard()) {
      return blueprint
          .get(Setting.BRIDGE)
          .filter(it -> Attachment.toBridge(it) == Attachment.MISSING)
          .map(it -> new Obstacle(Kind.NETWORK, "has no bridge %s; create it there".formatted(it)));
    }
    String network = "in the network of " + blueprint.addresses().get(0);
    return switch (Attachment.toNetworkOf(blueprint.addresses(), runsElsewhere)) {
      case PRESENT -> Optional.empty();
      case CUT_OFF ->
          Optional.of(
              new Obstacle(
                  Kind.CABLE, "hears no other host %s; check its switch port".formatted(network)));
      case NO_CARRIER ->
          Optional.of(
              new Obstacle(Kind.CABLE, "has no carrier %s; check its cable".formatted(network)));
      case MISSING ->
          Optional.of(
              new Obstacle(
                  Kind.NETWORK,
                  "has no card %s; connect one, and give it an address there".formatted(network)));
    };
  }

  @Override
  public Optional<Obstacle> releaseObstacle(HostAndPort live) throws IOException {
    return MachineOffer.isOfLaterBoard(live, tls, ClusterClient.PATIENCE)
        ? Optional.of(
            new Obstacle(
                Kind.RELEASE,
                Program.named(
                    "runs a release that cannot continue it; upgrade vmft there, and restart ./vmft host")))
        : Optional.empty();
  }

  @Override
  public Supervisor.Child launch(String machine) throws IOException {
    MachineFolder folder = files(machine);
    Process replica = launcher.start(machine, folder.startLog());
    var _ = replica.onExit().thenRun(onExit);
    return new Launched(replica, folder);
  }

  @Override
  public boolean givesHeadStart() {
    return !launcher.isWarm();
  }
}
