package vmft.nbd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import vmft.testing.HostileInput;

final class NbdUriTest {

  @Test
  void survivesHostileText() {
    HostileInput.from("nbd://host/disk", "nbds://[::1]:10809/a%20b", "nbd://my_host:1")
        .feedTextTo(text -> {
          NbdUri uri = NbdUri.parse(text);
          assertThat(NbdUri.parse(uri.toString())).isEqualTo(uri);
        });
  }

  @Test
  void usesTheStandardPortByDefault() {
    assertThat(NbdUri.parse("nbd://store.example/disk"))
        .isEqualTo(new NbdUri("store.example", 10809, "disk", false));
  }

  @Test
  void parsesIpv6AddressInBrackets() {
    assertThat(NbdUri.parse("nbds://[::1]:5000/")).isEqualTo(new NbdUri("::1", 5000, "", true));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "nbd://h/a",
        "nbds://h:1/a%20b/c",
        "nbd://[::1]:5/x",
        "nbd://1.2.3.4/",
        "nbd://storage_1:5/x"
      })
  void survivesRoundTrip(String text) {
    assertThat(NbdUri.parse(text).toString()).isEqualTo(text);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "disk.img",
        "http://h/x",
        "nbd:///x",
        "nbd:x",
        "nbd://a%20b/x",
        "nbd://h:0/x",
        "nbd://h:70000/x",
        "nbd://h/a;machine=m;epoch=1",
        "nbd://h/a?b",
        "nbd://h/a#b",
        "nbd://u@h/a",
        "nbd://h/a b",
        "nbd+unix:///x?socket=/y"
      })
  void refusesInvalidUriInOneLine(String text) {
    assertThatThrownBy(() -> NbdUri.parse(text))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageStartingWith("expected nbd://")
        .hasMessageNotContaining("\n");
  }
}
