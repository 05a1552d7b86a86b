package vmft.replay;

import java.util.Objects;
import vmft.core.Checksum;
import vmft.log.LogEntry.OutputKind;
import vmft.log.LogEntry.OutputProduced;

/**
 * Something that the guest sent to the outside world.
 *
 * @param count instructions retired when the guest produced it
 * @param data never changed after construction
 */
public record Output(long count, OutputKind kind, byte[] data) {
  public Output {
    Objects.requireNonNull(kind, "kind");
    Objects.requireNonNull(data, "data");
  }

  /** The log entry for this output. It has a checksum instead of the data. */
  public OutputProduced entry() {
    return new OutputProduced(count, kind, data.length, Checksum.of(data));
  }
}
