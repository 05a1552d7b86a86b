package vmft.bench;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import vmft.cli.JavaCommand;
import vmft.setup.Guests;

/**
 * Runs the programs of {@code guest-images/linux/workloads/survey} natively and in an amd64
 * machine, and prints the ratios of their CPU times. A slow program gets its cause from the engine.
 * {@code -Dvmft.programs=NAME,NAME} selects some.
 */
@Tag("campaign")
class SurveyTest {
  private static final double SLOW = 8;
  private static final double TOO_SLOW = 15;
  private static final Pattern NATIVE_TIME = Pattern.compile("(\\w+): ([0-9.]+) \\+ ([0-9.]+) s");
  private static final Pattern CAUSE = Pattern.compile("(?:slow paths:|;) (\\d+) ms ([^;]+)");
  private static final String ALL = "in all";

  @Test
  void noProgramIsFarSlowerThanNatively() throws Exception {
    NativePackages packages = NativePackages.of(Guests.resolve("linux-survey-amd64"), "PROGRAMS");
    String workload = "survey " + System.getProperty("vmft.programs", "").replace(',', ' ');
    Transcript natively = Session.run("native", packages.command(List.of(workload.split(" "))));
    List<String> run = Guest.linux(packages.guest(), workload).arguments("run");
    Transcript machine = Session.run("vmft", JavaCommand.of(List.of("-Dvmft.slowPaths"), run));
    List<String> faults = new ArrayList<>();
    for (Transcript each : List.of(natively, machine)) {
      each.first(": failed: ").ifPresent(it -> faults.add(each.contender() + ": " + it.text()));
    }
    int measured = 0;
    for (Transcript.Line line : natively.lines()) {
      Matcher time = NATIVE_TIME.matcher(line.text());
      if (time.matches() && machine.first("end " + time.group(1) + " ").isPresent()) {
        String name = time.group(1);
        double seconds = Double.parseDouble(time.group(2)) + Double.parseDouble(time.group(3));
        double ratio = machine.lap(Guest.Phase.workload(name + " ")).cpuNanos() / 1e9 / seconds;
        String row =
            "%-12s %5.2f s %5.1f times  %s"
                .formatted(name, seconds, ratio, ratio > SLOW ? cause(machine, name) : "");
        System.out.println(row.strip());
        measured++;
        if (ratio > TOO_SLOW) {
          faults.add(row);
        }
      }
    }
    assertThat(faults).isEmpty();
    assertThat(measured).isPositive();
  }

  /** The slow path that has taken the largest share of a program's time. */
  private static String cause(Transcript machine, String name) {
    Map<String, Long> millis = new HashMap<>();
    machine.from("begin " + name + " ").lines().stream()
        .takeWhile(line -> !line.text().contains("end " + name + " "))
        .flatMap(line -> CAUSE.matcher(line.text()).results())
        .forEach(it -> millis.merge(it.group(2), Long.parseLong(it.group(1)), Long::sum));
    long all = Math.max(1, millis.getOrDefault(ALL, 0L));
    millis.remove(ALL);
    return millis.entrySet().stream()
        .max(Map.Entry.comparingByValue())
        .map(it -> "%d %% on %s".formatted(100 * it.getValue() / all, it.getKey()))
        .orElse("no slow path");
  }
}
