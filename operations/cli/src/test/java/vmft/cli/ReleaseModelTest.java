package vmft.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import vmft.cli.ReleaseModel.Service;
import vmft.core.VmftException;
import vmft.host.decisions.UpRequest;
import vmft.host.decisions.UpdatePlan;
import vmft.host.records.Blueprint;
import vmft.host.records.BootWish;
import vmft.host.records.Setting;
import vmft.mail.GuestReleases;
import vmft.mail.Releases;
import vmft.service.Amendment;
import vmft.service.Application;
import vmft.service.HealthCheck;
import vmft.service.Processor;
import vmft.service.guest.Draft;
import vmft.service.guest.Release;
import vmft.service.guest.Version;
import vmft.service.image.Image;
import vmft.service.image.Layer;

/**
 * Compares seeded sequences of commands with the {@link ReleaseModel}. They run on the real
 * amendments, plans and wishes, and on the runtime's history in C. A few lines stand for its
 * scripts.
 */
@Tag("slow")
final class ReleaseModelTest {
  private static final Path SOURCES = Path.of("../../guest-images/runtime/programs");
  private static final int STEPS = 30;
  private static final long PART_BYTES = 100 << 20;

  @TempDir private Path folder;

  @Test
  void commandsDoWhatTheModelSays() throws Exception {
    simulate("", "", 300);
  }

  @Test
  @Tag("campaign")
  void manyCommandsDoWhatTheModelSays() throws Exception {
    simulate("", "", 20_000);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '#',
      value = {
        "outcome == WORKED && !equal # outcome != FAILED && !equal",
        "i != last_worked(history, history->releases[good].digest) # true",
        "number == history->latest && number == history->current && # ",
        "if (wish && *wish && # if (false &&",
        "if (equal(wish, history->wish)) # if (false)"
      })
  void plantedBugIsFound(String right, String wrong) {
    assertThatThrownBy(() -> simulate(right, wrong == null ? "" : wrong, 300))
        .hasMessageContaining("seed ");
  }

  private void simulate(String right, String wrong, int seeds) throws Exception {
    String source = Files.readString(SOURCES.resolve("releases.c"));
    Path core = Files.writeString(folder.resolve("releases.c"), source.replace(right, wrong));
    String program = folder.resolve("histories").toString();
    Process compiler =
        new ProcessBuilder(
                "cc",
                "-I" + SOURCES,
                "-o",
                program,
                "src/test/c/histories.c",
                core.toString(),
                SOURCES + "/text.c")
            .inheritIO()
            .start();
    assertThat(compiler.waitFor()).isZero();
    Process history = new ProcessBuilder(program).start();
    try {
      for (int seed = 0; seed < seeds; seed++) {
        new Run(history, seed).run();
      }
    } finally {
      history.destroyForcibly();
    }
  }

  /** What a volume has: its history, and its releases by number. */
  private record Volume(String history, Map<Long, Version> releases) {}

  private static final class Run {
    private final Process core;
    private final int seed;
    private final Random random;
    private final List<String> steps = new ArrayList<>();
    private final long capacity;
    private Map<Long, Version> releases = new HashMap<>();
    private String history;
    private String stagedFor = "-";
    private Blueprint machine =
        BootWish.NONE.in(
            new Blueprint("life", List.of(), "", Map.of(Setting.SERVICES, "main=0"), Set.of()));
    private ReleaseModel model = new ReleaseModel(new Service("first", Map.of("PASSWORD", "0")));
    private boolean hasMadeRoom;
    private Map.Entry<Volume, ReleaseModel> backup;

    Run(Process core, int seed) {
      this.core = core;
      this.seed = seed;
      this.random = new Random(31L * seed * seed);
      this.capacity = (random.nextBoolean() ? 4 : 100) * PART_BYTES;
    }

