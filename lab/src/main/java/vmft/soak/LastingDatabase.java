package vmft.soak;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import vmft.channel.HostAndPort;
import vmft.demo.linux.Banker;
import vmft.demo.linux.GuestClient;
import vmft.demo.linux.PostgresClient;
import vmft.demo.scenario.ClientThreads;
import vmft.demo.scenario.Proof;

/** PostgreSQL on Debian. After each start it must have every transaction that it had committed. */
public final class LastingDatabase implements LastingClients {
  private static final int BANKERS = 20;
  private static final int TRANSFERS_PER_SECOND = 5;
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  /** Takes much less than the timeout. */
  private static final int FILL_STEP_MIB = 128;

  /** The hosts start, wait for the old holder of the machine, and boot Debian. */
  private static final Duration START_TIMEOUT = Duration.ofMinutes(15);

  private final HostAndPort postgres;
  private final int fillMiB;

  /** Each works until the next power cut. */
  private final List<Banker> bankers = new ArrayList<>();

  private ClientThreads threads = new ClientThreads();
  private PostgresClient auditor;
  private String summary = "no transactions yet";

  /**
   * @param postgres where the guest's server can be reached
   * @param fillMiB random data for the guest's memory
   */
  public LastingDatabase(HostAndPort postgres, int fillMiB) {
    this.fillMiB = fillMiB;
    this.postgres = postgres;
  }

  @Override
  public List<String> connect(HostAndPort network) throws IOException, InterruptedException {
    auditor = GuestClient.connect(START_TIMEOUT, this::newClient);
    for (int left = fillMiB; left > 0; left -= FILL_STEP_MIB) {
      auditor.query(
          "copy (select where false) to program 'head -c %dM /dev/urandom >>/dev/shm/fill'"
              .formatted(Math.min(left, FILL_STEP_MIB)));
    }
    if (bankers.isEmpty()) {
      Banker.createAccounts(auditor);
      return List.of();
    }
    Proof proof = new Proof();
    Banker.audit(auditor, bankers, proof);
    summary = proof.checks().get(0).evidence();
    return proof.checks().stream()
        .filter(check -> !check.passed())
        .map(check -> "not proved: " + check.claim() + " (" + check.evidence() + ")")
        .toList();
  }

  private PostgresClient newClient() throws IOException {
    return new PostgresClient(postgres.toSocketAddress(), TIMEOUT);
  }

  @Override
  public String summary() {
    return summary;
  }

  @Override
  public void work(long seed) throws IOException {
    threads = new ClientThreads();
    for (int number = 0; number < BANKERS; number++) {
      Banker banker = new Banker(newClient(), bankers.size(), seed);
      bankers.add(banker);
      threads.start(TRANSFERS_PER_SECOND, banker::request);
    }
  }

  @Override
  public ClientThreads threads() {
    return threads;
  }

  @Override
  public void abort() throws InterruptedException {
    close();
    threads.stop(Duration.ofSeconds(5));
  }

  @Override
  public void close() {
    threads.close();
    bankers.forEach(Banker::close);
    if (auditor != null) {
      auditor.close();
    }
  }
}
