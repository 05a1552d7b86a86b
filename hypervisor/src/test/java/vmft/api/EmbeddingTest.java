package vmft.api;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import com.sun.jna.NativeLibrary;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import vmft.engine.jit.memory.WindowRules;
import vmft.setup.TestGuests;

/** A machine with windows shares its JVM with other native code. Each test has a JVM of its own. */
@Tag("slow")
class EmbeddingTest {
  private static final Duration MINUTE = Duration.ofMinutes(1);

  @TempDir static Path folder;

  @BeforeAll
  static void buildOtherLibrary() throws Exception {
    Files.copy(EmbeddingTest.class.getResourceAsStream("other-library.c"), folder.resolve("o.c"));
    run(Map.of(), List.of("cc", "-shared", "-fPIC", "-o", "libother.so", "o.c"));
  }

  @BeforeEach
  void needsWindows() {
    assumeThat(WindowRules.obstacle()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"chain run restore run chain run", "bypass run restore run bypass run"})
  void otherHandlersComeAndGo(String steps) throws Exception {
    assertThat(program(Map.of(), steps)).containsExactly("window", "window", "window");
  }

  @Test
  void handlerIsReplacedWhileWindowIsOpen() throws Exception {
    assertThat(program(Map.of(), "start bypass finish")).containsExactly("window");
  }

  @Test
  void libjsigDoesNoHarm() throws Exception {
    Path libjsig = Path.of(System.getProperty("java.home"), "lib", "libjsig.so");
    assertThat(program(Map.of("LD_PRELOAD", libjsig.toString()), "run chain run"))
        .containsExactly("window", "window");
  }

  @Test
  void windowsCanBeTurnedOff() throws Exception {
    assertThat(program(Map.of(), "without handler run handler"))
        .containsExactly("TLB", "no handler", "window", "handler");
    assertThat(program(Map.of("VMFT_WINDOWS", "off"), "run handler"))
        .containsExactly("TLB", "no handler");
    assertThat(program(Map.of("VMFT_WINDOWS", "no"), "run"))
        .containsExactly("BAD_INPUT: VMFT_WINDOWS: expected on or off, found 'no'");
  }

  @Test
  void machineNeedsNoFolderThatTakesNativeCode() throws Exception {
    assertThat(program(Map.of("JAVA_TOOL_OPTIONS", "-Djna.tmpdir=o.c/full"), "run"))
        .containsExactly("window");
  }

  @Test
  void programWithManyMappingsKeepsTheRest() throws Exception {
    assumeThat(Program.allowedMappings()).isLessThan(100_000);
    assertThat(program(Map.of(), "hog run")).containsExactly("TLB");
  }

  /** The program takes the reserve after windows have counted on it. */
  @Test
  void guestFinishesAlthoughLinuxRefusesMappings() throws Exception {
    assumeThat(Program.allowedMappings()).isLessThan(100_000);
    assertThat(program(Map.of(), "start-many hog finish")).containsExactly("TLB");
  }

  @Test
  void closeReturnsAddressesMappingsAndDescriptors() throws Exception {
    assertThat(program(Map.of("MALLOC_ARENA_MAX", "1"), "leaks"))
        .containsExactly("0 GiB, 0 mappings, 0 descriptors");
  }

  private static List<String> program(Map<String, String> variables, String steps)
      throws Exception {
    List<String> line = new ArrayList<>();
    line.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    line.addAll(List.of("-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-XX:-PrintWarnings"));
    line.addAll(List.of("-cp", System.getProperty("java.class.path"), Program.class.getName()));
    line.add(TestGuests.path("scatter").toString());
    line.addAll(List.of(steps.split(" ")));
    return run(variables, line);
  }

