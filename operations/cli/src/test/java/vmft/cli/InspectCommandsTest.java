package vmft.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import vmft.core.Term;
import vmft.inspect.Recordings;
import vmft.json.Json;
import vmft.log.EntryCodec;
import vmft.log.LogEntry;
import vmft.log.LogEntry.ClockRead;
import vmft.log.LogEntry.Command;
import vmft.log.LogEntry.ConsoleInput;
import vmft.log.LogEntry.Control;
import vmft.log.LogEntry.FrameReceived;
import vmft.log.LogEntry.OutputKind;
import vmft.log.LogEntry.OutputProduced;
import vmft.log.LogEntry.PoweredOff;
import vmft.log.LogEntry.RandomBytes;
import vmft.log.LogEntry.SeedRead;
import vmft.log.LogEntry.StateDigested;
import vmft.log.LogEntry.TimerExpired;
import vmft.log.MachineIdentity;
import vmft.log.StateDigest;
import vmft.machine.MachineConfig;
import vmft.packet.ArpPacket;
import vmft.packet.Ipv4Address;
import vmft.packet.MacAddress;
import vmft.packet.UdpDatagram;
import vmft.replay.DigestSchedule;
import vmft.setup.TestGuests;
import vmft.trace.TraceHeader;
import vmft.trace.TraceReader;

/** The commands that read traces, as users type them. */
class InspectCommandsTest {
  private static final MacAddress HOST_MAC = MacAddress.parse("52:55:0a:00:02:02");
  private static final Ipv4Address HOST = Ipv4Address.parse("10.0.2.2");
  private static final Ipv4Address GUEST = Ipv4Address.parse("10.0.2.15");

  private static final List<LogEntry> ENTRIES =
      List.of(
          new TimerExpired(100),
          new ClockRead(150, 20_000_000),
          new SeedRead(160, 0xbeef),
          new ConsoleInput(200, 'x'),
          new FrameReceived(
              300, ArpPacket.request(HOST_MAC, HOST, GUEST).toFrame(HOST_MAC).encode()),
          new FrameReceived(
              300,
              new UdpDatagram(4000, 7000, new byte[40])
                  .toPacket(HOST, GUEST)
                  .toFrame(HOST_MAC, MachineConfig.DEFAULT_MAC)
                  .encode()),
          new RandomBytes(400, new byte[] {1, 2, 3}),
          new OutputProduced(450, OutputKind.CONSOLE, 5, 0xcafe),
          new StateDigested(500, true, new StateDigest(1, 2)),
          new Control(600, Command.POWER_OFF),
          new PoweredOff(600));

  private final StringWriter out = new StringWriter();
  private final StringWriter err = new StringWriter();
  @TempDir private Path folder;

  @Test
  void dumpPrintsEntriesInColumns() throws IOException {
    assertThat(vmft("trace", "dump", trace().toString())).isZero();
    assertThat(out.toString().lines().filter(line -> !line.startsWith("#")).map(String::strip))
        .containsExactly(
            "position            count  type       data",
            "0              100  timer",
            "1              150  clock      20000000 ticks",
            "2              160  seed       0xbeef",
            "3              200  console    0x78 'x'",
            "4              300  frame      60 bytes: ARP who has 10.0.2.15? tell 10.0.2.2",
            "5              300  frame      82 bytes: UDP 10.0.2.2:4000 > 10.0.2.15:7000, 40 bytes",
            "6              400  random     3 bytes: 010203",
            "7              450  output     console, 5 bytes, crc32c 0000cafe",
            "8              500  digest     00000000000000010000000000000002 with memory",
            "9              600  control    power-off",
            "10              600  power-off");
    assertThat(out.toString()).contains("# machine").contains("# the trace is complete");
  }

  @Test
  void dumpFiltersByCountAndType() throws IOException {
    vmft("trace", "dump", trace().toString(), "--from", "150", "--to", "300", "--type=frame,seed");
    assertThat(out.toString().lines().filter(line -> !line.startsWith("#")).skip(1))
        .hasSize(3)
        .allMatch(line -> line.contains("seed") || line.contains("frame"));
  }

  @Test
  void dumpPrintsOneJsonObjectPerLine() throws IOException {
    assertThat(vmft("trace", "dump", trace().toString(), "--json")).isZero();
    List<JsonNode> objects =
        out.toString().lines().map(line -> Json.read(line, JsonNode.class).orElseThrow()).toList();
    assertThat(objects).hasSize(ENTRIES.size() + 2);
    assertThat(objects.get(0).get("type").asString()).isEqualTo("header");
    assertThat(objects.get(2).get("ticks").asLong()).isEqualTo(20_000_000);
    assertThat(objects.get(7).get("bytes").asString()).isEqualTo("010203");
    assertThat(objects.get(12).get("ending").asString()).isEqualTo("complete");
  }

