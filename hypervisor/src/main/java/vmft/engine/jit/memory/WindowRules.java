package vmft.engine.jit.memory;

import java.util.List;
import java.util.Optional;
import vmft.core.VmftException;
import vmft.engine.jit.platform.HostLimits;
import vmft.engine.jit.platform.NativeMemory;
import vmft.engine.jit.platform.X86Assembler;

/** Decides whether the machines of this process get {@link Window}s. For any thread. */
public final class WindowRules {
  /** The name that appears in the memory map of a process that has used windows. */
  public static final String MARK = FaultHandler.NAME;

  /** What Debian 13 allows a process. */
  private static final int MANY_MAPPINGS = 1 << 20;

  private static volatile String turnedOffBecauseOf;

  private static volatile boolean sharesProcess = true;
  private static volatile boolean lacksMappings;
  private static volatile boolean lacksHugePages;

  private WindowRules() {}

  /**
   * Promises that no other library replaces the handler of SIGSEGV, which saves a system call for
   * each run.
   */
  public static void ownProcess() {
    sharesProcess = false;
  }

  public static boolean sharesProcess() {
    return sharesProcess;
  }

  /**
   * Machines that this process creates from now on have no windows.
   *
   * @param cause continues "because of"
   */
  public static void turnOff(String cause) {
    turnedOffBecauseOf = cause;
  }

  /** What keeps machines from trying windows; it continues "because of". */
  public static Optional<String> ban() {
    String wish = System.getenv().getOrDefault("VMFT_WINDOWS", "");
    if (!List.of("", "on", "off").contains(wish)) {
      throw VmftException.badInput("VMFT_WINDOWS: expected on or off, found '%s'", wish);
    }
    if (wish.equals("off")) {
      return Optional.of("VMFT_WINDOWS=off");
    }
    if (!X86Assembler.runsHere() || !NativeMemory.hasSegmentBase()) {
      return Optional.of("the host's processor or kernel");
    }
    return HostLimits.HERE.againstWindows().or(() -> Optional.ofNullable(turnedOffBecauseOf));
  }

  /** The host has refused huge pages for the file that should hold a machine's RAM. */
  static void lackHugePages() {
    lacksHugePages = true;
  }

  /** The {@link #ban}, or what has kept a machine of this process from having windows. */
  public static Optional<String> knownObstacle() {
    return ban()
        .or(() ->
            Optional.of(HostLimits.HERE)
                .filter(it -> lacksHugePages)
                .map(HostLimits::againstHugePages));
  }

  /** One program has used up the budget of mappings. */
  static void lackMappings() {
    lacksMappings = true;
  }

  /** One line for the operator if a program has lost its windows to the limit of mappings. */
  public static Optional<String> shortage() {
    return lacksMappings
        ? Optional.of("a program in the guest has been slowed down, because " + mappingsAdvice())
        : Optional.empty();
  }

  /**
   * Returns a line that warns the operator in advance if the limit of mappings is lower than usual.
   */
  public static Optional<String> lowLimit() {
    return HostLimits.HERE.mappings() < MANY_MAPPINGS
        ? Optional.of("programs with a large heap may run slower, because " + mappingsAdvice())
        : Optional.empty();
  }

  private static String mappingsAdvice() {
    long allowed = HostLimits.HERE.mappings();
    return "vm.max_map_count is %d; as root, run 'sysctl -w vm.max_map_count=%d'"
        .formatted(allowed, Math.max(MANY_MAPPINGS, 2 * allowed));
  }

  /** The {@link #ban}, or what a try finds. That installs the handler of SIGSEGV. */
  public static Optional<String> obstacle() {
    return ban().or(WindowRules::probe);
  }

  /** One line for the operator about a {@link #ban} or an {@link #obstacle}. */
  public static String warning(String cause) {
    return "Linux guests run slower because of " + cause;
  }

  private static Optional<String> probe() {
    Ram ram = new Ram(0, NativeMemory.HUGE_PAGE, true);
    ram.free();
    if (!ram.isFile()) {
      return knownObstacle();
    }
    return HostMmu.handlesFaults()
        ? Optional.empty()
        : Optional.of("the host, which does not let vmft handle page faults");
  }

  /** Returns the process's MMU, or null if windows are banned. */
  public static HostMmu mmu() {
    return ban().isEmpty() ? HostMmu.OF_PROCESS : null;
  }
}
