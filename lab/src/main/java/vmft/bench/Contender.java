package vmft.bench;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import vmft.cli.JavaCommand;

/**
 * One way to run the software of a Linux guest.
 *
 * @param launcher of another vmft; empty for this one, and for other kinds
 * @param runs how often it is measured
 */
record Contender(String name, Kind kind, Optional<Path> launcher, int runs) {
  enum Kind {
    NATIVE,
    UNPROTECTED,
    PROTECTED,
    QEMU
  }

  /** What this vmft's launcher has exported; see tools/launcher/java.sh. */
  private static final List<String> OWN_VARIABLES =
      List.of("VMFT_HOME", "VMFT_JAVA_OPTS", "VMFT_CLASSPATH", "VMFT_NATIVE", "VMFT_GUESTS");

  /** Whether it is the vmft that is being judged. */
  boolean isThisVmft() {
    return launcher.isEmpty() && (kind == Kind.UNPROTECTED || kind == Kind.PROTECTED);
  }

  /** The command line for its vmft. */
  List<String> vmft(List<String> arguments) {
    if (launcher.isEmpty()) {
      return JavaCommand.of(List.of(), arguments);
    }
    List<String> line = new ArrayList<>(List.of("env"));
    OWN_VARIABLES.forEach(variable -> line.add("--unset=" + variable));
    line.add(launcher.get().toAbsolutePath().toString());
    line.addAll(arguments);
    return line;
  }
}
