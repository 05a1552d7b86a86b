package vmft.nbd.client;

import java.util.Optional;
import java.util.Set;

/**
 * What a server offers for an open export.
 *
 * @param canFlush whether FLUSH is supported; without it a guest's flush has no effect
 * @param canZero whether WRITE_ZEROES is supported
 * @param fenced whether the server enforces the holder, or serves the frozen view, asked for
 * @param minBlock offsets and lengths must be multiples of this power of 2
 * @param maxRequest longest request in bytes; longer ones are split
 * @param contexts the metadata contexts that {@link BlockClient#extents} reports
 */
public record ExportInfo(
    long bytes,
    boolean readOnly,
    boolean canFlush,
    boolean canTrim,
    boolean canZero,
    boolean fenced,
    int minBlock,
    int maxRequest,
    String description,
    Set<String> contexts) {
  public ExportInfo {
    contexts = Set.copyOf(contexts);
  }

  /** Reports a different size, which means another disk. */
  Optional<String> sizeMismatch(ExportInfo found) {
    return bytes == found.bytes
        ? Optional.empty()
        : Optional.of(
            "the size of the export changed: expected %d bytes, found %d; serve the same disk again"
                .formatted(bytes, found.bytes));
  }

  /**
   * Reports what pending requests rely on and a new connection lacks.
   *
   * @param anonymous whether write access may be lost, because a machine took the disk
   */
  Optional<String> mismatch(ExportInfo found, boolean anonymous) {
    return sizeMismatch(found)
        .or(() -> lost(fenced && !found.fenced, "fencing"))
        .or(() -> lost(canFlush && !found.canFlush, "FLUSH"))
        .or(() -> lost(canZero && !found.canZero, "WRITE_ZEROES"))
        .or(() -> lost(canTrim && !found.canTrim, "TRIM"))
        .or(() -> lost(found.maxRequest < maxRequest, "requests of %d bytes".formatted(maxRequest)))
        .or(() -> lost(found.minBlock > minBlock, "blocks of %d bytes".formatted(minBlock)))
        .or(() -> lost(!found.contexts.containsAll(contexts), "the contexts " + contexts))
        .or(() -> lost(!anonymous && !readOnly && found.readOnly, "writing"));
  }

  private static Optional<String> lost(boolean lost, String ability) {
    return lost
        ? Optional.of(
            "the export no longer supports " + ability + "; serve it with the same options again")
        : Optional.empty();
  }
}
