package vmft.cli;

import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import java.util.regex.Pattern;
import picocli.CommandLine.Command;
import vmft.core.Daemon;
import vmft.core.FreePorts;
import vmft.core.UserFolders;
import vmft.core.VmftException;
import vmft.machine.Architecture;
import vmft.setup.Engine;
import vmft.tls.CertificateAuthority;

/**
 * Does what users do, so that the JVM can record its AOT cache; see tools/launcher/java.sh. All
 * parts run in this process, because the JVM records only itself.
 */
@Command(name = "warm-up", hidden = true, description = "Train Java's AOT cache, for the launcher.")
final class WarmUpCommand implements Callable<Integer> {
  private static final String COMPOSE_FILE =
      """
      services:
        web:
          image: nginx
          ports: ["8080:80"]
          environment: {MODE: "${MODE:-fast}"}
          volumes: [data:/data]
          healthcheck: {test: [CMD, "true"], interval: 5s}
      volumes: {data: {}}
      """;

  /** What a start seldom needs. Every class in the cache costs every start some microseconds. */
  private static final Pattern RARE =
      Pattern.compile("vmft/(debug|explore|inspect|api|library|cli/qemu|.*/(unicorn|verifier))/.*");

  private static final String GUEST = "hello";
  private static final List<String> GDB_PACKETS =
      List.of(
          "qSupported",
          "qXfer:features:read:target.xml:0,1000",
          "?",
          "qfThreadInfo",
          "g",
          "m80000000,4",
          "vCont;s",
          "c",
          "D");

  @Override
  public Integer call() throws Exception {
    Path folder = UserFolders.data(System.getenv());
    if (Files.exists(folder)) {
      throw VmftException.badInput("expected a new folder in XDG_DATA_HOME, found %s", folder);
    }
    Files.createDirectories(folder);
    FutureTask<Void> encrypted = new FutureTask<>(() -> protectWithTls(folder));
    Daemon.start("encrypted", encrypted);
    Path file = Files.writeString(folder.resolve("compose.yaml"), COMPOSE_FILE);
    run("config", "--file=" + file);
    run("run", GUEST, "--json", "--console=/dev/null");
    debug(folder);
    // A host that cannot run amd64 still gets its cache.
    Architecture usual =
        Engine.obstacleTo(Architecture.AMD64).isEmpty() ? Architecture.AMD64 : Architecture.RISCV64;
    new WarmUpMachine("plain", List.of())
        .run(
            "up kv --name=plain --arch=%s --volume=/data:16M --durable --publish=%d:80 --detach"
                .formatted(usual, FreePorts.next()),
            "status plain",
            WarmUpMachine.STOP,
            "start plain");
    loadOtherClasses();
    encrypted.get();
    return ExitStatus.OK.code();
  }

  /** Connects as different hosts do. */
  private static Void protectWithTls(Path folder) throws IOException, InterruptedException {
    Path certs = CertificateAuthority.in(folder.resolve("certs")).certify(List.of("127.0.0.1"));
    new WarmUpMachine("encrypted", List.of("--certs=" + certs))
        .run("up kv --name=encrypted --detach", "failover encrypted");
    return null;
  }

  /** Services and Linux need downloads, so their code is only loaded. */
  private static void loadOtherClasses() throws IOException, ClassNotFoundException {
    for (String entry : System.getProperty("java.class.path").split(":", -1)) {
      if (Path.of(entry).getFileName().toString().matches("vmft-.*\\.jar")) {
        try (JarFile jar = new JarFile(entry)) {
          for (JarEntry file : Collections.list(jar.entries())) {
            String name = file.getName();
            if (name.matches("vmft/[^-]*\\.class") && !RARE.matcher(name).matches()) {
              String type = name.substring(0, name.lastIndexOf('.')).replace('/', '.');
              Class.forName(type, false, WarmUpCommand.class.getClassLoader());
            }
          }
        }
      }
    }
  }

  /** Sends what gdb sends to look at a guest, step it and let it run to its end. */
  private static int debug(Path folder) throws Exception {
    int port = FreePorts.next();
    String console = folder.resolve("debugged").toString();
    FutureTask<Integer> machine =
        new FutureTask<>(
            () -> run("run", GUEST, "--gdb", "" + port, "--stopped", "--console", console));
    new Thread(machine, "debugged").start();
    while (!machine.isDone()) {
      try (Socket gdb = new Socket(InetAddress.getLoopbackAddress(), port)) {
        for (String packet : GDB_PACKETS) {
          ask(gdb, packet);
        }
        gdb.getInputStream().readAllBytes(); // until the machine closes the connection
        break;
      } catch (ConnectException e) {
        TimeUnit.MILLISECONDS.sleep(10);
      } catch (IOException e) {
        machine.cancel(true); // it would wait for the next gdb
        throw e;
      }
    }
    return machine.get();
  }

  /** Sends a packet and skips the next one that arrives. */
  private static void ask(Socket gdb, String packet) throws IOException {
    String framed = "$%s#%02x".formatted(packet, packet.chars().sum() & 0xff);
    gdb.getOutputStream().write(framed.getBytes(StandardCharsets.US_ASCII));
    int next;
    do {
      next = gdb.getInputStream().read();
    } while (next >= 0 && next != '#');
  }

  static int run(String... args) {
    return Main.commandLineFor(args).execute(args);
  }
}
