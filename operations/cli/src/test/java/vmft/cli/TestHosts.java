package vmft.cli;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import picocli.CommandLine;
import vmft.control.Registry;
import vmft.core.FreePorts;
import vmft.testing.Wait;
import vmft.tls.CertificateAuthority;
import vmft.tls.Hosts;
import vmft.tls.Hosts.Host;
import vmft.tls.TlsSettings;

/** Several hosts with TLS between them, all in this process. */
@SuppressWarnings("ReferenceEquality") // identity is meant
final class TestHosts implements AutoCloseable {

  private final Path folder;
  private final Hosts list;
  private final Map<Thread, CompletableFuture<Integer>> commands = new HashMap<>();

  /** One certificate serves all, because creating each takes seconds. */
  TestHosts(Path folder, String... names) throws IOException {
    this.folder = folder;
    Path certificate = CertificateAuthority.in(folder).certify(List.of("host"));
    List<Host> members = new ArrayList<>();
    for (String name : names) {
      members.add(new Host(name, "127.0.0.1:" + FreePorts.next()));
    }
    list = Hosts.create(names[0], members);
    for (String name : names) {
      Path certs = Files.createDirectory(certs(name));
      for (String file : List.of("ca.pem", "cert.pem", "key.pem")) {
        Files.copy(certificate.resolve(file), certs.resolve(file));
      }
      list.with(name, members).write(certs);
    }
  }

  Path certs(String host) {
    return folder.resolve(host);
  }

  Hosts list() {
    return list;
  }

  Registry records() {
    return new Registry(list, TlsSettings.everywhere(certs(list.self())));
  }

  /** Starts {@code vmft host}. */
  CompletableFuture<Integer> startHost(String host, String... options) {
    List<String> line = new ArrayList<>(List.of("host", "--dir", folder + "/data-" + host));
    line.addAll(List.of(options));
    return start(host, line);
  }

  /** Starts a command on a host. It ends with its exit code, or when the hosts are closed. */
  CompletableFuture<Integer> start(String host, List<String> command) {
    List<String> line = new ArrayList<>(command);
    line.addAll(List.of("--certs", certs(host).toString()));
    CompletableFuture<Integer> end = new CompletableFuture<>();
    Thread thread = new Thread(() -> end.complete(run(line)), command.get(0) + "-" + host);
    thread.start();
    commands.put(thread, end);
    return end;
  }

  /** What a command prints. */
  static String output(List<String> line) {
    StringWriter out = new StringWriter();
    Main.commandLine().setOut(new PrintWriter(out)).execute(line.toArray(String[]::new));
    return out.toString();
  }

  static int run(List<String> line) {
    CommandLine vmft = Main.commandLine();
    vmft.setOut(new PrintWriter(new StringWriter())).setErr(new PrintWriter(new StringWriter()));
    return vmft.execute(line.toArray(String[]::new));
  }

  /** Ends one command as if its process had been stopped. */
  void stop(CompletableFuture<Integer> command) {
    commands.forEach((thread, end) -> {
      if (end == command) {
        thread.interrupt();
      }
    });
    Wait.until(command::isDone);
  }

  @Override
  public void close() {
    commands.keySet().forEach(Thread::interrupt);
    commands.values().forEach(end -> Wait.until(end::isDone));
  }
}
