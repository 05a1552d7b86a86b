package vmft.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ArchitectureChoiceTest {
  /**
   * @param facts such as {@code option=amd64}
   */
  private static ArchitectureChoice choose(String facts) {
    Function<String, Optional<Processor>> named =
        key ->
            Stream.of(Processor.values()).filter(it -> facts.contains(key + "=" + it)).findFirst();
    return ArchitectureChoice.of(
        new ArchitectureChoice.Situation(
            "shop",
            named.apply("option"),
            facts.contains("changes"),
            named.apply("variable"),
            named.apply("existing"),
            Optional.of("b cannot run amd64").filter(it -> facts.contains("arm-host")),
            Stream.of(Processor.values())
                .filter(it -> facts.contains("copied=" + it))
                .collect(Collectors.toSet())),
        application(new Service.Container("web", Path.of(""), named.apply("platform"), "here")));
  }

  private static Application application(Service.Source source) {
    Launch launch =
        new Launch(
            Optional.empty(),
            Optional.empty(),
            Map.of(),
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            false,
            false);
    return Application.of(source, launch, List.of(), HealthCheck.OF_IMAGE, false);
  }

  @Test
  void copiedProgramForRiscv64DecidesUnlessAnythingElseDoes() {
    assertThat(choose("copied=riscv64 copied=amd64").processor()).isEqualTo(Processor.RISCV64);
    for (String other : List.of("option", "existing", "variable")) {
      assertThat(choose("copied=riscv64 " + other + "=amd64").processor())
          .as(other)
          .isEqualTo(Processor.AMD64);
    }
  }

  @Test
  void saysWhetherAnImageCanStillChangeIt() {
    Application image = application(new Service.Container("web", Path.of(""), "here"));
    assertThat(choose("nothing").proviso(image))
        .contains("riscv64 if a service has no image for amd64");
    assertThat(choose("variable=amd64").proviso(image))
        .contains("riscv64 if a service has no image for amd64");
    assertThat(choose("existing=riscv64").proviso(image)).isEmpty();
    assertThat(choose("option=amd64").proviso(image)).isEmpty();
    assertThat(choose("nothing").proviso(application(new Service.Packages(List.of())))).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          nothing                          | 0 | amd64, by default.
          nothing                          | 1 | riscv64, because db has no image for amd64.
          nothing                          | 2 | riscv64, because db has no image for amd64.
          copied=amd64                     | 0 | amd64, by default.
          copied=riscv64                   | 1 | riscv64, because --copy brings a program for it.
          option=amd64 variable=riscv64    | 0 | amd64, as --arch says.
          option=riscv64 platform=amd64    | 1 | riscv64, as --arch says.
          variable=amd64                   | 0 | amd64, as VMFT_ARCH says.
          variable=amd64                   | 1 | riscv64, because db has no image for amd64.
          variable=riscv64 platform=amd64  | 1 | riscv64, as VMFT_ARCH says.
          platform=riscv64                 | 1 | riscv64, as the platform of service main says.
          arm-host variable=amd64          | 1 | riscv64, because b cannot run amd64.
          existing=riscv64 variable=amd64  | 0 | riscv64, as before.
          existing=riscv64 platform=amd64  | 1 | riscv64, as before. It is many times faster after an up with --arch amd64 --change-arch.
          existing=riscv64 arm-host        | 1 | riscv64, as before.
          existing=amd64 variable=riscv64  | 0 | amd64, as before.
          existing=riscv64 option=amd64 changes | 0 | amd64, as --arch says.
          """)
  void saysWhatItChoosesAndWhy(String facts, int missingImages, String expected) {
    ArchitectureChoice choice = choose(facts);
    for (int i = 0; i < missingImages; i++) {
      choice = choice.without("db");
    }

    assertThat(choice.line("shop", missingImages > 0, true)).isEqualTo("shop is " + expected);
  }

  @Test
  void optionAloneMovesNoMachine() {
    assertThatThrownBy(() -> choose("existing=riscv64 option=amd64"))
        .hasMessageContainingAll("shop is riscv64", "--arch amd64 --change-arch");
  }

  @ParameterizedTest
  @ValueSource(strings = {"option=amd64", "existing=amd64"})
  void amd64TranslatesNothing(String facts) {
    assertThatThrownBy(() -> choose(facts).without("db"))
        .hasMessageStartingWith("db has no image for amd64");
  }
}
