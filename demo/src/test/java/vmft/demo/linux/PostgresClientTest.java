package vmft.demo.linux;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.File;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import vmft.channel.HostAndPort;
import vmft.cluster.Cluster;
import vmft.cluster.Programs;
import vmft.core.UserFolders;
import vmft.demo.scenario.Proof;

/** Runs against Debian's PostgreSQL, with a server of its own on this computer. */
@Timeout(300)
@Tag("slow")
class PostgresClientTest {
  private static final Duration PATIENCE = Duration.ofMinutes(2);
  private static final HostAndPort ADDRESS = Cluster.freePort();

  @TempDir private static Path folder;
  private static Process server;

  @BeforeAll
  static void startServer() throws Exception {
    String programs = programs() + "/";
    Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("rwxrwxrwx"));
    Process initdb =
        start(programs + "initdb", "-D data -U postgres -A trust --no-sync --no-locale");
    assertThat(initdb.waitFor()).as(Files.readString(folder.resolve("log"), UTF_8)).isZero();
    server =
        start(
            programs + "postgres",
            "-D data -F -h 127.0.0.1 -c unix_socket_directories= -p " + ADDRESS.port());
    GuestClient.connect(PATIENCE, () -> connect(PATIENCE)).close();
  }

  /** The folder of the server's programs: the system's, or the one that the launcher unpacked. */
  private static Path programs() throws Exception {
    File[] versions =
        new File("/usr/lib/postgresql").listFiles(it -> new File(it, "bin/initdb").exists());
    if (versions != null && versions.length > 0) {
      return versions[0].toPath().resolve("bin");
    }
    Path unpacked = UserFolders.cache(System.getenv()).resolve("tools/postgresql");
    assumeTrue(Files.exists(unpacked), "needs PostgreSQL, which ./vmft test --slow unpacks");
    // The server may run as nobody, who cannot enter root's cache.
    Programs.run("cp", "-a", unpacked.toString(), folder.toString());
    return folder.resolve("postgresql/bin");
  }

  private static Process start(String program, String arguments) throws IOException {
    List<String> command = new ArrayList<>();
    if (System.getProperty("user.name").equals("root")) { // PostgreSQL refuses to run as root
      command.addAll(List.of("setpriv", "--reuid=nobody", "--regid=nogroup", "--clear-groups"));
    }
    command.add(program);
    command.addAll(List.of(arguments.split(" ", -1)));
    return new ProcessBuilder(command)
        .directory(folder.toFile())
        .redirectErrorStream(true)
        .redirectOutput(folder.resolve("log").toFile())
        .start();
  }

  @AfterAll
  static void stopServer() throws Exception {
    if (server != null) { // SIGINT also ends the queries that still sleep
      new ProcessBuilder("sh", "-c", "kill -INT " + server.pid()).start().waitFor();
      server.waitFor();
    }
  }

  private static PostgresClient connect(Duration timeout) throws IOException {
    return new PostgresClient(ADDRESS.toSocketAddress(), timeout);
  }

  @Test
  void returnsTheFirstColumnOfAllStatements() throws IOException {
    try (PostgresClient client = connect(PATIENCE)) {
      assertThat(client.query("select 1, 2; set search_path = public; values ('{a}'), (null)"))
          .containsExactly("1", "{a}", "");
      assertThatThrownBy(() -> client.query("select nonsense"))
          .hasMessageContaining("\"nonsense\" does not exist")
          .hasMessageNotContaining("\n");
    }
  }

  @Test
  void auditFindsALostTransaction() throws IOException {
    try (PostgresClient client = connect(PATIENCE)) {
      Banker banker = new Banker(client, 0, 1);
      Banker.createAccounts(banker.postgres());
      for (int transfer = 0; transfer < 5; transfer++) {
        banker.request();
      }
      try (PostgresClient auditor = connect(PATIENCE)) { // sees only what was committed
        assertThat(audit(auditor, banker)).containsExactly(true, true);
        auditor.query("delete from transfers where number = 5");
        assertThat(audit(auditor, banker)).containsExactly(false, false);
      }
    }
  }

  private static List<Boolean> audit(PostgresClient auditor, Banker banker) throws IOException {
    Proof proof = new Proof();
    Banker.audit(auditor, List.of(banker), proof);
    return proof.checks().stream().map(check -> check.passed()).toList();
  }

  @Test
  void brokenConnectionIsNotReplaced() throws IOException {
    try (PostgresClient client = connect(PATIENCE)) {
      assertThatThrownBy(() -> client.query("select pg_terminate_backend(pg_backend_pid())"))
          .isInstanceOf(IOException.class);
      assertThatThrownBy(client::request).isInstanceOf(IOException.class);
    }
  }

  @Test
  void answerLaterThanTheTimeoutEndsTheConnection() throws Exception {
    try (PostgresClient client =
        GuestClient.connect(PATIENCE, () -> connect(Duration.ofSeconds(1)))) {
      assertThatThrownBy(() -> client.query("select pg_sleep(1000)"))
          .hasRootCauseInstanceOf(SocketTimeoutException.class);
      assertThatThrownBy(client::request).isInstanceOf(IOException.class);
    }
  }

  @Test
  void closingEndsAQueryThatHangs() throws Exception {
    try (PostgresClient holder = connect(PATIENCE);
        PostgresClient client = connect(Duration.ofHours(1))) {
      holder.query("select pg_advisory_lock(1)");
      FutureTask<List<String>> query =
          new FutureTask<>(() -> client.query("select pg_advisory_lock(1)"));
      new Thread(query).start();
      while (holder.query("select 1 from pg_locks where not granted").isEmpty()) {
        assertThat(query).isNotDone();
      }
      client.close();
      assertThatThrownBy(query::get).hasCauseInstanceOf(IOException.class);
    }
  }
}
