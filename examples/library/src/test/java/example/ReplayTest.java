package example;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import vmft.api.Replay;
import vmft.api.VirtualMachine;

class ReplayTest {
  @Test
  void replayRepeatsWhatWasTyped(@TempDir Path folder) {
    Path trace = folder.resolve("echo.trace");
    try (VirtualMachine vm = VirtualMachine.of(Path.of(System.getProperty("guests"), "echo.elf")).start()) {
      vm.record(trace);
      vm.runUntil("echo: type", Duration.ofSeconds(1));
      vm.type("hello\n");
      vm.runUntil("1: hello\n", Duration.ofSeconds(1));
      vm.stopRecording();
      try (Replay replay = VirtualMachine.from(trace).replay()) {
        replay.runToEnd();
        assertEquals(vm.console(), replay.console());
        assertEquals(vm.digest(), replay.digest());
      }
    }
  }
}
