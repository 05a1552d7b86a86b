package vmft.cli;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import vmft.core.Term;
import vmft.event.Event;
import vmft.inspect.Recordings;
import vmft.json.Json;
import vmft.log.LogEntry;
import vmft.log.LogEntry.OutputKind;
import vmft.log.MachineIdentity;
import vmft.log.Mark;
import vmft.log.Mark.Kind;
import vmft.machine.MachineConfig;
import vmft.packet.Ipv4Address;
import vmft.packet.Ipv4Packet;
import vmft.playback.Moment;
import vmft.playback.Recording;
import vmft.replay.Output;
import vmft.replica.Milestone;
import vmft.setup.TestGuests;
import vmft.trace.TraceHeader;
import vmft.trace.TraceHeader.Role;
import vmft.trace.TraceReader;
import vmft.trace.TraceWriter;

/** What traces say about time, outputs and takeovers, and how long they replay. */
class TraceStoryTest {
  private static final Output ANSWER = new Output(100, OutputKind.FRAME, tcp(5432, 40112, 88));
  private static final Output LINE = new Output(200, OutputKind.CONSOLE, bytes("\033[2Jhi\n"));
  private static final Output LOST = new Output(300, OutputKind.CONSOLE, bytes("lost"));
  private static final Output LATER = new Output(310, OutputKind.CONSOLE, bytes("later"));

  @TempDir private Path folder;

  @Test
  void storyFollowsOutputsThroughATakeover() throws IOException {
    String story = vmft("trace", "story", primary(), backup());
    assertThat(withoutDurations(story).lines().map(it -> it.strip().replaceAll(" +", " ")))
        .containsExactly(
            "time count output what happened to it",
            "1.0000s 100 TCP 5432 > 40112, 88 bytes acknowledged after T, released after T",
            "2.0000s 200 console \"\\x1b[2Jhi\\n\" still held when the trace ends; repeated after the takeover",
            "2.0000s 250 == backup: this replica claims the next term: silence",
            "2.0000s 250 == backup: the backup goes live at count 250, T after its claim",
            "3.0000s 300 console \"lost\" still held when the trace ends",
            "3.1000s 310 console \"later\" released after T",
            "",
            "4 outputs. The primary's trace shows 1 waiting for the backup; the longest wait was T, at count 100.",
            "backup went live at count 250, and repeated 1 output.");
    assertThat(vmft("trace", "story", backup(), primary()).lines().count())
        .isEqualTo(story.lines().count());
  }

  @Test
  void dumpHasTimesOnlyIfAskedAndMarksTheTakeover() throws IOException {
    String takeover = "# 2.0000s: the backup goes live at count 250";
    assertThat(vmft("trace", "dump", backup(), "--time"))
        .contains(
            takeover,
            "1.0000s          0              100  output     TCP 5432 > 40112, 88 bytes; released by the primary");
    assertThat(vmft("trace", "dump", backup(), "--no-time"))
        .contains(takeover, "\n         0              100  output     frame, 142 bytes, crc32c ");
    List<JsonNode> json =
        vmft("trace", "dump", backup(), "--json")
            .lines()
            .map(line -> Json.read(line, JsonNode.class).orElseThrow())
            .toList();
    assertThat(json).hasSize(3 + 2);
    assertThat(json.get(2).get("guestTicks").asLong()).isEqualTo(20_000_000);
    assertThat(json.get(2).get("repeated").asBoolean()).isTrue();
    assertThat(json.get(4).at("/changes/1/kind").asString()).isEqualTo("took-over");
  }

  @Test
  void traceWithoutMarksShowsWhatItHas() throws IOException {
    List<LogEntry> entries = List.of(new LogEntry.ClockRead(50, 5_000_000), ANSWER.entry());
    String old = Recordings.write(header(Role.PRIMARY), entries, folder.resolve("old")).toString();
    assertThat(vmft("trace", "dump", old, "--time")).contains("0.5000s", "- ", "frame, 142 bytes");
    assertThat(vmft("trace", "story", old)).contains("old has no times and no acknowledgements");
  }

  @Test
  void anyOutputGetsOnePrintableLine() throws IOException {
    Random random = new Random(1);
    Path file = folder.resolve("hostile");
    try (TraceWriter trace = TraceWriter.create(file, header(Role.PRIMARY), Assertions::fail)) {
      for (int i = 0; i < 2000; i++) {
        byte[] head = tcp(1, 2, 0);
        head[random.nextInt(head.length)] = (byte) random.nextInt();
        head[0] = (byte) random.nextInt(8);
        int length = i % 100 == 0 ? Integer.MAX_VALUE : random.nextInt(80);
        trace.append(
            new LogEntry.OutputProduced(i, OutputKind.values()[random.nextInt(4)], length, 0));
        trace.mark(Kind.PRODUCED, 0, 0, Arrays.copyOf(head, random.nextInt(80)));
      }
    }
    assertThat(vmft("trace", "story", file.toString()).lines())
        .hasSize(2000 + 4)
        .allMatch(line -> line.matches("[ -~]*"));
  }

