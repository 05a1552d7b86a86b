package vmft.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static vmft.api.Machines.SECOND;
import static vmft.api.Machines.assertFails;
import static vmft.api.Machines.guest;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import vmft.api.MachineException.Reason;
import vmft.setup.TestGuests;

/** Snapshots and traces. */
class MachineLoaderTest {
  @TempDir private Path folder;

  @ParameterizedTest
  @ValueSource(strings = {"clock", "bank"})
  void restoredMachineContinuesLikeTheSavedOneAndReplays(String name) throws IOException {
    Path disk = Files.write(folder.resolve("disk"), new byte[16 << 20]);
    Path saved = folder.resolve("saved");
    Path trace = folder.resolve("trace");
    Duration step = Duration.ofMillis(30);
    try (VirtualMachine vm =
        guest(name).memoryMiB(64).disk(disk).discardDiskWrites().seed(7).start()) {
      vm.runFor(Duration.ofMillis(1));
      vm.snapshot(saved);
      try (VirtualMachine copy = VirtualMachine.from(saved).seed(7).restore()) {
        assertThat(copy.time()).isEqualTo(vm.time());
        copy.record(trace);
        vm.runFor(step);
        copy.runFor(step);
        assertThat(copy.digest()).isEqualTo(vm.digest());
      }
      try (Replay replay = VirtualMachine.from(trace).replay()) {
        assertThat(replay.runTo(replay.count() + 100)).isTrue();
        assertThat(replay.runTo(vm.count() + 1)).isFalse();
        assertThat(replay.digest()).isEqualTo(vm.digest());
      }
    }
    assertThat(Files.readAllBytes(disk)).isEqualTo(new byte[16 << 20]);
  }

  @Test
  void traceWithSnapshotInsideReplaysToPowerOff() {
    Path trace = folder.resolve("trace");
    try (VirtualMachine vm = guest("hello").start()) {
      vm.record(trace);
      vm.runUntil("tick 3", SECOND);
      vm.snapshot(folder.resolve("saved"));
      vm.runUntilOff(SECOND);
      assertThatThrownBy(() -> vm.snapshot(folder.resolve("late")))
          .hasMessageContaining("powered off");
    }
    assertThat(folder.resolve("trace.vm")).doesNotExist();
    try (Replay replay = VirtualMachine.from(trace).replay()) {
      replay.runToEnd();
      assertThat(replay.console()).startsWith("hello: a guest").endsWith("hello: done\n");
      assertThat(replay.exitCode()).hasValue(0);
    }
  }

  @Test
  void traceThatBreaksOffDoesNotPass() throws IOException {
    Path trace = folder.resolve("trace");
    try (VirtualMachine vm = guest("hello").start()) {
      vm.record(trace);
      vm.runUntilOff(SECOND);
      assertBreaksOff(trace);
    }
    try (Replay replay = VirtualMachine.from(trace).replay()) {
      assertThat(replay.isComplete()).isTrue();
      replay.runToEnd();
      long end = replay.count();
      assertThat(replay.runTo(5)).isTrue();
      assertThat(replay.count()).isEqualTo(end);
    }
    byte[] whole = Files.readAllBytes(trace);
    for (int missing : new int[] {1, 200}) {
      assertBreaksOff(Files.write(trace, Arrays.copyOf(whole, whole.length - missing)));
    }
    Files.write(trace, Arrays.copyOf(whole, 40));
    assertFails(Reason.BAD_INPUT, VirtualMachine.from(trace)::replay)
        .hasMessageEndingWith("cut off");
  }

  private static void assertBreaksOff(Path trace) {
    try (Replay replay = VirtualMachine.from(trace).replay()) {
      assertThat(replay.isComplete()).isFalse();
      assertFails(Reason.BAD_INPUT, replay::runToEnd).hasMessageContaining("breaks off");
    }
  }

  @Test
  void missingStartOfATraceIsExplained() throws IOException {
    Path trace = folder.resolve("trace");
    try (VirtualMachine vm = guest("hello").start()) {
      vm.runUntil("tick 1", SECOND);
      vm.record(trace);
    }
    Files.delete(folder.resolve("trace.vm"));
    assertFails(Reason.BAD_INPUT, VirtualMachine.from(trace)::replay)
        .hasMessageContainingAll("starts from a snapshot", "trace.vm", "MachineLoader.snapshot");
  }

  @Test
  void movedGuestMustBeNamed() throws IOException {
    Path kernel = Files.copy(TestGuests.path("hello"), folder.resolve("first"));
    Path saved = folder.resolve("saved");
    try (VirtualMachine vm = VirtualMachine.of(kernel).start()) {
      vm.snapshot(saved);
    }
    Path moved = Files.move(kernel, folder.resolve("second"));
    assertFails(Reason.BAD_INPUT, VirtualMachine.from(saved)::restore)
        .hasMessageEndingWith("name it with MachineLoader.guest");
    try (VirtualMachine vm = VirtualMachine.from(saved).guest(moved).restore()) {
      assertThat(vm.runUntilOff(SECOND)).isZero();
    }
  }

  @Test
  void wrongFilesGetOneLine() throws IOException {
    Path saved = folder.resolve("saved");
    Path trace = folder.resolve("trace");
    Path nowhere = folder.resolve("no/file");
    try (VirtualMachine vm = guest("hello").start()) {
      assertFails(Reason.BAD_INPUT, () -> vm.record(nowhere)).hasMessageContaining("no such file");
      assertFails(Reason.BAD_INPUT, () -> vm.snapshot(nowhere))
          .hasMessageContaining("no such file");
      vm.record(trace);
      vm.snapshot(saved);
    }
    assertFails(Reason.BAD_INPUT, VirtualMachine.from(trace)::restore)
        .hasMessageContaining("call replay");
    assertFails(Reason.BAD_INPUT, VirtualMachine.from(saved)::replay)
        .hasMessageContaining("call restore");
    for (Path file : new Path[] {saved, trace}) {
      assertFails(Reason.BAD_INPUT, VirtualMachine.of(file)::start)
          .hasMessageEndingWith("open it with VirtualMachine.from");
    }
    assertFails(Reason.BAD_INPUT, guest("hello").initrd(nowhere)::start)
        .hasMessageStartingWith("initrd " + nowhere);
    Path echo = TestGuests.path("echo");
    assertFails(Reason.BAD_INPUT, VirtualMachine.from(saved).guest(echo)::restore)
        .hasMessageEndingWith("echo.elf");
    assertFails(Reason.BAD_INPUT, VirtualMachine.from(trace).seed(1)::replay);
    assertFails(Reason.BAD_INPUT, VirtualMachine.from(nowhere)::restore);
    byte[] whole = Files.readAllBytes(saved);
    Files.write(saved, Arrays.copyOf(whole, whole.length - 10));
    assertFails(Reason.BAD_INPUT, VirtualMachine.from(saved)::restore)
        .hasMessageContaining("cut off");
  }
}
