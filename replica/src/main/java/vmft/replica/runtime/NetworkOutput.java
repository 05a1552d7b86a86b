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

  NetworkOutput(FrameSink uplink, Consumer<Note> notes) {
    this.uplink = uplink;
    this.drops = FrameDrops.fromGuest(notes);
  }

  void transmit(Output output) {
    drops.guard(
        () ->
            output.kind() == OutputKind.LARGE_FRAME
                ? LargeFrame.parse(output.data()).sendTo(uplink)
                : uplink.send(output.data()));
  }
}