  /** The guest reads its clock once, and then takes ten ticks of 10 ms. */
  @Test
  void recordingKnowsItsTimeAndOutlivesItsGuest() throws Exception {
    Path guest = Files.copy(TestGuests.path("hello"), folder.resolve("mine.elf"));
    Path trace = folder.resolve("mine.trace");
    String console = folder.resolve("console").toString();
    vmft("run", guest.toString(), "--trace", trace.toString(), "--console", console);

    List<LogEntry> entries = Recordings.entries(trace);
    LogEntry.ClockRead read =
        (LogEntry.ClockRead)
            entries.stream().filter(LogEntry.Answer.class::isInstance).findFirst().orElseThrow();
    LogEntry fourthTick =
        entries.stream().filter(LogEntry.TimerExpired.class::isInstance).toList().get(3);
    try (TraceReader reader = TraceReader.open(trace)) {
      assertThat(new Moment(-1, read.ticks() + 350_000).in(Recording.of(reader)))
          .isBetween(read.count(), fourthTick.count() + 1000);
    }
    JsonNode stats =
        Json.read(vmft("trace", "stats", trace.toString(), "--json"), JsonNode.class).orElseThrow();
    assertThat(stats.get("guestTicks").asLong()).isGreaterThan(read.ticks() + 990_000);

    Files.write(guest, Files.readAllBytes(TestGuests.path("idle")));
    assertThat(vmft("replay", trace.toString())).contains("ends with power-off");
    Files.writeString(guest, "\177ELF, but no guest");
    assertThat(vmft("replay", trace.toString())).contains("ends with power-off");
    Files.delete(guest);
    Path moved = Files.createDirectory(folder.resolve("moved"));
    for (String name : List.of("mine.trace", "mine.trace.guest")) {
      Files.move(folder.resolve(name), moved.resolve(name));
    }
    String old = moved.resolve("mine.trace").toString();
    String next = folder.resolve("next.trace").toString();
    vmft("run", "--from", old, "--at", "1000", "--trace", next, "--console", console);
    Files.delete(moved.resolve("mine.trace.guest/kernel"));
    assertThat(vmft("replay", next)).contains("ends with power-off");
  }

  @Test
  void terminalSaysHowLongATakeoverTook() {
    List<Event> steps =
        List.of(
            step(Milestone.Kind.LAST_MESSAGE, 0),
            step(Milestone.Kind.SUSPECTED, 100),
            step(Milestone.Kind.LIVE, 140));
    assertThat(Foreground.takeoverSentence(7, steps).orElseThrow())
        .matches(
            "The backup \\(process 7\\) took over in \\d+ ms, \\d+ ms after it had last heard .*");
    assertThat(Foreground.takeoverSentence(7, List.of())).isEmpty();
  }

  private static Event step(Milestone.Kind kind, long millis) {
    return Event.of(new Milestone(kind, millis * 1_000_000, ""));
  }

  private String primary() throws IOException {
    Path file = folder.resolve("primary");
    try (TraceWriter trace = TraceWriter.create(file, header(Role.PRIMARY), Assertions::fail)) {
      produce(trace, ANSWER);
      trace.mark(Kind.ACKNOWLEDGED, 0, 0, Mark.NO_DATA);
      trace.mark(Kind.RELEASED, 0, 0, Mark.NO_DATA);
      produce(trace, LINE);
      produce(trace, LOST);
    }
    return file.toString();
  }

  private String backup() throws IOException {
    Path file = folder.resolve("backup");
    try (TraceWriter trace = TraceWriter.create(file, header(Role.BACKUP), Assertions::fail)) {
      produce(trace, ANSWER);
      produce(trace, LINE);
      trace.mark(Kind.RELEASED, 1, 0, Mark.NO_DATA);
      trace.clock(250, 20_000_000);
      trace.mark(Kind.SUSPECTED, 0, 250, bytes("silence"));
      trace.mark(Kind.TOOK_OVER, 0, 250, Mark.NO_DATA);
      trace.mark(Kind.RELEASED, 0, 0, Mark.NO_DATA);
      produce(trace, LATER);
      trace.mark(Kind.RELEASED, 0, 0, Mark.NO_DATA);
    }
    return file.toString();
  }

  /** A hundred instructions take a second. */
  private static void produce(TraceWriter trace, Output output) {
    trace.clock(output.count(), output.count() * 100_000);
    trace.append(output.entry());
    trace.mark(Kind.PRODUCED, 0, 0, output.data());
  }

  private static TraceHeader header(Role role) {
    MachineIdentity identity = new MachineIdentity(new Term("test", 1), "ab", "", "jit 1", 0);
    return new TraceHeader("test", identity, role, 0, "kv.elf");
  }

  private static byte[] tcp(int from, int to, int dataBytes) {
    ByteBuffer segment = ByteBuffer.allocate(20 + dataBytes);
    segment.putShort((short) from).putShort((short) to).put(12, (byte) 0x50);
    Ipv4Address address = Ipv4Address.parse("10.0.2.15");
    return new Ipv4Packet(address, address, Ipv4Packet.TCP, segment.array())
        .toFrame(MachineConfig.DEFAULT_MAC, MachineConfig.DEFAULT_MAC)
        .encode();
  }

  private static byte[] bytes(String text) {
    return text.getBytes(US_ASCII);
  }

  private static String withoutDurations(String text) {
    return text.replaceAll("\\d+\\.\\d\\d ms", "T");
  }

  private static String vmft(String... arguments) {
    StringWriter out = new StringWriter();
    PrintWriter writer = new PrintWriter(out, true);
    int status = Main.commandLineFor(arguments).setOut(writer).setErr(writer).execute(arguments);
    assertThat(status).as(out.toString()).isZero();
    return out.toString();
  }
}