  private static List<String> run(Map<String, String> variables, List<String> line)
      throws Exception {
    Path out = folder.resolve("out");
    Path err = folder.resolve("err");
    ProcessBuilder builder = new ProcessBuilder(line).directory(folder.toFile());
    builder.environment().putAll(variables);
    Process process = builder.redirectOutput(out.toFile()).redirectError(err.toFile()).start();
    try {
      assertThat(process.waitFor(5, TimeUnit.MINUTES)).isTrue();
    } finally {
      process.destroyForcibly();
    }
    assertThat(process.exitValue()).as(Files.readString(out) + Files.readString(err)).isZero();
    return Files.readAllLines(out, UTF_8);
  }

  /** Takes the steps that its arguments name. */
  static final class Program {
    private static Path guest;
    private static VirtualMachine vm;

    public static void main(String[] steps) throws IOException {
      guest = Path.of(steps[0]);
      for (int i = 1; i < steps.length; i++) {
        try {
          take(steps[i]);
        } catch (MachineException e) {
          System.out.println(e.reason() + ": " + e.getMessage());
        }
      }
    }

    private static void take(String step) throws IOException {
      switch (step) {
        case "start" -> start(machine(), "ss", "done");
        case "start-many" -> start(machine(), "e", "process 1");
        case "finish" -> System.out.println(finish());
        case "run", "without" -> {
          start(step.equals("run") ? machine() : machine().withoutWindows(), "ss", "done");
          System.out.println(finish());
        }
        case "handler" ->
            System.out.println(mappings(WindowRules.MARK) > 0 ? "handler" : "no handler");
        case "hog" -> other(step, allowedMappings() - mappings("") - 3000);
        case "leaks" -> printLeaks();
        default -> other(step);
      }
    }

    private static MachineBuilder machine() {
      return VirtualMachine.of(guest).memoryMiB(256);
    }

    private static void start(MachineBuilder machine, String jobs, String text) {
      vm = machine.start();
      vm.type(jobs);
      vm.runUntil(text, MINUTE);
    }

    /** Returns how the guest has reached its memory. */
    private static String finish() throws IOException {
      vm.runUntil("done", MINUTE);
      boolean hasWindow = mappings("vmft-ram") > 32;
      vm.close();
      return hasWindow ? "window" : "TLB";
    }

    private static void other(String function, Object... arguments) {
      String file = Path.of("libother.so").toAbsolutePath().toString();
      NativeLibrary.getInstance(file).getFunction(function).invokeVoid(arguments);
    }

    private static void printLeaks() throws IOException {
      long[] first = {};
      for (int i = 0; i <= 10; i++) {
        start(machine(), "ss", "done");
        vm.snapshot(Path.of("snapshot"));
        finish();
        first = i == 0 ? use() : first;
      }
      long[] last = use();
      System.out.printf(
          "%d GiB, %d mappings, %d descriptors%n",
          (last[0] - first[0]) / (1 << 18), last[1] - first[1], last[2] - first[2]);
    }

    /** Pages of addresses, mappings of the engine's files, and descriptors. */
    private static long[] use() throws IOException {
      long pages = Long.parseLong(firstLine("/proc/self/statm").split(" ", 2)[0]);
      try (Stream<Path> descriptors = Files.list(Path.of("/proc/self/fd"))) {
        return new long[] {
          pages, mappings("memfd:vmft"), descriptors.filter(Program::isLasting).count()
        };
      }
    }

    /** Whether a descriptor is not one with which the JVM's threads briefly read their limits. */
    private static boolean isLasting(Path descriptor) {
      try {
        Path file = Files.readSymbolicLink(descriptor);
        return !file.startsWith("/sys/fs/cgroup") && !file.startsWith("/proc/meminfo");
      } catch (IOException e) {
        return false; // closed since the listing
      }
    }

    static int allowedMappings() throws IOException {
      return Integer.parseInt(firstLine("/proc/sys/vm/max_map_count"));
    }

    private static String firstLine(String file) throws IOException {
      return Files.readAllLines(Path.of(file)).get(0);
    }

    private static int mappings(String name) throws IOException {
      try (Stream<String> all = Files.lines(Path.of("/proc/self/maps"))) {
        return (int) all.filter(it -> it.contains(name)).count();
      }
    }
  }
}
