package vmft.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static vmft.api.Machines.SECOND;
import static vmft.api.Machines.assertFails;
import static vmft.api.Machines.guest;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import vmft.api.MachineException.Reason;
import vmft.library.Builder;
import vmft.machine.MachineConfig;
import vmft.packet.ArpPacket;
import vmft.packet.EthernetFrame;
import vmft.packet.Ipv4Address;
import vmft.packet.MacAddress;
import vmft.riscv64.RiscvEngine;
import vmft.riscv64.jit.JitEngine;
import vmft.setup.TestGuests;

/** Running a guest, and looking at it. */
class VirtualMachineTest {
  @TempDir private Path folder;

  @Test
  void eachSearchStartsAfterThePreviousMatch() {
    try (VirtualMachine vm = guest("hello").start()) {
      assertThat(vm.runUntil("tick", SECOND)).startsWith("hello: a guest").endsWith("\ntick");
      assertThat(vm.runUntil("tick", SECOND)).isEqualTo(" 1\ntick");
      assertThat(vm.exitCode()).isEmpty();
      assertThat(vm.runUntilOff(SECOND)).isZero();
      assertThat(vm.runUntil("done", Duration.ZERO)).startsWith(" 2\n");
      assertThat(vm.time().toMillis()).isEqualTo(100);
    }
  }

  @Test
  @EnabledOnOs(architectures = "amd64")
  void kernelChoosesAmd64() {
    try (VirtualMachine vm = guest("hello-amd64").start()) {
      assertThat(vm.runUntil("tick 2", SECOND)).startsWith("hello: a guest on x86-64");
      assertThat(vm.hart().mode()).isEqualTo(Hart.Mode.SUPERVISOR);
      assertThat(vm.hart().csr(0xc000_0080)).hasValue(0xd00);
      assertThat(vm.translate(vm.hart(), vm.hart().x(4))).hasValue(vm.hart().x(4));
      assertThat(vm.runUntilOff(SECOND)).isZero();
      assertThat(vm.time().toMillis()).isEqualTo(100);
    }
  }

  @Test
  void missingTextIsExplainedWithTheLastOutput() {
    try (VirtualMachine vm = guest("hello").start()) {
      assertFails(Reason.NOT_REACHED, () -> vm.runUntil("login", Duration.ofMillis(25)))
          .hasMessageContainingAll("print 'login'", "within 25 ms")
          .hasMessageEndingWith("tick 2");
      assertFails(Reason.NOT_REACHED, () -> vm.runUntil("login", SECOND))
          .hasMessageContaining("powered off with exit code 0");
    }
    try (VirtualMachine vm = guest("echo").start()) {
      assertFails(Reason.NOT_REACHED, () -> vm.runUntilOff(ChronoUnit.FOREVER.getDuration()))
          .hasMessageContaining("waits for input");
    }
    try (VirtualMachine vm = guest("conformance/die").start()) {
      assertFails(Reason.NOT_REACHED, () -> vm.runUntilOff(SECOND)).hasMessageContaining("crashed");
      assertThat(vm.runFor(SECOND)).isEqualTo(Stop.CRASHED);
      assertThat(vm.crash()).isPresent();
    }
  }

  @Test
  void powerOffIsNoSuccessOfTheGuest() {
    try (VirtualMachine vm = guest("hello").start()) {
      vm.powerOff();
      assertFails(Reason.NOT_REACHED, () -> vm.runUntilOff(SECOND))
          .hasMessageContaining("stopped by powerOff");
    }
  }

  @Test
  void busyGuestStopsAtCountTimeOrInterrupt() {
    try (VirtualMachine vm = guest("conformance/hang").start()) {
      assertThat(vm.runTo(5000, SECOND)).isEqualTo(Stop.COUNT_REACHED);
      assertThat(vm.count()).isBetween(5000L, 7048L);
      assertThat(vm.runTo(Long.MAX_VALUE, Duration.ofMillis(1))).isEqualTo(Stop.TIME_PASSED);
      assertThat(vm.count()).isBetween(505_000L, 510_000L);
      Thread.currentThread().interrupt();
      assertFails(Reason.INTERRUPTED, () -> vm.runFor(Duration.ofDays(1)));
      assertThat(Thread.interrupted()).isTrue();
    }
  }

  /**
   * A fence, a change of code or a page fault takes as long as thousands of instructions, so the
   * guest must not go on for long.
   */
  @ParameterizedTest
  @CsvSource({"f", "c", "p"})
  void interruptEndsCallWithinOneBlock(String job) {
    AtomicBoolean armed = new AtomicBoolean();
    RiscvEngine.Factory engines =
        (base, size, bus) -> interruptedInRun(JitEngine.create(base, size, bus), armed);
    Builder builder = new Builder(engines, MachineConfig.Cpu.FULL);
    try (VirtualMachine vm = builder.guest(TestGuests.path("scatter")).memoryMiB(16).start()) {
      vm.type(job);
      vm.runUntil("looping\n", SECOND);
      vm.runTo(vm.count() + 100_000, SECOND);
      long start = vm.count();
      armed.set(true);
      assertFails(Reason.INTERRUPTED, () -> vm.runFor(Duration.ofMillis(20)));
      assertThat(Thread.interrupted()).isTrue();
      assertThat(vm.count() - start).isLessThan(1000);
      assertThat(vm.runTo(start + 10_000, SECOND)).isEqualTo(Stop.COUNT_REACHED);
    }
  }

  @Test
  void interruptedRecordLeavesNoFile(@TempDir Path empty) {
    try (VirtualMachine vm = guest("echo").start()) {
      Thread.currentThread().interrupt();
      assertFails(Reason.INTERRUPTED, () -> vm.record(empty.resolve("trace")));
      assertThat(Thread.interrupted()).isTrue();
      assertThat(empty).isEmptyDirectory();
    }
  }