    void run() throws IOException {
      record("load - - - - 5 -|");
      Amendment first = option(Optional.of("first"), Map.of("PASSWORD", "0"));
      add(version(first.alone(), "first"), "");
      record("works 0");
      backup = Map.entry(new Volume(history, Map.copyOf(releases)), model.copy());
      for (int step = 0; step < STEPS; step++) {
        switch (random.nextInt(10)) {
          case 0 -> rollBack();
          case 1 -> boot("reset");
          case 2 -> stopAndStart(random.nextBoolean());
          case 3 -> backup = Map.entry(new Volume(history, Map.copyOf(releases)), model.copy());
          default -> up();
        }
        check(serviceOf(number(1)), model.present());
        check(serviceOf(number(3)), model.lastGood());
      }
    }

    private void check(Object found, Object expected) {
      assertThat(found)
          .as(() -> "seed %d: %s; %s".formatted(seed, steps, history))
          .isEqualTo(expected);
    }

    private void up() throws IOException {
      String value = Integer.toString(random.nextInt(4));
      String key = random.nextBoolean() ? "PASSWORD" : "MODE";
      Optional<String> image =
          Optional.of((random.nextBoolean() ? "broken" : "good") + value)
              .filter(_ -> random.nextBoolean());
      Service expected =
          image.map(model.present()::withImage).orElse(model.present().withVariable(key, value));
      boolean boots = random.nextInt(4) == 0;
      GuestReleases.State state = describe();
      Release old = Release.parse(state.recipe().orElseThrow()).orElseThrow();
      Amendment option = option(image, image.isPresent() ? Map.of() : Map.of(key, value));
      Version next =
          version(option.applyTo(old.application(), Application.ONLY), image.orElse(imageOf(old)));
      long missing = state.parts().containsAll(next.parts()) ? 0 : PART_BYTES;
      UpdatePlan plan =
          UpdatePlan.of(
              "app",
              new UpdatePlan.Wish(
                  next.digest(),
                  Set.copyOf(next.parts()),
                  missing,
                  boots ? List.of("--memory") : List.of(),
                  List.of(),
                  false),
              state);
      steps.add(expected + " " + plan);
      check(plan instanceof UpdatePlan.Nothing, model.runs(expected));
      switch (plan) {
        case UpdatePlan.Nothing _, UpdatePlan.Refuse _ -> {}
        case UpdatePlan.Update update -> {
          drop(update.dropped());
          add(next, "");
          model.begin(expected);
          end();
        }
        case UpdatePlan.Boot boot -> {
          drop(boot.dropped());
          releases.put(number(0) + 1, next);
          stagedFor = BootWish.staged(seed + "x" + steps.size()).word();
          if (random.nextInt(4) > 0) { // otherwise the command is killed before its one write
            machine =
                UpRequest.DETACHED
                    .with(Setting.WISH, stagedFor)
                    .booting(Set.of())
                    .applyTo(machine, false);
            boot("boot");
            model.begin(expected);
            end();
          }
        }
      }
      check(parts().size() * PART_BYTES <= capacity, true);
    }

    /** A trial may outlast its command, until the next command or boot cancels it. */
    private void end() throws IOException {
      long latest = number(0);
      if (random.nextInt(5) == 0) {
        steps.add("still on trial");
        record("works " + (latest - 1)); // a late step of the update before
        return;
      }
      boolean withdraws = random.nextBoolean();
      boolean fails = serviceOf(latest).isBroken();
      steps.add(withdraws ? "may withdraw" : "may halt");
      record((fails ? "fails " : "works ") + latest);
      if (fails && withdraws) {
        record("return");
      }
      model.end(withdraws);
    }

    private void rollBack() throws IOException {
      Releases kept = describe().releases();
      Optional<Long> to =
          Optional.of(number(0) - random.nextInt(3)).filter(_ -> random.nextInt(3) == 0);
      List<Long> numbers = kept.kept().stream().map(Releases.Entry::number).toList();
      Optional<Service> expected =
          to.isPresent()
              ? to.filter(numbers::contains).flatMap(model::numbered)
              : model
                  .rollback(Optional.of(numbers).filter(_ -> hasMadeRoom))
                  .map(ReleaseModel.Good::service);
      steps.add("rollback " + to);
      try {
        long target = kept.rollbackTarget("app", to).number();
        check(Optional.of(serviceOf(target)), expected);
        add(releases.get(target), "");
        model.begin(expected.orElseThrow());
        end();
      } catch (VmftException _) {
        check(Optional.empty(), expected);
      }
    }

