package vmft.bench;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import vmft.cli.JavaCommand;
import vmft.cluster.HostGroup;
import vmft.cluster.Lab;
import vmft.cluster.Programs;
import vmft.machine.Architecture;
import vmft.setup.Guests;

/**
 * The contenders of a comparison with native code: this vmft, maybe another one, and QEMU.
 *
 * @param other the launcher of another vmft
 * @param qemuRuns 0 leaves QEMU out
 * @param architectures each machine competes once for each of them
 */
record Lineup(
    Workbench bench, Optional<Path> other, int qemuRuns, List<Architecture> architectures) {
  static final String NATIVE = "native";
  static final String VMFT = "vmft";
  static final String PROTECTED = "vmft protected";
  static final String QEMU = "QEMU";

  /** Precedes the name of a way to run the other vmft. */
  static final String OTHER = "other ";

  static final String OTHER_VMFT = OTHER + VMFT;
  static final String OTHER_PROTECTED = OTHER + PROTECTED;

  /** Precedes the name of a way to run an amd64 guest. Names without it mean riscv64. */
  static final String AMD64 = "amd64 ";

  /** A figure, and the figure that it is divided by. */
  record Ratio(String name, String reference) {}

  /** A step of one contender. */
  interface Turn {
    void take(String contender) throws IOException, InterruptedException;
  }

  Lineup(Workbench bench, Optional<Path> other, int qemuRuns) {
    this(bench, other, qemuRuns, List.of(Architecture.RISCV64));
  }

  static Architecture architectureOf(String contender) {
    return contender.contains(AMD64) ? Architecture.AMD64 : Architecture.RISCV64;
  }

  static boolean isQemu(String contender) {
    return contender.endsWith(QEMU);
  }

  /** Compares each machine with its twin of the other vmft, and amd64 with riscv64. */
  static List<Ratio> ratiosAmong(List<String> machines) {
    List<Ratio> ratios = new ArrayList<>();
    for (String machine : machines) {
      for (String twin : List.of(OTHER + machine, machine.replace(AMD64, ""))) {
        if (!twin.equals(machine) && machines.contains(twin)) {
          ratios.add(new Ratio(machine, twin));
        }
      }
    }
    return ratios;
  }

  /** A build that has skipped its archive, as those of tools/release do, leaves an empty file. */
  static boolean lacksClassArchive(Path launcher) throws IOException {
    Path clone = launcher.toRealPath().getParent();
    // Up to 1.1, the module lay at the top.
    Path jars = clone.resolve(Files.exists(clone.resolve("checks")) ? "checks/lab" : "lab");
    File[] archives =
        jars.resolve("target").toFile().listFiles((folder, name) -> name.matches(".*\\.(aot|jsa)"));
    return archives != null && Stream.of(archives).anyMatch(it -> it.length() == 0);
  }

  /** One way for each architecture. */
  List<String> forEachArchitecture(String way) {
    return architectures.stream().map(it -> it == Architecture.AMD64 ? AMD64 + way : way).toList();
  }

  /** The same for each vmft. */
  List<String> releases(String way) {
    return forEachArchitecture(way).stream()
        .flatMap(it -> other.isPresent() ? Stream.of(it, OTHER + it) : Stream.of(it))
        .toList();
  }

  /**
   * The version of a guest for each architecture.
   *
   * @param topic of the benchmark that needs the guest
   */
  Map<Architecture, NativePackages> packages(String guest, String topic) throws IOException {
    Map<Architecture, NativePackages> all = new LinkedHashMap<>();
    for (Architecture each : architectures) {
      String arguments = each == Architecture.RISCV64 ? topic : topic + " --arch " + each;
      all.put(each, NativePackages.of(Guests.resolve(Guests.nameFor(guest, each)), arguments));
    }
    return all;
  }

  /** The architecture whose guest a contender uses. Native packages are the same for all. */
  Architecture guestOf(String contender) {
    return contender.startsWith(NATIVE) ? architectures.get(0) : architectureOf(contender);
  }

  /** Each vmft in each of these ways, and QEMU. */
  List<String> machines(String... ways) {
    List<String> all = new ArrayList<>();
    for (String way : ways) {
      all.addAll(releases(way));
    }
    if (qemuRuns > 0) {
      forEachArchitecture(QEMU).stream()
          .filter(it -> Qemu.of(architectureOf(it)).isInstalled())
          .forEach(all::add);
    }
    return all;
  }

  /** Repeats native code and the machines in turn, so that a disturbance affects all alike. */
  void takeTurns(List<String> machines, Turn turn) throws IOException, InterruptedException {
    takeTurnsAmong(Programs.concat(List.of(NATIVE), machines), turn);
  }

  /** The same for these contenders alone. */
  void takeTurnsAmong(List<String> contenders, Turn turn) throws IOException, InterruptedException {
    for (int run = 1; run <= bench.repetitions(); run++) {
      for (String contender : contenders) {
        if (run <= qemuRuns || !isQemu(contender)) {
          bench.progress("%d of %d: %s".formatted(run, bench.repetitions(), contender));
          turn.take(contender);
        }
      }
    }
  }

  /** The command line for the vmft of a contender. */
  List<String> vmft(String contender, List<String> arguments) {
    return contender.startsWith(OTHER)
        ? launcher(contender, arguments)
        : JavaCommand.of(List.of(), arguments);
  }

  /** The same through its launcher. */
  List<String> launcher(String contender, List<String> arguments) {
    Path launcher =
        contender.startsWith(OTHER)
            ? other.orElseThrow()
            : Path.of(System.getenv().getOrDefault("VMFT_HOME", "."), "vmft");
    return HostGroup.withLauncher(launcher).apply(arguments);
  }

  /** The same with a folder of its own for machines, and without the user's certificates. */
  List<String> launcherIn(Path home, String contender, List<String> arguments) {
    List<String> own =
        List.of("env", "XDG_DATA_HOME=" + home, "VMFT_CERTS=" + home.resolve("none"));
    return Programs.concat(own, launcher(contender, arguments));
  }

  /** Work on three hosts. */
  interface HostWork {
    void run(HostGroup hosts) throws IOException, InterruptedException;
  }

  /** Installs a contender on three hosts with TLS: those of a lab, or else on loopback. */
  void onHosts(String contender, HostWork work) throws IOException, InterruptedException {
    try (HostGroup hosts =
        bench.hosts(Lab.isPresent() ? HostGroup.Site.LAB : HostGroup.Site.LOOPBACK_WITH_TLS)) {
      hosts.use(arguments -> launcher(contender, arguments));
      work.run(hosts);
    }
    for (String host : Lab.isPresent() ? HostGroup.NAMES : List.<String>of()) {
      Lab.run("boot", host); // the end of a group cuts their power
    }
  }

  /** Adds what to know about the conditions. */
  void addNotes(Sheet sheet, Map<Architecture, NativePackages> packages) throws IOException {
    for (NativePackages each : packages.values()) {
      each.differences().forEach(sheet::note);
    }
    other.ifPresent(it -> sheet.note("the other vmft is " + it));
    if (architectures.size() > 1) {
      sheet.note("machines without amd64 in their name are riscv64");
    }
    if (qemuRuns > 0) {
      architectures.stream()
          .map(Qemu::of)
          .filter(it -> !it.isInstalled())
          .forEach(it -> sheet.note(it.absence()));
    }
  }
}
