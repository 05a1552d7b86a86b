package vmft.cli;

import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;
import picocli.CommandLine.Unmatched;
import vmft.cli.qemu.AddedOptions;
import vmft.cli.qemu.QemuTranslation;
import vmft.core.Program;
import vmft.machine.Architecture;

/** Runs a guest as QEMU would, so that other projects' Makefiles work. */
@Command(
    name = "qemu",
    description = {
      "Run a guest with the options of QEMU.",
      "",
      "For a Makefile that starts QEMU: make qemu QEMU=.../vmft/tools/qemu-system-riscv64",
      "",
      "Understands -machine virt, -cpu rv64, -m, -smp, -kernel, -initrd, -append, -bios, -dtb,"
          + " -drive, -snapshot, -no-reboot, -netdev user with hostfwd or restrict=on, -net none, -device"
          + " virtio-blk-device, virtio-net-device, virtio-rng-device and loader, -global"
          + " virtio-mmio.force-legacy, -serial, -chardev stdio, file and null, -mon, -nographic,"
          + " -semihosting, -semihosting-config, -pidfile, -rtc and -icount. Refuses options and properties that"
          + " would describe another machine. Prints the equivalent ${vmft} run command.",
      "",
      "tools/qemu-system-x86_64 adds --arch=amd64. It takes -M microvm with -kernel, and answers"
          + " the options of a PC with the nearest ones that work.",
      "",
      "-gdb tcp::PORT, -s and -S let gdb debug the guest. Ctrl-A C opens the monitor.",
      "",
      "The variable VMFT_OPTIONS adds options of ${vmft} run, or begins with 'explore' and has the options of that command:",
      "  VMFT_OPTIONS='--trace xv6.trace' make qemu QEMU=..."
    })
final class QemuCommand implements Callable<Integer> {
  /** Answers to {@code -machine help} and the like, which Makefiles search. */
  private static final Map<String, String> CHOICES =
      Map.of(
          "-machine", "Supported machines are:\nvirt                 RISC-V VirtIO board (default)",
          "-cpu", "rv64\nmax",
          "-accel", "Accelerators supported in QEMU binary:\ntcg",
          "-netdev", "Available netdev backend types:\nuser",
          "-device",
              """
              name "loader", desc "Generic Loader"
              name "virtio-blk-device", bus virtio-bus
              name "virtio-net-device", bus virtio-bus
              name "virtio-rng-device", bus virtio-bus\
              """);

  private static final Map<String, String> AMD64_CHOICES =
      Map.of(
          "-machine",
          "Supported machines are:\nmicrovm              microvm (i386)",
          "-cpu",
          "max");

  @Unmatched private List<String> arguments = new ArrayList<>();
  @Spec private CommandSpec spec;

  @Override
  public Integer call() {
    boolean isAmd64 = arguments.remove("--arch=amd64");
    PrintWriter out = spec.commandLine().getOut();
    if (arguments.stream().anyMatch(argument -> argument.matches("-h|--?help"))) {
      spec.commandLine().usage(out);
      return ExitStatus.OK.code();
    }
    if (arguments.stream().anyMatch(argument -> argument.matches("--?version"))) {
      // Makefiles compare the number with the one they need.
      out.println("QEMU emulator version 7.2.0 (options understood by vmft)");
      return ExitStatus.OK.code();
    }
    for (int i = 1; i < arguments.size(); i++) {
      String option =
          arguments.get(i - 1).replaceFirst("^--", "-").replaceFirst("^-M$", "-machine");
      if (arguments.get(i).matches("help|\\?") && CHOICES.containsKey(option)) {
        out.println((isAmd64 ? AMD64_CHOICES : CHOICES).getOrDefault(option, CHOICES.get(option)));
        return ExitStatus.OK.code();
      }
    }
    PrintWriter err = spec.commandLine().getErr();
    Consumer<String> notes = line -> err.println("vmft: " + line);
    List<String> run =
        AddedOptions.apply(
            new QemuTranslation(isAmd64 ? Architecture.AMD64 : Architecture.RISCV64, notes)
                .of(arguments),
            System.getenv().getOrDefault(AddedOptions.VARIABLE, ""));
    notes.accept(
        Program.NAME
            + " "
            + run.stream().map(QemuTranslation::quoted).collect(Collectors.joining(" ")));
    return Main.commandLineFor(run.get(0)).setErr(err).execute(run.toArray(String[]::new));
  }
}
