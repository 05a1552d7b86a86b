package vmft.core;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class VersionTest {
  @ParameterizedTest
  @CsvSource({
    "0.0.0-1149, true",
    "1.2.0-34+06e0d366, true",
    "1.3.0, false",
    "1.10.0, false",
    "2.0.0, false",
    "unknown, false"
  })
  void peerIsTooOldOnlyBeforeTheLastRelease(String version, boolean tooOld) {
    assertThat(Version.isTooOld(version)).isEqualTo(tooOld);
  }
}
