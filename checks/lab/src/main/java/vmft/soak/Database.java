package vmft.soak;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import vmft.channel.HostAndPort;
import vmft.cluster.Await;
import vmft.cluster.ClusterException;
import vmft.cluster.ConsoleProcess;
import vmft.cluster.HostGroup;
import vmft.cluster.Programs;
import vmft.core.DurableFile;
import vmft.demo.linux.LinuxBoot;
import vmft.demo.scenario.AnswerTimes;
import vmft.demo.scenario.Proof;

/**
 * PostgreSQL in the guest {@value #GUEST}, as its clients know it. It must keep every transaction
 * that it has confirmed to any {@link Pgbench}. Confined to one thread.
 */
final class Database implements GuestService.Measured {
  static final String GUEST = "linux-postgresql";
  static final String NAME = "db";
  static final int PORT = 5432;
  static final String VOLUME = "--volume=/data:256M";
  static final String PUBLISH = "--publish=" + PORT + ":" + PORT;

  private static final Pattern PASSWORD =
      Pattern.compile("password of the user postgres is (\\w+)");

  /**
   * pgbench's simple-update, with a pause, and with the client and its count in the history. Each
   * client has its own accounts: one that has died with its host may keep a lock for 15 minutes.
   */
  private static final String SCRIPT =
      """
      \\sleep %d ms
      \\set number :number + 1
      \\set client :first + :client_id
      \\set aid random(0, 999) * 100 + :client %% 100 + 1
      \\set delta random(-5000, 5000)
      begin;
      update pgbench_accounts set abalance = abalance + :delta where aid = :aid;
      select abalance from pgbench_accounts where aid = :aid;
      insert into pgbench_history values (:client, :number, :aid, :delta, current_timestamp);
      end;
      """
          .formatted(Pgbench.REST.toMillis());

  private final Supplier<HostAndPort> address;
  private final int connections;
  private final Path folder;
  private final String password;
  private final List<Pgbench> runs = new ArrayList<>();
  private int clients;

  /**
   * Waits until the server answers, and creates pgbench's tables.
   *
   * @param console supplies what the guest has printed
   * @param address chooses where each client connects
   * @param connections that {@link #work} opens
   */
  Database(
      Path folder, Await.Attempt<String> console, Supplier<HostAndPort> address, int connections)
      throws IOException, InterruptedException {
    this.address = address;
    this.connections = connections;
    this.folder = DurableFile.createFolders(folder.resolve("pgbench"));
    Files.writeString(this.folder.resolve("script"), SCRIPT);
    password =
        Await.success(
            () ->
                PASSWORD
                    .matcher(console.get())
                    .results()
                    .findFirst()
                    .orElseThrow(() -> new IOException("see " + folder))
                    .group(1),
            HostGroup.PATIENCE,
            "the guest did not print its password");
    awaitAnswer();
    Programs.output(client(address.get(), "pgbench", "--initialize", "--init-steps=dtGp"));
  }

  /** The arguments of {@code up} for the machine {@value #NAME}. */
  static List<String> machine(Path guest, String... options) {
    return Programs.concat(List.of(guest.toString(), "--name=" + NAME), options);
  }

  /** The database of the detached machine {@value #NAME}. */
  static Database on(HostGroup hosts, Supplier<HostAndPort> address)
      throws IOException, InterruptedException {
    return new Database(hosts.folder(), () -> hosts.type("b", "logs", NAME), address, 2);
  }

  /** Finds the guest, or says how to build it. */
  static Path requireGuest() {
    return LinuxBoot.guest("linux --package postgresql", GUEST);
  }

  /**
   * Keepalives let a client notice that the other end has forgotten its connection. They give up
   * after six minutes, which is longer than any series of power cuts.
   */
  private ProcessBuilder client(HostAndPort server, String... command) {
    String connection =
        "host=%s port=%s user=postgres dbname=postgres sslmode=disable gssencmode=disable keepalives_idle=2 keepalives_interval=3 keepalives_count=120"
            .formatted(server.host(), server.port());
    ProcessBuilder client =
        new ProcessBuilder(Programs.concat(List.of(command), connection))
            .directory(folder.toFile());
    client.environment().put("PGPASSWORD", password);
    return client;
  }

  @Override
  public void awaitAnswer() throws InterruptedException {
    query("select 1");
  }

