package vmft.soak;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;
import vmft.cluster.Await;
import vmft.cluster.HostGroup;
import vmft.cluster.Lab;
import vmft.cluster.Programs;
import vmft.core.Failure;
import vmft.core.Subprocess;
import vmft.core.VmftException;
import vmft.demo.scenario.FaultLoop;
import vmft.demo.scenario.Faults;
import vmft.demo.scenario.Preset;
import vmft.demo.scenario.Proof;

/** {@code vmft soak examples}: the commands of examples/README.md, word for word. */
@Command(
    name = "examples",
    description = {
      "Take applications of examples/README.md through a takeover, a stop and a blackout. Their"
          + " clients store a note before each, and must find all notes afterwards.",
      "Run it as root, in a clone. It starts a lab, unless it runs in one.",
      ""
    })
public final class SoakExamplesCommand extends Preset {
  /** The example whose service confirms a message before it saves it. */
  private static final String WITHOUT_SYNC = "mosquitto";

  @Parameters(
      paramLabel = "NAME",
      arity = "1..*",
      description = "The machines, which run side by side, such as mosquitto.")
  private List<String> names;

  /** The arguments of each machine's {@code up}. */
  private final Map<String, List<String>> commands = new LinkedHashMap<>();

  /** The commands before each machine's {@code up}. They may need a mirror. */
  private final Map<String, List<String>> preparations = new LinkedHashMap<>();

  private final List<String> notes = new ArrayList<>();
  private final Proof audits = new Proof();
  private Path client;

  @Override
  protected void checkOptions() {
    Path file = HOME.resolve("examples/README.md");
    List<String> manual;
    try {
      manual = Files.readString(file).replace("\\\n", "").lines().toList();
    } catch (IOException e) {
      throw new VmftException(
          Failure.MISSING, "cannot read " + file + "; run this from a clone of vmft", e);
    }
    List<String> steps = new ArrayList<>();
    for (String line : manual) {
      if (line.startsWith("    ./vmft up ")) {
        List<String> words = List.of(line.strip().split(" +"));
        commands.put(words.get(2), words.subList(1, words.size()));
        preparations.put(words.get(2), List.copyOf(steps));
      } else if (line.startsWith("    ")) {
        steps.add(line);
      } else if (line.startsWith("#")) {
        steps.clear();
      }
    }
    for (String name : names) {
      if (!commands.containsKey(name)) {
        throw VmftException.badInput(
            "there is no example '%s'; expected one of %s",
            name, String.join(", ", commands.keySet()));
      }
    }
  }

  @Override
  protected void buildGuests() throws IOException, InterruptedException {
    for (String name : names) {
      if (!Lab.isPresent()) {
        for (String line : preparations.get(name)) {
          Programs.output(new ProcessBuilder("sh", "-c", line).directory(HOME.toFile()));
        }
      }
      List<String> up = commands.get(name);
      installPackages(
          IntStream.range(1, up.size())
              .filter(at -> up.get(at - 1).equals("--package"))
              .mapToObj(at -> "--package=" + up.get(at))
              .toList());
    }
  }

  @Override
  protected HostGroup.Site site() {
    return HostGroup.Site.LAB_WITH_DISKS;
  }

  @Override
  protected FaultLoop.Clients start() throws IOException, InterruptedException {
    client = folder.resolve("example-client.sh");
    Files.writeString(client, Programs.source(getClass(), "example-client.sh"));
    hosts.use(withOwnCache());
    hosts.startAll();
    for (String name : names) {
      screen.line(Programs.output(hosts.command("a", commands.get(name)).directory(HOME.toFile())));
    }
    return proof -> audits.checks().forEach(proof::add);
  }

  @Override
  protected Faults faults() {
    return Faults.inTurn(this::takeover, this::stop, this::blackout);
  }

  @Override
  protected String claim(Proof proof) {
    return "the notes of " + String.join(", ", names) + " have survived";
  }

  private void takeover() throws IOException, InterruptedException {
    store("takeover");
    boolean allOnA =
        hosts.awaitProtectionOfAll().stream()
            .allMatch(it -> it.machine().holder().host().equals("a"));
    audits.check(allOnA, "the host that loses power runs every primary", "a");
    hosts.cutPower("a");
    audit("takeover");
    hosts.boot("a");
    hosts.process("a", "host").awaitReady(HostGroup.PATIENCE);
  }

  private void stop() throws IOException, InterruptedException {
    store("stop");
    hosts.awaitProtection();
    for (String name : names) {
      screen.line(hosts.type("b", "stop", name));
      screen.line(hosts.type("b", "start", name));
    }
    audit("stop");
  }

  private void blackout() throws IOException, InterruptedException {
    hosts.awaitProtection();
    store("blackout");
    hosts.cutPower();
    hosts.bootAll();
    audit("blackout");
    hosts.awaitProtection();
  }

  private void store(String event) throws InterruptedException {
    notes.add("before-" + event);
    for (String name : names) {
      ask(name, "before-" + event, "");
    }
  }

  private void audit(String event) throws InterruptedException {
    long start = System.nanoTime();
    for (String name : names) {
      boolean mayLoseLast = name.equals(WITHOUT_SYNC) && event.equals("blackout");
      List<String> promised = notes.subList(0, notes.size() - (mayLoseLast ? 1 : 0));
      List<String> found = notes.stream().filter(ask(name, "", notes.get(0))::contains).toList();
      screen.progress("%s answers %.0f s after the %s", name, secondsSince(start), event);
      audits.check(
          found.containsAll(promised),
          "%s has its notes after the %s".formatted(name, event),
          String.join(", ", found));
    }
  }

  /**
   * Repeats the client until its output has the expected text.
   *
   * @param note to store; empty to list all
   */
  private String ask(String name, String note, String expected) throws InterruptedException {
    return Await.success(
        () -> {
          Subprocess.Outcome answer =
              Programs.attempt("timeout", "4m", "bash", client.toString(), name, "b", note);
          if (answer.exitCode() != 0 || !answer.text().contains(expected)) {
            TimeUnit.SECONDS.sleep(1); // each attempt takes a core from the guests
            throw new IOException(answer.lastLine());
          }
          return answer.text();
        },
        HostGroup.PATIENCE,
        name + (note.isEmpty() ? " did not list its notes" : " did not store a note"));
  }
}
