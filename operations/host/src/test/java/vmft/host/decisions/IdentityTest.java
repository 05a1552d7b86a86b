package vmft.host.decisions;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import vmft.tas.Reached;

class IdentityTest {
  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "one other host is enough,           UNCONFIRMED, HERE SILENT,         HOST",
    "one link works in one direction,    UNCONFIRMED, HERE NOBODY,         HOST",
    "all others are down,                UNCONFIRMED, SILENT SILENT,       UNCONFIRMED",
    "the real host is up,                UNCONFIRMED, ELSEWHERE SILENT,    CLONE",
    "the real host is down,              UNCONFIRMED, NOBODY NOBODY,       UNREACHED",
    "the real host returns,              UNREACHED,   ELSEWHERE NOBODY,    CLONE",
    "the others disagree,                UNCONFIRMED, HERE ELSEWHERE,      CLONE",
    "vmft host does not run,             UNCONFIRMED, SAME_SOURCE SILENT,  PRESUMED",
    "the host has moved,                 UNCONFIRMED, NEW_ADDRESS NOBODY,  MOVED",
    "a clone outlasts its host,          CLONE,       NEW_ADDRESS SILENT,  CLONE",
    "a clone gets the address,           CLONE,       HERE HERE,           HOST",
    "the host loses its address,         HOST,        ELSEWHERE ELSEWHERE, CLONE",
    "the host loses its links,           HOST,        NOBODY SILENT,       HOST",
    "the other hosts fail later,         UNREACHED,   SILENT SILENT,       UNREACHED",
  })
  void otherHostsDecide(String situation, Identity before, String answers, Identity after) {
    List<Reached> reached = Stream.of(answers.split(" ", -1)).map(Reached::valueOf).toList();

    assertThat(before.after(reached)).as(situation).isEqualTo(after);
  }
}