    private void stopAndStart(boolean restores) throws IOException {
      if (restores) {
        record("load " + backup.getKey().history);
        releases = new HashMap<>(backup.getKey().releases);
        model = backup.getValue().copy();
      }
      machine =
          random.nextBoolean()
              ? BootWish.fulfilled(machine)
              : UpRequest.DETACHED.booting(Set.of()).applyTo(machine, false);
      boot(restores ? "restore" : "stop and start");
    }

    private void boot(String step) throws IOException {
      steps.add(step);
      String wish = BootWish.of(machine).orElseThrow().word();
      if (ask("choose %s %s -".formatted(wish, stagedFor)).equals("staged")) {
        add(releases.get(number(0) + 1), wish);
      } else {
        record("return " + wish);
      }
      model.boot();
    }

    private void drop(List<Long> numbers) throws IOException {
      for (long number : numbers) {
        record("drop " + number);
        model.giveUp(number);
        hasMadeRoom = true;
      }
    }

    private void add(Version version, String wish) throws IOException {
      check(version == null, false);
      record("add 1 %s %s".formatted(version.digest(), wish));
      releases.put(number(0), version);
    }

    private void record(String operation) throws IOException {
      history = ask(operation);
    }

    private String ask(String line) throws IOException {
      core.outputWriter(UTF_8).append(line).append('\n').flush();
      return core.inputReader(UTF_8).readLine();
    }

    private String word(int index) {
      return history.split("[ |]", -1)[index];
    }

    private long number(int index) {
      return Long.parseLong(word(index));
    }

    private List<String> entries() {
      return history.replace('|', '\n').lines().skip(1).toList();
    }

    private Version versionOf(String entry) {
      return releases.get(Long.parseLong(entry.replaceFirst(" .*", "")));
    }

    private Set<String> parts() {
      return entries().stream()
          .flatMap(it -> versionOf(it).parts().stream())
          .collect(Collectors.toSet());
    }

    private GuestReleases.State describe() {
      Version current = releases.get(number(1));
      List<String> lines = new ArrayList<>(List.of("version " + word(0), "current " + word(1)));
      entries()
          .forEach(it ->
              lines.add("release %s|%s||".formatted(it, String.join(" ", versionOf(it).parts()))));
      parts()
          .forEach(
              it -> lines.addAll(List.of("part " + it, "size %s %d 1".formatted(it, PART_BYTES))));
      lines.add("room %d %d 1".formatted(capacity - parts().size() * PART_BYTES, capacity));
      lines.add("recipe " + current.files().get(".recipe"));
      if (number(0) == number(1) && word(2).equals("worked")) {
        lines.add("digest " + current.digest());
      }
      return new GuestReleases.State(lines);
    }

    private Service serviceOf(long number) {
      Release release = releases.get(number).release();
      return new Service(
          imageOf(release), release.application().service(Application.ONLY).launch().environment());
    }

    private static String imageOf(Release release) {
      return release.images().get(Application.ONLY).digest();
    }

    private static Version version(Application application, String image) {
      Image found =
          new Image(
              image,
              Processor.AMD64,
              List.of(new Layer(image, null)),
              Image.Config.withEnvironment(List.of()));
      return Draft.of(
              new Release(application, Map.of(Application.ONLY, found), Map.of()),
              "app",
              Processor.AMD64)
          .version(Map.of());
    }

    private static Amendment option(Optional<String> image, Map<String, String> variables) {
      return new Amendment(
          image.map(it -> new vmft.service.Service.Container(it, Path.of(""), "--container")),
          image.filter("first"::equals).map(List::of),
          variables,
          Optional.empty(),
          Optional.empty(),
          List.of(),
          HealthCheck.OF_IMAGE,
          Optional.empty());
    }
  }
}
