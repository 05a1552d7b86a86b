package vmft.sim;

import static vmft.sim.EventQueue.MILLISECOND;
import static vmft.sim.EventQueue.SECOND;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import vmft.check.Operation;
import vmft.device.disk.DiskRequest;
import vmft.log.LogEntry.OutputKind;
import vmft.protocol.HaltCause;
import vmft.replay.Output;
import vmft.replica.Milestone;
import vmft.sim.SimClient.Command;
import vmft.sim.SimClient.ReplyFrame;

/**
 * A run in which a client is lied to, because one rule of the protocol is off. Two clients take
 * turns, so each answer has one true value. One fault strikes.
 *
 * @param lines who did what, in order
 * @param truth what the client should have been told
 */
public record Story(Rule without, List<String> lines, String truth) {
  private static final int MAX_REQUESTS = 4;

  /** Runs for each number of requests; some of them lead to a lie. */
  private static final long SEEDS = 300;

  /** The shortest of all stories with the fewest requests; empty if no client is lied to. */
  public static Optional<Story> shortest(Rule without) {
    return IntStream.rangeClosed(2, MAX_REQUESTS)
        .mapToObj(requests -> shortest(without, requests))
        .flatMap(Optional::stream)
        .findFirst();
  }

  private static Optional<Story> shortest(Rule without, int requests) {
    return LongStream.range(0, SEEDS)
        .parallel()
        .mapToObj(seed -> new Run(seed, without, without.bug()).tell(requests))
        .flatMap(Optional::stream)
        .min(
            Comparator.comparingInt((Story story) -> story.lines.size())
                .thenComparingInt(story -> story.toString().length()));
  }

  @Override
  public String toString() {
    return "Without %s, %s:%n%n  %s%n%nThat is a lie: %s."
        .formatted(
            without, without.broken(), String.join(System.lineSeparator() + "  ", lines), truth);
  }

  /** One attempt to catch a replica lying. */
  static final class Run {
    private static final long TIMEOUT = 5 * SECOND;

    private final Rule rule;
    private final StoryWorkload workload;
    private final SimRandom random;
    private final SimWorld world;
    private final List<String> lines = new ArrayList<>();

    private Runnable onOutput = () -> {};

    /** What the clients share: a number, or the lines of a file. */
    private long value;

    Run(long seed, Rule rule, PlantedBug bug) {
      this.rule = rule;
      random = new SimRandom(SimRandom.mix(seed));
      workload = rule.workload();
      world = new SimWorld(random.fork(), bug, new SimWorld.Quiet(workload, Narrator::new));
    }

    /** Ends with the first lie; returns empty if there is none. */
    Optional<Story> tell(int requests) {
      world.start();
      runUntil(world.checkers::paired);
      introduceMachine();
      long pause = random.chance(60) ? 5 * MILLISECOND : 2 * SECOND;
      int fault = random.below(requests);
      for (int i = 0; i < requests; i++) {
        if (i == fault) {
          scheduleFault();
        }
        waitFor(random.between(0, pause));
        boolean first = i == 0;
        SimClient client = world.clients.get(first ? 0 : random.below(world.clients.size()));
        Command command = first || random.chance(50) ? workload.change() : workload.read();
        tell("client " + (client.number() + 1), workload.text(command));
        client.send(command, 0);
        if (!runUntil(client::done)) {
          return Optional.empty();
        }
        long answer = latestAnswer();
        value = workload.truth(command, value, answer);
        if (answer != value) {
          return Optional.of(new Story(rule, lines, workload.meaning(value)));
        }
      }
      return Optional.empty();
    }

    /** Both replicas must know the address of their guest, which it tells with its first packet. */
    private void introduceMachine() {
      SimClient first = world.clients.get(0);
      first.send(workload.read(), 0);
      runUntil(first::done);
      waitFor(100 * MILLISECOND);
      lines.clear();
    }

    private long latestAnswer() {
      List<Operation> operations = world.history.operations();
      return operations.getLast().answer().orElseThrow().value();
    }

    private void scheduleFault() {
      Runnable fault = random.chance(50) ? this::powerFailure : this::networkFailure;
      if (random.chance(50)) {
        world.time.after(random.between(0, 10 * MILLISECOND), fault);
      } else {
        long delay = random.between(0, random.chance(50) ? MILLISECOND / 5 : 20 * MILLISECOND);
        onOutput =
            () -> {
              onOutput = () -> {};
              world.time.after(delay, fault);
            };
      }
    }

    /** What the host has sent last to the backup and the disk does not arrive. */
    private void powerFailure() {
      tell(Role.PRIMARY, "loses power");
      world.cutChannel();
      if (world.hasDisk()) {
        world.disk(Role.PRIMARY).breakConnections();
      }
      world.kill(Role.PRIMARY, false);
    }

    private void networkFailure() {
      tell("network", "fails between the two hosts");
      world.cutChannel();
    }

    private void waitFor(long nanos) {
      runUntil(world.time.now() + nanos, () -> false);
    }

    private boolean runUntil(BooleanSupplier condition) {
      return runUntil(world.time.now() + TIMEOUT, condition);
    }

    private boolean runUntil(long end, BooleanSupplier condition) {
      boolean goesOn = true;
      while (goesOn && !condition.getAsBoolean()) {
        goesOn = world.time.step(end);
      }
      return condition.getAsBoolean();
    }

    /** A replica repeats an answer whenever the client asks again; that is told once. */
    private void tell(Object who, String what) {
      String line = "%-9s %s".formatted(who, what);
      if (lines.isEmpty() || !lines.getLast().equals(line)) {
        lines.add(line);
      }
    }

    /** Tells the story instead of checking it, because only the clients judge here. */
    private final class Narrator extends Checkers {
      Narrator(SimWorld world) {
        super(world);
      }

      @Override
      void outputReleased(Role role, Output output) {
        if (output.kind() == OutputKind.FRAME) {
          ReplyFrame reply = ReplyFrame.parse(output.data()).orElseThrow();
          tell(role, "answers: " + workload.meaning(reply.value()));
          onOutput.run();
        }
      }

      @Override
      void diskRequestSent(Role role, DiskRequest request) {
        super.diskRequestSent(role, request);
        if (request.operation().changesDisk()) {
          onOutput.run();
        }
      }

      @Override
      void milestone(Role role, Milestone milestone, HaltCause haltCause) {
        switch (milestone.kind()) {
          case LIVE -> tell(role, role == Role.BACKUP ? "takes over" : "continues alone");
          case HALTED -> tell(role, "halts");
          default -> {}
        }
      }

      @Override
      void turnEnded(Role role, SimMachine machine) {}

      @Override
      DiskDevice.Observer diskObserver(Role role) {
        return DiskDevice.Observer.NONE;
      }
    }
  }
}
