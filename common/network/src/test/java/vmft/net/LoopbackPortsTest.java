package vmft.net;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class LoopbackPortsTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "none | none",
        "all | 1-65535,1-65535/udp",
        "5432/tcp, 5432 | 5432",
        "8000-8009,8125/udp | 8000-8009,8125/udp"
      })
  void textIsReadBack(String typed, String stored) {
    assertThat(LoopbackPorts.parse(typed))
        .hasToString(stored)
        .isEqualTo(LoopbackPorts.parse(stored));
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "0", "65536", "9-8", "80:80", "80,", "all,80", "80/sctp", "80;x=1"})
  void otherTextIsRefused(String typed) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> LoopbackPorts.parse(typed))
        .withMessageStartingWith("expected ports from 1 to 65535");
  }

  @Test
  void listThatWouldNotFitAtTheArbiterIsRefused() {
    String many =
        IntStream.range(1000, 1030).mapToObj(Integer::toString).collect(Collectors.joining(","));
    assertThatIllegalArgumentException()
        .isThrownBy(() -> LoopbackPorts.parse(many))
        .withMessageContaining("name ranges");
  }
}