  @Test
  void bisectFindsTheFirstMomentAtWhichATestSucceeds() throws Exception {
    Path trace = folder.resolve("hello.trace");
    Recordings.record(TestGuests.path("hello"), DigestSchedule.OFF, trace);
    assertThat(vmft("bisect", trace.toString(), "--test", "grep -q 'one hart'"))
        .as(err.toString())
        .isZero();
    long first =
        Recordings.entries(trace).stream()
            .filter(OutputProduced.class::isInstance)
            .findFirst()
            .orElseThrow()
            .count();
    assertThat(out.toString()).contains("It became true after count " + (first - 1) + ",");

    assertThat(vmft("bisect", trace.toString(), "--test", "true")).isEqualTo(2);
    assertThat(vmft("bisect", trace.toString(), "--test", "false")).isEqualTo(2);
    assertThat(vmft("bisect", trace.toString(), "--test", "exit 127")).isEqualTo(2);
    assertThat(err.toString().lines()).hasSize(3).allMatch(line -> line.contains("--test: "));
  }

  @Test
  @Tag("slow")
  void bisectLetsTheTestAskGdb() throws Exception {
    Path trace = folder.resolve("hello.trace");
    Recordings.record(TestGuests.path("hello"), DigestSchedule.OFF, trace);
    String gdb = "gdb-multiarch -nx -batch -ex \"target remote $VMFT_GDB\" -ex 'quit $mtvec == 0'";
    assertThat(vmft("bisect", trace.toString(), "--test", gdb)).as(err.toString()).isZero();
    assertThat(out.toString()).contains("It became true after count ");
  }

  @Test
  void statsCountEntriesAndBytes() throws IOException {
    assertThat(vmft("trace", "stats", trace().toString(), "--json")).isZero();
    JsonNode stats = Json.read(out.toString(), JsonNode.class).orElseThrow();
    JsonNode all = stats.get("all");
    assertThat(all.get("entries").asInt()).isEqualTo(ENTRIES.size());
    assertThat(all.get("bytes").asInt()).isEqualTo(EntryCodec.pack(ENTRIES).length);
    assertThat(stats.get("frame").get("entries").asInt()).isEqualTo(2);
    assertThat(stats.get("instructions").asInt()).isEqualTo(600);
    assertThat(stats.get("guestTicks").asInt()).isEqualTo(20_000_000);
  }

  @Test
  void statsHaveOneLinePerType() throws IOException {
    assertThat(vmft("trace", "stats", trace().toString())).isZero();
    assertThat(out.toString())
        .contains("timer ")
        .contains("power-off ")
        .contains("total ")
        .contains("guest clock: 2.000 s");
  }

  @Test
  void reportDrawsHowFarTwoTracesAreTheSame() throws IOException {
    Path longer = trace();
    Path shorter =
        Recordings.write(
            Recordings.headerOf(longer), ENTRIES.subList(0, 6), folder.resolve("shorter"));
    assertThat(vmft("trace", "report", longer.toString(), shorter.toString())).isZero();
    Path picture = Path.of(longer + ".html");
    assertThat(out.toString()).isEqualTo(picture + System.lineSeparator());
    assertThat(picture)
        .content()
        .contains("The first 6 log entries of both replicas are the same. t has 5 more.")
        .contains("{\"type\":\"frame\",\"entries\":2,");
  }

  @Test
  void reportRefusesTracesOfTwoMachines() throws IOException {
    assertThat(vmft("trace", "report", trace().toString(), hello().toString()))
        .isEqualTo(ExitStatus.USAGE.code());
    assertThat(err.toString()).contains("both replicas of a machine").hasLineCount(1);
  }

  @Test
  void notesMissingEndMark() throws IOException {
    Path cut = changed(bytes -> Arrays.copyOf(bytes, bytes.length - 3));
    assertThat(vmft("trace", "dump", cut.toString())).isZero();
    assertThat(err.toString())
        .contains("no end mark")
        .contains("All 11 complete entries")
        .hasLineCount(1);
    assertThat(out.toString()).contains("power-off");
  }

