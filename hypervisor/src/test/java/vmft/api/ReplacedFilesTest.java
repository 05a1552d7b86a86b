package vmft.api;

import static org.assertj.core.api.Assertions.assertThat;
import static vmft.api.Machines.SECOND;
import static vmft.api.Machines.assertFails;
import static vmft.api.Machines.guest;

import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import vmft.api.MachineException.Reason;
import vmft.setup.TestGuests;

/** Which files a snapshot or a trace may replace. */
class ReplacedFilesTest {
  @TempDir private Path folder;

  @Test
  void guestAndUnrelatedFilesStay() throws IOException {
    Path kernel = Files.copy(TestGuests.path("hello"), folder.resolve("kernel"));
    Path disk = Files.write(folder.resolve("disk"), new byte[4096]);
    Path link = Files.createSymbolicLink(folder.resolve("link"), kernel);
    Path notes = Files.writeString(folder.resolve("trace.checkpoints"), "notes");
    try (VirtualMachine vm =
        VirtualMachine.of(kernel).memoryMiB(8).disk(disk).discardDiskWrites().start()) {
      for (Path file : List.of(kernel, disk, link, notes)) {
        String why = file.equals(notes) ? "it exists" : "a file of the guest";
        assertFails(Reason.BAD_INPUT, () -> vm.record(file)).hasMessageContaining(why);
        assertFails(Reason.BAD_INPUT, () -> vm.snapshot(file)).hasMessageContaining(why);
      }
      vm.record(folder.resolve("trace"));
    }
    assertThat(kernel).hasSameBinaryContentAs(TestGuests.path("hello"));
    assertThat(disk).hasBinaryContent(new byte[4096]);
    assertThat(notes).hasContent("notes");
  }

  @Test
  void traceReplacesOnlyItsOwnSnapshot() throws IOException {
    Path saved = folder.resolve("k.vm");
    Path trace = Files.createFile(folder.resolve("trace"));
    Path directory = Files.createDirectory(folder.resolve("directory"));
    try (VirtualMachine vm = guest("hello").start()) {
      vm.runUntil("tick 1", SECOND);
      vm.snapshot(saved);
      vm.snapshot(saved);
      byte[] before = Files.readAllBytes(saved);
      assertFails(Reason.BAD_INPUT, () -> vm.record(folder.resolve("k")))
          .hasMessageContaining("k.vm");
      assertFails(Reason.BAD_INPUT, () -> vm.record(directory));
      assertThat(saved).hasBinaryContent(before);
      assertThat(folder.toFile().list()).containsOnly("k.vm", "trace", "directory");
      vm.record(trace);
      vm.runUntil("tick 2", SECOND);
      vm.stopRecording();
      vm.record(trace);
      vm.runUntilOff(SECOND);
    }
    assertThat(replayed(trace)).doesNotContain("tick 2").endsWith("hello: done\n");
  }

  @Test
  void openReplayKeepsItsTrace() {
    Path trace = folder.resolve("trace");
    try (VirtualMachine vm = guest("hello").start()) {
      vm.record(trace);
      vm.runUntil("tick 1", SECOND);
      vm.stopRecording();
      try (Replay replay = VirtualMachine.from(trace).replay()) {
        assertFails(Reason.BAD_INPUT, () -> vm.record(trace)).hasMessageContaining("a replay");
        replay.runToEnd();
      }
      vm.record(trace);
    }
  }

  @Test
  @Timeout(30)
  void traceThatIsNeverClosedHasTheLastAnswer() {
    Path trace = folder.resolve("trace");
    try (VirtualMachine vm = guest("echo").start()) {
      vm.runUntil("echo: type", SECOND);
      vm.record(trace);
      vm.type("last\n");
      vm.runUntil("1: last\n", SECOND);
      String seen = "";
      while (!seen.contains("1: last\n")) { // a thread writes the file
        try (Replay replay = VirtualMachine.from(trace).replay()) {
          assertFails(Reason.BAD_INPUT, replay::runToEnd).hasMessageContaining("breaks off");
          seen = replay.console();
        }
      }
    }
  }

  @Test
  @Timeout(value = 30, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void pipesAndArchivesAreRefused() throws Exception {
    Path pipe = folder.resolve("pipe");
    assertThat(new ProcessBuilder("mkfifo", pipe.toString()).start().waitFor()).isZero();
    assertFails(Reason.BAD_INPUT, VirtualMachine.from(pipe)::restore)
        .hasMessageContaining("a pipe");
    assertFails(Reason.BAD_INPUT, VirtualMachine.from(pipe)::replay).hasMessageContaining("a pipe");
    try (FileSystem zip =
            FileSystems.newFileSystem(folder.resolve("a.zip"), Map.of("create", "true"));
        VirtualMachine vm = guest("hello").start()) {
      assertFails(Reason.BAD_INPUT, () -> vm.snapshot(zip.getPath("/a.vm")))
          .hasMessageContaining("default file system");
      assertThat(zip.getPath("/a.vm")).doesNotExist();
    }
  }

  @Test
  void recordingKeepsItsFilesFromAllMachines() {
    Path trace = folder.resolve("trace");
    try (VirtualMachine vm = guest("hello").start();
        VirtualMachine other = guest("hello").start()) {
      vm.runUntil("tick 1", SECOND);
      vm.record(trace);
      for (Path file : List.of(trace, folder.resolve("./trace"), folder.resolve("trace.vm"))) {
        assertFails(Reason.BAD_INPUT, () -> vm.snapshot(file)).hasMessageContaining("recording");
        assertFails(Reason.BAD_INPUT, () -> other.snapshot(file)).hasMessageContaining("recording");
        assertFails(Reason.BAD_INPUT, () -> other.record(file)).hasMessageContaining("recording");
      }
      vm.runUntilOff(SECOND);
      vm.stopRecording();
      assertThat(replayed(trace)).endsWith("hello: done\n");
      other.record(trace);
    }
  }

  private static String replayed(Path trace) {
    try (Replay replay = VirtualMachine.from(trace).replay()) {
      replay.runToEnd();
      return replay.console();
    }
  }
}
