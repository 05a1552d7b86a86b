package vmft.debug;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;

/** Frames of gdb's remote protocol: {@code $data#checksum}, each acknowledged with a plus. */
final class GdbPackets {
  /** The longest packet of gdb, which {@code qSupported} announces. */
  static final int MAX_BYTES = 0x4000;

  /** What gdb sends on Ctrl-C, outside of packets. */
  private static final int INTERRUPT = 3;

  private static final int ESCAPE = '}';

  private final InputStream in;
  private final OutputStream out;
  private boolean lostInMove;
  private boolean interruptPending;
  private boolean acknowledges = true;
  private byte[] sent = {};

  /** Number of bytes read. */
  private long position;

  /** Bytes up to this position had arrived before the last answer left. */
  private long earlyEnd;

  /**
   * The first packet, if it is a query and nothing else has followed. gdb repeats it every two
   * seconds until the server is ready. Later packets are acknowledged at once, so an equal one is a
   * new request.
   */
  private String opening;

  /** The packet that {@link #read} returns next; null if it has not been received. */
  private String peeked;

  GdbPackets(InputStream in, OutputStream out) {
    this.in = new BufferedInputStream(in, MAX_BYTES);
    this.out = out;
  }

  /**
   * Waits for a packet.
   *
   * @return its data; null if the connection has ended
   * @throws IOException also if a packet is too long
   */
  String read() throws IOException {
    String packet = peek();
    peeked = null;
    return packet;
  }

  /** Waits for a packet and acknowledges it, but leaves it for the next {@link #read}. */
  String peek() throws IOException {
    if (peeked == null) {
      interruptPending = false; // it came too late
      peeked = receive();
    }
    return peeked;
  }

  private String receive() throws IOException {
    while (true) {
      int next = next();
      if (next < 0) {
        return null;
      }
      if (next == '-' && acknowledges && position > earlyEnd) {
        flush(sent);
      }
      if (next != '$') {
        continue; // an acknowledgement, or an interrupt that came too late
      }
      boolean early = position <= earlyEnd;
      String data = body();
      if (early && data != null && data.equals(opening)) {
        continue;
      }
      if (acknowledges) {
        flush(new byte[] {(byte) (data != null ? '+' : '-')});
      }
      if (data != null) {
        opening = sent.length == 0 && (data.startsWith("q") || data.equals("?")) ? data : null;
        return data;
      }
    }
  }

  /** Reads up to the checksum; null if that is wrong or missing. */
  private String body() throws IOException {
    ByteArrayOutputStream data = new ByteArrayOutputStream();
    int sum = 0;
    int next = next();
    for (; next >= 0 && next != '#'; next = next()) {
      if (data.size() == MAX_BYTES) {
        throw new IOException("gdb: expected a packet of at most " + MAX_BYTES + " bytes");
      }
      sum += next;
      if (next == ESCAPE) {
        next = next();
        sum += next;
        next ^= 0x20;
      }
      data.write(next);
    }
    int high = Character.digit(next(), 16);
    int low = Character.digit(next(), 16);
    boolean valid = high >= 0 && low >= 0 && (sum & 0xff) == high * 16 + low;
    return valid ? data.toString(ISO_8859_1) : null;
  }

  /**
   * @param data without characters that need an escape
   */
  void write(String data) throws IOException {
    earlyEnd = acknowledges ? position + in.available() : position;
    int sum = 0;
    for (byte each : data.getBytes(ISO_8859_1)) {
      sum += each;
    }
    sent = String.format("$%s#%02x", data, sum & 0xff).getBytes(ISO_8859_1);
    flush(sent);
  }

  /** Binary data as a packet has it. */
  static String escape(byte[] bytes) {
    StringBuilder text = new StringBuilder();
    for (byte each : bytes) {
      boolean isSpecial = "#$}*".indexOf(each) >= 0;
      text.append(isSpecial ? "}" : "").append((char) (each & 0xff ^ (isSpecial ? 0x20 : 0)));
    }
    return text.toString();
  }

  private int next() throws IOException {
    int next = in.read();
    position += next < 0 ? 0 : 1;
    return next;
  }

  private void flush(byte[] bytes) throws IOException {
    out.write(bytes);
    out.flush();
  }

  /** Both ends trust the connection from now on. */
  void stopAcknowledging() {
    acknowledges = false;
  }

  /** Whether gdb has interrupted the guest, or sent anything else that cannot wait. */
  boolean interrupted() {
    boolean pending = isInterruptPending();
    interruptPending = false;
    return pending;
  }

  /**
   * Whether gdb has sent an interrupt. Unlike {@link #interrupted}, this leaves it for the next
   * call.
   */
  boolean isInterruptPending() {
    interruptPending = interruptPending || receiveInterrupt();
    return interruptPending;
  }

  private boolean receiveInterrupt() {
    try {
      if (in.available() == 0) {
        return false;
      }
      in.mark(1);
      int next = in.read();
      if (next == INTERRUPT || next == '+') {
        position++;
      } else {
        in.reset();
      }
      return next != '+';
    } catch (IOException e) {
      lostInMove = true;
      return true; // the next read fails as well
    }
  }

  /** Whether the connection has ended while gdb waited for a stop. */
  boolean wasLostInMove() {
    return lostInMove;
  }
}
