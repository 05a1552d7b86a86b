package vmft.fuzz.amd64;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import vmft.amd64.jit.codegen.HostModel;

@Tag("slow")
@EnabledOnOs(architectures = "amd64")
class Amd64FuzzerTest {

  @Test
  void everyInstructionGivesTheProcessorsResultOnEveryVariant() throws Exception {
    try (UserFuzzer fuzzer = new UserFuzzer()) {
      for (long seed = 1; seed <= 400 && !fuzzer.untried().isEmpty(); seed++) {
        assertThat(fuzzer.run(seed)).as("seed %d", seed).isEmpty();
      }
      assertThat(fuzzer.untried()).isEmpty();
    }
  }

  /** These reach fsin, a movsxd of 16 bits, and a dpps whose sum raises an unmasked exception. */
  @ParameterizedTest
  @ValueSource(longs = {682099195, 750338957, 613949343})
  void rareCasesGiveTheProcessorsResult(long seed) throws Exception {
    try (UserFuzzer fuzzer = new UserFuzzer()) {
      assertThat(fuzzer.run(seed)).isEmpty();
    }
  }

  @Test
  void findsPlantedFlagAndNamesTheInstruction() throws Exception {
    try (UserFuzzer fuzzer = new UserFuzzer(HostModel.FAULTY)) {
      assertThat(fuzzer.run(1))
          .startsWith("processor and machine differ")
          .containsPattern(" (and|or|xor|test) ")
          .contains("rflags: ");
    }
  }

  @Test
  void hostileGuestsEndAlikeOnEveryVariant() {
    try (HostileFuzzer fuzzer = new HostileFuzzer()) {
      for (long seed = 1; seed <= 6; seed++) {
        assertThat(fuzzer.run(seed)).as("seed %d", seed).isEmpty();
      }
      assertThat(fuzzer.executed()).isGreaterThan(100_000);
    }
  }
}
