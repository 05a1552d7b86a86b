package vmft.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.databind.JsonNode;
import vmft.core.FreePorts;
import vmft.json.Json;
import vmft.testing.Wait;

/** A release writes the folders of a computer or of three hosts, and this one continues there. */
@Tag("end-to-end")
class ReleasedFoldersTest {
  private static final List<String> HOSTS = List.of("a", "b", "c");

  /** What {@code status --json} has for each replica of a protected, durable machine. */
  private static final String STATUS_FIELDS =
      """
      address atMicros changedMicros console health.level machine partner process protect
      reach.connected reach.store.stage status.count status.cpuShare status.digestsCompared
      status.diskRequests status.entries status.generation status.heldOutputs status.holdNanos
      status.isProtected status.lagInstructions status.lagNanos status.logBytes status.machine
      status.maxSilenceNanos status.protectionOff status.reason status.silenceLimitNanos
      status.state status.unacknowledgedBytes supervised
      """;

  @TempDir private Path folder;
  private final List<Computer> computers = new ArrayList<>();
  private final Map<Computer, Computer.Command> services = new HashMap<>();
  private String hostOptions = "";

  /** The releases before the last one that have detached machines. */
  static Set<Release> earlier() {
    Set<Release> releases = EnumSet.range(Release.V8AE2B1E2, Release.LAST);
    releases.remove(Release.LAST);
    return releases;
  }

  @AfterEach
  void powerOff() {
    Computer.powerOff(computers);
  }

  @Test
  void volumeOnOneComputerOpensWithUpAndRun() throws Exception {
    openVolume(Release.LAST);
  }

  @ParameterizedTest
  @MethodSource("earlier")
  @Tag("campaign")
  void volumeOfAnEarlierReleaseOpensWithUpAndRun(Release release) throws Exception {
    openVolume(release);
  }

  private void openVolume(Release release) throws Exception {
    release.build();
    // Commands find the replicas of all processes of this user by the name of their machine.
    String name = "notes" + ProcessHandle.current().pid();
    String service = name + " --package busybox --memory 192";
    // An old guest starts its service again before it takes the next release.
    String script =
        "case $(cat /data/notes) in *$0*) ;; *) echo $0 >>/data/notes ;; esac; echo notes: $(cat /data/notes); exec sleep 1000";
    Computer computer = new Computer(folder);
    computers.add(computer);

    computer.install(release);
    Computer.Command up =
        computer.start("up " + service + " --volume /data:32M -- sh -c", script, "old");
    up.awaitOutput("notes: old");
    computer.run(0, "stop " + name);
    up.awaitExit(0);

    computer.upgrade();
    computer.run(2, "up " + service + " --volume /data:16M -- true");
    up = computer.start("up " + service + " -- sh -c", script, "new");
    up.awaitOutput("notes: old new");
    Computer.Command exec =
        computer.start("exec " + name + " -- sh -c", "tee -a /data/notes; exit 7");
    assertThat(exec.type("typed").endInput().awaitExit(7)).isEqualTo("typed\n");
    computer.run(2, "run " + service + " -- true");
    computer.run(0, "stop " + name);
    up.awaitExit(0);

    assertThat(computer.run(3, "run " + service + " -- sh -c", "echo $(cat /data/notes); exit 3"))
        .contains("old new typed");
    Path volume = folder.resolve("data/vmft/local/machine-" + name + "/volume.img");
    computer.run(2, "remove " + name);
    assertThat(volume).hasSize(32 << 20);
    computer.run(0, "remove " + name + " --discard");
    assertThat(volume).doesNotExist();
  }

  @Test
  void hostsContinueStoppedAndDurableMachines() throws Exception {
    continueMachines(Release.LAST);
  }

  @ParameterizedTest
  @MethodSource("earlier")
  @Tag("campaign")
  void hostsContinueTheMachinesOfAnEarlierRelease(Release release) throws Exception {
    continueMachines(release);
  }

  /** The guest {@code echo} numbers its lines, which shows whether it has kept its memory. */
  private void continueMachines(Release release) throws Exception {
    Path image = randomImage();
    hostOptions = release == Release.LAST ? " --no-standby" : "";
    createHosts(release);
    Computer a = computers.get(0);
    Computer c = computers.get(2);

    computers.forEach(host -> host.install(release));
    startHosts();
    String up = "up echo --memory 16 --detach --name ";
    a.run(0, up + "saved --volume /data:8M --volume-from", image.toString());
    typeLine(a, "saved", 1);
    a.run(0, "stop saved");
    a.run(0, up + "stored --durable");
    typeLine(a, "stored", 1);
    a.run(0, "stop stored");
    // A release with another BOARD cannot replay this machine's log; see
    // docs/reference/DURABILITY.md.
    a.run(0, up + "running --durable");
    typeLine(a, "running", 1);
    Computer.powerOff(computers);

    computers.forEach(Computer::upgrade);
    startHosts();
    c.run(0, "up running --detach");
    typeLine(c, "running", 2);
    assertThat(fieldsOf(status(a, "running"), "")).contains(STATUS_FIELDS.split("\\s+"));
    c.run(0, "stop running");

    a.run(0, "replay stored");
    c.run(0, "start stored");
    typeLine(c, "stored", 2);
    c.run(0, "stop stored");

    a.run(0, "host drain");
    assertThat(c.run(0, "status").lines().filter(it -> it.contains("It has 2 copies")))
        .hasSize(3)
        .noneMatch(it -> it.matches(".* (on|and) a\\b.*"));
    c.run(0, "start stored");
    typeLine(c, "stored", 3);

    c.run(2, "up saved --memory 32 --detach");
    c.run(2, "remove saved");
    c.run(0, "start saved");
    typeLine(c, "saved", 2);
    assertVolume(c, "saved", image);
  }

