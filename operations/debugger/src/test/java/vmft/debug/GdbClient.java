package vmft.debug;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.HexFormat;
import java.util.function.BooleanSupplier;

/** gdb's end of a connection, in the server's thread. So the same packets always do the same. */
final class GdbClient {
  private static final int INTERRUPT = 3;

  private final Input input = new Input();
  private final ByteArrayOutputStream output = new ByteArrayOutputStream();
  private final GdbServer server;

  /**
   * @param interrupts asked while the guest moves; true sends a Ctrl-C
   */
  GdbClient(Debugger debugger, BooleanSupplier interrupts) {
    input.interrupts = interrupts;
    server =
        new GdbServer(
            debugger, new MachineInferior(debugger), new GdbPackets(input, output), note -> {});
  }

  /** Sends a packet and returns the data of the answer. */
  String ask(String packet) throws IOException {
    output.reset();
    input.next = new ByteArrayInputStream(framed(packet.getBytes(ISO_8859_1)));
    server.serve();
    String answer = output.toString(ISO_8859_1);
    return answer.substring(answer.lastIndexOf('$') + 1, answer.lastIndexOf('#'));
  }

  /** Sends a monitor command and returns its output. */
  String monitor(String command) throws IOException {
    String answer = ask("qRcmd," + HexFormat.of().formatHex(command.getBytes(ISO_8859_1)));
    return new String(HexFormat.of().parseHex(answer), ISO_8859_1);
  }

  static byte[] framed(byte[] packet) {
    int sum = 0;
    for (byte each : packet) {
      sum += each;
    }
    return String.format("$%s#%02x", new String(packet, ISO_8859_1), sum & 0xff)
        .getBytes(ISO_8859_1);
  }

  /** Ends behind each packet, and continues with the next one. */
  private static final class Input extends InputStream {
    private BooleanSupplier interrupts;
    private ByteArrayInputStream next;

    @Override
    public int read() {
      return next.read();
    }

    @Override
    public int read(byte[] bytes, int from, int length) {
      return next.read(bytes, from, length);
    }

    @Override
    public int available() {
      if (next.available() == 0 && interrupts.getAsBoolean()) {
        next = new ByteArrayInputStream(new byte[] {INTERRUPT});
      }
      return next.available();
    }
  }
}
