package vmft.demo.linux;

import static vmft.demo.scenario.Demo.text;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import vmft.cluster.ConsoleProcess;
import vmft.demo.linux.LinuxProof.ClockSample;
import vmft.demo.scenario.Incident;
import vmft.demo.scenario.LiveView;
import vmft.demo.scenario.Proof;
import vmft.demo.scenario.SwitchCapture;
import vmft.demo.scenario.Workload;

/**
 * A client that increments a counter over one TCP connection, and a shell at the console. The
 * client's thread owns the lists of values and clock readings until it has ended.
 */
final class CounterWorkload extends Workload {
  /** Increments in one write, so that a fault can hit several. */
  private static final int MAX_PIPELINED = 8;

  private static final int MAX_WRITES_PER_SECOND = 1_000;

  private static final long CLOCK_PERIOD_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  private final CounterClient client;
  private final Path captures;
  private final int serverPort;
  private final ShellProbe shell;
  private final Random random;

  private final long connectedNanos;
  private final OptionalLong before;
  private final long firstValue;
  private final List<Long> values = new ArrayList<>();
  private final List<ClockSample> clock = new ArrayList<>();
  private long nextClockNanos;

  /**
   * Connects, and retries until the server answers for the first time. Later it never reconnects.
   *
   * @param serverPort in the guest
   * @param captures of the switch
   * @param seed of how many increments travel together
   */
  CounterWorkload(
      int serverPort, InetSocketAddress address, ConsoleProcess console, Path captures, long seed)
      throws IOException, InterruptedException {
    this.captures = captures;
    this.serverPort = serverPort;
    this.random = new Random(seed);
    this.shell = threads.keep(new ShellProbe(console));
    boolean isRedis = serverPort == CounterClient.REDIS_PORT;
    this.client =
        threads.keep(
            GuestClient.connect(LinuxBoot.SERVER_START, () -> new CounterClient(isRedis, address)));
    this.before = client.id();
    this.firstValue = client.increment(1).get(0);
    this.connectedNanos = System.nanoTime();
  }

  @Override
  public void start(LiveView view) {
    threads.start(MAX_WRITES_PER_SECOND, this::increment);
  }

  private void increment() throws IOException, InterruptedException {
    if (System.nanoTime() >= nextClockNanos) {
      readClock();
      nextClockNanos = System.nanoTime() + CLOCK_PERIOD_NANOS;
    }
    for (long value : client.increment(1 + random.nextInt(MAX_PIPELINED))) {
      values.add(value);
      answers().add(System.nanoTime());
    }
    TimeUnit.MILLISECONDS.sleep(1); // Leaves a small computer time for the machine itself.
  }

  private void readClock() throws IOException {
    long asked = System.nanoTime();
    OptionalLong micros = client.clockMicros();
    if (micros.isPresent()) {
      clock.add(new ClockSample(asked, System.nanoTime(), micros.getAsLong()));
    }
  }

  @Override
  public void finish(Incident incident, Proof proof) throws IOException, InterruptedException {
    threads.stop(CounterClient.TIMEOUT.plusSeconds(5));
    String broken = threads.broken();
    OptionalLong after = OptionalLong.empty();
    long stored = 0;
    if (broken.isEmpty()) {
      try {
        stored = client.stored();
        after = client.id();
      } catch (IOException e) {
        broken = e.toString();
      }
    }
    long end = incident.toMicros(System.nanoTime());
    proof.add(
        LinuxProof.sameConnection(answers().count(), client.localPort(), broken, before, after));
    proof.add(LinuxProof.counter(firstValue, values, stored));
    long begin = incident.toMicros(connectedNanos);
    proof.add(
        LinuxProof.packets(
            TcpCapture.of(SwitchCapture.forwarded(captures, begin, end), serverPort)));
    long fault = incident.atNanos();
    long live = incident.liveAtNanos();
    if (!clock.isEmpty()) { // The busybox server does not tell the time; the shell does.
      proof.add(LinuxProof.clock("clock", clock, fault, live));
    }
    proof.add(shell.check("the shell at the console survived", live));
    List<ClockSample> uptime = shell.samples().stream().map(ShellProbe.Sample::uptime).toList();
    proof.add(LinuxProof.clock("uptime", uptime, fault, live));
  }

  @Override
  public String status() {
    List<ShellProbe.Sample> samples = shell.samples();
    double uptime = samples.getLast().uptimeMillis() / 1e3;
    return text(", up %.0f s", uptime) + (threads.broken().isEmpty() ? "" : ", CONNECTION BROKEN");
  }
}
