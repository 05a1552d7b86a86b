package vmft.replica.runtime;

import java.util.function.Consumer;
import vmft.core.Note;
import vmft.log.LogEntry.OutputKind;
import vmft.packet.FrameDrops;
import vmft.packet.FrameSink;
import vmft.packet.LargeFrame;
import vmft.replay.Output;

/**
 * Transmits released frames, and cuts large ones. Machine and protocol are done with them, so a bug
 * here or in the uplink costs one frame, as a network may lose it.
 */
final class NetworkOutput {
  private final FrameSink uplink;
  private final FrameDrops drops;
  private boolean unflushed;

  NetworkOutput(FrameSink uplink, Consumer<Note> notes) {
    this.uplink = uplink;
    this.drops = FrameDrops.fromGuest(notes);
  }

  /** The frames may wait for {@link #flush}. */
  void transmit(Output output) {
    unflushed = true;
    drops.guard(
        () ->
            output.kind() == OutputKind.LARGE_FRAME
                ? LargeFrame.parse(output.data()).sendTo(segment -> uplink.sendLater(segment))
                : uplink.sendLater(output.data()));
  }

  void flush() {
    if (takeUnflushed()) {
      drops.guard(
          () -> {
            uplink.flush();
            return true;
          });
    }
  }

  /** Whether frames wait for the uplink's flush, which the caller takes over. */
  boolean takeUnflushed() {
    boolean waited = unflushed;
    unflushed = false;
    return waited;
  }
}
