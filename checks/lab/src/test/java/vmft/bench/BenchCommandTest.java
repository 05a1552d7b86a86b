package vmft.bench;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import org.junit.jupiter.api.Test;
import vmft.cli.Main;

class BenchCommandTest {
  @Test
  void refusesOptionsThatItCouldNotHonour() {
    assertRefused("bench PROGRAMS --only ,", "--only: expected");
    assertRefused("bench PROGRAMS SERVICES --only boot", "none of the SERVICES");
    assertRefused("bench COST --only redis", "hosts, folder");
    assertRefused("bench REPLAY --only lua", "redis, postgresql, nginx");
    assertRefused("bench REPLAY --qemu-runs 1", "--qemu-runs");
    assertRefused("bench VOLUME --only redis", "alone, protected");
    assertRefused("bench COST --qemu-runs 0", "--qemu-runs");
    assertRefused("bench PROGRAMS --qemu-runs 4", "--qemu-runs");
    assertRefused("bench --arch amd64", "PROGRAMS and SERVICES");
    assertRefused("bench PROGRAMS DISK --arch amd64", "PROGRAMS and SERVICES");
    assertRefused("bench PROGRAMS VOLUME --arch riscv64,amd64", "VOLUME takes one architecture");
    assertRefused("bench PAPER --arch riscv64,amd64", "one architecture");
    assertRefused("bench PROGRAMS --arch ,", "--arch");
    assertRefused("bench PROGRAMS --arch arm64", "--arch");
    assertRefused("bench SERVICES --only redis,address", "tools/lab up");
  }

  @Test
  void takeoverNeedsNoPartBesideThoseOfAnotherTopic() {
    String[] arguments = "bench --check-options TAKEOVER COST --only hosts".split(" ");
    assertThat(Main.commandLineFor(arguments).execute(arguments)).isZero();
  }

  private static void assertRefused(String command, String named) {
    String[] arguments = command.split(" ");
    StringWriter err = new StringWriter();
    int exitCode = Main.commandLineFor(arguments).setErr(new PrintWriter(err)).execute(arguments);
    assertThat(err.toString().lines().filter(line -> line.startsWith("vmft: ")))
        .singleElement()
        .asString()
        .containsIgnoringCase(named);
    assertThat(err.toString()).doesNotContain("\tat ", "Exception");
    assertThat(exitCode).as("%s: %s", command, err).isEqualTo(2);
  }
}
