package vmft.service.guest;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import vmft.service.Application;
import vmft.service.Processor;
import vmft.service.Service;
import vmft.service.compose.ComposeFile;
import vmft.service.image.Image;

/**
 * Runs the decisions of the guest's supervisor on this host, with the plan of a Compose file.
 * {@code src/test/c/decisions.c} explains the scripts.
 */
@Tag("slow")
final class SupervisorTest {
  private static final String SOURCES = "../../guest-images/runtime/programs/";
  private static final String COMPILER =
      "cc -Wall -Wextra -Werror -fsanitize=undefined -fsanitize-undefined-trap-on-error";

  @TempDir static Path built;
  @TempDir Path folder;

  @BeforeAll
  static void compile() throws Exception {
    for (String name : List.of("decisions", "updates")) {
      List<String> line = new ArrayList<>(List.of(COMPILER.split(" ")));
      line.addAll(List.of("-I" + SOURCES, "-o", program(name), "src/test/c/" + name + ".c"));
      List.of("decide", "describe", "health", "plan", "text", "thrashing", "update")
          .forEach(it -> line.add(SOURCES + it + ".c"));
      assertThat(output(new ProcessBuilder(line))).isEmpty();
    }
  }

  private static String program(String name) {
    return built.resolve(name).toString();
  }

  private static String output(ProcessBuilder command) throws Exception {
    Process process = command.redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertThat(process.waitFor()).as(output).isZero();
    return output;
  }

  /** Feeds the events of the script, and expects exactly its actions. */
  private void play(String services, String script, String... options) throws Exception {
    Files.writeString(folder.resolve("plan"), plan(services));
    Path events =
        Files.write(
            folder.resolve("events"), script.lines().filter(it -> !it.contains("->")).toList());
    List<String> line = new ArrayList<>(List.of(program("decisions"), "plan"));
    line.addAll(List.of(options));
    ProcessBuilder decisions =
        new ProcessBuilder(line).directory(folder.toFile()).redirectInput(events.toFile());

    assertThat(output(decisions).replace(" \n", "\n")).isEqualTo(script);
  }

  /** Writes a plan for the event "wish". */
  private void wish(int version, String services) throws IOException {
    Files.writeString(
        folder.resolve("v" + version), Plan.word("version", version) + plan(services));
  }

  /** The digest of each service is its image. */
  private String plan(String services) throws IOException {
    Path compose =
        Files.writeString(folder.resolve("compose.yaml"), "services:\n" + services.indent(2));
    Application application = ComposeFile.read(compose, Map.of(), line -> {});
    Image image =
        new Image("digest", Processor.RISCV64, List.of(), Image.Config.withEnvironment(List.of()));
    Map<String, Image> images =
        application.services().stream().collect(Collectors.toMap(Service::name, it -> image));
    Plan plan = new Plan(application, images, Processor.RISCV64);
    return application.services().stream()
        .map(it -> plan.words(it) + Plan.word("digest", Plan.sourceOf(it.source())))
        .collect(Collectors.joining());
  }

  @Test
  void servicesStartAfterTheirDependencies() throws Exception {
    play(
        """
        db: {image: ./a, healthcheck: {test: ready, interval: 2s}}
        job: {image: ./a, depends_on: {db: {condition: service_healthy}}}
        web: {image: ./a, depends_on: {job: {condition: service_completed_successfully}}, post_start: [{command: a}]}
        """,
        """
        0 -> prepare
        0 prepared db
        0 -> launch db
        0 prepared job
        0 prepared web
        1 launched db
        1 report
        1 -> db starting
        1 -> job waiting for db to be healthy
        1 -> web waiting for job to be completed
        3 -> check db
        4 checked db 0
        4 -> say db is healthy
        4 -> launch job
        4 launched job
        5 ended job 0
        5 -> say job exited with 0
        5 -> launch web
        5 launched web
        5 -> post-start web
        5 report
        5 -> db healthy
        5 -> job completed
        5 -> web running
        """);
  }

  @Test
  void idleServiceNeedsNoTimer() throws Exception {
    play(
        """
        web: {image: ./a}
        """,
        """
        0 -> prepare
        0 prepared web
        0 -> launch web
        0 launched web
        0 report
        0 -> web running
        0 -> sleeps
        """);
  }

