package vmft.bench;

import java.io.IOException;
import java.util.List;
import vmft.bench.Contender.Kind;
import vmft.setup.GuestFolder;

/** How long real programs take in a guest, compared with the same packages on the host. */
final class ProgramsBenchmark {
  private final Workbench bench;
  private final Lineup lineup;
  private final NativePackages packages;
  private final Guest booting;

  /**
   * @param packages of the guest with the programs
   * @param booting the guest whose boot counts; the other one mostly unpacks its files
   */
  ProgramsBenchmark(Workbench bench, Lineup lineup, NativePackages packages, GuestFolder booting) {
    this.bench = bench;
    this.lineup = lineup;
    this.packages = packages;
    this.booting = Guest.linuxBoot(booting);
  }

  /**
   * @param names some of {@link ProgramResults#ALL}
   */
  List<Section> measure(List<String> names) throws IOException, InterruptedException {
    List<String> notes = lineup.notes(packages);
    List<Contender> contenders = lineup.contenders(Kind.UNPROTECTED);
    ProgramResults results = new ProgramResults(lineup, contenders);
    List<String> programs = names.stream().filter(it -> !it.equals(ProgramResults.BOOT)).toList();
    lineup.takeTurns(
        contenders,
        step -> bench.progress("programs, " + step),
        contender -> {
          if (!programs.isEmpty()) {
            Transcript transcript = run(contender, programs);
            programs.forEach(program -> results.add(contender, program, transcript));
          }
          if (names.contains(ProgramResults.BOOT) && contender.kind() != Kind.NATIVE) {
            results.addBoot(contender, bootSeconds(contender));
          }
        });
    return results.sections(names, notes);
  }

  private Transcript run(Contender contender, List<String> programs)
      throws IOException, InterruptedException {
    List<String> workload = Workbench.concat(List.of("programs"), programs);
    Guest guest = Guest.linux(packages.guest(), String.join(" ", workload), List.of());
    List<String> command =
        contender.kind() == Kind.NATIVE ? packages.command(workload) : machine(contender, guest);
    try (Session session = new Session(bench, contender.name(), command)) {
      return session.finish();
    }
  }

  private double bootSeconds(Contender contender) throws IOException, InterruptedException {
    Guest.Phase boot = booting.phases().get(0);
    try (Session session = new Session(bench, contender.name(), machine(contender, booting))) {
      session.await(boot.to());
      return session.transcript().seconds(boot);
    }
  }

  private static List<String> machine(Contender contender, Guest guest) {
    return contender.kind() == Kind.QEMU
        ? Qemu.command(guest)
        : contender.vmft(guest.arguments("run", List.of()));
  }
}
