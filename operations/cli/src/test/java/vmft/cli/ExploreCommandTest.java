package vmft.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.channels.Channels;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import vmft.image.ElfFile;
import vmft.inspect.Recordings;
import vmft.log.LogEntry;
import vmft.log.LogEntry.Command;
import vmft.log.LogEntry.Control;
import vmft.log.LogEntry.FrameReceived;
import vmft.machine.MachineConfig;
import vmft.packet.ArpPacket;
import vmft.packet.Ipv4Address;
import vmft.packet.MacAddress;
import vmft.packet.PcapFile;
import vmft.setup.TestGuests;

/** {@code wakeup} hangs in some runs, because its timer interrupts it between check and wait. */
class ExploreCommandTest {
  private final StringWriter out = new StringWriter();
  private final StringWriter err = new StringWriter();
  @TempDir private Path folder;

  private int explore(String guest, String trace, String... options) {
    List<String> all = new ArrayList<>(List.of("explore", TestGuests.path(guest).toString()));
    all.addAll(List.of("--memory", "8", "--trace", folder.resolve(trace).toString()));
    all.addAll(List.of(options));
    return vmft(all.toArray(String[]::new));
  }

  private int vmft(String... arguments) {
    return Main.commandLineFor(arguments)
        .setOut(new PrintWriter(out, true))
        .setErr(new PrintWriter(err, true))
        .execute(arguments);
  }

  @Test
  void findsALostWakeupAndRecordsIt() throws Exception {
    assertThat(explore("wakeup", "one", "--seeds", "0..999", "--jobs", "1")).isEqualTo(1);
    assertThat(out.toString()).contains(" hangs after ").contains("vmft replay ");
    assertThat(vmft("replay", folder.resolve("one").toString())).as(err.toString()).isZero();

    assertThat(explore("wakeup", "other", "--seeds", "0..999", "--jobs", "1")).isEqualTo(1);
    assertThat(events("other"))
        .as("equal seeds make equal runs")
        .isNotEmpty()
        .isEqualTo(events("one"));
  }

  /**
   * Returns a trace's entries without its digests, because the last one includes the date of
   * power-on.
   */
  private List<LogEntry> events(String trace) throws IOException {
    return Recordings.entries(folder.resolve(trace)).stream()
        .filter(entry -> !(entry instanceof LogEntry.StateDigested))
        .toList();
  }

  @Test
  void runsStartWhereTheGuestHasBooted() {
    String[] options = {"--after", "job 3", "--until", "job 9", "--seeds", "0..99"};
    assertThat(explore("wakeup", "booted", options)).as(err.toString()).isEqualTo(1);
    assertThat(out.toString()).doesNotContain("job 2\n").contains("job 4\n");
    String trace = folder.resolve("booted").toString();
    assertThat(vmft("replay", trace)).as(err.toString()).isZero();
    assertThat(vmft("replay", trace, "--last-write", "0x80002000")).as(err.toString()).isZero();
  }

  @Test
  void guestWithoutFaultsPasses() throws Exception {
    Path options =
        Files.writeString(folder.resolve("hello.test"), "--seeds 1..20\n--done 'tick 9'\n");
    assertThat(explore("hello", "none", "@" + options)).as(err.toString()).isZero();
    assertThat(out.toString()).contains("No run went wrong: 20 of 20 seeds");
    assertThat(explore("hello", "none", "--after", "nonsense")).isEqualTo(2);
    assertThat(err.toString()).contains("--after: ").hasLineCount(1);
  }

  /** No engine can stop between the two stores of {@code send}. */
  @Test
  void findsRaceBetweenNeighbouringStores() throws Exception {
    assertThat(
            explore(
                "mailbox",
                "trace",
                "--cpu=rv64gc",
                "--smp",
                "2",
                "--seeds",
                "14..999",
                "--jobs",
                "1"))
        .as(err.toString())
        .isEqualTo(1);
    assertThat(out.toString()).contains("has the text of an older one").contains(" crashed after ");
    String trace = folder.resolve("trace").toString();
    assertThat(vmft("replay", trace)).as(err.toString()).isZero();
    assertThat(vmft("replay", trace, "--engine", "unicorn")).isEqualTo(3);
    assertThat(err.toString()).contains("engine unicorn", "cannot stop behind every instruction");

    assertThat(Recordings.entries(Path.of(trace)))
        .as("nothing is chosen after the turn that decides")
        .filteredOn(entry -> entry instanceof Control turn && turn.command() == Command.STEP)
        .last()
        .satisfies(step -> assertThat(out.toString()).contains("count " + (step.count() + 1)));

    byte[] program = Files.readAllBytes(TestGuests.path("mailbox"));
    long number = ElfFile.find("number", "mailbox", program).getAsLong();
    assertThat(vmft("replay", trace, "--last-write", "0x" + Long.toHexString(number)))
        .as(err.toString())
        .isZero();
    assertThat(out.toString()).contains("in send+0x");
  }

  @ParameterizedTest
  @ValueSource(strings = {"chaos", "pct"})
  @Tag("slow")
  void findsDeadlockOfTwoLocks(String strategy) {
    String[] options = {
      "--strategy", strategy, "--smp", "2", "--seeds", "0..999", "--seconds", "0.05"
    };
    assertThat(explore("philosophers", "trace", options)).as(err.toString()).isEqualTo(1);
    assertThat(out.toString()).containsPattern(" hangs after 0\\.0[5-7]");
    assertThat(vmft("replay", folder.resolve("trace").toString())).as(err.toString()).isZero();
  }

  @Test
  void runThatAlwaysGoesWrongKeepsNoDisturbance() throws Exception {
    assertThat(explore("harts-short", "one", "--smp", "4", "--seeds", "1..1", "--until", "round 1"))
        .as(err.toString())
        .isEqualTo(1);
    assertThat(out.toString())
        .doesNotContain("FAILED")
        .contains("without any change to its timing");
    assertThat(vmft("replay", folder.resolve("one").toString())).as(err.toString()).isZero();
    assertThat(Recordings.entries(folder.resolve("one")))
        .noneMatch(entry -> entry instanceof Control turn && turn.command() == Command.NEXT_HART);
  }

  @Test
  void guestGetsFramesOfOtherHosts() throws Exception {
    Path capture = folder.resolve("frames.pcap");
    try (PcapFile file = new PcapFile(Channels.newChannel(Files.newOutputStream(capture)))) {
      Ipv4Address address = Ipv4Address.parse("10.0.2.100");
      file.write(0, ArpPacket.gratuitous(MachineConfig.DEFAULT_MAC, address));
      file.write(0, ArpPacket.gratuitous(new MacAddress(2), address));
    }
    String frames = "--frames=" + capture;
    assertThat(explore("kv", "none", frames, "--seeds=1..5")).as(err.toString()).isZero();
    assertThat(explore("kv", "trace", frames, "--done=never", "--seconds=0.1")).isEqualTo(1);
    assertThat(Recordings.entries(folder.resolve("trace")))
        .filteredOn(FrameReceived.class::isInstance)
        .hasSize(1);

    assertThat(explore("kv", "none", "--frames=" + TestGuests.path("kv"))).isEqualTo(2);
    assertThat(err.toString()).contains("--frames", "pcap").hasLineCount(1);
  }
}