  @Test
  void failedDependencyEndsOnlyThoseThatRequireIt() throws Exception {
    play(
        """
        job: {image: ./a}
        lax: {image: ./a, depends_on: {job: {condition: service_completed_successfully, required: false}}}
        web: {image: ./a, depends_on: {job: {condition: service_completed_successfully}}}
        """,
        """
        0 -> prepare
        0 prepared job
        0 -> launch job
        0 prepared lax
        0 prepared web
        1 ended job 3
        1 -> say job exited with 3
        1 -> launch lax
        1 -> say web cannot start: it waits for job to be completed, but that has ended
        2 ended lax 0
        2 -> say lax exited with 0
        2 -> power-off 3
        """,
        "once");
  }

  @Test
  void pauseDoublesUntilTheServiceHasRunForAWhile() throws Exception {
    play(
        """
        web: {image: ./a, restart: always}
        """,
        """
        0 -> prepare
        0 prepared web
        0 -> launch web
        0 launched web
        0 ended web 1
        0 -> say web exited with 1; restarting it in 1 s
        1 -> launch web
        1 ended web 1
        1 -> say web exited with 1; restarting it in 2 s
        3 -> launch web
        3 ended web 1
        3 -> say web exited with 1; restarting it in 4 s
        7 -> launch web
        7 ended web 1
        7 -> say web exited with 1; restarting it in 8 s
        15 -> launch web
        15 ended web 1
        15 -> say web exited with 1; restarting it in 16 s
        31 -> launch web
        31 ended web 1
        31 -> say web exited with 1; restarting it in 30 s
        61 -> launch web
        61 launched web
        71 ended web 0
        71 -> say web exited with 0; restarting it in 1 s
        """);
  }

  @Test
  void reportNamesTheMemoryThatRanOutUntilTheLastRestart() throws Exception {
    play(
        """
        web: {image: ./a, restart: "on-failure:1"}
        """,
        """
        0 -> prepare
        0 prepared web
        0 -> launch web
        0 launched web
        1 ended web 137 machine
        1 -> say web ran out of memory; give the machine more with --memory; restarting it in 1 s
        2 -> launch web
        2 launched web
        2 report
        2 -> web running restart 1, after it ran out of memory; give the machine more with --memory
        2 -> #restarts web 1
        2 -> sleeps
        3 ended web 137 limit
        3 -> say web ran out of memory; raise its limit in the Compose file
        3 report
        3 -> web failed it ran out of memory; raise its limit in the Compose file
        3 -> #restarts web 1
        3 -> sleeps
        """);
  }

  @Test
  void failuresCountAfterTheFirstSuccessAndALateCheckFails() throws Exception {
    play(
        """
        web: {image: ./a, labels: [autoheal=false], healthcheck: {test: a, interval: 1s, timeout: 1s, retries: 2}}
        """,
        """
        0 -> prepare
        0 prepared web
        0 -> launch web
        0 launched web
        1 -> check web
        1 checked web 1
        2 -> check web
        2 checked web 1
        3 -> check web
        3 checked web 0
        3 -> say web is healthy
        4 -> check web
        4 checked web 1
        5 -> check web
        15 -> signal-check web 15
        16 -> signal-check web 9
        16 checked web 0
        16 -> say web is unhealthy: its health check has failed 2 times; the last one timed out
        17 -> check web
        17 checked web 0
        17 -> say web is healthy
        """);
  }

  @Test
  void serviceThatHangsIsKilledAndRestarted() throws Exception {
    play(
        """
        web: {image: ./a, stop_grace_period: 5s, healthcheck: {test: a, interval: 1s, retries: 1}}
        """,
        """
        0 -> prepare
        0 prepared web
        0 -> launch web
        0 launched web
        1 -> check web
        1 checked web 0
        1 -> say web is healthy
        2 -> check web
        2 checked web 1
        2 -> say web is unhealthy: its health check has failed 1 times; stopping it
        2 -> signal web 15
        7 -> say web has not ended 5 s after SIGTERM; killing it
        7 -> signal web 9
        7 ended web 137
        7 -> say web was unhealthy; restarting it in 1 s
        8 -> launch web
        8 launched web
        8 report
        8 -> web starting restart 1, after it was unhealthy
        8 -> #restarts web 1
        """);
  }

