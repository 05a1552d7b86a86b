package vmft.bench;

import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import vmft.bench.Guest.Phase;
import vmft.bench.Workbench.Contender;
import vmft.cluster.Programs;
import vmft.setup.GuestFolder;

/** How fast a guest computes: alone, recording, protected, in QEMU, and without a machine. */
record SpeedBenchmark(Workbench bench, Guest guest) {

  private static final String THREAD = "CPU time of the guest's thread";
  private static final String PROCESS = "CPU time of the process";

  /** The CPU workloads of a Linux guest. */
  static SpeedBenchmark linux(Workbench bench, GuestFolder linux) {
    List<Phase> work = Stream.of("sha256", "gzip", "awk", "fork").map(Phase::workload).toList();
    List<Phase> phases = Stream.concat(Stream.of(Phase.BOOT), work.stream()).toList();
    return new SpeedBenchmark(bench, Guest.linux(linux, bench.quick() ? "all 1" : "all 8", phases));
  }

  /** One section for each phase. */
  void measure() throws IOException, InterruptedException {
    Map<String, Contender> contenders = contenders();
    if (!guest.isBare() && !bench.quick()) {
      bench.progress("warm-up");
      for (Contender contender : contenders.values()) {
        contender.run();
      }
    }
    bench.compare(guest, contenders, this::add);
  }

  /** Leaves out those that this host lacks. */
  private Map<String, Contender> contenders() throws IOException, InterruptedException {
    Path trace = bench.scratch("recording.trace");
    Map<String, Contender> all = new LinkedHashMap<>();
    all.put("alone", () -> bench.run(guest, List.of(), () -> 0));
    all.put(
        "recording", () -> bench.run(guest, List.of("--trace=" + trace), trace.toFile()::length));
    all.put("protected", () -> bench.runPair(guest, List.of(), List.of()));
    if (Qemu.RISCV64.isInstalled()) {
      String recording = "shift=0,rr=record,rrfile=" + bench.scratch("qemu.rr");
      enter(all, "QEMU", "TCG", guest.qemu(List.of()));
      enter(all, "QEMU -icount", "TCG", guest.qemu(List.of("-icount", "shift=0")));
      enter(all, "QEMU rr=record", "TCG", guest.qemu(List.of("-icount", recording)));
    }
    if (guest.isBare() && Workbench.isInstalled("rvvm")) { // it loads no initrd
      enter(
          all,
          "RVVM",
          GuestThread.ALL,
          List.of("rvvm", guest.image().toString(), "-nogui", "-nonet"));
    }
    String program = "build/native/" + guest.image().getFileName().toString().replace(".elf", "");
    Path sources = guest.image().toAbsolutePath().getParent().getParent();
    if (guest.isBare()
        && Programs.attempt("make", "-s", "-C", sources.toString(), program).exitCode() == 0) {
      // The shell has the program's CPU time once that has ended, and stays for the reading.
      String script = "echo \"$(\"$0\")\"; sleep 1";
      enter(
          all,
          "native",
          GuestThread.ALL,
          List.of("sh", "-c", script, sources.resolve(program).toString()));
    }
    return all;
  }

  private void enter(Map<String, Contender> all, String name, String thread, List<String> command) {
    all.put(name, () -> bench.time(name, thread, command, guest, () -> 0, Workbench.Client.NONE));
  }

  private void add(Phase phase, Map<String, Lap> laps) {
    Sheet sheet =
        bench.sheet(
            "Guest speed: " + phase.name(),
            "what recording and protection cost a guest that computes, and what QEMU needs");
    sheet.note("on a busy machine only ratios by CPU time are meaningful");
    laps.forEach((name, lap) -> sheet.add(name + ", elapsed", "s", lap.wallNanos() / 1e9));
    laps.forEach((name, lap) -> sheet.add(name + ", " + THREAD, "s", lap.cpuNanos() / 1e9));
    laps.forEach((name, lap) -> sheet.add(name + ", " + PROCESS, "s", lap.processNanos() / 1e9));
    Lap alone = laps.get("alone");
    for (String name : List.of("recording", "protected")) {
      String speed = name + " / alone, speed by ";
      sheet.add(speed + "elapsed time", "", alone.over(laps.get(name), Lap::wallNanos));
      sheet.add(speed + "CPU time", "", alone.over(laps.get(name), Lap::cpuNanos));
    }
    if (laps.containsKey("QEMU")) {
      addRatio(sheet, laps, "alone", "QEMU");
      addRatio(sheet, laps, "alone", "QEMU -icount");
      sheet.add("alone / QEMU, " + PROCESS, "", alone.over(laps.get("QEMU"), Lap::processNanos));
    } else {
      sheet.note(Qemu.RISCV64.absence());
    }
    if (laps.containsKey("native")) {
      addRatio(sheet, laps, "alone", "native");
      laps.keySet().stream()
          .filter(name -> name.matches("QEMU.*|RVVM"))
          .forEach(name -> addRatio(sheet, laps, name, "native"));
    }
  }

  private static void addRatio(Sheet sheet, Map<String, Lap> laps, String name, String reference) {
    double ratio = laps.get(name).over(laps.get(reference), Lap::cpuNanos);
    sheet.add(name + " / " + reference + ", " + THREAD, "", ratio);
  }
}
