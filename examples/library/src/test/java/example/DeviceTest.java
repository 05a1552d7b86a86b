package example;

import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import vmft.api.VirtualMachine;

class DeviceTest {
  @Test
  void guestDrivesOurDevice() {
    Path guest = Path.of(System.getProperty("guests"), "custom-device.elf");
    try (VirtualMachine vm = VirtualMachine.of(guest).device("acme,upper", new UpperCase()).start()) {
      vm.runUntil("device: WORLD, interrupts 2, bytes 10", Duration.ofSeconds(1));
    }
  }
}