  @Test
  void serviceThatWasNeverHealthyIsRestartedOnlyOnRequest() throws Exception {
    play(
        """
        asked: {image: ./a, labels: {autoheal: "true"}, healthcheck: {test: a, interval: 1s, retries: 1}}
        plain: {image: ./a, healthcheck: {test: a, interval: 1s, retries: 1}}
        swarm: {image: ./a, deploy: {restart_policy: {condition: any}}, healthcheck: {test: a, interval: 1s, retries: 1}}
        """,
        """
        0 -> prepare
        0 prepared asked
        0 -> launch asked
        0 prepared plain
        0 -> launch plain
        0 prepared swarm
        0 -> launch swarm
        0 launched asked
        0 launched plain
        0 launched swarm
        1 -> check asked
        1 -> check plain
        1 -> check swarm
        11 checked asked 1
        11 -> say asked is unhealthy: its health check has failed 1 times; stopping it
        11 -> signal asked 15
        11 checked plain 1
        11 -> say plain is unhealthy: its health check has failed 1 times
        11 checked swarm 1
        11 -> say swarm is unhealthy: its health check has failed 1 times; stopping it
        11 -> signal swarm 15
        """);
  }

  @Test
  void restartStopsInTheOppositeOrderAndStartsAsABootDoes() throws Exception {
    play(
        """
        db: {image: ./a, restart: "no"}
        web: {image: ./a, depends_on: [db]}
        """,
        """
        0 -> prepare
        0 prepared db
        0 -> launch db
        0 prepared web
        0 launched db
        0 -> launch web
        0 launched web
        5 restart db
        5 -> say db restarts, as an operator has asked
        5 restart web
        5 -> say web restarts, as an operator has asked
        5 time
        5 -> signal web 15
        6 ended web 143
        6 -> signal db 15
        6 report
        6 -> db waiting for its container to stop
        6 -> web waiting for db to be started
        7 ended db 0
        7 -> launch db
        8 launched db
        8 -> launch web
        8 launched web
        8 report
        8 -> db running
        8 -> web running
        8 -> sleeps
        """);
  }

  @Test
  void stopDuringARestartKeepsBothDeadlinesAndStartsNothing() throws Exception {
    play(
        """
        db: {image: ./a, stop_grace_period: 2s}
        web: {image: ./a, depends_on: [db]}
        """,
        """
        0 -> prepare
        0 prepared db
        0 -> launch db
        0 prepared web
        0 launched db
        0 -> launch web
        0 launched web
        5 restart db
        5 -> say db restarts, as an operator has asked
        5 time
        5 -> signal db 15
        6 stop
        6 -> signal web 15
        7 -> say db has not ended 2 s after SIGTERM; killing it
        7 -> signal db 9
        7 ended db 137
        7 -> say db exited with 137
        7 report
        7 -> db stopped
        7 -> web running
        8 ended web 0
        8 -> say web exited with 0
        8 -> power-off
        """);
  }

  @Test
  void checkOfAnEarlierContainerDoesNotCount() throws Exception {
    play(
        """
        web: {image: ./a, healthcheck: {test: a, interval: 1s}}
        """,
        """
        0 -> prepare
        0 prepared web
        0 -> launch web
        0 launched web
        1 -> check web
        1 ended web 1
        1 -> say web exited with 1; restarting it in 1 s
        2 -> launch web
        2 launched web
        2 checked web 0
        2 report
        2 -> web starting restart 1, after it exited with 1
        2 -> #restarts web 1
        """);
  }

  @Test
  void servicesStopInTheOppositeOrderEvenIfOneHangs() throws Exception {
    play(
        """
        db: {image: ./a, restart: always, stop_signal: SIGRTMIN+3}
        web: {image: ./a, depends_on: [db], stop_grace_period: 5s, pre_stop: [{command: a}]}
        """,
        """
        0 -> prepare
        0 prepared db
        0 -> launch db
        0 prepared web
        1 launched db
        1 -> launch web
        1 launched web
        2 stop
        2 -> pre-stop web
        3 stop
        4 pre-stop-ended web
        4 -> signal web 15
        9 -> say web has not ended 5 s after SIGTERM; killing it
        9 -> signal web 9
        19 -> say web does not end
        19 -> signal db 37
        20 ended db 1
        20 -> say db exited with 1
        20 -> power-off
        """);
  }

  @Test
  void containerThatIsStillStartingGetsItsSignalLater() throws Exception {
    play(
        """
        web: {image: ./a, stop_signal: winch}
        """,
        """
        0 -> prepare
        0 prepared web
        0 -> launch web
        1 stop
        2 launched web
        2 -> signal web 28
        """);
  }

