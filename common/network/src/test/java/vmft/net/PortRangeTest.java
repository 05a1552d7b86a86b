package vmft.net;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PortRangeTest {
  @Test
  void rangeStandsForItsPorts() {
    assertThat(PortRange.expand("30000-30002:30000-30002"))
        .containsExactly("30000:30000", "30001:30001", "30002:30002");
    assertThat(PortRange.expand("[::1]:8000-8001:80-81/udp"))
        .containsExactly("[::1]:8000:80/udp", "[::1]:8001:81/udp");
    assertThat(PortRange.expand("0.0.0.0:8000-8000:80")).containsExactly("0.0.0.0:8000:80");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "1-3:1",
        "1:1-3",
        "3-1:3-1",
        "1-101:1-101",
        "0-1:1-2",
        "65535-65536:1-2",
        "1-2",
        "a:1-2:1-2",
        "1-2:1-2/x"
      })
  void wrongRangeIsRefused(String text) {
    assertThatThrownBy(() -> PortRange.expand(text))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageStartingWith("expected");
  }

  @Test
  void onlyPortsThatFollowEachOtherAreJoined() {
    assertThat(
            PortRange.of(
                Stream.of("1:11", "2:12", "3:13/udp", "4:15/udp").map(Publication::parse).toList()))
        .map(Object::toString)
        .containsExactly("127.0.0.1:1-2:11-12/tcp", "127.0.0.1:3:13/udp", "127.0.0.1:4:15/udp");
  }
}
