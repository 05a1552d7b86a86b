package vmft.cli;

import java.io.IOException;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import vmft.host.commands.RunningServices;
import vmft.mail.Releases;
import vmft.service.guest.Release;

@Command(
    name = "releases",
    description = {
      "List the last releases of a machine's services.",
      "",
      "A * marks the one that runs. Values of variables and commands stay hidden."
    })
final class ReleasesCommand extends HistoryCommand {
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("yyyy-MM-dd'T'HH:mm").withZone(ZoneId.systemDefault());

  @Override
  boolean changesRelease() {
    return false;
  }

  @Override
  String with(RunningServices services) throws IOException, InterruptedException {
    Releases releases = services.state().releases();
    Columns table = new Columns("RELEASE", "TIME", "OUTCOME", "CHANGES");
    Optional<Release> good = Optional.empty();
    for (Releases.Entry entry : releases.kept()) {
      Optional<Release> release = read(services, entry);
      Optional<Release> before = good;
      Optional<String> twin =
          releases.worked().stream()
              .filter(it -> it.number() < entry.number() && it.digest().equals(entry.digest()))
              .map(it -> "as release " + it.number())
              .findFirst();
      table.add(
          entry.number() + (entry.number() == releases.current() ? "*" : ""),
          entry.minutes() == 0 ? "" : TIME.format(Instant.ofEpochSecond(60 * entry.minutes())),
          switch (entry.outcome()) {
            case WORKED -> "worked";
            case FAILED -> "failed";
            case UNTRIED -> entry.number() == releases.current() ? "on-trial" : "cancelled";
          },
          twin.or(() -> release.map(it -> changes(it, before))).orElse(""));
      good = entry.hasWorked() ? release : good;
    }
    return table.toString();
  }

  /** The oldest release has nothing to differ from, so it shows its images. */
  private static String changes(Release release, Optional<Release> before) {
    return String.join(
        "; ",
        before
            .map(release::changesFrom)
            .orElse(List.of(release.imageNames().replaceAll("@\\S*|^main=", ""))));
  }
}
