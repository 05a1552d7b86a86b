package vmft.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import vmft.bench.Guest.Phase;
import vmft.cluster.ClusterException;
import vmft.cluster.Programs;
import vmft.core.DurableFile;
import vmft.machine.Architecture;
import vmft.setup.GuestFolder;

/**
 * The throughput of a disk that is a file of the host: without a backup, as a protected volume on
 * one computer, and in QEMU. Each run gets a new sparse file in the same folder. Only the protected
 * volume has checksums.
 *
 * @param factor multiplies the amount of data
 */
record VolumeBenchmark(Lineup lineup, Architecture architecture, GuestFolder linux, int factor) {
  static final List<String> PARTS = List.of("alone", "protected");

  /**
   * The rounds of each machine. A phase lasts under a second, so single rounds differ by a third.
   */
  private static final int ROUNDS = 5;

  private static final int DISK_MIB = 64;
  private static final String PER_CPU = " by CPU";
  private static final String PROTECTED = "vmft: PROTECTED";
  private static final Pattern PRIMARY = Pattern.compile("the machine runs in process (\\d+)");
  private static final Pattern TROUBLE = Pattern.compile("(NOT PROTECTED: .*|expected .*)");

  /** A phase of the guest's workload {@code disk}, and its requests for each unit of the factor. */
  private record Access(String name, int requests, int kib) {}

  private static final List<Access> ACCESSES =
      List.of(
          new Access("sequential-write", 128, 64),
          new Access("sequential-read", 128, 64),
          new Access("random-write", 1000, 4),
          new Access("random-read", 1000, 4),
          new Access("synced-write", 50, 4),
          new Access("read-beside-syncs", 1000, 4));

  /** One section for each kind of access. */
  void measure(List<String> parts) throws IOException, InterruptedException {
    List<String> machines = parts.contains("alone") ? lineup.releases(Lineup.VMFT) : List.of();
    if (lineup.qemuRuns() > 0 && Qemu.of(architecture).isInstalled()) {
      machines = Programs.concat(machines, List.of(Lineup.QEMU));
    }
    if (parts.contains("protected")) {
      machines = Programs.concat(machines, lineup.releases(Lineup.PROTECTED));
    }
    lineup.takeTurnsAmong(machines, this::run);
    for (Access access : ACCESSES) {
      Sheet sheet = sheet(access);
      compare(sheet, Lineup.VMFT, Lineup.QEMU);
      compare(sheet, Lineup.VMFT, Lineup.OTHER_VMFT);
      compare(sheet, Lineup.PROTECTED + PER_CPU, Lineup.VMFT + PER_CPU);
      compare(sheet, Lineup.PROTECTED, Lineup.OTHER_PROTECTED);
      compare(sheet, Lineup.PROTECTED + PER_CPU, Lineup.OTHER_PROTECTED + PER_CPU);
      if (sheet.has(Lineup.OTHER_PROTECTED)) {
        sheet.note("a protected vmft before 1.0.0 has a shared disk instead of a volume");
      }
      if (lineup.qemuRuns() > 0 && !sheet.has(Lineup.QEMU)) {
        sheet.note(Qemu.of(architecture).absence());
      }
    }
  }

  private static void compare(Sheet sheet, String name, String reference) {
    if (sheet.has(name) && sheet.has(reference)) {
      sheet.addRatio(name, reference);
    }
  }

  private Sheet sheet(Access access) {
    String why =
        "blocks of %d KiB, past the guest's cache; by CPU: per CPU second of the guest's process";
    return lineup.bench().sheet("Volume: " + access.name, why.formatted(access.kib));
  }

  private void run(String contender) throws IOException, InterruptedException {
    try (Session session = new Session(contender, command(contender))) {
      session.await("vmft: ready");
      if (contender.endsWith(Lineup.PROTECTED)) {
        session.await(PROTECTED);
        session.watch(Long.parseLong(session.transcript().require(PRIMARY)));
      }
      boolean quick = lineup.bench().quick();
      // Round 0 warms up.
      for (int round = quick ? ROUNDS : 0; round <= ROUNDS; round++) {
        Transcript lines = work(session, round);
        if (round > 0) {
          add(contender, lines);
        }
      }
      session.type("poweroff -f");
      session.finish();
    }
  }

  private void add(String contender, Transcript round) {
    for (Access access : ACCESSES) {
      Lap lap = round.lap(Phase.workload(access.name));
      double mib = factor * access.requests * access.kib / 1024.0;
      sheet(access).add(contender, "MiB/s", lap.mibPerSecond(mib));
      sheet(access).add(contender + PER_CPU, "MiB/s", mib * 1e9 / Math.max(1, lap.cpuNanos()));
    }
  }

  /** Returns the lines of one round. Failed requests or a lost backup would look fast. */
  private Transcript work(Session session, int round) throws IOException, InterruptedException {
    // The quotes keep the echo of the command from matching.
    session.type(
        "echo 'round' %d begins; disk %d sync; echo 'round' %1$d ends".formatted(round, factor));
    session.await("round " + round + " ends");
    Transcript lines = session.transcript().from("round " + round + " begins");
    Optional<String> trouble = lines.find(TROUBLE);
    if (trouble.isPresent()) {
      throw new ClusterException(session.name() + ": " + trouble.get());
    }
    return lines;
  }

  private List<String> command(String contender) throws IOException {
    Path home = Files.createTempDirectory(lineup.bench().scratch(""), "volume");
    if (contender.endsWith(Lineup.PROTECTED)) {
      String guest = linux.files().kernel().toAbsolutePath().getParent().toString();
      List<String> up =
          List.of(
              "up", guest, "--volume=/data:" + DISK_MIB + "M", "--interactive", Workbench.PATIENT);
      return lineup.launcherIn(home, contender, up);
    }
    Path image = home.resolve("volume.img");
    DurableFile.resize(image, (long) DISK_MIB << 20);
    Guest guest = Guest.linuxWith(linux, linux.append(), List.of());
    if (contender.equals(Lineup.QEMU)) {
      return guest.qemu(architecture, Guest.qemuWithDisk("volume", "file=" + image));
    }
    return lineup.vmft(
        contender,
        guest.arguments("run", List.of("--disk=" + image + ",mode=rw", "--interactive")));
  }
}
