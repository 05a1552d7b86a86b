package vmft.cli;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import vmft.core.Term;
import vmft.image.GuestImage;
import vmft.log.MachineIdentity;
import vmft.machine.Machine;
import vmft.machine.MachineConfig;
import vmft.replay.DigestSchedule;
import vmft.replica.LiveStart;
import vmft.replica.runtime.NetworkInput;
import vmft.replica.runtime.RunningReplica;
import vmft.replica.runtime.World;
import vmft.riscv64.boot.RiscvImages;
import vmft.setup.TestGuests;
import vmft.store.SnapshotFile;
import vmft.testing.Wait;

/** A machine that is saved while it runs continues in another one. */
class SavedMachineTest {
  private static final MachineConfig CONFIG = MachineConfig.DEFAULT.withMemoryMiB(8);

  private final StringWriter err = new StringWriter();
  @TempDir private Path folder;
  private Path file;

  /** Saves {@code hello}, which prints ten ticks, after its first output. */
  @BeforeEach
  void saveRunningGuest() throws Exception {
    file = folder.resolve("hello.vm");
    Path image = TestGuests.path("hello");
    CompletableFuture<Void> printed = new CompletableFuture<>();
    GuestImage loaded = RiscvImages.load(image, CONFIG.imageRange());
    try (Machine machine = new Machine(CONFIG, loaded, TestGuests.ENGINE);
        RunningReplica replica =
            RunningReplica.unprotected(
                LiveStart.powerOn(machine, entry -> {}),
                0,
                DigestSchedule.OFF,
                World.withoutNetwork(bytes -> printed.complete(null)),
                new NetworkInput(),
                milestone -> {})) {
      MachineIdentity identity =
          new MachineIdentity(
              new Term("test", 1),
              loaded.sha256(),
              CONFIG.canonicalText(),
              machine.engineIdentity(),
              0);
      printed.get(30, TimeUnit.SECONDS);
      CompletableFuture<Long> size = new CompletableFuture<>();
      var _ =
          replica.suspend((at, snapshot) -> {
            try (snapshot) {
              size.complete(
                  SnapshotFile.write(file, "id", identity, image.toString(), at, snapshot));
            } catch (Exception e) {
              size.completeExceptionally(e);
            }
            return true;
          });
      assertThat(size.get(30, TimeUnit.SECONDS)).isEqualTo(Files.size(file));
      replica.awaitEnd();
      assertThat(machine.poweredOff()).isFalse();
    }
  }

  private int vmft(String... arguments) {
    return Main.commandLineFor(arguments).setErr(new PrintWriter(err, true)).execute(arguments);
  }

  @Test
  void savedMachineContinuesAndItsTraceReplays() throws Exception {
    Path console = folder.resolve("console");
    Path trace = folder.resolve("trace");
    String[] run = {"run", "--from", "" + file, "--console", "" + console, "--trace", "" + trace};
    assertThat(vmft(run)).as(err.toString()).isZero();
    assertThat(Files.readString(console))
        .doesNotContain("hello: a guest")
        .endsWith("hello: done\n");
    assertThat(vmft("replay", trace.toString())).as(err.toString()).isZero();
    assertThat(vmft("replay", trace.toString(), "--last-write", "0x80000000")).isZero();

    Files.move(file, folder.resolve("moved.vm"));
    assertThat(vmft("replay", trace.toString())).isEqualTo(ExitStatus.USAGE.code());
    assertThat(err.toString()).contains("hello.vm").hasLineCount(1);
    String moved = folder.resolve("moved.vm").toString();
    assertThat(vmft("replay", trace.toString(), "--snapshot", moved)).isZero();
  }

  @Test
  void machineOfATraceLivesOnFromAnyMoment() throws Exception {
    String recording = folder.resolve("recording").toString();
    String guest = TestGuests.path("hello").toString();
    assertThat(vmft("run", guest, "--memory", "8", "--trace", recording)).isZero();

    Path console = folder.resolve("console");
    String trace = folder.resolve("trace").toString();
    String[] run = {
      "run", "--from", recording, "--at", "2000", "--console", "" + console, "--trace", trace
    };
    assertThat(vmft(run)).as(err.toString()).isZero();
    assertThat(Files.readString(console)).startsWith("hello: a guest").endsWith("hello: done\n");
    assertThat(vmft("replay", trace)).as(err.toString()).isZero();

    assertThat(vmft("run", "--from", trace, "--at", "1999")).isEqualTo(ExitStatus.USAGE.code());
    assertThat(err.toString()).contains("it begins at count 2000").hasLineCount(1);
    err.getBuffer().setLength(0);

    Path elsewhere = Files.createDirectory(folder.resolve("elsewhere"));
    for (String name : List.of("trace", "trace.vm")) {
      Files.move(folder.resolve(name), elsewhere.resolve(name));
    }
    assertThat(vmft("replay", "" + elsewhere.resolve("trace"))).as(err.toString()).isZero();

    assertThat(vmft("run", "--from", recording)).isEqualTo(ExitStatus.USAGE.code());
    assertThat(err.toString()).contains("the machine is off at count").hasLineCount(1);
    assertThat(vmft("run", "--from", "" + file, "--at", "1s")).isEqualTo(ExitStatus.USAGE.code());
    assertThat(vmft("run", "--from", recording, "--trace", recording)).isEqualTo(2);
  }

