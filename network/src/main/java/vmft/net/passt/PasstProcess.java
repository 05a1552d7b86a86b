package vmft.net.passt;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.nio.file.attribute.UserPrincipal;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import vmft.net.GatewayPort;
import vmft.net.Publication;
import vmft.net.netty.SwitchServer;

/**
 * A running passt, connected to the switch. It exits when the connection ends, even if the switch
 * is killed.
 */
final class PasstProcess implements AutoCloseable {
  private static final Duration START_TIMEOUT = Duration.ofSeconds(10);
  private static final long POLL_MILLIS = 5;
  private static final Duration OUTPUT_TIMEOUT = Duration.ofSeconds(1);

  /** The user to which passt switches when root starts it. */
  private static final String UNPRIVILEGED_USER = "nobody";

  private final Process process;
  private final Thread outputReader;
  private volatile String lastLine = "it gave no reason";

  private PasstProcess(Process process) {
    this.process = process;
    outputReader = new Thread(this::readOutput, "passt-output");
    outputReader.setDaemon(true);
    outputReader.start();
  }

  /**
   * Starts passt and connects it to the switch.
   *
   * @throws IOException if passt does not start; one line for the user
   */
  static PasstProcess start(String program, List<Publication> publications, SwitchServer server)
      throws IOException, InterruptedException {
    Path folder = socketFolder();
    Path socket = folder.resolve("socket");
    try {
      List<String> command = command(program, socket, publications);
      PasstProcess passt =
          new PasstProcess(new ProcessBuilder(command).redirectErrorStream(true).start());
      passt.connect(server, socket, new GatewayPort());
      return passt;
    } finally {
      Files.deleteIfExists(socket);
      Files.delete(folder);
    }
  }

  /** Uses only options that every passt since Debian 12 has. */
  static List<String> command(String program, Path socket, List<Publication> publications) {
    // setsid keeps Ctrl-C away from passt. The switch ends it by closing the connection.
    List<String> command = new ArrayList<>(List.of("setsid", program));
    command.addAll(List.of("--foreground", "--one-off", "--ipv4-only"));
    command.addAll(List.of("--socket", socket.toString()));
    command.addAll(List.of("--address", GatewayPort.GUEST.toString(), "--netmask", "24"));
    command.addAll(List.of("--gateway", GatewayPort.GATEWAY.toString()));
    command.addAll(List.of("--mac-addr", GatewayPort.MAC.toString()));
    command.addAll(List.of("--dns-forward", GatewayPort.NAMESERVER.toString()));
    // By default passt offers 65520 bytes by DHCP, and the guest's network card takes no such
    // frames.
    command.addAll(List.of("--mtu", "1500"));
    // No --no-map-gw: with it, passt in Debian 12 loses UDP answers to 127.0.0.1.
    for (Publication publication : publications) {
      boolean udp = publication.protocol() == Publication.Protocol.UDP;
      command.addAll(List.of(udp ? "--udp-ports" : "--tcp-ports", spec(publication)));
    }
    return command;
  }

  /**
   * A folder that only passt and this process can enter, because passt serves the first client that
   * connects. Started by root, passt creates its socket as {@code nobody} (Debian 12) or as a root
   * without the right to enter any folder (Debian 13). Owner and group cover both cases. It is in
   * /tmp, because passt's AppArmor profile allows no other folder for every user.
   */
  private static Path socketFolder() throws IOException {
    Path folder = Files.createTempDirectory(Path.of("/tmp"), "vmft-passt-");
    if (Files.getAttribute(folder, "unix:uid").equals(0)) {
      UserPrincipal user =
          folder
              .getFileSystem()
              .getUserPrincipalLookupService()
              .lookupPrincipalByName(UNPRIVILEGED_USER);
      Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("rwxrwx---"));
      Files.setOwner(folder, user);
    }
    return folder;
  }

  /** Retries until passt listens. */
  private void connect(SwitchServer server, Path socket, GatewayPort gateway)
      throws IOException, InterruptedException {
    long deadline = System.nanoTime() + START_TIMEOUT.toNanos();
    while (!tryConnect(server, socket, gateway)) {
      if (process.waitFor(POLL_MILLIS, TimeUnit.MILLISECONDS)) {
        outputReader.join(OUTPUT_TIMEOUT.toMillis());
        throw new IOException(explain(lastLine));
      }
      if (System.nanoTime() > deadline) {
        close();
        throw new IOException(
            "Cannot start passt: it did not open its socket within %d s."
                .formatted(START_TIMEOUT.toSeconds()));
      }
    }
  }

  private static boolean tryConnect(SwitchServer server, Path socket, GatewayPort gateway) {
    try {
      server.attachGateway(socket, "passt", gateway);
      return true;
    } catch (IOException e) {
      return false; // not listening yet, or about to exit with a message
    }
  }

  /** One line for the user from the last line that passt printed. */
  static String explain(String lastLine) {
    if (lastLine.contains("user namespace")) {
      return "Cannot start passt: this system does not allow user namespaces (usual in containers"
          + " and chroots). Run vmft on the host itself, allow them, or connect through --tap.";
    }
    if (lastLine.startsWith("External interface not usable")
        || lastLine.startsWith("No external routable interface")) {
      return "Cannot start passt: this host has no default route, which passt of Debian 12 needs. Add"
          + " one (ip route add default dev INTERFACE), or connect through --tap.";
    }
    return "Cannot start passt: "
        + lastLine
        + ". Check that each published port is free and that HOST in --publish is an address of"
        + " this computer.";
  }

  /** Drains the output, so that passt never blocks, and keeps the last line. */
  private void readOutput() {
    try (BufferedReader lines = process.inputReader(UTF_8)) {
      for (String line = lines.readLine(); line != null; line = lines.readLine()) {
        boolean noSyslog = line.startsWith("Failed to send "); // printed with each log line
        if (!line.isBlank() && !noSyslog) {
          lastLine = line.strip();
        }
      }
    } catch (IOException e) {
      // close() killed passt
    }
  }

  /** Waits until passt exits and returns its exit code. */
  int awaitExit() throws InterruptedException {
    return process.waitFor();
  }

  @Override
  public void close() {
    process.destroyForcibly();
  }

  /** The form of passt's options {@code --tcp-ports} and {@code --udp-ports}. */
  private static String spec(Publication publication) {
    return publication.host() + "/" + publication.port() + ":" + publication.guestPort();
  }
}
