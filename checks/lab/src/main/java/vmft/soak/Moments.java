package vmft.soak;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import vmft.bench.Proc;
import vmft.cluster.Await;
import vmft.cluster.HostGroup;
import vmft.cluster.Lab;
import vmft.core.DurableFile;
import vmft.protocol.ReplicaState;
import vmft.replica.ReplicaStatus;

/**
 * Chooses when the power fails, and aims at each phase of a machine, however slow the hosts are.
 * Each method returns when its moment has come. A moment is named after what the machine is found
 * doing, which need not be what was aimed at.
 *
 * @param durable whether the machine writes checkpoints, and continues from them
 * @param stretch see {@code --stretch}; the clients work for longer, so that the log grows
 */
record Moments(HostGroup hosts, boolean durable, int stretch, Random random) {
  /** Several checkpoints and syncs. */
  static final int WORK_MILLIS = 3_000;

  /** The typical time in which a process restores a checkpoint and replays the log. */
  private static final int RECOVERY_MILLIS = 6_000;

  /** The typical time in which Linux boots and gets a backup. */
  private static final int BOOT_MILLIS = 25_000;

  /**
   * The longest time by which the primary loses power first. The other hosts then lose it before,
   * while or after the backup takes over.
   */
  private static final int MAX_LEAD_MILLIS = 4_000;

  private static final int POLL_MILLIS = 100;

  /**
   * @param name completes "the power fails"
   * @param first the host that loses power first; empty for any order
   * @param leadMillis for how long the others outlive that host
   */
  record Moment(String name, Optional<String> first, int leadMillis) {
    Moment(String name) {
      this(name, Optional.empty(), 0);
    }
  }

  /** The last one is only for durable machines. */
  private enum Aim {
    ANY,
    JOIN,
    PROTECTED,
    TAKEOVER,
    CHECKPOINT
  }

  /** Whether to cut a recovery short. The odds are about the share of the time that it takes. */
  boolean interrupts() {
    return random.nextDouble() < (durable ? 0.6 : 1 / 3.0);
  }

  /** Clients get answers. */
  Moment duringWork() throws IOException, InterruptedException {
    TimeUnit.MILLISECONDS.sleep((stretch - 1L) * WORK_MILLIS);
    Aim aim = Aim.values()[random.nextInt(Aim.values().length - (durable ? 0 : 1))];
    switch (aim) {
      case ANY -> {}
      case JOIN ->
          hosts.awaitHolder(
              Database.NAME, "no backup joined", it -> it.state() != ReplicaState.UNPROTECTED);
      case PROTECTED, TAKEOVER ->
          hosts.awaitHolder(Database.NAME, "no backup joined", ReplicaStatus::isProtected);
      case CHECKPOINT -> {
        await(this::writesCheckpoint, "no checkpoint was written");
        Lab.freeze(HostGroup.NAMES);
        return new Moment(writesCheckpoint() ? "during a checkpoint" : "after a checkpoint");
      }
    }
    TimeUnit.MILLISECONDS.sleep(random.nextInt(WORK_MILLIS));
    if (aim != Aim.TAKEOVER) {
      return new Moment(phase().orElse("while no replica answers"));
    }
    String primary = hosts.fleet().machine(Database.NAME).holder().host();
    return new Moment("around a takeover", Optional.of(primary), random.nextInt(MAX_LEAD_MILLIS));
  }

  /** The hosts have just returned. */
  Moment duringRecovery() throws InterruptedException {
    boolean early = random.nextBoolean();
    if (!early) {
      await(Moments::hasReplica, "no host began a recovery");
    }
    TimeUnit.MILLISECONDS.sleep(random.nextInt(durable || early ? RECOVERY_MILLIS : BOOT_MILLIS));
    return new Moment(early ? "while the hosts start" : phase().orElse("during a recovery"));
  }

  private static void await(BooleanSupplier condition, String problem) throws InterruptedException {
    Await.until(
        () -> {
          TimeUnit.MILLISECONDS.sleep(POLL_MILLIS); // the hosts need the processors
          return condition.getAsBoolean();
        },
        HostGroup.PATIENCE,
        () -> problem);
  }

  private Optional<String> phase() {
    try {
      ReplicaStatus status = hosts.holder(Database.NAME);
      return Optional.of(
              status.isProtected()
                  ? "while protected"
                  : status.state() == ReplicaState.UNPROTECTED
                      ? "without a backup"
                      : "during a join")
          .filter(name -> status.state().isLive());
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  /** The lab has its own processes. */
  private static boolean hasReplica() {
    return ProcessHandle.allProcesses()
        .anyMatch(it -> Proc.read(it.pid(), "cmdline").contains("--machine=" + Database.NAME));
  }

  private boolean writesCheckpoint() {
    for (String host : HostGroup.NAMES) {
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
