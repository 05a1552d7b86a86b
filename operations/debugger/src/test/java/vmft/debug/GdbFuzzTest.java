package vmft.debug;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static vmft.testing.Fuzzing.accepts;
import static vmft.testing.Fuzzing.check;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import vmft.inspect.Recordings;
import vmft.replay.DigestSchedule;
import vmft.riscv64.MemoryMap;
import vmft.setup.TestGuests;
import vmft.testing.FuzzTarget;
import vmft.testing.Fuzzing;
import vmft.testing.Seed;
import vmft.testing.Steps;
import vmft.trace.TraceReader;

/** Sequences of gdb's packets, which arrive in any portions. Each must get its answer, in order. */
final class GdbFuzzTest implements FuzzTarget {
  private static final Pattern ANSWER = Pattern.compile("\\$([^$#]*)#([0-9a-f]{2})");
  private static final String STOP = "T0[025]thread:01;.*";
  private static final String HEX = "[0-9a-f]+";
  private static final long RAM = MemoryMap.RAM_BASE;

  /**
   * @param answer a regular expression
   */
  private record Exchange(String packet, String answer) {}

  private static final List<Exchange> FIXED =
      List.of(
          new Exchange("?", STOP),
          new Exchange("c", STOP),
          new Exchange("s", STOP),
          new Exchange("bs", STOP),
          new Exchange("bc", STOP),
          new Exchange("vCont;s:1;c", STOP),
          new Exchange("g", HEX),
          new Exchange("Hg0", "OK"),
          new Exchange("T1", "OK"),
          new Exchange("qfThreadInfo", "m01"),
          new Exchange("qC", "QC01"),
          new Exchange("QStartNoAckMode", "OK"),
          new Exchange("vMustReplyEmpty", ""),
          new Exchange("", ""),
          new Exchange("X80000000,3:#$}", "E14"),
          new Exchange("qXfer:features:read:target.xml:0,ffb", "(?s)[ml]<.*"),
          new Exchange("Qqemu.PhyMemMode:1", "OK"),
          new Exchange(monitor("when"), HEX),
          new Exchange(monitor("info mem"), HEX),
          new Exchange(monitor("x /9gx $pc"), HEX),
          new Exchange("P1=0100000000000000", "E14"),
          new Exchange(monitor("goto 1000"), HEX),
          new Exchange(monitor("goto 1.5ms"), HEX));

  private final Path folder = Fuzzing.folder();
  private final TraceReader trace;
  private final Debugger debugger;

  GdbFuzzTest() throws IOException {
    Path image = TestGuests.path("hello");
    trace = TraceReader.open(Recordings.record(image, DigestSchedule.OFF, folder.resolve("trace")));
    debugger = Gdb.debugger(image, trace);
  }

  private static String monitor(String command) {
    return "qRcmd," + HexFormat.of().formatHex(command.getBytes(UTF_8));
  }

  @Test
  void survivesDamagedSequences() throws Exception {
    Fuzzing.briefly(this, 50);
  }

  @Test
  void everyPacketOfUnusualSequencesGetsItsAnswer() throws IOException {
    try (FuzzTarget closed = this) {
      for (int seed = 0; seed < 20; seed++) {
        Steps steps = Steps.random(seed, 150);
        List<Exchange> exchanges = new ArrayList<>();
        while (steps.next()) {
          exchanges.add(validExchange(steps));
        }
        converse(exchanges, 1 + seed * seed);
      }
    }
  }

  /** The grader of xv6's labs sets a breakpoint and continues, without waiting in between. */
  @Test
  void packetsThatArriveTogetherAreAllAnswered() throws IOException {
    try (FuzzTarget closed = this) {
      Exchange step = new Exchange("s", STOP);
      converse(
          List.of(new Exchange("Z1,80000004,1", "OK"), new Exchange("c", STOP), step, step), 1000);
    }
  }

  @Override
  public List<String> aims() {
    return List.of(
        "vmft.debug.GdbPackets",
        "vmft.debug.GdbServer",
        "vmft.debug.GdbRegisters",
        "vmft.debug.GdbStops",
        "vmft.debug.GdbMemory",
        "vmft.debug.Debugger");
  }

