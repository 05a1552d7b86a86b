package vmft.cli;

import java.util.Optional;
import picocli.CommandLine.Option;
import vmft.replica.Watchdog.Cure;

/** What happens to a guest that has died. */
final class DeathOption {
  static final String NAME = "--keep-dead";

  @Option(
      names = NAME,
      description =
          "Let a dead guest stand still for inspection (default: it boots again, and 'run' fails).")
  private boolean keeps;

  Optional<Cure> cureOr(Cure usual) {
    return Optional.of(keeps ? Cure.KEEP : usual);
  }
}
