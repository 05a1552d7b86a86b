package vmft.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static vmft.api.Machines.SECOND;
import static vmft.api.Machines.assertFails;
import static vmft.api.Machines.guest;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import vmft.api.MachineException.Reason;
import vmft.core.Daemon;

/** Devices that a program adds. */
class DeviceTest {
  private static final String NAME = "test,fill";
  private static final int MIP = 0x344;
  private static final int EXTERNAL_INTERRUPT = 1 << 11;

  @TempDir private Path folder;

  /** Has the registers that the guest custom-device expects, but fills its text with a letter. */
  private static class Fill implements Device {
    private final ByteBuffer state = ByteBuffer.allocate(16);
    private final byte letter;

    Fill(char letter) {
      this.letter = (byte) letter;
    }

    @Override
    public int read(int offset, int size) {
      return state.getInt(12);
    }

    @Override
    public void write(int offset, int size, int value) {
      state.putInt(offset, value).putInt(8, 0);
    }

    @Override
    public boolean hasWork() {
      return state.getInt(4) > 0;
    }

    @Override
    public void work(Memory.Writable memory) {
      byte[] text = new byte[state.getInt(4)];
      Arrays.fill(text, letter);
      memory.write(Integer.toUnsignedLong(state.getInt(0)), text);
      state.putInt(4, 0).putInt(8, 1).putInt(12, state.getInt(12) + text.length);
    }

    @Override
    public boolean interrupt() {
      return state.getInt(8) != 0;
    }

    @Override
    public byte[] save() {
      return state.array();
    }

    @Override
    public void restore(byte[] saved) {
      state.put(0, saved);
    }
  }

  private static VirtualMachine start(Device device) {
    return guest("custom-device").device(NAME, device).start();
  }

  @Test
  void snapshotKeepsStateAndPendingInterrupt() {
    Path saved = folder.resolve("saved");
    try (VirtualMachine vm = start(new Fill('x'))) {
      while ((vm.hart().csr(MIP).orElseThrow() & EXTERNAL_INTERRUPT) == 0) {
        assertThat(vm.runTo(vm.count() + 1, SECOND)).isEqualTo(Stop.COUNT_REACHED);
      }
      vm.snapshot(saved);
    }
    try (VirtualMachine copy = VirtualMachine.from(saved).device(NAME, new Fill('y')).restore()) {
      copy.runUntilOff(SECOND);
      assertThat(copy.console().lines())
          .containsExactly(
              "device: xxxxx, interrupts 1, bytes 5", "device: yyyyy, interrupts 2, bytes 10");
    }
  }

  @Test
  void replayNeedsTheSameDevices() {
    Path trace = folder.resolve("trace");
    try (VirtualMachine vm = start(new Fill('x'))) {
      vm.record(trace);
      vm.runUntilOff(SECOND);
    }
    try (Replay same = VirtualMachine.from(trace).device(NAME, new Fill('x')).replay();
        Replay other = VirtualMachine.from(trace).device(NAME, new Fill('y')).replay()) {
      same.runToEnd();
      assertThat(same.console()).contains("xxxxx, interrupts 2");
      assertFails(Reason.DIVERGED, other::runToEnd);
      assertFails(Reason.DIVERGED, other::runToEnd).hasMessageContaining("devices [test,fill]");
    }
    assertFails(Reason.UNAVAILABLE, VirtualMachine.from(trace)::replay)
        .hasMessageContaining("devices [test,fill], but got none");
    assertFails(Reason.UNAVAILABLE, VirtualMachine.from(trace).device("b", new Fill('x'))::replay)
        .hasMessageContaining("but got [b]");
  }

  @Test
  void exceptionStopsTheMachinePermanently() {
    RuntimeException bug = new IllegalStateException("bug");
    Device broken =
        new Fill('x') {
          @Override
          public int read(int offset, int size) {
            throw bug;
          }
        };
    try (VirtualMachine vm = start(broken)) {
      vm.record(folder.resolve("trace"));
      assertFails(Reason.DEVICE_FAILED, () -> vm.runFor(SECOND))
          .hasMessageContaining(NAME)
          .hasCause(bug);
      assertFails(Reason.DEVICE_FAILED, () -> vm.runFor(SECOND));
    }
    try (Replay replay =
        VirtualMachine.from(folder.resolve("trace")).device(NAME, new Fill('x')).replay()) {
      assertThat(replay.isComplete()).isFalse();
      assertFails(Reason.BAD_INPUT, replay::runToEnd).hasMessageContaining("has failed");
      assertThat(replay.count()).isPositive();
    }
  }

  /** Does something else whenever the guest reads from it. */
  private static final class Calling extends Fill {
    private Runnable onRead = () -> {};

    Calling() {
      super('x');
    }

    @Override
    public int read(int offset, int size) {
      onRead.run();
      return super.read(offset, size);
    }
  }