  @Test
  void hostsOfTheLastReleaseAreUpgradedWhileMachinesRun() throws Exception {
    createHosts(Release.LAST);
    computers.forEach(host -> host.install(Release.LAST));
    startHosts();
    Computer a = computers.get(0);
    String up = "up echo --memory 16 --detach --name ";
    a.run(0, up + "stopped --volume /data:8M");
    typeLine(a, "stopped", 1);
    a.run(0, "stop stopped");
    a.run(0, up + "running --volume /data:8M");
    a.run(0, up + "durable --durable");

    upgradeOneByOne(Computer::upgrade, List.of("running", "durable"));

    a.run(0, "start stopped");
    typeLine(a, "stopped", 2);
  }

  @Test
  @Tag("campaign")
  void hostRefusesToJoinHostsBeforeTheLastRelease() throws Exception {
    Release release = Release.V06E0D366;
    createHosts(release);
    computers.forEach(host -> host.install(release));
    startHosts();
    Computer a = computers.getFirst();
    Computer.powerOff(List.of(a));

    a.upgrade();

    startHost(a)
        .awaitMessage("b runs release " + release.version)
        .awaitMessage("upgrade all hosts to 1.3 first")
        .awaitExit(2);
  }

  /** Follows docs/reference/UPGRADE.md. The machines keep their memory. */
  private void upgradeOneByOne(Consumer<Computer> install, List<String> machines) throws Exception {
    int line = 1;
    for (String machine : machines) {
      typeLine(computers.get(0), machine, line);
    }
    for (Computer host : computers) {
      install.accept(host);
      host.run(0, "host drain");
      Process service = services.get(host).process();
      service.destroy();
      service.waitFor();
      startHost(host).awaitOutput("\"READY\"");
      line++;
      for (String machine : machines) {
        host.awaitProtected(machine, "PRIMARY");
        typeLine(host, machine, line);
      }
    }
  }

  @Test
  @Tag("campaign")
  void laterReleaseTakesOverADurableMachineWithItsVolume() throws Exception {
    Path image = randomImage();
    createHosts(Release.LAST);
    startHosts();
    Computer a = computers.get(0);
    a.run(0, "up echo --memory 16 --detach --durable --volume /data:8M --volume-from " + image);

    upgradeOneByOne(Computer::installLaterRelease, List.of("echo"));

    Computer.powerOff(computers);
    startHosts();
    a.run(0, "up echo --detach");
    typeLine(a, "echo", 5);
    assertVolume(a, "echo", image);
  }

  private Path randomImage() throws IOException {
    byte[] content = new byte[8 << 20];
    new Random(7).nextBytes(content);
    return Files.write(folder.resolve("content.img"), content);
  }

  private void assertVolume(Computer host, String machine, Path image) throws Exception {
    Path copy = folder.resolve("copy.img");
    host.run(0, "disk copy " + machine, copy.toString());
    assertThat(Files.mismatch(copy, image)).as("first difference of the volume").isEqualTo(-1);
  }

  private void createHosts(Release release) throws IOException, InterruptedException {
    release.build();
    try (Computer admin = new Computer(folder)) {
      admin.install(release);
      admin.run(
          0,
          "certs",
          HOSTS.stream()
              .map(host -> host + "=127.0.0.1:" + FreePorts.next())
              .toArray(String[]::new));
    }
    for (String host : HOSTS) {
      computers.add(new Computer(folder.resolve(host), folder.resolve("vmft-certs/" + host)));
    }
  }

  private void startHosts() throws IOException, InterruptedException {
    for (Computer host : computers) {
      startHost(host);
    }
    for (Computer.Command service : services.values()) {
      service.awaitOutput("\"READY\"");
    }
  }

  private Computer.Command startHost(Computer host) throws IOException {
    services.put(host, host.start("host --json " + Wait.SILENCE_OPTION + hostOptions));
    return services.get(host);
  }

  private static void typeLine(Computer host, String machine, int expectedNumber)
      throws IOException, InterruptedException {
    Computer.Command console = host.start("console " + machine);
    if (expectedNumber == 1) {
      console.awaitOutput("echo: type"); // the guest resets its UART before that
    }
    console.type("line").awaitOutput(expectedNumber + ": line");
    console.process().destroy();
  }

  private static JsonNode status(Computer host, String machine)
      throws IOException, InterruptedException {
    return Json.read(host.run(0, "status --json " + machine), JsonNode.class).orElseThrow();
  }

  private static Set<String> fieldsOf(JsonNode node, String prefix) {
    Set<String> fields = new TreeSet<>();
    if (node.isArray()) {
      node.forEach(element -> fields.addAll(fieldsOf(element, prefix)));
    }
    for (Map.Entry<String, JsonNode> field : node.properties()) {
      fields.add(prefix + field.getKey());
      fields.addAll(fieldsOf(field.getValue(), prefix + field.getKey() + "."));
    }
    return fields;
  }
}
