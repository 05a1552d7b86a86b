package vmft.soak;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import vmft.core.DurableFile;
import vmft.demo.hosts.LabHosts;
import vmft.demo.hosts.Programs;
import vmft.demo.linux.LinuxBoot;
import vmft.picture.PictureData.Check;

/**
 * PostgreSQL in the guest {@value #GUEST}, as its clients know it. It must keep every transaction
 * that it has confirmed to any {@link Pgbench}. Confined to one thread.
 */
final class Database implements Books {
  static final String GUEST = "linux-postgresql";
  static final String NAME = "db";
  static final String PUBLISH = "5432:5432";

  private static final Pattern PASSWORD =
      Pattern.compile("password of the user postgres is (\\w+)");

  /** pgbench's simple-update, with a pause, and with the client and its count in the history. */
  private static final String SCRIPT =
      """
      \\sleep %d ms
      \\set number :number + 1
      \\set client :first + :client_id
      \\set aid random(1, 100000)
      \\set delta random(-5000, 5000)
      begin;
      update pgbench_accounts set abalance = abalance + :delta where aid = :aid;
      select abalance from pgbench_accounts where aid = :aid;
      insert into pgbench_history values (:client, :number, :aid, :delta, current_timestamp);
      end;
      """
          .formatted(Pgbench.REST.toMillis());

  private final LabHosts hosts;
  private final Path folder;
  private final String password;
  private final List<Pgbench> runs = new ArrayList<>();
  private int clients;

  /**
   * Waits until the server answers, and creates pgbench's tables.
   *
   * @param console supplies what the guest has printed
   */
  Database(LabHosts hosts, Path folder, LabHosts.Look<String> console, String address)
      throws IOException, InterruptedException {
    this.hosts = hosts;
    this.folder = DurableFile.createFolders(folder.resolve("pgbench"));
    Files.writeString(this.folder.resolve("script"), SCRIPT);
    password =
        hosts.await(
            "the guest did not print its password",
            () ->
                console.take().map(PASSWORD::matcher).filter(Matcher::find).map(it -> it.group(1)));
    awaitAnswer(address);
    var unused = Programs.output(client(address, "pgbench", "--initialize", "--init-steps=dtGp"));
  }

  /** Finds the guest, or says how to build it. */
  static Path requireGuest() {
    return LinuxBoot.guest("linux --package postgresql", GUEST);
  }

  /** Keepalives let a client notice that the other end has forgotten its connection. */
  private ProcessBuilder client(String address, String... command) {
    List<String> line = new ArrayList<>(List.of(command));
    line.add(
        "host=%s user=postgres dbname=postgres sslmode=disable gssencmode=disable keepalives_idle=2 keepalives_interval=1 keepalives_count=120"
            .formatted(address));
    ProcessBuilder client = new ProcessBuilder(line).directory(folder.toFile());
    client.environment().put("PGPASSWORD", password);
    return client;
  }

  private String query(String address, String statement) throws IOException, InterruptedException {
    ProcessBuilder psql = client(address, "psql", "-XAt", "-c", statement);
    psql.environment().put("PGCONNECT_TIMEOUT", "3");
    return Programs.output(psql);
  }

  @Override
  public void awaitAnswer(String address) throws InterruptedException {
    var unused = answer(address, "select 1");
  }

  private String answer(String address, String statement) throws InterruptedException {
    return hosts.await("PostgreSQL did not answer", () -> Optional.of(query(address, statement)));
  }

  /** Runs a shell command as the server's user. */
  void runInGuest(String address, String command) throws InterruptedException {
    var unused = answer(address, "copy (select where false) to program '%s'".formatted(command));
  }

  /** As {@link #audit}, after a boot, so that only the volume can know the transactions. */
  List<Check> auditOnDisk(String address) throws IOException, InterruptedException {
    for (Pgbench run : runs) {
      run.stop();
    }
    var unused = hosts.type("a", List.of("stop", NAME));
    unused = hosts.type("a", List.of("up", NAME, "--new", "--discard-memory", "--detach"));
    return audit(address);
  }

  /** Starts clients that connect to this address. */
  Pgbench load(String address, int count) throws IOException {
    String log = "log-" + runs.size();
    Pgbench run =
        new Pgbench(
            address,
            client(
                address,
                "pgbench",
                "--no-vacuum",
                "--file=script",
                "--time=86400",
                "--progress=1",
                "--client=" + count,
                "--define=number=0",
                "--define=first=" + clients,
                "--log",
                "--log-prefix=" + log),
            folder.resolve(log),
            clients);
    clients += count;
    runs.add(run);
    return run;
  }

  @Override
  public void work(String address) throws IOException, InterruptedException {
    load(address, 2).awaitCommits();
  }

  @Override
  public List<Check> audit(String address) throws IOException, InterruptedException {
    for (Pgbench run : runs) {
      run.stop();
    }
    String rows =
        answer(address, "select tid, count(*), max(bid) from pgbench_history group by tid");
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
        answer(
            address,
            "select (select sum(abalance) from pgbench_accounts) - (select sum(delta) from pgbench_history)");
    return List.of(
        new Check(
            !told.isEmpty() && found == told.size(),
            "no committed transaction was lost",
            "%d committed, %d of them in the database".formatted(told.size(), found)),
        new Check(
            difference.equals("0"),
            "the books are balanced",
            "accounts and history differ by " + difference));
  }
}
