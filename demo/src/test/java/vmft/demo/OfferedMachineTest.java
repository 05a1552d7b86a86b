package vmft.demo;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import vmft.channel.HostAndPort;
import vmft.cli.JavaCommand;
import vmft.cluster.Cluster;
import vmft.cluster.ConsoleProcess;
import vmft.setup.Guests;
import vmft.testing.Wait;

/** New backups that know only what the live replica prints, and lack the files of its guest. */
@Tag("end-to-end")
class OfferedMachineTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final Pattern ADVICE = Pattern.compile("\\./vmft (backup --join .*)");
  private static final Pattern PROTECTED = Pattern.compile("PROTECTED: primary and backup");
  private static final List<String> FILES = List.of("kernel", "initrd", "disk");

  @TempDir private Path folder;

  private final List<HostAndPort> consoles =
      List.of(Cluster.freePort(), Cluster.freePort(), Cluster.freePort());

  @Test
  void machineMovesFromHostToHostAndRebootsOnEach() throws Exception {
    try (TestCluster services = new TestCluster(folder);
        UserCommand first = start(0, runCommand(services))) {
      List<String> join = awaitAdvice(first);
      for (String file : FILES) { // the live replica has them open
        Files.delete(folder.resolve(file));
      }
      join.set(join.indexOf("--tas") + 1, services.cluster().arbiterGroup());
      try (UserCommand second = start(1, join);
          ConsoleProcess console = console(services)) {
        awaitProtection(second);
        ask(console, "one", "monitor: line 1 is one");
        first.signal("KILL");
        List<String> joinAgain = awaitAdvice(second);
        assertThat(joinAgain).hasSize(3); // backup --join HOST:PORT
        ask(console, "two", "monitor: line 2 is two");
        ask(console, "reboot", "monitor: up");
        try (UserCommand third = start(2, joinAgain)) {
          awaitProtection(third);
          second.signal("KILL");
          awaitAdvice(third);
          ask(console, "three", "monitor: line 1 is three");
          ask(console, "reboot", "monitor: up");
          console.type("off");
          assertThat(third.await()).as(third.err()).isZero();
        }
      }
    }
  }

  private List<String> runCommand(TestCluster services) throws IOException {
    Path kernel = Guests.resolve("monitor").resolve("Image");
    Files.copy(kernel, folder.resolve("kernel"));
    byte[] content = new byte[100 << 10];
    new Random(1).nextBytes(content);
    Files.write(folder.resolve("initrd"), content);
    Files.write(folder.resolve("disk"), content);
    List<String> run = new ArrayList<>(List.of("run", "--listen", "127.0.0.1:0"));
    for (String file : FILES) {
      run.addAll(
          List.of("--" + file, folder.resolve(file) + (file.equals("disk") ? ",mode=cow" : "")));
    }
    run.addAll(List.of("--memory", "8", "--append", "some words"));
    run.addAll(List.of("--switch", services.cluster().switchAddress().toString()));
    return run;
  }

  /** Each replica has a cache of its own, as on a host of its own. */
  private UserCommand start(int replica, List<String> command) throws IOException {
    List<String> arguments = new ArrayList<>(command);
    arguments.addAll(List.of("--console-listen", consoles.get(replica).toString()));
    return UserCommand.start(
        folder,
        Map.of("XDG_CACHE_HOME", folder.resolve("host-" + replica).toString()),
        arguments.toArray(String[]::new));
  }

  /** Waits until a replica says how to protect its machine, and returns that command. */
  private static List<String> awaitAdvice(UserCommand live) throws InterruptedException {
    awaitLine(live, ADVICE);
    Matcher advice = ADVICE.matcher(live.err());
    assertThat(advice.find()).isTrue();
    return new ArrayList<>(List.of(advice.group(1).split(" ")));
  }

  private static void awaitProtection(UserCommand backup) throws InterruptedException {
    awaitLine(backup, PROTECTED);
  }

  private static void awaitLine(UserCommand replica, Pattern wanted) throws InterruptedException {
    Wait.until(
        () -> wanted + ", after " + replica.err(), () -> wanted.matcher(replica.err()).find());
  }

  private ConsoleProcess console(TestCluster services) throws IOException {
    String addresses = String.join(",", consoles.stream().map(HostAndPort::toString).toList());
    List<String> arguments = List.of("console", addresses, "--linger", "1");
    return services
        .cluster()
        .startTerminal(JavaCommand.of(List.of(), arguments), folder.resolve("console.log"));
  }

  private static void ask(ConsoleProcess console, String line, String answer)
      throws IOException, InterruptedException {
    long before = console.count();
    console.type(line);
    assertThat(console.await(before, answer::equals, TIMEOUT))
        .as("%s, after %s", answer, console.last())
        .isPresent();
  }
}
