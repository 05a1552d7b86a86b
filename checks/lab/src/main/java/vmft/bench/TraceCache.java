package vmft.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import vmft.bench.Guest.Phase;
import vmft.bench.Service.Load;
import vmft.cluster.Cluster;
import vmft.cluster.HostGroup;
import vmft.cluster.Programs;
import vmft.core.FileDigest;
import vmft.setup.GuestFolder;
import vmft.setup.Guests;

/**
 * Traces of the services from power-on to the end of their loads, and of a boot of Debian. Lines on
 * the guest's console mark each load. The other vmft records if there is one, because a release
 * replays older traces.
 *
 * @param cache keeps a trace as long as it is whole, and its guest, release and load stay the same
 */
record TraceCache(Lineup lineup, Path cache) {
  private static final String DEBIAN = "debian";

  static final List<String> NAMES = Programs.concat(Service.NAMES, List.of(DEBIAN));

  /** A warm guest answers about so many times faster than {@link Service#coldRate}. */
  private static final int WARM = 3;

  /**
   * @param starts the phases that do not count for the mean
   */
  record Recording(Path trace, List<Phase> starts, List<Phase> loads) {
    static Recording of(Path trace, Service service) {
      List<Phase> loads = service.loads().stream().map(it -> Phase.workload(it.name())).toList();
      String start = "boot and start of " + service.lowerCase();
      return new Recording(
          trace, List.of(new Phase(start, "Linux version", loads.get(0).from())), loads);
    }

    List<Phase> phases() {
      return Stream.concat(starts.stream(), loads.stream()).toList();
    }
  }

  /** Leads a machine from power-on to its end. */
  private interface Driver {
    void drive(Session machine) throws IOException, InterruptedException;
  }

  /** One of {@link #NAMES}. Builds its guest and records it, if necessary. */
  Recording get(String name) throws IOException, InterruptedException {
    return name.equals(DEBIAN) ? debian() : service(Service.named(name));
  }

  private Recording debian() throws IOException, InterruptedException {
    Guest guest = Guest.linuxBoot(build("debian-bench", List.of(DEBIAN)));
    Phase boot = guest.phases().get(0);
    Driver driver =
        machine -> {
          machine.await(boot.to());
          TimeUnit.SECONDS.sleep(2); // a replay must outlast the line, for its CPU time to be read
          machine.terminate();
          machine.awaitExit(HostGroup.PATIENCE).orElseThrow(() -> machine.failure("does not end"));
        };
    Path trace = trace(DEBIAN, guest, List.of(), boot.to(), driver);
    return new Recording(
        trace, List.of(), List.of(new Phase("boot of Debian", boot.from(), boot.to())));
  }

  private Recording service(Service service) throws IOException, InterruptedException {
    if (service.isApplication()) {
      build(
          service.client().guestName(),
          List.of("linux", "--memory=1024", "--native", "--package=nginx"));
      List<String> image = new ArrayList<>(List.of("linux", "--memory=1024", "--service=none"));
      service.packages().forEach(it -> image.add("--package=" + it));
      build(service.guestName(), image);
    }
    NativePackages packages =
        NativePackages.of(Guests.resolve(service.client().guestName()), "REPLAY");
    GuestFolder folder = GuestFolder.read(Guests.resolve(service.guestName()));
    int port = Cluster.freePort().port();
    long seconds = lineup.bench().quick() ? 5 : 12;
    long requests = (long) (seconds * WARM * service.coldRate());
    Driver driver =
        server -> {
          ServiceClient client = new ServiceClient(service, packages, server, "127.0.0.1", port);
          client.prepare();
          for (Load load : service.loads()) {
            mark(server, Phase.workload(load.name()).from());
            double rate = client.apply(load, seconds, requests);
            mark(server, Phase.workload(load.name()).to());
            lineup.bench().progress("%s: %.0f requests a second".formatted(load.name(), rate));
          }
          server.type("poweroff -f");
          server.finish();
        };
    Path trace =
        trace(
            service.lowerCase() + (lineup.bench().quick() ? "-quick" : ""),
            Guest.linuxWith(folder, folder.append(), List.of()),
            List.of(service.publication(port), "--interactive"),
            service.startCommands() + service.script("", service.loads(), seconds, requests),
            driver);
    return Recording.of(trace, service);
  }

  private GuestFolder build(String name, List<String> options)
      throws IOException, InterruptedException {
    lineup.bench().progress("building %s, unless it is up to date".formatted(name));
    List<String> image = Programs.concat(lineup.launcher(Lineup.VMFT, List.of("image")), options);
    Session.run(
        "image " + name, Programs.concat(image, List.of("--name=" + name, "--arch=riscv64")));
    return GuestFolder.read(Guests.resolve(name));
  }

  /**
   * @param work describes all that the driver does
   */
  private Path trace(String name, Guest guest, List<String> options, String work, Driver driver)
      throws IOException, InterruptedException {
    String recorder = lineup.other().isPresent() ? Lineup.OTHER_VMFT : Lineup.VMFT;
    Path trace = Files.createDirectories(cache).resolve(name + ".trace");
    Path stamp = cache.resolve(name + ".inputs");
    Path sums = guest.image().toAbsolutePath().resolveSibling("SHA256SUMS");
    String release =
        Programs.output(new ProcessBuilder(lineup.vmft(recorder, List.of("--version"))));
    String inputs = String.join("\n", release, sums.toString(), Files.readString(sums), work);
    if (!Files.exists(trace)
        || !Files.exists(stamp)
        || !Files.readString(stamp).equals(inputs + FileDigest.of(trace))) {
      lineup.bench().progress("%s records %s, once".formatted(recorder, trace));
      Files.deleteIfExists(stamp);
      Files.deleteIfExists(trace);
      List<String> run = guest.arguments("run", options, List.of("--trace=" + trace));
      try (Session machine = new Session(recorder, lineup.vmft(recorder, run))) {
        driver.drive(machine);
      }
      Files.writeString(stamp, inputs + FileDigest.of(trace));
    }
    return trace;
  }

  private static void mark(Session server, String text) throws IOException, InterruptedException {
    server.type("echo " + text);
    server.await(text);
  }
}
