package vmft.cli.disk;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import vmft.core.VmftException;
import vmft.machine.CardName;
import vmft.packet.MacAddress;

/**
 * What the loader says about a disk, in a machine of its own without a network; see {@code
 * guest-images/loader/init}. The disk may have taken that machine over, so all of it is hostile.
 *
 * @param lines those of the loader, without their prefix
 */
public record LoaderReport(List<String> lines) {
  private static final String PREFIX = "vmft-loader: ";
  private static final Duration SEARCH_TIMEOUT = Duration.ofMinutes(3);

  /**
   * @param command runs the loader with {@code vmft.inspect}
   * @param shown the disk as the operator knows it
   * @throws VmftException with one line if the disk cannot boot
   */
  public static LoaderReport of(List<String> command, Path shown)
      throws IOException, InterruptedException {
    LimitedProgram run =
        LimitedProgram.run(command, SEARCH_TIMEOUT, line -> line.startsWith("vmft"));
    LoaderReport result =
        new LoaderReport(
            run.lines().stream()
                .filter(it -> it.startsWith(PREFIX))
                .map(it -> it.substring(PREFIX.length()))
                .toList());
    if (result.first("kernel").isEmpty()) {
      String otherwise =
          run.exitCode() == LimitedProgram.KILLED
              ? "its boot menu was not found within %d minutes; check its file systems"
                  .formatted(SEARCH_TIMEOUT.toMinutes())
              : "cannot look for its kernel: " + run.lastLine();
      throw VmftException.badInput("%s: %s", shown, result.first("error").orElse(otherwise));
    }
    return result;
  }

  /** The texts of the lines that begin with a word, such as {@code warning}. */
  public List<String> all(String word) {
    return lines.stream()
        .filter(it -> it.startsWith(word + ": "))
        .map(it -> it.substring(word.length() + 2).strip())
        .toList();
  }

  public Optional<String> first(String word) {
    return all(word).stream().findFirst();
  }

  /**
   * Returns the card's name that the system expects. It is empty if it expects none, or one that
   * the board cannot give.
   */
  public Optional<CardName> card() {
    return first("card").filter(CardName::isPossible).map(CardName::new);
  }

  public Optional<MacAddress> mac() {
    return first("mac")
        .filter(it -> it.matches("(\\p{XDigit}{2}:){5}\\p{XDigit}{2}"))
        .map(MacAddress::parse)
        .filter(it -> !it.isMulticast());
  }
}
