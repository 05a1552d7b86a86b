package vmft.cli;

import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import vmft.control.Registry;
import vmft.core.VmftException;
import vmft.host.archive.ArchiveOperator;
import vmft.host.archive.Repository;
import vmft.host.records.TimeSpan;

/** What {@code vmft up} says about a machine's archives. None of it needs a boot. */
final class ArchiveOptions {
  private static final String EVERY = "--archive-every";
  private static final String KEEP = "--archive-keep";
  private static final Duration SHORTEST = Duration.ofSeconds(10);

  @Mixin private RepositoryOptions repository;

  @Option(
      names = EVERY,
      paramLabel = "TIME",
      description = "The time between two archives, such as 30m or 1d (default: as before, or 6h).")
  private TimeSpan every;

  @Option(
      names = KEEP,
      paramLabel = "N",
      description = "Keep the last N archives (default: as before, or 28).")
  private Integer keep;

  boolean areGiven() {
    return repository.isNone() || repository.named().isPresent() || every != null || keep != null;
  }

  /** Refuses wrong options before the machine changes, and creates the repository. */
  void prepare(Consumer<String> notes) {
    if (repository.isNone() && (every != null || keep != null)) {
      throw VmftException.badInput("--archive none cannot be combined with %s or %s", EVERY, KEEP);
    } else if (every != null && every.duration().compareTo(SHORTEST) < 0) {
      throw VmftException.badInput("%s: expected at least 10s, found %s", EVERY, every);
    } else if (keep != null) {
      Ranges.require(KEEP, keep, 1, 100_000);
    }
    Optional<Repository> named = repository.named();
    try {
      if (named.isPresent() && named.get().openOrCreate()) {
        notes.accept(
            "The repository %s is new. Without its password, nobody can restore from it."
                .formatted(named.get()));
      }
    } catch (IOException e) {
      throw RepositoryOptions.failure(named.get(), e);
    }
  }

  void apply(Registry registry, String name, Consumer<String> notes)
      throws IOException, InterruptedException {
    ArchiveOperator operator = new ArchiveOperator(registry, name, notes);
    if (repository.isNone()) {
      operator.end();
    } else if (areGiven()) {
      operator.plan(
          repository.named(),
          Optional.ofNullable(every).map(it -> it.duration().toSeconds()),
          Optional.ofNullable(keep));
    }
  }
}
