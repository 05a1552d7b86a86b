package vmft.host.decisions;

import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static vmft.host.records.Situation.NAME;
import static vmft.host.records.Situation.VOLUME;

import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import vmft.host.records.Copy;
import vmft.host.records.Holder;
import vmft.host.records.Progress;
import vmft.host.records.ProgressRecord;
import vmft.host.records.Records.Reliance;
import vmft.host.records.Situation;

class TransitionTest {
  private final Situation hosts = Situation.protectedWith(VOLUME);

  private void bootsOn(String host, Reliance reliance) {
    Holder claim = Holder.running("next", host, Optional.of(new Copy(host, "disk")), true);
    Transition.BOOT.check(hosts.machine(), claim, reliance);
  }

  @Test
  void lostMachineBootsOnlyWhileItIsSilent() {
    assertThatThrownBy(() -> bootsOn("b", Reliance.DESCRIPTION_AND_SILENCE))
        .hasMessageStartingWith("memory is given up only");
    hosts.passes(15);
    assertThatThrownBy(() -> bootsOn("b", Reliance.DESCRIPTION))
        .hasMessageStartingWith("memory is given up only");
    bootsOn("b", Reliance.DESCRIPTION_AND_SILENCE);
  }

  @Test
  void onlyTheNewestCurrentCopyBoots() {
    for (String host : List.of("a", "b")) {
      Progress has = new Progress(1, host.equals("a") ? 5 : 6);
      ProgressRecord report =
          hosts.machine().nextReport(new Copy(host, "disk"), has, true).orElseThrow();
      hosts.write(hosts.records.progress(NAME, report)).passes(15);
    }

    assertThatThrownBy(() -> bootsOn("c", Reliance.DESCRIPTION_AND_SILENCE))
        .hasMessageStartingWith("only an operator");
    assertThatThrownBy(() -> bootsOn("a", Reliance.DESCRIPTION_AND_SILENCE))
        .hasMessageStartingWith("the newest copy starts");
  }
}
