package vmft.bench;

import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import vmft.bench.Guest.Phase;
import vmft.bench.Lineup.Ratio;
import vmft.cluster.ClusterException;
import vmft.cluster.Programs;
import vmft.machine.Architecture;

/**
 * How long real programs take in a guest, compared with the same packages on the host. The host
 * times the console lines around each program, so neither the boot nor the making of its input
 * counts.
 */
final class ProgramsBenchmark {
  static final String BOOT = "boot";
  private static final String PROCESSES = "processes";
  private static final String CPU = ", CPU";

  /** The headline is the geometric mean of these. */
  static final List<String> PROGRAMS =
      List.of(
          "xz", "zstd", "bzip2", "lua", "perl", "python", "ruby", "gawk", "jq", "sqlite", "gcc",
          "node");

  /** The host has special instructions for cryptography, and the last three measure the kernel. */
  static final List<String> ALL =
      Programs.concat(PROGRAMS, List.of("openssl", "gcm", "rsa", "fork", PROCESSES, BOOT));

  private final Lineup lineup;
  private final List<String> names;
  private final List<String> machines;

  /** The checksum of each program's first run. */
  private final Map<String, String> checksums = new HashMap<>();

  /**
   * @param names some of {@link #ALL}
   */
  ProgramsBenchmark(Lineup lineup, List<String> names) {
    this.lineup = lineup;
    this.names = names;
    machines = lineup.machines(Lineup.VMFT);
  }

  /**
   * @param packages of the guest with the programs
   * @param booting the guest whose boot counts; the other one mostly unpacks its files
   */
  void measure(Map<Architecture, NativePackages> packages, Map<Architecture, Guest> booting)
      throws IOException, InterruptedException {
    List<String> programs = names.stream().filter(it -> !it.equals(BOOT)).toList();
    List<String> workload = Programs.concat(List.of("programs"), programs);
    lineup.takeTurns(
        machines,
        contender -> {
          boolean isNative = contender.equals(Lineup.NATIVE);
          if (!programs.isEmpty()) {
            NativePackages own = packages.get(lineup.guestOf(contender));
            Guest guest = Guest.linux(own.guest(), String.join(" ", workload));
            Transcript transcript =
                Session.run(
                    contender, isNative ? own.command(workload) : command(contender, guest));
            programs.forEach(program -> add(contender, program, transcript));
          }
          if (names.contains(BOOT) && !isNative) {
            boot(contender, booting.get(lineup.guestOf(contender)));
          }
        });
    lineup.addNotes(compare(), packages);
  }

  private void boot(String machine, Guest guest) throws IOException, InterruptedException {
    Phase boot = guest.phases().get(0);
    try (Session session = new Session(machine, command(machine, guest))) {
      session.await(boot.to());
      sheet(BOOT).add(machine, "s", session.transcript().seconds(boot));
      // An amd64 kernel is unpacked before its first line.
      addCpu(machine, BOOT, session.transcript().lap(new Phase(BOOT, "", boot.to())));
    }
  }

  private void addCpu(String machine, String program, Lap lap) {
    String since = program.equals(BOOT) ? ", since its start" : "";
    sheet(program)
        .note("CPU is the time of the machine's whole process" + since)
        .add(machine + CPU, "s", lap.cpuNanos() / 1e9);
  }

  private List<String> command(String machine, Guest guest) {
    return Lineup.isQemu(machine)
        ? guest.qemu(Lineup.architectureOf(machine), List.of())
        : lineup.vmft(machine, guest.arguments("run"));
  }

  /**
   * Adds a run of a program.
   *
   * @throws ClusterException if its result is missing, or differs from that of the first run
   */
  void add(String contender, String program, Transcript transcript) {
    String found = transcript.require(Pattern.compile(program + ": checksum (\\w+)"));
    String expected = checksums.computeIfAbsent(program, name -> found);
    if (!found.equals(expected)) {
      throw new ClusterException(
          "%s: %s has computed another result than the first native run: checksum %s, expected %s"
              .formatted(contender, program, found, expected));
    }
    sheet(program).add(contender, "s", transcript.seconds(Phase.workload(program)));
    if (program.equals(PROCESSES) && !contender.equals(Lineup.NATIVE)) {
      addCpu(contender, program, transcript.lap(Phase.workload(program)));
    }
  }

  Sheet sheet(String name) {
    String why =
        name.equals(BOOT)
            ? " from the kernel's first line to its first process, or to Debian's login"
            : PROGRAMS.contains(name) ? "" : "; not part of the mean";
    return lineup.bench().sheet("Real programs: " + name, "elapsed time" + why);
  }

  /** Adds the ratios, then the headline if any program counts for it. Returns the last sheet. */
  Sheet compare() {
    List<Ratio> ratios = Lineup.ratiosAmong(machines);
    for (String name : names) {
      Sheet sheet = sheet(name);
      if (!name.equals(BOOT)) {
        machines.forEach(machine -> sheet.addRatio(machine, Lineup.NATIVE));
      }
      ratios.forEach(it -> sheet.addRatio(it, ""));
      ratios.forEach(it -> sheet.addRatio(it, CPU));
    }
    List<String> counted = names.stream().filter(PROGRAMS::contains).toList();
    if (counted.isEmpty()) {
      return sheet(names.getLast());
    }
    Sheet means =
        lineup
            .bench()
            .sheet(
                "Real programs: geometric mean", "elapsed time of " + String.join(", ", counted));
    List<Sheet> sheets = counted.stream().map(this::sheet).toList();
    machines.forEach(machine -> means.addMean(machine + " / native", sheets));
    ratios.forEach(it -> means.addMean(it.name() + " / " + it.reference(), sheets));
    return means;
  }
}
