package vmft.replica.runtime;

import java.util.concurrent.Executor;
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
    drops.guard(() ->
        output.kind() == OutputKind.LARGE_FRAME
            ? LargeFrame.parse(output.data()).sendTo(segment -> uplink.sendLater(segment))
            : uplink.sendLater(output.data()));
  }

  /**
   * @param writer makes the system call, maybe later; see {@link ReplicaAgent#write}
   */
  void flush(Executor writer) {
    if (unflushed) {
      unflushed = false;
      writer.execute(() -> drops.guard(this::flushUplink));
    }
  }

  private boolean flushUplink() {
    uplink.flush();
    return true;
  }
}
