package vmft.demo.linux;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.OptionalLong;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import vmft.demo.harness.ConsoleProcess;
import vmft.demo.linux.LinuxProof.ClockSample;
import vmft.demo.scenario.AnswerTimes;
import vmft.demo.scenario.ClientThreads;
import vmft.demo.scenario.Incident;
import vmft.demo.scenario.LiveView;
import vmft.demo.scenario.Proof;
import vmft.demo.scenario.SwitchCapture;
import vmft.demo.scenario.Workload;

/**
 * A client that increments a counter over one TCP connection, and a shell at the console. The
 * client's thread owns the lists of values and clock readings until it has ended.
 */
final class CounterWorkload implements Workload {
  /** Increments in one write, so that a fault can hit several. */
  private static final int MAX_PIPELINED = 8;

  private static final int MAX_WRITES_PER_SECOND = 1_000;

  private static final long CLOCK_PERIOD_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  private final CounterClient client;
  private final Path captures;
  private final int serverPort;
  private final ShellProbe shell;
  private final Random random;
  private final ClientThreads threads = new ClientThreads();
  private final AnswerTimes answers = new AnswerTimes();

  private final long connectedNanos;
  private final OptionalLong before;
  private final long firstValue;
  private final List<Long> values = new ArrayList<>();
  private final List<ClockSample> clock = new ArrayList<>();
  private long nextClockNanos;

  /**
   * Connects, and retries until the server answers for the first time. Later it never reconnects.
   *
   * @param captures of the switch
   * @param seed of how many increments travel together
   */
  CounterWorkload(
      LinuxServer server,
      InetSocketAddress address,
      ConsoleProcess console,
      Path captures,
      long seed)
      throws IOException, InterruptedException {
    this.captures = captures;
    this.serverPort = server.port;
    this.random = new Random(seed);
    this.shell = new ShellProbe(console);
    this.client =
        GuestClient.connect(LinuxBoot.SERVER_START, () -> new CounterClient(server, address));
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
      answers.add(System.nanoTime());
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
    long endNanos = System.nanoTime();
    boolean shellAnswers = shell.askNow().isPresent();
    proof.add(
        LinuxProof.sameConnection(answers.count(), client.localPort(), broken, before, after));
    proof.add(LinuxProof.counter(firstValue, values, stored));
    proof.add(
        LinuxProof.packets(
            TcpCapture.of(
                SwitchCapture.forwarded(
                    captures, incident.toMicros(connectedNanos), incident.toMicros(endNanos)),
                serverPort)));
    long fault = incident.atNanos();
    long live = incident.liveAtNanos();
    if (!clock.isEmpty()) { // The busybox server does not tell the time; the shell does.
      proof.add(LinuxProof.clock("clock", clock, fault, live));
    }
    List<ShellProbe.Sample> samples = shell.samples();
    List<ClockSample> uptime = samples.stream().map(ShellProbe.Sample::uptime).toList();
    proof.add(LinuxProof.clock("uptime", uptime, fault, live));
    proof.add(
        LinuxProof.shell(
            "the shell at the console survived",
            shellAnswers ? samples : List.of(),
            shell.kept(),
            live));
  }

  @Override
  public AnswerTimes answers() {
    return answers;
  }

  @Override
  public String unit() {
    return "answers";
  }

  @Override
  public String status() {
    List<ShellProbe.Sample> samples = shell.samples();
    double uptime = samples.get(samples.size() - 1).uptimeMillis() / 1e3;
    return String.format(Locale.ROOT, ", up %.0f s", uptime)
        + (threads.broken().isEmpty() ? "" : ", CONNECTION BROKEN");
  }

  @Override
  public void close() {
    threads.close();
    client.close();
    shell.close();
  }
}
