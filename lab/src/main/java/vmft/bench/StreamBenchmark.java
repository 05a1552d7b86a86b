package vmft.bench;

import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import vmft.bench.Guest.Phase;
import vmft.bench.Section.Figure;
import vmft.channel.HostAndPort;
import vmft.cluster.ClusterException;
import vmft.core.Daemon;
import vmft.net.netty.SwitchServer;
import vmft.net.passt.PasstUplink;
import vmft.setup.GuestFolder;
import vmft.tls.TlsSettings;

/** What protection costs a guest that sends and receives a long TCP stream. */
final class StreamBenchmark implements AutoCloseable {
  private final Workbench bench;
  private final int mib;
  private final ServerSocket sink = listen();
  private final ServerSocket source = listen();
  private final Guest guest;

  StreamBenchmark(Workbench bench, GuestFolder linux, int mib) throws IOException {
    this.bench = bench;
    this.mib = mib;
    guest = Guest.linuxStream(linux, sink.getLocalPort(), source.getLocalPort(), mib);
    Daemon.start("sink", () -> serve(sink, this::swallow));
    Daemon.start("source", () -> serve(source, this::pour));
  }

  private static ServerSocket listen() throws IOException {
    return new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
  }

  private interface Service {
    void serve(Socket client) throws IOException;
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
    for (int i = 0; i < mib; i++) {
      client.getOutputStream().write(block);
    }
  }

  /** One section for each direction. */
  List<Section> measure(int repetitions) throws IOException, InterruptedException {
    Row alone = new Row("alone", () -> run(false));
    Row guarded = new Row("protected", () -> run(true));
    String load = Workbench.loadNote();
    Row.runInTurn(
        List.of(alone, guarded), repetitions, step -> bench.progress("TCP stream, " + step));
    return guest.phases().stream().map(phase -> section(phase, alone, guarded, load)).toList();
  }

  private Map<Phase, Lap> run(boolean guarded) throws IOException, InterruptedException {
    Path passt =
        PasstUplink.find().orElseThrow(() -> new ClusterException("passt is not installed"));
    InetSocketAddress anyPort = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    try (SwitchServer ethernet =
            SwitchServer.start(anyPort, TlsSettings.LOCAL_ONLY, Optional.empty());
        PasstUplink uplink = PasstUplink.start(passt, List.of(), ethernet, bench::progress)) {
      List<String> options = List.of("--switch", HostAndPort.of(ethernet.address()).toString());
      return guarded
          ? bench.runPair("protected", guest, options, options)
          : bench.run("alone", guest, options);
    }
  }

  private Section section(Phase phase, Row alone, Row guarded, String load) {
    List<Figure> figures = new ArrayList<>();
    for (Row row : List.of(alone, guarded)) {
      double[] throughput = row.values(phase, lap -> mib * 1e9 / lap.wallNanos());
      figures.add(Figure.of(row.name(), "MiB/s", throughput));
    }
    figures.add(
        Figure.of(
            "protected / alone, throughput", "", guarded.speedOver(alone, phase, Lap::wallNanos)));
    for (Row row : List.of(alone, guarded)) {
      double[] cpu = row.values(phase, lap -> lap.cpuNanos() / 1e6 / mib);
      figures.add(Figure.of(row.name() + ", CPU time of the guest's thread", "ms/MiB", cpu));
    }
    double[] log = guarded.values(phase, lap -> lap.logBytes() / (double) ((long) mib << 20));
    figures.add(Figure.of("log for each byte", "B", log).atMost(1.02));
    return new Section(
        "TCP stream: " + phase.name(),
        "the throughput of one connection to a program on this computer",
        figures,
        List.of("%d MiB in each run; %s".formatted(mib, load)));
  }

  @Override
  public void close() throws IOException {
    sink.close();
    source.close();
  }
}
