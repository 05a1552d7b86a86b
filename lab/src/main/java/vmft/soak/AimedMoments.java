package vmft.soak;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Stream;
import vmft.core.DurableFile;
import vmft.demo.harness.Await;
import vmft.demo.hosts.LabHosts;
import vmft.protocol.ReplicaState;
import vmft.replica.ReplicaStatus;

/**
 * Aims at each phase of a durable machine, however slow the hosts are. A moment is named after what
 * the machine is found doing, which need not be what was aimed at.
 */
final class AimedMoments implements Moments {
  /** Several checkpoints and syncs. */
  private static final int WORK_MILLIS = 3_000;

  /** About as long as a process needs to restore a checkpoint and replay the log. */
  private static final int RECOVERY_MILLIS = 6_000;

  /** Before, while and after the backup takes over. */
  private static final int MAX_LEAD_MILLIS = 4_000;

  private static final int POLL_MILLIS = 100;

  private enum Aim {
    ANY,
    JOIN,
    CHECKPOINT,
    PROTECTED,
    TAKEOVER
  }

  private final LabHosts hosts;
  private final String machine;
  private final int stretch;

  /**
   * @param stretch see {@code --stretch}; the clients work for longer, so that the log grows
   */
  AimedMoments(LabHosts hosts, String machine, int stretch) {
    this.stretch = stretch;
    this.hosts = hosts;
    this.machine = machine;
  }

  /** About the share of its time that such a campaign spends on them. */
  @Override
  public double interrupted() {
    return 0.6;
  }

  @Override
  public Moment duringWork(Random random) throws IOException, InterruptedException {
    TimeUnit.MILLISECONDS.sleep((stretch - 1L) * WORK_MILLIS);
    Aim aim = Aim.values()[random.nextInt(Aim.values().length)];
    switch (aim) {
      case ANY -> {}
      case JOIN -> awaitHolder(it -> it.state() != ReplicaState.UNPROTECTED);
      case PROTECTED, TAKEOVER -> awaitHolder(ReplicaStatus::isProtected);
      case CHECKPOINT -> {
        Await.until(
            () -> {
              TimeUnit.MILLISECONDS.sleep(POLL_MILLIS); // the hosts need the processors
              return writesCheckpoint();
            },
            LabHosts.PATIENCE,
            () -> "no checkpoint was written");
        hosts.freezeAll();
        return new Moment(writesCheckpoint() ? "during a checkpoint" : "after a checkpoint");
      }
    }
    TimeUnit.MILLISECONDS.sleep(random.nextInt(WORK_MILLIS));
    if (aim != Aim.TAKEOVER) {
      return new Moment(phase().orElse("while no replica answers"));
    }
    String primary =
        hosts
            .await("the arbiter did not answer", () -> Optional.of(hosts.fleet()))
            .machine(machine)
            .holder()
            .host();
    Duration lead = Duration.ofMillis(random.nextInt(MAX_LEAD_MILLIS));
    return new Moment("around a takeover", Optional.of(primary), lead);
  }

  @Override
  public Moment duringRecovery(Random random) throws InterruptedException {
    if (random.nextBoolean()) {
      TimeUnit.MILLISECONDS.sleep(random.nextInt(RECOVERY_MILLIS));
      return new Moment("while the hosts start");
    }
    var unused =
        hosts.await("no host began a recovery", () -> Optional.of(hasReplica()).filter(it -> it));
    TimeUnit.MILLISECONDS.sleep(random.nextInt(RECOVERY_MILLIS));
    return new Moment(phase().orElse("during a recovery"));
  }

  private void awaitHolder(Predicate<ReplicaStatus> wanted) throws InterruptedException {
    var unused = hosts.await("no backup joined", () -> hosts.holder(machine).filter(wanted));
  }

  private Optional<String> phase() {
    try {
      return hosts
          .holder(machine)
          .map(
              it ->
                  it.isProtected()
                      ? "while protected"
                      : it.state() == ReplicaState.UNPROTECTED
                          ? "without a backup"
                          : "during a join");
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  /** The lab has its own processes. */
  private boolean hasReplica() {
    return ProcessHandle.allProcesses()
        .map(process -> Path.of("/proc", Long.toString(process.pid()), "cmdline"))
        .anyMatch(
            file -> {
              try {
                return Files.readString(file).contains("--machine=" + machine);
              } catch (IOException e) {
                return false; // it has ended
              }
            });
  }

  private boolean writesCheckpoint() {
    for (String host : LabHosts.NAMES) {
      try (Stream<Path> files = Files.walk(hosts.home(host))) {
        if (files.anyMatch(
            it -> it.toString().matches(".*/store-\\w+/.*" + DurableFile.UNFINISHED))) {
          return true;
        }
      } catch (IOException | UncheckedIOException e) {
        // a file was deleted meanwhile
      }
    }
    return false;
  }
}