  @Test
  void reportsDamagedFile() throws IOException {
    int inFirstBlock;
    try (TraceReader reader = TraceReader.open(trace())) {
      inFirstBlock = Math.toIntExact(reader.blocks().getFirst().offset()) + 20;
    }
    Path damaged =
        changed(bytes -> {
          bytes[inFirstBlock] ^= 8;
          return bytes;
        });
    for (String command : List.of("dump", "stats", "report")) {
      assertThat(vmft("trace", command, damaged.toString())).isEqualTo(ExitStatus.USAGE.code());
      assertThat(err.toString()).contains("damaged at byte").hasLineCount(1);
      err.getBuffer().setLength(0);
    }
  }

  @Test
  void reportsFileThatIsNoTrace() throws IOException {
    Path text = Files.writeString(folder.resolve("text"), "It was a dark and stormy night;");
    assertThat(vmft("trace", "dump", text.toString())).isEqualTo(ExitStatus.USAGE.code());
    assertThat(err.toString()).contains("not a vmft trace file").hasLineCount(1);
  }

  @Test
  void unknownTypeListsValidOnes() throws IOException {
    assertThat(vmft("trace", "dump", trace().toString(), "--type", "frob"))
        .isEqualTo(ExitStatus.USAGE.code());
    assertThat(err.toString()).contains("timer, clock").contains("'frob'").hasLineCount(1);
  }

  @Test
  void replaySucceeds() {
    Path trace = hello();
    assertThat(vmft("replay", trace.toString())).as(err.toString()).isZero();
    assertThat(out.toString()).contains("ends with power-off").contains("identical");
  }

  @Test
  void replayRefusesDifferentImage() {
    Path other = TestGuests.path("clock");
    assertThat(vmft("replay", hello().toString(), "--image", other.toString()))
        .isEqualTo(ExitStatus.USAGE.code());
    assertThat(err.toString()).contains("sha256").contains("expected").hasLineCount(1);
  }

  @Test
  void replayReportsMissingImage() throws IOException {
    TraceHeader header = header("0".repeat(64), "unicorn 2.1.4", "/nowhere/kernel.elf");
    Path trace = Recordings.write(header, ENTRIES, folder.resolve("lost"));
    assertThat(vmft("replay", trace.toString())).isEqualTo(ExitStatus.USAGE.code());
    assertThat(err.toString()).contains("/nowhere/kernel.elf").contains("--image").hasLineCount(1);
  }

  @Test
  void replayRefusesDifferentEngine() {
    Path trace = hello();
    Path other = folder.resolve("other-engine");
    assertThat(vmft("replay", rewritten(trace, other, "jit 0").toString()))
        .isEqualTo(ExitStatus.MISSING.code());
    assertThat(err.toString()).contains("is no release", "jit 0").hasLineCount(1);
  }

  @Test
  @Tag("slow")
  void replayReportsFirstDifferenceAndNextCommand() throws IOException {
    Path wrong = folder.resolve("wrong");
    Path trace =
        Recordings.record(
            TestGuests.path("torture-short"), DigestSchedule.every(50_000), folder.resolve("good"));
    Recordings.withWrongSeed(trace, 300_000, wrong);
    assertThat(vmft("replay", wrong.toString())).isEqualTo(ExitStatus.DIVERGED.code());
    assertThat(err.toString())
        .contains("diverged at count")
        .contains("registers and devices were equal up to count")
        .contains("vmft trace dump " + wrong + " --from ")
        .hasLineCount(1);
  }

  private int vmft(String... arguments) {
    return Main.commandLine()
        .setOut(new PrintWriter(out, true))
        .setErr(new PrintWriter(err, true))
        .execute(arguments);
  }

  private Path trace() throws IOException {
    return Recordings.write(header("ab", "unicorn 2.1.4", "kv.elf"), ENTRIES, folder.resolve("t"));
  }

  private Path changed(UnaryOperator<byte[]> change) throws IOException {
    return Recordings.withBytes(trace(), change, folder.resolve("changed"));
  }

  private Path hello() {
    return Recordings.record(
        TestGuests.path("hello"), DigestSchedule.every(10_000), folder.resolve("hello"));
  }

  /** Copies a trace's entries under a header with another engine. */
  private static Path rewritten(Path trace, Path to, String engine) {
    try {
      TraceHeader header = Recordings.headerOf(trace);
      MachineIdentity identity = header.identity();
      return Recordings.write(
          header(identity.imageDigest(), engine, header.guestFiles()),
          Recordings.entries(trace),
          to);
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  private static TraceHeader header(String sha256, String engine, String kernel) {
    MachineIdentity identity =
        new MachineIdentity(
            new Term("demo", 1), sha256, MachineConfig.DEFAULT.canonicalText(), engine, 0);
    return new TraceHeader("test", identity, TraceHeader.Role.UNPROTECTED, 0, kernel);
  }
}
