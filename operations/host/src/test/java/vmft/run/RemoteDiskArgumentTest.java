package vmft.run;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import vmft.nbd.NbdUri;
import vmft.run.RemoteDiskArgument.Mode;

class RemoteDiskArgumentTest {

  @Test
  void disksAreSharedByDefault() {
    assertThat(RemoteDiskArgument.parse("nbd://h/x"))
        .isEqualTo(
            new RemoteDiskArgument(NbdUri.parse("nbd://h/x"), Mode.SHARED, Optional.empty()));
    assertThat(RemoteDiskArgument.parse("nbd://h/x,mode=ro").writable()).isFalse();
  }

  @Test
  void separateDiskNamesItsSource() {
    RemoteDiskArgument found =
        RemoteDiskArgument.parse("nbd://h/x,mode=separate,from=nbd://other:7/y");
    assertThat(found.mode()).isEqualTo(Mode.SEPARATE);
    assertThat(found.levelWith()).contains(NbdUri.parse("nbd://other:7/y"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "mode=cow",
        "from=nbd://h/y",
        "mode=ro,from=nbd://h/y",
        "mode=separate,mode=separate",
        "mode=separate,from=nbd://h/y,more"
      })
  void invalidOptionsReportTheSyntax(String options) {
    assertThatThrownBy(() -> RemoteDiskArgument.parse("nbd://h/x," + options))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("--disk: expected " + RemoteDiskArgument.SYNTAX + ", found '");
  }
}
