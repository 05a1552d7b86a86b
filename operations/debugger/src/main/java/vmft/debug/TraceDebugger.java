package vmft.debug;

import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import vmft.api.MachineView;
import vmft.core.VmftException;
import vmft.debug.Debugger.Reason;
import vmft.engine.DebugStops;
import vmft.engine.Watchpoint;
import vmft.image.BadImageException;
import vmft.image.ElfFile;
import vmft.playback.Moment;
import vmft.playback.Recording;
import vmft.playback.Starts;
import vmft.playback.TracedMachine;
import vmft.trace.TraceReader;

/** Looks into a recording, for the options of {@code vmft replay}. */
public record TraceDebugger(
    TracedMachine machine, Starts starts, Recording recording, PrintWriter out) {
  public TraceDebugger(TracedMachine machine, TraceReader trace, PrintWriter out)
      throws IOException {
    this(machine, machine.starts(trace), Recording.of(trace), out);
  }

  /** Starts where the recording does. */
  public Debugger open() throws IOException {
    return new Debugger(
        starts,
        machine.blank(machine.forDebugger()),
        recording,
        Runtime.getRuntime().maxMemory() / 2);
  }

  /**
   * Serves gdb until it ends the command.
   *
   * @param first where gdb finds the machine; null for the start, or for the end of a process
   * @param process that gdb looks at; null for the whole machine
   */
  public void serveGdb(int port, Moment first, String process) throws IOException {
    try (GdbListener listener = listen(port);
        Debugger debugger = open()) {
      Inferior inferior =
          process == null
              ? wholeMachine(debugger, first, listener.port())
              : process(debugger, first, process, listener.port());
      out.flush();
      boolean more = true;
      while (more) {
        try (GdbListener.Connection gdb = listener.accept()) {
          more = gdb.serve(() -> debugger, any -> inferior, out::println, server -> {});
        }
      }
    }
  }

  private Inferior wholeMachine(Debugger debugger, Moment first, int port) throws IOException {
    if (first != null) {
      debugger.goTo(first);
    }
    out.printf(
        "gdb can look at the recording: gdb-multiarch -ex 'target remote :%d'  # for symbols, add the guest's ELF file%n",
        port);
    return new MachineInferior(debugger);
  }

  private Inferior process(Debugger debugger, Moment first, String name, int port)
      throws IOException {
    ProcessInferior process =
        ProcessInferior.attach(
            debugger,
            name,
            first,
            Optional.ofNullable(machine.files().containerDisk()),
            note -> out.format("%s%n", note).flush());
    out.println(process.state());
    out.printf(
        "gdb can look at it: gdb-multiarch -ex 'set trust-readonly-sections' -ex 'target remote :%d'%s%n",
        port,
        process.hasFiles()
            ? ""
            : "  # the guest has no services, so add the program's file, and 'set sysroot' for its libraries");
    return process;
  }

  static GdbListener listen(int port) {
    if (port < 0 || port > 65535) {
      throw VmftException.badInput("--gdb must be between 0 and 65535, not %d", port);
    }
    try {
      return new GdbListener(port);
    } catch (IOException e) {
      throw VmftException.badInput(
          "cannot wait for gdb at port %d: %s; choose another with --gdb", port, e.getMessage());
    }
  }

  /**
   * Says which code was the last to change a byte.
   *
   * @param where its address, hexadecimal
   * @param until where to start searching backwards; null for the end
   */
  public void explainLastWrite(String where, Moment until) throws IOException {
    long address = address(where);
    try (Debugger debugger = open()) {
      debugger.goTo(until == null ? Moment.END : until);
      MachineView guest = debugger.view();
      long mapped = guest.translate(guest.hart(), address).orElse(0);
      long physical = mapped == 0 && guest.memory().contains(address, 1) ? address : mapped;
      if (physical == 0) {
        throw VmftException.badInput(
            "--last-write: 0x%x is no physical address of RAM, and is not mapped at the end; with --to, name a moment at which it is",
            address);
      }
      DebugStops write = DebugStops.at(Watchpoint.onChange(physical, 1));
      if (debugger.resumeBack(write).reason() != Reason.WATCHPOINT) {
        out.printf("0x%x has not been changed since the start of the recording%n", address);
        return;
      }
      debugger.stepBack();
      Backtrace writer = Backtrace.of(guest, functions());
      out.printf(
          "0x%x was last written by %s at %s%n",
          address, writer.writes() ? "the guest" : "a device", debugger.when());
      writer.lines().forEach(line -> out.println("  " + line));
    }
  }

  private static long address(String text) {
    try {
      return Long.parseUnsignedLong(text.startsWith("0x") ? text.substring(2) : text, 16);
    } catch (NumberFormatException e) {
      throw VmftException.badInput(
          "--last-write: expected an address such as 0x80021000, found '%s'", text);
    }
  }

  /** Names of the guest's functions by address; empty if its kernel has none. */
  public NavigableMap<Long, String> functions() {
    Path kernel = machine.files().kernel();
    try {
      return kernel == null
          ? new TreeMap<>()
          : ElfFile.functions(kernel.toString(), Files.readAllBytes(kernel));
    } catch (IOException | BadImageException e) {
      return new TreeMap<>();
    }
  }
}