  private static RiscvEngine interruptedInRun(RiscvEngine engine, AtomicBoolean armed) {
    InvocationHandler handler =
        (proxy, method, arguments) -> {
          if (method.getName().equals("run") && armed.getAndSet(false)) {
            Thread.currentThread().interrupt();
          }
          return method.invoke(engine, arguments);
        };
    Class<?>[] types = {RiscvEngine.class};
    return (RiscvEngine) Proxy.newProxyInstance(types[0].getClassLoader(), types, handler);
  }

  @Test
  void idleGuestSkipsAYearAndThenAnswers() {
    try (VirtualMachine vm = guest("echo").start()) {
      assertThat(vm.runTo(Long.MAX_VALUE, SECOND)).isEqualTo(Stop.IDLE);
      assertThat(vm.runFor(Duration.ofDays(365))).isEqualTo(Stop.TIME_PASSED);
      assertThat(vm.time().toDays()).isEqualTo(365);
      vm.type("gr\u00fc\u00df\n");
      vm.runUntil("1: gr\u00fc\u00df\n", SECOND);
      assertThatThrownBy(() -> vm.type("x".repeat(70_000))).hasMessageContaining("64 KiB");
    }
  }

  @ParameterizedTest
  @CsvSource({"clock, 1", "harts-short, 4"})
  void runDoesNotDependOnWhereItStops(String name, int harts) {
    try (VirtualMachine whole = guest(name).harts(harts).start();
        VirtualMachine pieces = guest(name).harts(harts).start()) {
      whole.runUntilOff(Duration.ofMinutes(1));
      pieces.record(folder.resolve("trace"));
      while (pieces.exitCode().isEmpty()) {
        pieces.runTo(pieces.count() + 777 + pieces.count() / 100, Duration.ofNanos(123_400));
      }
      assertThat(pieces.console()).isEqualTo(whole.console());
      assertThat(pieces.digest()).isEqualTo(whole.digest());
    }
  }

  @Test
  void seedAndRealTimeChangeRandomNumbers() {
    List<String> numbers = new ArrayList<>();
    for (MachineBuilder builder :
        List.of(guest("clock"), guest("clock").seed(1), guest("clock").realTime())) {
      try (VirtualMachine vm = builder.start()) {
        vm.runUntilOff(Duration.ofMinutes(1));
        numbers.addAll(
            vm.console()
                .lines()
                .filter(line -> line.matches("~(seed CSR|virtio-rng) .*"))
                .toList());
      }
    }
    assertThat(numbers).hasSize(6).doesNotHaveDuplicates();
  }

  @Test
  void guestAnswersAFrame() {
    MacAddress client = MacAddress.parse("02:00:00:00:00:01");
    ArpPacket question =
        ArpPacket.request(client, Ipv4Address.parse("10.0.2.2"), Ipv4Address.parse("10.0.2.15"));
    try (VirtualMachine vm = guest("kv").start()) {
      vm.runUntil("ready", SECOND);
      while (vm.receiveFrame(Duration.ofMillis(1)).isPresent()) {
        // the guest may announce itself
      }
      vm.sendFrame(question.toFrame(MacAddress.parse("ff:ff:ff:ff:ff:ff")).encode());
      assertThat(EthernetFrame.destinationOf(vm.receiveFrame(SECOND).orElseThrow()))
          .isEqualTo(client);
      assertThatThrownBy(() -> vm.sendFrame(new byte[3])).hasMessageContaining("found 3");
    }
  }

  @Test
  void showsRegistersAndMemoryUntilClosed() {
    Memory memory;
    try (VirtualMachine vm = guest("hello").harts(2).start()) {
      memory = vm.memory();
      Hart second = vm.harts().get(1);
      assertThat(second.pc()).isEqualTo(memory.base());
      assertThat(second.mode()).isEqualTo(Hart.Mode.MACHINE);
      assertThat(second.x(10)).isEqualTo(1);
      assertThat(second.csr(0x300)).isPresent();
      assertThat(second.csr(0xfff)).isEmpty();
      assertThat(memory.read(second.x(11), 4)).asHexString().isEqualTo("D00DFEED");
      assertThat(vm.translate(second, second.pc())).hasValue(second.pc());
      assertThat(vm.translate(second, 0x1000)).isEmpty();
      assertThatThrownBy(() -> vm.memory().read(0, Integer.MAX_VALUE))
          .isInstanceOf(IndexOutOfBoundsException.class)
          .hasMessageContaining("bytes at 0x0: RAM is at 0x80000000");
    }
    assertThatThrownBy(() -> memory.readLong(0x8000_0000L)).hasMessage("the machine is closed");
  }

  @Test
  void wrongSettingsGetOneLine() {
    assertFails(Reason.BAD_INPUT, guest("hello").harts(9)::start).hasMessageContaining("1 to 8");
    assertFails(Reason.BAD_INPUT, guest("hello").seed(1).realTime()::start);
    assertFails(Reason.BAD_INPUT, guest("hello").diskLimitMiB(1)::start);
    assertFails(Reason.BAD_INPUT, guest("hello").disk(folder)::start)
        .hasMessageContaining("discardDiskWrites()");
    assertFails(Reason.BAD_INPUT, guest("hello").disk(folder).discardDiskWrites()::start)
        .hasMessageContaining("disk");
    assertFails(Reason.BAD_INPUT, VirtualMachine.of(folder)::start)
        .hasMessageContaining("guest.properties");
  }
}
