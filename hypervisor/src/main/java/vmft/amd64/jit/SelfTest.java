package vmft.amd64.jit;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import vmft.amd64.jit.Amd64Engine.Tuning;
import vmft.amd64.jit.Probes.Probe;
import vmft.amd64.jit.Probes.Starts;
import vmft.amd64.jit.codegen.HostModel;
import vmft.engine.jit.TranslatingEngine;
import vmft.engine.jit.platform.X86Assembler;

/**
 * Finds out whether this host's processor gives the results that an amd64 machine has everywhere.
 * The file {@code probes.txt} has the instructions that the engine relies on beyond what both
 * vendors promise, each with a checksum of its results for fixed operands.
 */
public final class SelfTest {
  /**
   * The features that the host needs, as Linux names them. It executes the guest's instructions, so
   * it needs all those of the model.
   */
  private static final List<String> FEATURES =
      List.of(
          "abm adx aes avx avx2 bmi1 bmi2 cx16 f16c fma lahf_lm movbe pclmulqdq popcnt sse4_1 sse4_2 ssse3"
              .split(" "));

  /** Holds the result for this process, which is computed on first use. */
  private static final class OfThisHost {
    static final Optional<String> OBSTACLE = missingFeature().or(() -> difference(HostModel.REAL));
  }

  /**
   * Holds the result for windows. It is separate because that test installs the handler of SIGSEGV.
   */
  private static final class InWindows {
    static final Optional<String> OBSTACLE =
        firstFailure(Tuning.USUAL.eager(), Starts.PAGE_ENDS)
            .map("the processor, which faults in another way for %s"::formatted);
  }

  private SelfTest() {}

  /** Returns one line that says why this host cannot run amd64 machines, or empty if it can. */
  public static Optional<String> obstacle() {
    return OfThisHost.OBSTACLE;
  }

  /** Returns the part of {@link #obstacle} that needs no probes, and so takes no time. */
  public static Optional<String> missingFeature() {
    return missingFeature(X86Assembler.runsHere() ? TranslatingEngine.processorFlags() : "");
  }

  /**
   * Returns one line that names the features that a processor lacks, or empty.
   *
   * @param flags the features of the host's processor, separated by spaces
   */
  static Optional<String> missingFeature(String flags) {
    if (flags.isEmpty()) {
      return Optional.of("they need an x86-64 processor, found " + System.getProperty("os.arch"));
    }
    List<String> missing = new ArrayList<>(FEATURES);
    missing.removeAll(new HashSet<>(List.of(flags.split("\\s+"))));
    return missing.isEmpty()
        ? Optional.empty()
        : Optional.of(
            "its processor lacks %s; on a virtual host, choose its CPU model 'host'"
                .formatted(String.join(", ", missing)));
  }

  /**
   * Returns why this host must not use windows, or empty if it faults there as the engine expects.
   */
  public static Optional<String> obstacleToWindows() {
    return InWindows.OBSTACLE;
  }

  static Optional<String> difference(HostModel host) {
    return firstFailure(Tuning.USUAL.withoutWindows().on(host), Starts.REGISTERS, Starts.MEMORY)
        .map("its processor has other results for %s; please report its model"::formatted);
  }

  /** Returns the name of the first probe that fails, with the checksum that it has given. */
  static Optional<String> firstFailure(Tuning tuning, Starts... groups) {
    try (Probes probes = new Probes(tuning)) {
      for (Probe probe : Probes.read(List.of(groups))) {
        String found = probes.checksum(probe);
        if (!found.equals(probe.checksum())) {
          return Optional.of("'%s' (checksum %s)".formatted(probe.name(), found));
        }
      }
    }
    return Optional.empty();
  }
}
