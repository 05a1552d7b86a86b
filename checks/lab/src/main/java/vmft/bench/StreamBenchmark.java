package vmft.bench;

import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.BiConsumer;
import vmft.bench.Guest.Phase;
import vmft.core.Daemon;
import vmft.setup.GuestFolder;

/** What protection costs a guest that sends and receives a long TCP stream. */
record StreamBenchmark(Workbench bench, GuestFolder linux, int mib) {

  private interface Service {
    void serve(Socket client) throws IOException;
  }

  /** Serves one client after the other, until the port is closed. */
  private static ServerSocket listen(String name, Service service) throws IOException {
    ServerSocket port = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
    Daemon.start(name, () -> serve(port, service));
    return port;
  }

  private static void serve(ServerSocket port, Service service) {
    while (!port.isClosed()) {
      try (Socket client = port.accept()) {
        service.serve(client);
      } catch (IOException e) {
        // the guest's next attempt, or none, shows in the result
      }
    }
  }

  private void swallow(Socket client) throws IOException {
    InputStream in = client.getInputStream();
    in.skipNBytes((long) mib << 20);
    client.getOutputStream().write(1);
  }

  private void pour(Socket client) throws IOException {
    byte[] block = new byte[1 << 20];
    new Random(1).nextBytes(block); // zeros would shrink in the log
    for (int i = 0; i < mib; i++) {
      client.getOutputStream().write(block);
    }
  }

  /** One section for each direction. */
  void measure() throws IOException, InterruptedException {
    measure(this::add);
  }

  void measure(BiConsumer<Phase, Map<String, Lap>> results)
      throws IOException, InterruptedException {
    try (ServerSocket sink = listen("sink", this::swallow);
        ServerSocket source = listen("source", this::pour)) {
      String workload =
          "stream %d %d %d".formatted(sink.getLocalPort(), source.getLocalPort(), mib);
      Guest guest = Guest.linux(linux, workload, "send", "receive");
      Map<String, Workbench.Contender> both = new LinkedHashMap<>();
      both.put(Workbench.ALONE, () -> run(guest, false));
      both.put(Workbench.PROTECTED, () -> run(guest, true));
      bench.compare(guest, both, results);
    }
  }

  private void add(Phase phase, Map<String, Lap> laps) {
    Sheet sheet =
        bench.sheet(
            "TCP stream: " + phase.name(),
            "the throughput of one connection to a program on this computer");
    sheet.note(mib + " MiB in each run");
    Lap guarded = laps.get(Workbench.PROTECTED);
    laps.forEach((name, lap) -> sheet.add(name, "MiB/s", lap.mibPerSecond(mib)));
    sheet.add(
        "protected / alone, throughput",
        "",
        laps.get(Workbench.ALONE).over(guarded, Lap::wallNanos));
    laps.forEach((name, lap) ->
        sheet.add(name + ", CPU time of the guest's thread", "ms/MiB", lap.cpuNanos() / 1e6 / mib));
    sheet.add("log for each byte", "B", guarded.logBytes() / (double) ((long) mib << 20));
  }

  private Transcript run(Guest guest, boolean guarded) throws IOException, InterruptedException {

    return bench.runOnNetwork(guest, guarded, List.of(), List.of(), Workbench.Client.NONE);
  }
}
