package vmft.nbd.client.netty;

import java.io.File;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import vmft.core.FreePorts;
import vmft.nbd.NbdUri;

/** A standard NBD server in its own process. */
final class ForeignServer implements AutoCloseable {
  private static final long DEADLINE_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final List<String> command;
  private final int port;
  private final boolean servesOnce;
  private Process process;

  private ForeignServer(int port, boolean servesOnce, List<String> command) {
    this.port = port;
    this.servesOnce = servesOnce;
    this.command = command;
  }

  static boolean installed(String program) {
    return Stream.concat(
            Arrays.stream(System.getenv("PATH").split(File.pathSeparator)),
            Stream.of("/usr/sbin", "/usr/bin"))
        .anyMatch(folder -> Files.isExecutable(Path.of(folder, program)));
  }

  static ForeignServer nbdkit(String... arguments) throws IOException {
    int port = FreePorts.next();
    List<String> command =
        new ArrayList<>(List.of("nbdkit", "-f", "-i", "127.0.0.1", "-p", String.valueOf(port)));
    command.addAll(List.of(arguments));
    return new ForeignServer(port, false, command).started();
  }

  static ForeignServer qemuNbd(Path image, String... arguments) throws IOException {
    int port = FreePorts.next();
    List<String> command =
        new ArrayList<>(
            List.of("qemu-nbd", "-t", "-f", "raw", "-b", "127.0.0.1", "-p", String.valueOf(port)));
    command.addAll(List.of(arguments));
    command.add(image.toString());
    return new ForeignServer(port, false, command).started();
  }

  /**
   * Starts nbd-server. In the foreground it serves a single connection, so it must not be probed.
   */
  static ForeignServer nbdServer(Path image, Path settings, String more) throws IOException {
    int port = FreePorts.next();
    Files.writeString(
        settings,
        """
        [generic]
        listenaddr = 127.0.0.1
        port = %d
        [disk]
        exportname = %s
        %s
        """
            .formatted(port, image, more));
    return new ForeignServer(
            port,
            true,
            List.of("nbd-server", "-d", "-C", settings.toString(), "-p", settings + ".pid"))
        .started();
  }

  ForeignServer started() throws IOException {
    process =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
            .start();
    long giveUpAt = System.nanoTime() + DEADLINE_NANOS;
    while (!servesOnce && !answers()) {
      if (!process.isAlive() || System.nanoTime() > giveUpAt) {
        throw new IOException("the server does not listen: " + String.join(" ", command));
      }
      Thread.onSpinWait();
    }
    return this;
  }

  private boolean answers() {
    try (Socket socket = new Socket()) {
      socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), 200);
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  NbdUri uri(String export) {
    return new NbdUri("127.0.0.1", port, export, false);
  }

  /** Kills the server with SIGKILL. */
  void kill() {
    process.descendants().forEach(ProcessHandle::destroyForcibly);
    process.destroyForcibly();
    process.onExit().join();
  }

  @Override
  public void close() {
    kill();
  }
}
