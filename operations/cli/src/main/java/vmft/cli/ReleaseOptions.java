package vmft.cli;

import java.util.Optional;
import picocli.CommandLine.Option;
import vmft.host.records.BootWish;

/** How the options of a service relate to the release that a machine has. */
final class ReleaseOptions {
  static final String KEEP = "--keep-releases";

  /** The limit of {@code guest-images/runtime/programs/releases.h}. */
  private static final int MOST_KEPT = 20;

  @Option(
      names = "--service",
      paramLabel = "SERVICE",
      description =
          "Change only this service of the machine's Compose file, as with --container or --env.")
  private String service;

  @Option(
      names = "--replace",
      description = "Drop the variables, copies and command of the service that no option names.")
  private boolean replaces;

  @Option(
      names = "--discard",
      description =
          "Go ahead although a service would miss data: a volume starts empty, or a mounted folder loses files.")
  private boolean discards;

  @Option(
      names = KEEP,
      paramLabel = "N",
      description = "Keep so many releases on the volume, 2 to 20 (default: as before, or 5).")
  private Integer kept;

  Optional<String> service() {
    return Optional.ofNullable(service);
  }

  boolean replaces() {
    return replaces;
  }

  boolean discards() {
    return discards;
  }

  Optional<Integer> kept() {
    if (kept != null) {
      Ranges.require(KEEP, kept, 2, MOST_KEPT);
    }
    return Optional.ofNullable(kept);
  }

  /** The wish for a guest that the options have described. */
  BootWish built(String id) {
    return BootWish.built(id, replaces, discards);
  }
}