  @Test
  void failedPreparationIsRepeatedAndToldOnce() throws Exception {
    play(
        """
        web: {image: ./a}
        """,
        """
        0 -> prepare
        1 prepared web no room
        1 -> say web cannot start: no room
        3 -> prepare
        4 prepared web no room
        4 report
        4 -> web restarting it cannot start: no room
        6 -> prepare
        7 prepared web
        7 -> launch web
        """);
  }

  @Test
  void failedPreparationEndsARun() throws Exception {
    play(
        """
        web: {image: ./a}
        """,
        """
        0 -> prepare
        1 prepared web no user
        1 -> say web cannot start: no user
        1 -> power-off 1
        """,
        "once");
  }

  /** A stall has the available memory in percent, and the major faults so far. */
  @Test
  void memoryIsExhaustedOnlyIfItIsScarceAndProgramsAreReadAgainAndAgain() throws Exception {
    play(
        """
        web: {image: ./a}
        """,
        """
        0 -> prepare
        1 stall 50 100
        2 stall 50 200
        3 stall 50 300
        4 stall 2 300
        5 stall 2 301
        6 stall 2 302
        20 stall 2 400
        30 stall 2 500
        40 stall 2 600
        41 stall 2 700
        42 stall 2 800
        42 -> exhausted
        43 stall 2 900
        """);
  }

  /** {@code src/test/c/updates.c} has the faults, and what must hold. */
  @Test
  void everyUpdateEndsWithWholeVersions() throws Exception {
    assertThat(output(new ProcessBuilder(program("updates"), "0", "20000")))
        .isEqualTo("20000 seeds passed\n");
  }

  @Test
  void newContainerThatStartsFirstServesOnceItIsHealthy() throws Exception {
    String services =
        """
        db: {image: ./a}
        web: {image: ./%s, healthcheck: {test: ready, interval: 2s}, deploy: {update_config: {order: start-first}}}
        """;
    wish(1, services.formatted("b"));
    play(
        services.formatted("a"),
        """
        0 -> prepare
        0 prepared db
        0 -> launch db
        0 prepared web
        0 -> launch web
        0 launched db
        0 launched web
        1 wish v1
        1 -> prepare
        1 prepared web+
        1 -> launch web+
        1 launched web+
        1 report
        1 -> db running
        1 -> web starting the old container serves, and a new one is on trial beside it
        1 -> #version 1
        1 -> #update runs web
        2 -> check web
        3 -> check web+
        3 checked web+ 0
        3 -> say web+ is healthy
        3 -> probe web+
        3 probed web+ 0
        3 -> say web+ has its new version
        3 -> accept web+
        3 step-ended
        3 -> pre-stop web
        3 -> works
        3 step-ended
        3 report
        3 -> db running
        3 -> web healthy the old container keeps its connections until it stops
        3 -> #version 1
        3 -> #update runs
        4 pre-stop-ended web
        4 -> signal web 15
        4 ended web 0
        4 -> remove web
        4 step-ended
        4 -> tidy
        """);
  }

  @Test
  void jobThatFailsLateWithdrawsTheReleaseOfAServiceThatWaitsForIt() throws Exception {
    String services =
        """
        job: {image: ./%s, restart: "no"}
        web: {image: ./%1$s, depends_on: {job: {condition: service_completed_successfully}}}
        """;
    wish(1, services.formatted("b"));
    Files.writeString(
        folder.resolve("v1"), Plan.word("withdraws", true), StandardOpenOption.APPEND);
    play(
        services.formatted("a"),
        """
        0 -> prepare
        0 prepared job
        0 -> launch job
        0 prepared web
        0 ended job 0
        0 -> say job exited with 0
        0 -> launch web
        0 launched web
        1 wish v1
        1 -> remove job
        1 step-ended
        1 -> prepare
        1 prepared job
        1 -> launch job
        1 launched job
        1 -> probe job
        11 probed job 0
        11 -> say job has its new version
        11 -> accept job
        11 step-ended
        13 ended job 1
        13 -> say job exited with 1
        13 -> fail job 1
        13 step-ended
        13 report
        13 -> job failed it exited with 1
        13 -> web running
        13 -> #version 1
        13 -> #update failed the new version of web waits for job to be completed, but that exited with 1
        13 -> sleeps
        """);
  }
}
