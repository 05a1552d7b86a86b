package vmft.machine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class CardNameTest {
  @ParameterizedTest
  @CsvSource({
    "ens18, 0, 18, 18, -1",
    "ens192, 0, 3, 192, -1",
    "enp1s0, 1, 0, -1, -1",
    "enp0s31f0, 0, 31, -1, -1",
    "eno1, 0, 3, -1, 1",
    "eth0, 0, 3, -1, -1"
  })
  void nameDecidesThePlace(String text, int bus, int device, int slot, int index) {
    CardName name = new CardName(text);

    assertThat(
            List.of(
                name.bus(), name.device(), name.slot().orElse(-1), name.onboardIndex().orElse(-1)))
        .containsExactly(bus, device, slot, index);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"", "eth1", "enp0s0", "enp256s0", "enp1s32", "ens03", "wlan0", "ens3,rng"})
  void impossibleNameIsRefused(String text) {
    assertThatThrownBy(() -> new CardName(text)).hasMessageContaining("such as ens18");
  }
}
