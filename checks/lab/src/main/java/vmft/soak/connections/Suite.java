package vmft.soak.connections;

import java.io.Closeable;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;
import vmft.cluster.HostGroup;
import vmft.demo.scenario.Demo;
import vmft.demo.scenario.FaultLoop;
import vmft.demo.scenario.Faults;
import vmft.demo.scenario.Proof;
import vmft.demo.scenario.Screen;
import vmft.soak.connections.Rules.Rule;
import vmft.soak.connections.Rules.Timing;

/**
 * Checks the {@link Rules} twice: while all is calm, and through takeovers. All targets run at the
 * same time, so that they wait out the silences together.
 */
public final class Suite implements FaultLoop.Clients, Closeable {
  /** Targets that boot or get heavy traffic at once. */
  private static final int BUSY_TARGETS = 2;

  /**
   * What to check.
   *
   * @param only a part of the claims of the wanted rules
   * @param outageSeconds one for each takeover
   */
  public record Plan(
      List<Target> machines,
      String only,
      Duration silence,
      List<Integer> outageSeconds,
      boolean quick) {
    public boolean hasRules() {
      return machines.stream().anyMatch(it -> !Rules.of(it, this).isEmpty());
    }
  }

  private final Plan plan;
  private final List<Target> targets;
  private final HostGroup hosts;
  private final Screen screen;
  private final Verdicts verdicts;
  private final Random random;
  private final Site site;
  private final List<Takeovers.Round> rounds = new ArrayList<>();
  private final long start = System.nanoTime();

  public Suite(Plan plan, HostGroup hosts, long seed, Screen screen)
      throws IOException, InterruptedException {
    site = new Site();
    this.plan = plan;
    this.hosts = hosts;
    this.screen = screen;
    targets = Stream.concat(Stream.of(Target.REFERENCE), plan.machines.stream()).toList();
    verdicts = new Verdicts(seed, screen);
    random = new Random(seed);
  }

  public void start(Servers servers) throws IOException, InterruptedException {
    servers.install(hosts.folder());
    // A busy host must not cause a takeover. A killed replica is noticed without the limit.
    hosts.startAll("--silence-limit=60000");
    inTurns("answers", target -> servers.start(target, hosts));
    hosts.awaitProtection();
  }

  public Faults faults() {
    return plan.outageSeconds.isEmpty()
        ? Faults.inTurn(this::runCalmly)
        : Faults.inTurn(this::runCalmly, this::runThroughTakeovers);
  }

  @Override
  public void audit(Proof proof) {
    verdicts.proof().checks().forEach(proof::add);
  }

  public String claim(Map<String, Object> figures) {
    figures.putAll(Map.of("rounds", rounds, "checkedBytes", verdicts.checkedBytes()));
    return "%d machines behave like a plain socket, also in %d takeovers each"
        .formatted(plan.machines.size(), rounds.size());
  }

  @Override
  public void close() throws IOException {
    site.close();
  }

  private void runCalmly() throws IOException, InterruptedException {
    Phase phase = new Phase(Duration.ZERO);
    try (Tasks lasting = startLasting(phase)) {
      inTurns(
          "has had its calm traffic",
          target -> {
            try (Tasks brief = new Tasks()) {
              for (Rule rule : rules(target, Timing.BRIEF, Timing.CALM)) {
                brief.start(() -> verdicts.check(rule, target, phase, 0));
              }
              brief.await();
            }
            checkCrowds(target, phase);
          });
      phase.end();
      lasting.await();
    }
    report("the calm phase is over");
  }

  /** One target at a time, because a crowd costs a gateway 12,000 open files. */
  private synchronized void checkCrowds(Target target, Phase phase) throws InterruptedException {
    for (Rule rule : rules(target, Timing.CROWD)) {
      verdicts.check(rule, target, phase, 0);
    }
  }

  private void runThroughTakeovers() throws IOException, InterruptedException {
    Phase phase = new Phase(Duration.ofSeconds(Collections.max(plan.outageSeconds)));
    Takeovers takeovers = new Takeovers(hosts, phase, random);
    try (Tasks clients = startLasting(phase)) {
      for (Target target : targets) {
        for (Rule rule : rules(target, Timing.BRIEF)) {
          clients.start(() -> checkInEachOutage(rule, target, phase));
        }
      }
      for (int seconds : plan.outageSeconds) {
        Takeovers.Round round = takeovers.takeOver(seconds);
        rounds.add(round);
        report(
            "takeover %d: an outage of %d ms, then streams paused for up to %d ms"
                .formatted(
                    rounds.size(),
                    round.outageMillis(),
                    round.pauseMillis().values().stream().reduce(0L, Math::max)));
      }
      phase.awaitProgress();
      phase.end();
      clients.await();
    }
    report("the phase with takeovers is over");
  }

  private void checkInEachOutage(Rule rule, Target target, Phase phase)
      throws InterruptedException {
    for (int outage = phase.awaitOutageAfter(0);
        outage > 0;
        outage = phase.awaitOutageAfter(outage)) {
      verdicts.check(rule, target, phase, outage);
    }
  }

  private Tasks startLasting(Phase phase) {
    Tasks tasks = new Tasks();
    for (Target target : targets) {
      for (Rule rule : rules(target, Timing.LASTING)) {
        tasks.start(() -> verdicts.check(rule, target, phase, 0));
      }
    }
    return tasks;
  }

  private List<Rule> rules(Target target, Timing... timings) {
    return Rules.of(target, plan).stream()
        .filter(it -> List.of(timings).contains(it.timing()))
        .toList();
  }

  private interface Turn {
    void take(Target target) throws IOException, InterruptedException;
  }

  private void inTurns(String outcome, Turn turn) throws IOException, InterruptedException {
    try (Tasks turns = new Tasks(BUSY_TARGETS)) {
      for (Target target : targets) {
        turns.start(() -> {
          turn.take(target);
          report(target.name() + " " + outcome);
        });
      }
      turns.await();
    }
  }

  private void report(String step) {
    screen.progress("%4.0f s  %s", Demo.secondsSince(start), step);
  }
}
