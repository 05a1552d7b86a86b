package vmft.demo;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import vmft.amd64.jit.Amd64Engine.Tuning;
import vmft.amd64.jit.codegen.HostModel;
import vmft.image.GuestFiles;
import vmft.playback.OfflineReplay;
import vmft.playback.ReplayResult;
import vmft.playback.TracedMachine;
import vmft.setup.GuestFolder;
import vmft.setup.Guests;
import vmft.trace.TraceReader;

/**
 * A recording of Debian's kernel on four harts replays alike, whatever the engine and its host do.
 */
@Tag("end-to-end")
class Amd64LinuxTest {
  /** Fills several times during a boot. */
  private static final int TINY_CODE = 16 << 20;

  private static final String PROGRAMS =
      "programs xz zstd bzip2 lua perl python ruby gawk jq sqlite gcc node";

  @TempDir private Path folder;

  @Test
  void bootAndChangingCodeReplayOnAContraryHostButNotOnAFaultyOne() throws Exception {
    String out = record("linux-redis-server-amd64", "jit 20; fork 20", Duration.ofMinutes(5));
    assertThat(out).contains("Brought up 1 node, 4 CPUs", " rewrites, 0 stale");

    ReplayResult contrary =
        replay(Tuning.USUAL.on(HostModel.CONTRARY).withSlice(1 << 10).withCode(TINY_CODE));
    assertThat(contrary.difference()).isEmpty();
    assertThat(contrary.endedInOrder()).isTrue();
    assertThat(replay(Tuning.USUAL.on(HostModel.FAULTY)).difference()).contains("digest");
  }

  @Test
  @Tag("campaign")
  void programsReplayInEachWayAndFromEachCheckpoint() throws Exception {
    record("linux-bench-amd64", PROGRAMS, Duration.ofMinutes(30));
    String digest = replay(Tuning.USUAL).digest();
    for (Tuning other :
        List.of(
            Tuning.USUAL.withSlice(1 << 12).withoutWindows(),
            Tuning.USUAL.withCode(TINY_CODE),
            Tuning.USUAL.on(HostModel.CONTRARY))) {
      ReplayResult result = replay(other);
      assertThat(List.of(result.difference(), result.digest())).containsExactly("", digest);
    }
    // Each job has four parts, and a part starts at a checkpoint.
    assertThat(vmft(Duration.ofMinutes(30), "replay", trace().toString(), "--jobs", "8"))
        .contains(digest);
  }

  private Path trace() {
    return folder.resolve("linux.trace");
  }

  /** Returns the guest's console. */
  private String record(String name, String command, Duration timeout) throws Exception {
    Path guest = Guests.resolve(name);
    assumeTrue(
        GuestFolder.isOne(guest), "no guest " + guest + "; see ./vmft image linux --arch amd64");
    String arguments =
        GuestFolder.read(guest).append().replaceAll(" vmft.service=\\S+", "")
            + " vmft.run=\""
            + command
            + "\"";
    String out =
        vmft(
            timeout,
            "run",
            guest.toString(),
            "--smp=4",
            "--append",
            arguments,
            "--trace=" + trace());
    assertThat(out).contains("vmft: ended with 0 ");
    return out;
  }

  private ReplayResult replay(Tuning tuning) throws IOException {
    try (TraceReader trace = TraceReader.open(trace());
        OfflineReplay replay =
            new OfflineReplay(
                TracedMachine.of(trace(), trace.header(), GuestFiles.NONE)
                    .create(tuning, List.of()),
                trace)) {
      return replay.run();
    }
  }

  private String vmft(Duration timeout, String... arguments) throws Exception {
    try (UserCommand command = UserCommand.start(folder, arguments)) {
      command.handle().onExit().get(timeout.toSeconds(), TimeUnit.SECONDS);
      assertThat(command.await()).as(command.err() + command.out()).isZero();
      return command.out();
    }
  }
}
