package vmft.replica.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import vmft.channel.Message.Acknowledgement;
import vmft.channel.Message.Welcome;
import vmft.channel.ReplicaId;
import vmft.core.Daemon;
import vmft.core.Term;
import vmft.device.disk.RemoteDisk.Use;
import vmft.log.LogPosition;
import vmft.log.MachineIdentity;
import vmft.protocol.ProtocolSettings;
import vmft.protocol.ReplicaState;
import vmft.replay.DigestSchedule;
import vmft.replay.ScriptedMachine;
import vmft.replica.LiveReplica;
import vmft.replica.LiveStart;
import vmft.replica.RecordedPorts;
import vmft.testing.Wait;

/** The guest waits for an interrupt, so its replica sleeps whenever nothing arrives. */
@Timeout(120)
class ReplicaAgentTest {
  private static final int PATIENT_MILLIS = 600_000;

  private final ScriptedMachine machine = new ScriptedMachine().withDisk(Use.SHARED).waits(1);
  private final ReplicaAgent agent = new ReplicaAgent(machine, bytes -> {});
  private final Thread caller = Thread.currentThread();

  @BeforeEach
  void start() {
    agent.drive(
        LiveStart.powerOn(machine, entry -> {})
            .unprotected(0, DigestSchedule.OFF, new RecordedPorts(), System.nanoTime()));
    agent.start("replica");
  }

  @AfterEach
  void stop() {
    agent.close();
  }

  @Test
  void deliveriesNeverOvertakeDeposits() {
    List<Integer> applied = new ArrayList<>();
    Random random = new Random(1);
    int sent = 0;
    for (int[] byCaller = {0}; sent < 5000 || byCaller[0] < 100; sent++) {
      int number = sent;
      ReplicaAgent.Deposit arrival =
          (to, now) -> {
            applied.add(number);
            if (Thread.currentThread().equals(caller)) {
              byCaller[0]++;
            }
          };
      if (random.nextBoolean()) {
        agent.deposit(arrival);
      } else {
        agent.deliver(arrival);
      }
      if (random.nextInt(4) == 0) {
        LockSupport.parkNanos(random.nextInt(100_000));
      }
    }
    CompletableFuture<List<Integer>> all = new CompletableFuture<>();
    agent.deposit((to, now) -> all.complete(List.copyOf(applied)));
    assertThat(all.join()).isEqualTo(IntStream.range(0, sent).boxed().toList());
  }

  @Test
  void listenerHearsOfANewStateAndOfNoOtherTurn() throws InterruptedException {
    List<ReplicaState> heard = new ArrayList<>();
    agent.onChange(() -> heard.add(agent.status().state()));
    for (int i = 0; i < 10; i++) {
      CompletableFuture<Void> applied = new CompletableFuture<>();
      agent.deposit((to, now) -> applied.complete(null));
      applied.join();
    }

    agent.deposit((to, now) -> to.onDiskLost("another replica has it", now));
    agent.awaitEnd();

    assertThat(heard).containsExactly(ReplicaState.HALTED);
  }

  @Test
  void statusOfAPrimaryFollowsTurnsThatComeInQuickSuccession() throws InterruptedException {
    try (ReplicaAgent primary = startPrimary()) {
      for (int millis = PATIENT_MILLIS + 1; millis <= PATIENT_MILLIS + 200; millis++) {
        Acknowledgement news = new Acknowledgement(LogPosition.START, 0, true, "", millis);
        long before = primary.status().tolerance().silenceLimitNanos();
        primary.deposit((to, now) -> to.onMessage(ReplicaId.NONE, news, now));

        Wait.until(() -> primary.status().tolerance().silenceLimitNanos() != before);
        assertThat(primary.status().tolerance().silenceLimitNanos())
            .isEqualTo(TimeUnit.MILLISECONDS.toNanos(millis));
      }
    }
  }

  private static ReplicaAgent startPrimary() {
    ScriptedMachine idle = new ScriptedMachine().withDisk(Use.SHARED).waits(1);
    MachineIdentity identity =
        new MachineIdentity(new Term("machine", 1), "image", "memory=1", "engine", 0);
    ProtocolSettings settings = ProtocolSettings.withSilenceLimit(PATIENT_MILLIS);
    long now = System.nanoTime();
    LiveReplica replica =
        LiveStart.powerOn(idle, entry -> {})
            .elected(true, identity, "", settings, new RecordedPorts(), now);
    replica.turn(now);
    replica.onMessage(ReplicaId.NONE, new Welcome(), now);
    replica.onMessage(ReplicaId.NONE, new Acknowledgement(LogPosition.START, 0, true), now);
    replica.turn(now);
    assertThat(replica.state()).isEqualTo(ReplicaState.PRIMARY);
    ReplicaAgent primary = new ReplicaAgent(idle, bytes -> {});
    primary.drive(replica);
    primary.start("primary");
    return primary;
  }

  @Test
  void bugInAWriteAfterASharedRunEndsReplica() throws InterruptedException {
    Runnable faulty =
        () -> {
          throw new IllegalStateException("planted");
        };
    agent.deposit((to, now) -> {
      agent.beginSharedRun();
      CompletableFuture.runAsync(
              () -> agent.deliver((shared, at) -> agent.write(faulty)), Daemon.executor("test"))
          .exceptionally(lost -> null) // as a thread that ends without a word
          .join();
      agent.endSharedRun();
    });
    assertThat(agent.awaitEnd(Duration.ofSeconds(100))).isTrue();
    assertThatThrownBy(agent::awaitEnd).hasRootCauseMessage("planted");
  }

  @Test
  void bugOnCallersThreadEndsReplica() throws InterruptedException {
    ReplicaAgent.Deposit faulty =
        (to, now) -> {
          if (Thread.currentThread().equals(caller)) {
            throw new IllegalStateException("planted");
          }
        };
    do {
      agent.deliver(faulty);
    } while (!agent.awaitEnd(Duration.ofMillis(10)));
    assertThatThrownBy(agent::awaitEnd).hasRootCauseMessage("planted");
  }
}
