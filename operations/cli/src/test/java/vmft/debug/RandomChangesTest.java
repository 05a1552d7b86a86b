package vmft.debug;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import vmft.cli.Main;
import vmft.core.Daemon;
import vmft.core.FreePorts;
import vmft.riscv64.MemoryMap;
import vmft.setup.TestGuests;

/**
 * Changes a running machine at random points of its present and past, but only memory that its
 * guest does not use. Each change must leave all else as gdb saw it, and the trace must replay.
 */
@Tag("slow")
class RandomChangesTest {
  private static final int ROUNDS = Integer.getInteger("vmft.rounds", 25);
  private static final long SEED = Long.getLong("vmft.seed", 1);
  private static final long UNUSED = MemoryMap.RAM_BASE + (48 << 20);

  private final StringWriter messages = new StringWriter();
  private final Random random = new Random(SEED);

  @TempDir private Path folder;

  private GdbPackets gdb;

  @ParameterizedTest
  @CsvSource({"torture-short, 1", "privileged-traps, 1", "privileged-paging, 1", "harts-short, 4"})
  void eachChangeLeavesTheRestAlone(String guest, int harts) throws Exception {
    String trace = folder.resolve("trace").toString();
    int port = FreePorts.next();
    CompletableFuture<Integer> machine =
        CompletableFuture.supplyAsync(
            () ->
                vmft(
                    "run",
                    "" + TestGuests.path(guest),
                    "--smp=" + harts,
                    "--gdb=" + port,
                    "--stopped",
                    "--trace=" + trace,
                    "--console=" + folder.resolve("console")),
            Daemon.executor("test"));

    try (Socket socket = connect(port, machine)) {
      gdb = new GdbPackets(socket.getInputStream(), socket.getOutputStream());
      assertThat(ask("Qqemu.PhyMemMode:1")).isEqualTo("OK");
      for (int round = 1; round <= ROUNDS; round++) {
        move();
        change(round, harts);
      }
      assertThat(ask("D")).isEqualTo("OK");
    }

    assertThat(machine.get(60, TimeUnit.SECONDS)).as("seed %d: %s", SEED, messages).isZero();
    assertThat(vmft("replay", trace)).as("seed %d: %s", SEED, messages).isZero();
  }

  private void move() throws IOException {
    long count = Long.parseLong(monitor("when").replaceFirst("(?s)count (\\d+).*", "$1"));
    long distance = random.nextInt(1 << random.nextInt(21));
    monitor("goto " + Math.max(0, count + (random.nextInt(3) == 0 ? -distance : distance)));
    boolean ended = ask("c").contains("replaylog:end");
    for (int steps = random.nextInt(4); steps > 0 && !ended; steps--) {
      ended = ask("s").contains("replaylog:end");
    }
    if (ended) {
      monitor("goto " + count / 2);
      ask("c");
    }
  }

  private void change(int round, int harts) throws IOException {
    List<String> before = registers(harts);
    String word = "%08x".formatted(round);

    assertThat(ask("M%x,4:%s".formatted(UNUSED, word)))
        .as("seed %d: %s", SEED, messages)
        .isEqualTo("OK");

    assertThat(ask("m%x,4".formatted(UNUSED))).as("seed %d", SEED).isEqualTo(word);
    assertThat(registers(harts)).as("seed %d, round %d", SEED, round).isEqualTo(before);
  }

  private List<String> registers(int harts) throws IOException {
    List<String> all = new ArrayList<>();
    for (int thread = 1; thread <= harts; thread++) {
      ask("Hg" + thread);
      all.add(ask("g"));
    }
    return all;
  }

  private String monitor(String command) throws IOException {
    HexFormat hex = HexFormat.of();
    return new String(hex.parseHex(ask("qRcmd," + hex.formatHex(command.getBytes(UTF_8)))), UTF_8);
  }

  private String ask(String packet) throws IOException {
    gdb.write(packet);
    String answer;
    do {
      answer = gdb.read();
    } while (answer.startsWith("O") && !answer.equals("OK"));
    return answer;
  }

  private static Socket connect(int port, CompletableFuture<?> machine) throws Exception {
    while (true) {
      try {
        Socket socket = new Socket(InetAddress.getLoopbackAddress(), port);
        socket.setTcpNoDelay(true);
        socket.setSoTimeout(60_000);
        return socket;
      } catch (ConnectException e) {
        if (machine.isDone()) {
          throw e;
        }
        TimeUnit.MILLISECONDS.sleep(10); // it does not listen yet
      }
    }
  }

  private int vmft(String... arguments) {
    PrintWriter out = new PrintWriter(messages, true);
    return Main.commandLineFor(arguments).setOut(out).setErr(out).execute(arguments);
  }
}
