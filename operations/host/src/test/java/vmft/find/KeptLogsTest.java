package vmft.find;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import vmft.host.files.ConsoleLog.Piece;

class KeptLogsTest {
  private static Piece piece(long run, long offset, long millis, String output) {
    return new Piece(run, offset, millis, US_ASCII.encode(output));
  }

  @Test
  void eachByteAppearsOnceWithItsEarliestTime() {
    List<Piece> ofHosts =
        List.of(
            piece(2, 0, 50, "boot"),
            piece(1, 2, 40, "cdefgh"), // a new backup has got this at its join
            piece(1, 0, 10, "abc"),
            piece(1, 0, 11, "ab"),
            piece(1, 4, 20, "ef"));

    assertThat(KeptLogs.merged(ofHosts))
        .map(it -> it.millis() + " " + US_ASCII.decode(it.output()))
        .containsExactly("10 abc", "40 d", "20 ef", "40 gh", "50 boot");
  }
}