  @Test
  void runningMachineIsSavedSuspendedAndContinued() throws Exception {
    String name = "saved" + ProcessHandle.current().pid(); // others may run machines here, too
    Path guest = Files.copy(TestGuests.path("idle"), folder.resolve(name + ".elf"));
    String copy = folder.resolve("copy.vm").toString();
    String saved = folder.resolve("saved.vm").toString();

    FutureTask<Integer> original = start(name, guest.toString());
    assertThat(vmft("snapshot", name, copy)).as(err.toString()).isZero();
    assertThat(original.isDone()).isFalse();
    assertThat(vmft("suspend", name, saved)).as(err.toString()).isZero();
    assertThat(original.get(30, TimeUnit.SECONDS)).isZero();

    for (String file : List.of(copy, saved)) {
      FutureTask<Integer> continued = start(name, "--from", file);
      assertThat(vmft("suspend", name, saved)).as(err.toString()).isZero();
      assertThat(continued.get(30, TimeUnit.SECONDS)).isZero();
    }

    Files.delete(guest);
    err.getBuffer().setLength(0);
    assertThat(vmft("run", "--from", saved)).isEqualTo(ExitStatus.USAGE.code());
    assertThat(err.toString()).contains("name it with --kernel").hasLineCount(1);
  }

  /** Runs a machine in the background. Returns when commands find it. */
  private FutureTask<Integer> start(String name, String... what) throws InterruptedException {
    List<String> arguments = new ArrayList<>(List.of("run"));
    arguments.addAll(List.of(what));
    arguments.addAll(List.of("--console", folder.resolve("idle.console").toString()));
    FutureTask<Integer> run = new FutureTask<>(() -> vmft(arguments.toArray(String[]::new)));
    new Thread(run, "run").start();
    Wait.until(err::toString, () -> vmft("status", name) == ExitStatus.OK.code());
    return run;
  }

  @Test
  void damagedFilesAreRefusedWithOneLine() throws Exception {
    byte[] good = Files.readAllBytes(file);
    refused("it is no saved machine", bytes -> "It was a dark and stormy night".getBytes(US_ASCII));
    refused("is cut off", bytes -> new byte[0]);
    refused("is cut off", bytes -> Arrays.copyOf(good, good.length - 1));
    refused("is cut off", bytes -> Arrays.copyOf(good, 100));
    refused("expected the end", bytes -> Arrays.copyOf(good, good.length + 1));
    refused("expected format 1 to 3, found 7", changed(good, 11));
    refused("header is damaged", changed(good, 14));
    refused("header is damaged", changed(good, 100));
    refused("checksum", changed(good, good.length / 2));
    String other = SnapshotFileTest.header(good).replaceFirst("count\":\\d+", "count\":7");
    refused("belongs to another machine", bytes -> SnapshotFileTest.withHeader(good, other));
  }

  private static UnaryOperator<byte[]> changed(byte[] good, int at) {
    return bytes -> {
      byte[] copy = good.clone();
      copy[at] ^= 4;
      return copy;
    };
  }

  private void refused(String reason, UnaryOperator<byte[]> change) throws Exception {
    Files.write(file, change.apply(Files.readAllBytes(file)));
    err.getBuffer().setLength(0);
    assertThat(vmft("run", "--from", file.toString())).isEqualTo(ExitStatus.USAGE.code());
    assertThat(err.toString()).contains(file.toString()).contains(reason).hasLineCount(1);
  }

  @Test
  void settingsOfSavedMachineCannotChange() {
    assertThat(vmft("run", "--from", file.toString(), "--memory", "16"))
        .isEqualTo(ExitStatus.USAGE.code());
    assertThat(err.toString()).contains("--memory cannot be combined").hasLineCount(1);
  }
}
