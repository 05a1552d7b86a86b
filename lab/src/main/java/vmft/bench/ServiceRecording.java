package vmft.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import vmft.bench.Guest.Phase;
import vmft.bench.Service.Load;
import vmft.cluster.Cluster;
import vmft.cluster.Programs;
import vmft.core.DurableFile;

/**
 * A trace of a service from power-on to the end of its loads. Lines on the guest's console mark
 * each load. The other vmft records it if there is one, because a release replays older traces.
 */
record ServiceRecording(Lineup lineup, Service service, NativePackages packages) {
  /** A warm guest answers about so many times faster than {@link Service#coldRate}. */
  private static final int WARM = 3;

  static Phase phase(Load load) {
    return Phase.workload(load.name());
  }

  /** The trace in this folder. It is recorded unless it has this guest, release and load. */
  Path in(Path cache) throws IOException, InterruptedException {
    String name = service.lowerCase() + (lineup.bench().quick() ? "-quick" : "");
    Path trace = Files.createDirectories(cache).resolve(name + ".trace");
    Path stamp = cache.resolve(name + ".inputs");
    String inputs = inputs();
    if (!Files.exists(trace) || !Files.exists(stamp) || !Files.readString(stamp).equals(inputs)) {
      lineup.bench().progress("%s records %s, once".formatted(recorder(), trace));
      Path fresh = lineup.bench().scratch(name + ".trace");
      record(fresh);
      Files.deleteIfExists(stamp);
      // The temporary folder may be on another file system.
      DurableFile.replace(trace, out -> Files.copy(fresh, out), DurableFile.PRIVATE);
      Files.writeString(stamp, inputs);
    }
    return trace;
  }

  private String recorder() {
    return (lineup.other().isPresent() ? Lineup.OTHER : "") + Lineup.VMFT;
  }

  private long seconds() {
    return lineup.bench().quick() ? 5 : 20;
  }

  private long requests() {
    return (long) (seconds() * WARM * service.coldRate());
  }

  private String inputs() throws IOException, InterruptedException {
    Path sums = packages.guest().files().kernel().toAbsolutePath().resolveSibling("SHA256SUMS");
    return String.join(
        "\n",
        Programs.output(new ProcessBuilder(lineup.vmft(recorder(), List.of("--version")))),
        sums.toString(),
        Files.readString(sums),
        service.script("", service.loads(), seconds(), requests()).toString());
  }

  private void record(Path trace) throws IOException, InterruptedException {
    int port = Cluster.freePort().port();
    Guest guest = Guest.linuxWith(packages.guest(), packages.guest().append(), List.of());
    List<String> options = List.of(service.publication(port), "--interactive", "--trace=" + trace);
    List<String> command = lineup.vmft(recorder(), guest.arguments("run", options));
    try (Session server = new Session(recorder(), command)) {
      ServiceClient client = new ServiceClient(service, packages, server, port);
      client.prepare();
      for (Load load : service.loads()) {
        mark(server, phase(load).from());
        client.apply(load, seconds(), requests());
        mark(server, phase(load).to());
      }
      server.type("poweroff -f");
      server.finish();
    }
  }

  private static void mark(Session server, String text) throws IOException, InterruptedException {
    server.type("echo " + text);
    server.await(text);
  }
}