  @Test
  void runningMachineRefusesItsDeviceAndOtherThreads() {
    Calling device = new Calling();
    List<Throwable> refusals = new ArrayList<>();
    try (VirtualMachine vm = start(device)) {
      Memory memory = vm.memory();
      List<Runnable> calls =
          List.of(
              vm::close,
              vm::powerOff,
              vm::digest,
              () -> vm.runFor(SECOND),
              () -> vm.snapshot(folder.resolve("saved")),
              () -> memory.readInt(0x8000_0000L));
      device.onRead =
          () -> {
            for (Runnable call : calls) {
              refusals.add(catchThrowable(call::run));
              refusals.add(
                  CompletableFuture.supplyAsync(
                          () -> catchThrowable(call::run), Daemon.executor("test"))
                      .join());
            }
          };
      assertThat(vm.runUntilOff(SECOND)).isZero();
      assertThat(vm.console()).contains("xxxxx, interrupts 2, bytes 10");
    }
    assertThat(refusals)
        .isNotEmpty()
        .allSatisfy(refusal ->
            assertThat(refusal)
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("the machine is running"));
  }

  @Test
  void deviceCannotCloseItsReplay() {
    Path trace = folder.resolve("trace");
    try (VirtualMachine vm = start(new Fill('x'))) {
      vm.record(trace);
      vm.runUntilOff(SECOND);
    }
    Calling device = new Calling();
    try (Replay replay = VirtualMachine.from(trace).device(NAME, device).replay()) {
      device.onRead = replay::close;
      assertFails(Reason.DEVICE_FAILED, replay::runToEnd)
          .hasCauseInstanceOf(IllegalStateException.class);
    }
  }

  @Test
  void divergenceShowsWhatTheGuestHasPrinted() {
    Path trace = folder.resolve("trace");
    try (VirtualMachine vm = start(new Fill('x'))) {
      vm.record(trace);
      vm.runUntilOff(SECOND);
    }
    Device changing =
        new Fill('x') {
          @Override
          public int read(int offset, int size) {
            return super.read(offset, size) == 10 ? 11 : super.read(offset, size);
          }
        };
    try (Replay replay = VirtualMachine.from(trace).device(NAME, changing).replay()) {
      assertFails(Reason.DIVERGED, replay::runToEnd)
          .hasMessageContainingAll("diverged at count", "device: xxxxx, interrupts 1");
    }
  }

  @Test
  void deviceServesOneMachine() {
    Path saved = folder.resolve("saved");
    Device device = new Fill('x');
    assertFails(Reason.BAD_INPUT, guest("hello").device(NAME, device).device("b", device)::start);
    assertFails(Reason.BAD_INPUT, guest("hello").device(NAME, device).harts(9)::start);
    MachineBuilder builder = guest("custom-device").device(NAME, device);
    try (VirtualMachine vm = builder.start()) {
      vm.snapshot(saved);
      assertFails(Reason.BAD_INPUT, builder::start).hasMessageContainingAll(NAME, "got before");
    }
    assertFails(Reason.BAD_INPUT, builder::start).hasMessageContaining("got before");
    assertFails(Reason.BAD_INPUT, VirtualMachine.from(saved).device(NAME, device)::restore)
        .hasMessageContaining("got before");
  }

  @Test
  void memoryIsValidOnlyDuringWork() {
    List<Memory.Writable> kept = new ArrayList<>();
    Device keeping =
        new Fill('x') {
          @Override
          public void work(Memory.Writable memory) {
            kept.add(memory);
            super.work(memory);
          }
        };
    try (VirtualMachine vm = start(keeping)) {
      vm.runUntilOff(SECOND);
      assertThat(kept).hasSize(2);
      assertThatThrownBy(() -> kept.get(0).write(0x8000_0000L, new byte[1]))
          .hasMessageContaining("only in its method work");
    }
  }

  @Test
  void resetReturnsToThePowerOnState() throws IOException {
    // lui t0, 0x4000; sw t0, 12(t0); lui t1, 0x100; lui t2, 7; addi t2, t2, 0x777; sw t2, 0(t1); j
    // .
    int[] code = {
      0x040002b7, 0x0052a623, 0x00100337, 0x000073b7, 0x77738393, 0x00732023, 0x0000006f
    };
    ByteBuffer flat = ByteBuffer.allocate(4 * code.length).order(ByteOrder.LITTLE_ENDIAN);
    flat.asIntBuffer().put(code);
    List<Integer> before = new ArrayList<>();
    Device watched =
        new Fill('x') {
          @Override
          public void write(int offset, int size, int value) {
            before.add(read(0, 4));
            super.write(offset, size, value);
          }
        };
    Path kernel = Files.write(folder.resolve("resets"), flat.array());
    try (VirtualMachine vm = VirtualMachine.of(kernel).memoryMiB(4).device(NAME, watched).start()) {
      vm.runTo(20, SECOND);
    }
    assertThat(before).hasSizeGreaterThan(1).containsOnly(0);
  }

  @Test
  void badNamesAreRefused() {
    assertFails(Reason.BAD_INPUT, guest("hello").device("two words", new Fill('x'))::start)
        .hasMessageContaining("acme,counter, each of 1 to 64 letters");
  }
}
