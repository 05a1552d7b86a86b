package vmft.bench;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import vmft.bench.Contender.Kind;

/**
 * The contenders of a comparison with native code.
 *
 * @param other the launcher of another vmft
 * @param qemuRuns 0 leaves QEMU out
 */
record Lineup(int repetitions, Optional<Path> other, int qemuRuns) {
  /** A step of one contender. */
  interface Turn {
    void take(Contender contender) throws IOException, InterruptedException;
  }

  Contender host() {
    return new Contender("native", Kind.NATIVE, Optional.empty(), repetitions);
  }

  /** Native code, each vmft in each of these ways, and QEMU. */
  List<Contender> contenders(Kind... ways) {
    List<Contender> all = new ArrayList<>(List.of(host()));
    for (Kind way : ways) {
      Contender own =
          new Contender(
              way == Kind.PROTECTED ? "vmft protected" : "vmft",
              way,
              Optional.empty(),
              repetitions);
      all.add(own);
      counterpart(own).ifPresent(all::add);
    }
    if (qemuRuns > 0 && Qemu.isInstalled()) {
      all.add(new Contender("QEMU", Kind.QEMU, Optional.empty(), Math.min(qemuRuns, repetitions)));
    }
    return all;
  }

  /** The other vmft, run in the same way as this one. */
  Optional<Contender> counterpart(Contender own) {
    return other
        .filter(launcher -> own.isThisVmft())
        .map(launcher -> new Contender("other " + own.name(), own.kind(), other, repetitions));
  }

  /** Repeats the contenders in turn, so that a disturbance affects all of them alike. */
  void takeTurns(List<Contender> contenders, Consumer<String> progress, Turn turn)
      throws IOException, InterruptedException {
    for (int run = 1; run <= repetitions; run++) {
      for (Contender contender : contenders) {
        if (run <= contender.runs()) {
          progress.accept("%d of %d: %s".formatted(run, contender.runs(), contender.name()));
          turn.take(contender);
        }
      }
    }
  }

  /** What to know about the conditions. Call it before the first run. */
  List<String> notes(NativePackages packages) throws IOException {
    List<String> notes = new ArrayList<>(List.of(Workbench.loadNote()));
    notes.addAll(packages.differences());
    other.ifPresent(
        launcher ->
            notes.add("the other vmft is " + launcher + "; the goals assume release de3c8ab0"));
    if (qemuRuns > 0 && !Qemu.isInstalled()) {
      notes.add(Qemu.NOT_INSTALLED);
    }
    return notes;
  }
}
