package vmft.replica.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import vmft.core.Note;
import vmft.log.LogEntry.OutputKind;
import vmft.replay.Output;

class NetworkOutputTest {
  private final List<byte[]> sent = new ArrayList<>();
  private final List<Note> notes = new ArrayList<>();

  /** The uplink has a bug: it expects a header. */
  private final NetworkOutput network =
      new NetworkOutput(frame -> frame[13] == 0 && sent.add(frame), notes::add);

  @Test
  void bugsCostTheirFramesAndFewLines() {
    for (int i = 0; i < 200; i++) {
      network.transmit(new Output(i, OutputKind.LARGE_FRAME, new byte[1]));
      network.transmit(new Output(i, OutputKind.FRAME, new byte[1]));
      network.transmit(new Output(i, OutputKind.FRAME, new byte[60]));
    }
    assertThat(sent).hasSize(200);
    assertThat(notes)
        .extracting(Note::text)
        .hasSize(3)
        .allMatch(text -> text.endsWith("This is a bug in vmft"));
  }
}