  /** Repeats a statement until the server has answered it. */
  private String query(String statement) throws InterruptedException {
    return Await.success(
        () -> {
          ProcessBuilder psql = client(address.get(), "psql", "-XAt", "-c", statement);
          psql.environment().put("PGCONNECT_TIMEOUT", "3");
          return Programs.output(psql);
        },
        HostGroup.PATIENCE,
        "PostgreSQL did not answer");
  }

  /** One connection that prints only rows, and ends at its first error. */
  ConsoleProcess session() throws IOException {
    return new ConsoleProcess(
        client(address.get(), "psql", "-XAtq", "--set=ON_ERROR_STOP=1"),
        folder.resolve("psql.log"));
  }

  /** Runs a shell command as the server's user. */
  void runInGuest(String command) throws InterruptedException {
    query("copy (select where false) to program '%s'".formatted(command));
  }

  /** Makes the guest read pgbench's tables past its cache; a failed read is repeated. */
  void readTablesFromDisk() throws InterruptedException {
    String files =
        query(
            "select string_agg(pg_relation_filepath(oid), ' ') from pg_class where relname like 'pgbench%'");
    runInGuest(
        "for f in %s; do dd if=$f of=/dev/null bs=1M iflag=direct || exit; done".formatted(files));
  }

  /** Runs pg_amcheck in the guest. */
  void checkFiles(Proof proof) throws InterruptedException {
    String check =
        "create temp table said (line text); copy said from program 'PGPASSWORD=%s /usr/lib/postgresql/*/bin/pg_amcheck --host=127.0.0.1 --username=postgres --no-password --all --install-missing --heapallindexed 2>&1; echo exit code $?'; select string_agg(line, '; ') from said";
    String said = query(check.formatted(password));
    String result = said.lines().reduce("", (earlier, later) -> later);
    proof.check(
        result.equals("exit code 0"), "pg_amcheck finds no damage in tables and indexes", result);
  }

  /** Starts clients that connect to this address, and returns when they commit. */
  Pgbench load(HostAndPort server, int count) throws IOException, InterruptedException {
    String log = "log-" + runs.size();
    String command =
        "pgbench --no-vacuum --file=script --time=86400 --progress=1 --client=%d --define=number=0 --define=first=%d --log --log-prefix=%s";
    ProcessBuilder pgbench = client(server, command.formatted(count, clients, log).split(" "));
    Pgbench run = new Pgbench(server.toString(), pgbench, folder.resolve(log), clients);
    clients += count;
    runs.add(run);
    run.awaitCommits();
    return run;
  }

  @Override
  public void work() throws IOException, InterruptedException {
    load(address.get(), connections);
  }

  @Override
  public AnswerTimes.Delays finishWork() throws IOException, InterruptedException {
    Pgbench last = runs.getLast();
    last.awaitCommits();
    last.stop();
    if (!last.broken().isEmpty()) {
      throw new ClusterException("a connection broke " + last.broken());
    }
    return last.answers().delays(0, Long.MAX_VALUE);
  }

  /** Ends all clients. */
  void stop() throws IOException, InterruptedException {
    for (Pgbench run : runs) {
      run.stop();
    }
  }

  @Override
  public void audit(Proof proof) throws IOException, InterruptedException {
    stop();
    String rows = query("select tid, count(*), max(bid) from pgbench_history group by tid");
    Map<Integer, Integer> stored = new HashMap<>();
    for (String row : rows.lines().toList()) {
      int[] cells = Stream.of(row.split("\\|", -1)).mapToInt(Integer::parseInt).toArray();
      stored.put(cells[0], cells[1] == cells[2] ? cells[1] : 0); // a gap spoils all of them
    }
    List<Pgbench.Transaction> told = new ArrayList<>();
    for (Pgbench run : runs) {
      told.addAll(run.transactions());
    }
    long found =
        told.stream().filter(it -> it.number() <= stored.getOrDefault(it.client(), 0)).count();
    String difference =
        query(
            "select (select sum(abalance) from pgbench_accounts) - (select sum(delta) from pgbench_history)");
    proof.check(
        !told.isEmpty() && found == told.size(),
        "no committed transaction was lost",
        "%d committed, %d of them in the database".formatted(told.size(), found));
    proof.check(
        difference.equals("0"),
        "the books are balanced",
        "accounts and history differ by " + difference);
  }
}
