package example;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import vmft.api.VirtualMachine;

class HelloTest {
  @Test
  void kernelGreetsAndPowersOff() {
    Path kernel = Path.of(System.getProperty("guests"), "hello.elf");
    try (VirtualMachine vm = VirtualMachine.of(kernel).start()) {
      vm.runUntil("hello: a guest on RV64GC", Duration.ofSeconds(1));
      assertEquals(0, vm.runUntilOff(Duration.ofSeconds(1)));
    }
  }
}
