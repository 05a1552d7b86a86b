package vmft.amd64.jit;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import vmft.amd64.jit.Amd64Engine.Tuning;
import vmft.amd64.jit.Probes.Starts;
import vmft.amd64.jit.codegen.HostModel;
import vmft.engine.jit.TranslatingEngine;

@EnabledOnOs(architectures = "amd64")
class SelfTestTest {
  @Test
  void thisHostAndTheContraryOnePass() {
    assertThat(SelfTest.obstacle()).isEmpty();
    assertThat(SelfTest.difference(HostModel.CONTRARY)).isEmpty();
  }

  @Test
  void hostThatDoesNotClearAfFailsWithTheInstructionsName() {
    assertThat(SelfTest.difference(HostModel.FAULTY).orElseThrow()).contains("'and ecx, edx'");
  }

  @Test
  void hostThatClearsC1AfterAComparisonFails() {
    assertThat(SelfTest.difference(HostModel.FAULTY_X87).orElseThrow()).contains("'fcomi ");
  }

  @Test
  void interpreterAndWindowsGiveTheSameChecksums() {
    assertThat(SelfTest.firstFailure(Tuning.USUAL.interpreting(), Starts.values())).isEmpty();
    assertThat(SelfTest.firstFailure(Tuning.USUAL.eager(), Starts.values())).isEmpty();
    assertThat(SelfTest.obstacleToWindows()).isEmpty();
  }

  @Test
  void missingFeaturesAreNamed() {
    String older = TranslatingEngine.processorFlags().replace(" adx", "").replace(" avx2", "");
    assertThat(SelfTest.missingFeature(older).orElseThrow()).contains("lacks adx, avx2;");
    assertThat(SelfTest.missingFeature("").orElseThrow()).contains("need an x86-64 processor");
  }
}
