package example;

import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import vmft.api.VirtualMachine;

class LinuxTest {
  @Test
  void shellAnswers() {
    Path linux = Path.of(System.getProperty("guests"), System.getProperty("linux", "linux-redis-server"));
    String arguments = "console=ttyS0 quiet cryptomgr.notests=1 rdinit=/bin/sh";
    try (VirtualMachine vm = VirtualMachine.of(linux).bootArguments(arguments).start()) {
      vm.runUntil("# ", Duration.ofMinutes(1));
      vm.type("echo $((6 * 7)) on $(busybox uname -s)\n");
      vm.runUntil("42 on Linux", Duration.ofSeconds(5));
    }
  }
}
