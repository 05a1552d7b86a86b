package vmft.soak;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import vmft.cluster.ClusterException;
import vmft.core.Daemon;
import vmft.demo.harness.Await;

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
  private static final long BURST_MILLIS = 200;

  /** Longer than TCP's longest retransmission timeout. */
  private static final Duration HANG = Duration.ofSeconds(150);

  private final NumberedLines ssh = new NumberedLines("ssh", 0);
  private final NumberedLines subscription = new NumberedLines("subscription", 0);
  private final NumberedLines download = new NumberedLines("download", LINE_BYTES);
  private final NumberedLines upload = new NumberedLines("upload", 0);
  private final NumberedLines idle = new NumberedLines("idle", 0);

  private final Map<Integer, InetSocketAddress> addresses;
  private final List<Socket> sockets = new ArrayList<>();
  private Process sshClient;
  private Socket idleSocket;

  /**
   * @param addresses where clients reach each of {@link #GUEST_PORTS}
   */
  OpenConnections(Map<Integer, InetSocketAddress> addresses) {
    this.addresses = addresses;
  }

  /** Starts the servers and connects to them. */
  void open(Path sshLog) throws IOException, InterruptedException {
    sshClient = new ProcessBuilder(sshCommand()).redirectError(sshLog.toFile()).start();
    Daemon.start("client", () -> ssh.read(sshClient.getInputStream()));
    awaitLine(ssh, 1);
    listen(connect(SUBSCRIPTION), subscription);
    listen(connect(DOWNLOAD), download);
    listen(connect(UPLOADED), upload);
    Socket uploading = connect(UPLOAD);
    Daemon.start("client", () -> upload(uploading));
    idleSocket = connect(IDLE);
    listen(idleSocket, idle);
    awaitProgress();
  }

  private List<String> sshCommand() throws IOException {
    InetSocketAddress server = addresses.get(SSH);
    try (InputStream script = getClass().getResourceAsStream("connections.sh")) {
      return List.of(
          "ssh",
          "-T",
          "-F/dev/null",
          "-oBatchMode=yes",
          "-oStrictHostKeyChecking=no",
          "-oUserKnownHostsFile=/dev/null",
          "-p" + server.getPort(),
          "root@" + server.getHostString(),
          new String(script.readAllBytes(), UTF_8));
    }
  }

  private Socket connect(int guestPort) throws IOException {
    Socket socket = new Socket();
    sockets.add(socket);
    socket.connect(addresses.get(guestPort), (int) HANG.toMillis());
    return socket;
  }

  private static void listen(Socket socket, NumberedLines lines) throws IOException {
    InputStream in = socket.getInputStream();
    Daemon.start("client", () -> lines.read(in));
  }

  private void upload(Socket socket) {
    try {
      for (long number = 1; ; number++) {
        socket.getOutputStream().write(NumberedLines.line(number, LINE_BYTES));
        if (number % LINES_PER_BURST == 0) {
          TimeUnit.MILLISECONDS.sleep(BURST_MILLIS);
        }
      }
    } catch (IOException e) {
      upload.fail(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  List<NumberedLines> all() {
    return List.of(ssh, subscription, download, upload, idle);
  }

  long checkedBytes(NumberedLines connection) {
    return connection == upload ? upload.lines() * LINE_BYTES : connection.bytes();
  }

  /**
   * Waits until every connection delivers a further line. The idle one is asked for it.
   *
   * @throws ClusterException if a connection hangs, ends or delivers a wrong byte
   */
  void awaitProgress() throws IOException, InterruptedException {
    List<Long> before = all().stream().map(NumberedLines::lines).toList();
    idleSocket.getOutputStream().write(NumberedLines.line(idle.lines() + 1, 0));
    for (int i = 0; i < before.size(); i++) {
      awaitLine(all().get(i), before.get(i) + 1);
    }
  }

  /** The same without the idle connection, which stays idle. */
  void awaitStreams() throws InterruptedException {
    for (NumberedLines stream : List.of(ssh, subscription, download, upload)) {
      awaitLine(stream, stream.lines() + 1);
    }
  }

  private static void awaitLine(NumberedLines connection, long number) throws InterruptedException {
    Await.until(
        () -> connection.lines() >= number || connection.failure().isPresent(),
        HANG,
        () -> "%s: line %d did not arrive".formatted(connection.name(), number));
    if (connection.failure().isPresent()) {
      throw new ClusterException(connection.failure().get());
    }
  }

  @Override
  public void close() throws IOException {
    if (sshClient != null) {
      sshClient.destroyForcibly();
    }
    for (Socket socket : sockets) {
      socket.close();
    }
  }
}
