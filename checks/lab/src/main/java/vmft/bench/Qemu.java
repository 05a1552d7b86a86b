package vmft.bench;

import java.util.List;
import vmft.machine.Architecture;

/**
 * QEMU for one architecture. It translates code, as vmft does, and never uses KVM.
 *
 * @param command selects the board that is most like vmft's
 * @param bootArguments what Linux needs on that board, with a blank before each
 */
record Qemu(List<String> command, String bootArguments, String debianPackage) {
  static final Qemu RISCV64 =
      new Qemu(List.of("qemu-system-riscv64", "-M", "virt"), "", "qemu-system-misc");

  /**
   * The board microvm. Linux is told a clock rate, because measuring it can hang on a busy host.
   * Benchmarks take their times on the host.
   */
  private static final Qemu AMD64 =
      new Qemu(
          List.of("qemu-system-x86_64", "-M", "microvm", "-cpu", "max"),
          " tsc_early_khz=2000000",
          "qemu-system-x86");

  static Qemu of(Architecture architecture) {
    return architecture == Architecture.AMD64 ? AMD64 : RISCV64;
  }

  boolean isInstalled() {
    return Workbench.isInstalled(command.get(0));
  }

  /** The note for results that lack it. */
  String absence() {
    return "QEMU is not installed and therefore missing here: apt-get install " + debianPackage;
  }
}