  @Override
  public long maxAllocatedBytes() {
    return 1L << 30; // each step may replay the whole recording
  }

  @Override
  public List<byte[]> seeds() {
    List<byte[]> seeds = new ArrayList<>();
    for (int i = 0; i < FIXED.size(); i++) {
      Seed seed = new Seed().pick(i * i).pick(0, 2, i % 5).number(0x100, 8).pick(1);
      seed.pick(0, 0, i).pick(1).text(FIXED.get(i).packet());
      seeds.add(seed.pick(2).bytes(GdbClient.framed("m80000000,8".getBytes(UTF_8))).build());
    }
    return seeds;
  }

  @Override
  public void run(Steps steps) throws Exception {
    int portion = 1 + steps.pick(256);
    List<Exchange> exchanges = new ArrayList<>();
    while (steps.next() && exchanges.size() < 20) {
      switch (steps.pick(3)) {
        case 0 -> exchanges.add(validExchange(steps));
        case 1 -> {
          String packet = new String(steps.bytes(), ISO_8859_1);
          if (!packet.matches("(?s)k.*|vKill.*|D.*|qRcmd.*")
              && packet.length() <= GdbPackets.MAX_BYTES) {
            exchanges.add(new Exchange(packet, "(?s).*"));
          }
        }
        default -> {
          accepts(IOException.class, () -> serve(steps.bytes(), portion));
          converse(exchanges, portion);
          return;
        }
      }
    }
    converse(exchanges, portion);
  }

  private static Exchange validExchange(Steps steps) {
    return switch (steps.pick(5)) {
      case 1 -> {
        int length = 1 + steps.upTo(4096);
        yield new Exchange(
            "m%x,%x".formatted(RAM + steps.upTo(1 << 20), length), "[0-9a-f]{" + 2 * length + "}");
      }
      case 2 -> {
        String stop =
            "%d,%x,%x".formatted(steps.pick(5), RAM + steps.upTo(1 << 16), 1 + steps.upTo(63));
        yield new Exchange((steps.flag() ? "Z" : "z") + stop, "OK");
      }
      case 3 -> new Exchange("p%x".formatted(steps.pick(33)), "[0-9a-f]{16}");
      default -> steps.pick(FIXED);
    };
  }

  private void converse(List<Exchange> exchanges, int portion) throws IOException {
    List<Exchange> all =
        new ArrayList<>(
            List.of(new Exchange("qSupported", "PacketSize=.*"), new Exchange("Hc-1", "OK")));
    all.addAll(exchanges);
    ByteArrayOutputStream input = new ByteArrayOutputStream();
    all.forEach(each -> input.writeBytes(GdbClient.framed(escaped(each.packet()))));
    Matcher answers = ANSWER.matcher(serve(input.toByteArray(), portion));
    for (Exchange each : all) {
      check(answers.find(), "no answer to '%s' in %s", each.packet(), all);
      String answer = answers.group(1);
      check(answer.matches(each.answer()), "%s: found '%s'", each, answer);
      check(
          (answer.chars().sum() & 0xff) == Integer.parseInt(answers.group(2), 16),
          "wrong checksum");
    }
    check(!answers.find(), "more answers than packets in %s", all);
  }

  private static byte[] escaped(String packet) {
    return packet.replace("}", "}]").replace("#", "}\3").replace("$", "}\4").getBytes(ISO_8859_1);
  }

  /** Starts at the beginning of the recording, and returns all that the server sends. */
  private String serve(byte[] input, int portion) throws IOException {
    debugger.interruptWhen(() -> false);
    debugger.goTo(0);
    InputStream portions =
        new ByteArrayInputStream(input) {
          @Override
          public synchronized int read(byte[] into, int from, int length) {
            return super.read(into, from, Math.min(length, portion));
          }

          @Override
          public synchronized int available() {
            return 0; // the next portion arrives when the server waits for it
          }
        };
    ByteArrayOutputStream output = new ByteArrayOutputStream();
    new GdbServer(
            debugger, new MachineInferior(debugger), new GdbPackets(portions, output), note -> {})
        .serve();
    return output.toString(ISO_8859_1);
  }

  @Override
  public void close() throws IOException {
    debugger.close();
    trace.close();
    Fuzzing.delete(folder);
  }
}
