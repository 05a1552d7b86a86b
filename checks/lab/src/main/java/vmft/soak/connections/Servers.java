package vmft.soak.connections;

import java.io.File;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.UnaryOperator;
import vmft.channel.HostAndPort;
import vmft.cluster.Await;
import vmft.cluster.HostGroup;
import vmft.cluster.Lab;
import vmft.cluster.Programs;
import vmft.demo.linux.Debian;
import vmft.demo.scenario.ArchitectureOption;
import vmft.json.Json;
import vmft.machine.Architecture;

/** Builds the guests with {@code peer.py}, and starts them as an operator would. */
public final class Servers {
  private static final String PYTHON = "--package=python3-minimal";
  private static final String SCRIPT = "/peer.py";

  private final String linuxGuest;
  private final String pythonLayer;
  private final Architecture architecture;

  /**
   * Builds what needs Debian's mirror, unless it is cached.
   *
   * @param launcher turns arguments into a command line of the release under test
   */
  public Servers(UnaryOperator<List<String>> launcher, ArchitectureOption architecture)
      throws IOException, InterruptedException {
    linuxGuest =
        build(
            launcher,
            architecture.addTo(
                "linux --name=%s --package=dropbear %s"
                    .formatted(architecture.guest("linux-peer"), PYTHON)));
    pythonLayer = build(launcher, architecture.addTo("--parts " + PYTHON));
    this.architecture = architecture.get();
  }

  private static String build(UnaryOperator<List<String>> launcher, String options)
      throws IOException, InterruptedException {
    List<String> image = launcher.apply(Programs.concat(List.of("image"), options.split(" ", -1)));
    String output = Programs.output(new ProcessBuilder(image));
    return output.substring(output.lastIndexOf('\n') + 1);
  }

  /** Writes the script, and a container image with it, into the folder of a run. */
  void install(Path folder) throws IOException, InterruptedException {
    Files.writeString(Path.of(folder + SCRIPT), Programs.source(Servers.class, "peer.py"));
    String commands =
        """
        cd "$0"
        umoci init --layout images
        umoci new --image images:peer
        umoci config --image images:peer --os linux --architecture "$2"
        umoci raw add-layer --image images:peer "$1"
        tar --create --file peer.tar --owner 0 --group 0 peer.py
        umoci raw add-layer --image images:peer peer.tar
        """;
    Programs.run("sh", "-ec", commands, folder.toString(), pythonLayer, architecture.toString());
  }

  /** Returns when the server knows the pattern. It ends with the power of its hosts. */
  void start(Target target, HostGroup hosts) throws IOException, InterruptedException {
    Path folder = hosts.folder();
    if (target.isMachine()) {
      hosts.up(target.home(), Programs.concat(network(target), guest(target, folder)));
    } else {
      new ProcessBuilder(
              Programs.concat(Lab.on(target.home()), target.serverCommand(folder + SCRIPT)))
          .redirectError(folder.resolve("reference.log").toFile())
          .start();
    }
    if (target.kind() == Target.Kind.LINUX) {
      String start =
          "cat >%s; ulimit -n 8192; setsid %s >/dev/console 2>&1 &"
              .formatted(SCRIPT, String.join(" ", target.serverCommand(SCRIPT)));
      ProcessBuilder ssh = ssh(target, start).redirectInput(new File(folder + SCRIPT));
      Await.success(
          () -> Programs.output(ssh), HostGroup.PATIENCE, target.name() + " did not accept ssh");
    }
    Await.success(() -> teach(target), HostGroup.PATIENCE, target.name() + " did not answer");
  }

  private static Target teach(Target target) throws IOException {
    try (Conversation server =
        new Conversation(
            new Socket(target.ipv4(), target.port()), Duration.ofSeconds(30), new LongAdder())) {
      server.order("learn %d; say ok", Payload.pattern().size());
      server.send(Payload.pattern());
      server.expectLine("ok");
      return target;
    }
  }

  static ProcessBuilder ssh(Target target, String command) {
    return new ProcessBuilder(
        Debian.ssh(new HostAndPort(target.ipv4(), target.sshPort()), command));
  }

  private List<String> guest(Target target, Path folder) throws IOException {
    List<String> command = target.serverCommand(SCRIPT);
    return switch (target.kind()) {
      case LINUX -> List.of(linuxGuest, "--name=" + target.name());
      case CONTAINER ->
          Programs.concat(
              List.of(target.name(), "--container=" + folder + "/images:peer", "--"), command);
      case COMPOSE -> {
        Map<String, Object> service =
            Map.of("image", "./images:peer", "command", command, "ports", target.ports());
        Path file = folder.resolve(target.name() + ".yaml");
        Files.writeString(file, Json.pretty(Map.of("services", Map.of("peer", service))));
        yield List.of(target.name(), "--file=" + file);
      }
    };
  }

  private static List<String> network(Target target) {
    List<String> options = new ArrayList<>();
    switch (target.way()) {
      case PUBLISHED -> {
        if (target.kind() != Target.Kind.COMPOSE) {
          target.ports().forEach(it -> options.add("--publish=" + it));
        }
        if (target.kind() == Target.Kind.LINUX) {
          options.add("--publish=" + target.sshPort() + ":22");
        }
      }
      case ADDRESS ->
          options.addAll(List.of("--address=" + target.ipv4(), "--address=" + target.ipv6()));
      case BRIDGE -> {
        options.addAll(List.of("--bridge=" + Lab.BRIDGE, "--address=" + target.ipv4() + "/24"));
        options.addAll(List.of("--gateway=" + Site.CLIENT, "--dns=" + Site.NAME_SERVERS.get(0)));
        options.addAll(
            List.of("--address=" + target.ipv6() + "/64", "--dns=" + Site.NAME_SERVERS.get(1)));
      }
    }
    return options;
  }
}
