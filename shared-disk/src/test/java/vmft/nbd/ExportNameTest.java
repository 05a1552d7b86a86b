package vmft.nbd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import vmft.core.Term;
import vmft.testing.HostileInput;

final class ExportNameTest {

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "disk",
        "disk;machine=m-1;epoch=3",
        "disk;machine=m-1;epoch=1;begin",
        "disk;frozen",
        "disk;frozen;flushed"
      })
  void survivesRoundTrip(String text) {
    assertThat(ExportName.parse(text).text()).isEqualTo(text);
  }

  @Test
  void survivesHostileText() {
    HostileInput.from("disk", "disk;frozen;flushed", "disk;machine=m;epoch=3;begin")
        .feedTextTo(text -> {
          try {
            ExportName name = ExportName.parse(text);
            assertThat(ExportName.parse(name.text())).isEqualTo(name);
          } catch (SecurityException e) {
            assertThat(e).hasMessageNotContaining("\n");
          }
        });
  }

  @Test
  void parsesHolder() {
    assertThat(ExportName.parse("a b/c;machine=m;epoch=2"))
        .isEqualTo(ExportName.of("a b/c", Optional.of(new Holder(new Term("m", 2), false))));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "d;frozen;machine=m;epoch=1",
        "d;frozen=1",
        "d;flushed",
        "d;machine=m",
        "d;epoch=1",
        "d;machine=;epoch=1",
        "d;machine=m;epoch=0",
        "d;machine=m;epoch=-1",
        "d;machine=m;epoch=1;start",
        "d;machine=m;epoch=9999999999999999999"
      })
  void refusesInvalidName(String text) {
    assertThatThrownBy(() -> ExportName.parse(text))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("expected");
  }
}
