package vmft.soak;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedInputStream;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToLongFunction;
import java.util.stream.LongStream;
import vmft.channel.HostAndPort;
import vmft.cluster.Await;
import vmft.cluster.ClusterException;
import vmft.demo.linux.Debian;
import vmft.demo.scenario.AnswerTimes;
import vmft.demo.scenario.ClientThreads;

/** The clients of {@code vmft soak connections}. Their servers are in {@code connections.sh}. */
final class OpenConnections implements AutoCloseable {
  private static final int SSH = 22;
  private static final int SUBSCRIPTION = 7001;
  private static final int DOWNLOAD = 7002;
  private static final int UPLOAD = 7003;

  /** The guest checks the upload and reports here, so the upload's data flows in one direction. */
  private static final int UPLOADED = 7004;

  private static final int IDLE = 7005;
  static final List<Integer> GUEST_PORTS =
      List.of(SSH, SUBSCRIPTION, DOWNLOAD, UPLOAD, UPLOADED, IDLE);

  // 64 kB/s in each direction.
  private static final int LINE_BYTES = 256;
  private static final int LINES_PER_BURST = 50;
  private static final int BURSTS_PER_SECOND = 5;

  /** Longer than TCP's longest retransmission timeout. */
  private static final Duration HANG = Duration.ofSeconds(150);

  /** A connection on which the lines 1, 2, 3 and so on arrive. Spaces fill each to a length. */
  private record Lines(String name, int lineBytes, InputStream in, AnswerTimes arrivals) {
    void readNext() throws IOException {
      int number = arrivals.count() + 1;
      byte[] expected = line(number, lineBytes);
      byte[] found = in.readNBytes(expected.length);
      if (!Arrays.equals(found, expected)) {
        String text =
            found.length < expected.length
                ? "the end"
                : "'" + new String(found, US_ASCII).strip() + "'";
        throw new IOException("expected line %d, found %s".formatted(number, text));
      }
      arrivals.add(System.nanoTime());
    }
  }

  private final Map<Integer, HostAndPort> addresses;
  private final ClientThreads threads = new ClientThreads();
  private final List<Closeable> open = new ArrayList<>();

  /** All but the idle connection. */
  private final List<Lines> streams = new ArrayList<>();

  private Lines idle;
  private Socket idleSocket;
  private long uploaded;

  /**
   * @param addresses where clients reach each of {@link #GUEST_PORTS}
   */
  OpenConnections(Map<Integer, HostAndPort> addresses) {
    this.addresses = addresses;
  }

  /** Starts the servers and connects to them. */
  void open(Path sshLog) throws IOException, InterruptedException {
    try (InputStream script = getClass().getResourceAsStream("connections.sh")) {
      List<String> command =
          Debian.ssh(addresses.get(SSH), new String(script.readAllBytes(), UTF_8));
      Process ssh = new ProcessBuilder(command).redirectError(sshLog.toFile()).start();
      open.add(ssh::destroyForcibly);
      streams.add(listen("ssh", 0, ssh.getInputStream()));
    }
    awaitStreams();
    streams.add(listen("subscription", 0, connect(SUBSCRIPTION).getInputStream()));
    streams.add(listen("download", LINE_BYTES, connect(DOWNLOAD).getInputStream()));
    streams.add(listen("upload", 0, connect(UPLOADED).getInputStream()));
    OutputStream upload = connect(UPLOAD).getOutputStream();
    threads.start(
        BURSTS_PER_SECOND,
        () -> {
          for (int i = 0; i < LINES_PER_BURST; i++) {
            upload.write(line(++uploaded, LINE_BYTES));
          }
        });
    idleSocket = connect(IDLE);
    idle = listen("idle", 0, idleSocket.getInputStream());
    awaitProgress();
  }

  private Socket connect(int guestPort) throws IOException {
    Socket socket = new Socket();
    open.add(socket);
    socket.connect(addresses.get(guestPort).toSocketAddress(), (int) HANG.toMillis());
    return socket;
  }

  private Lines listen(String name, int lineBytes, InputStream in) {
    Lines lines = new Lines(name, lineBytes, new BufferedInputStream(in), new AnswerTimes());
    threads.start(
        Integer.MAX_VALUE,
        () -> {
          try {
            lines.readNext();
          } catch (IOException e) {
            throw new IOException(name + ": " + e.getMessage(), e);
          }
        });
    return lines;
  }

  private static byte[] line(long number, int lineBytes) {
    String digits = Long.toString(number);
    int spaces = Math.max(0, lineBytes - digits.length() - 1);
    return (digits + " ".repeat(spaces) + "\n").getBytes(US_ASCII);
  }

  /** For each connection, its longest wait for a line since a moment. */
  Map<String, Long> pauseMillis(long sinceNanos) {
    return ofEach(
        lines -> {
          long first = lines.arrivals.since(sinceNanos).findFirst().orElseThrow();
          return Math.max(
              (first - sinceNanos) / 1_000_000, (long) lines.arrivals.longestPauseMillis(first));
        });
  }

  /** For each connection, the bytes that have arrived as expected. */
  Map<String, Long> checkedBytes() {
    return ofEach(
        lines -> {
          int lineBytes = lines.name.equals("upload") ? LINE_BYTES : lines.lineBytes;
          return LongStream.rangeClosed(1, lines.arrivals.count())
              .map(number -> line(number, lineBytes).length)
              .sum();
        });
  }

  private Map<String, Long> ofEach(ToLongFunction<Lines> figure) {
    Map<String, Long> figures = new LinkedHashMap<>();
    streams.forEach(lines -> figures.put(lines.name, figure.applyAsLong(lines)));
    figures.put(idle.name, figure.applyAsLong(idle));
    return figures;
  }

  /**
   * Waits until every connection delivers a further line. The idle one is asked for it.
   *
   * @throws ClusterException if a connection hangs, ends or delivers a wrong byte
   */
  void awaitProgress() throws IOException, InterruptedException {
    int next = idle.arrivals.count() + 1;
    idleSocket.getOutputStream().write(line(next, 0));
    awaitStreams();
    awaitLine(idle, next);
  }

  /** The same without the idle connection, which stays idle. */
  void awaitStreams() throws InterruptedException {
    for (Lines stream : streams) {
      awaitLine(stream, stream.arrivals.count() + 1);
    }
  }

  private void awaitLine(Lines lines, int number) throws InterruptedException {
    Await.until(
        () -> lines.arrivals.count() >= number || !threads.broken().isEmpty(),
        HANG,
        () -> "%s: line %d did not arrive".formatted(lines.name, number));
    threads.requireUnbroken();
  }

  @Override
  public void close() throws IOException {
    threads.close();
    for (Closeable connection : open) {
      connection.close();
    }
  }
}
