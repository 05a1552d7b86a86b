package vmft.mail;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedOutputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import vmft.core.Daemon;
import vmft.core.TimeLimit;
import vmft.core.VmftException;

/**
 * A command that runs in a guest. Each request is repeated until it is answered, and has its effect
 * once, so a takeover changes nothing. One thread may write while another one reads.
 */
public final class GuestCommand {
  /** Bounds a request, and so the length of a command line. */
  public static final int MAX_DATA_BYTES = 16 << 10;

  /** Bounds a write that a {@link Mailbox} cuts into requests. In Base64, it fits a question. */
  public static final int MAX_WRITE_BYTES = 44 * MAX_DATA_BYTES;

  /**
   * The number of bytes for which writes stay small after a failure, because only those are
   * repeated through a takeover.
   */
  private static final long CAUTIOUS_BYTES = 4 << 20;

  private static final int MAX_ERROR_BYTES = 1 << 16;

  /** How long the command waits for the guest, which is longer than any takeover. */
  private static final Duration PATIENCE = TimeLimit.ofSeconds(45);

  private static final long RETRY_MILLIS = 50;
  private static final int HEADER_BYTES = 1 + 2 * Long.BYTES;
  private static final int RECORD_HEADER_BYTES = 3;

  private static final int START = 1;
  private static final int WRITE = 2;
  private static final int READ = 3;
  private static final int CLOSE = 4;
  private static final int DONE = 0;
  private static final int BUSY = 2;
  private static final int STDERR = 2;
  private static final int EXIT = 3;

  private final Route route;
  private final long id = ThreadLocalRandom.current().nextLong() | 1;
  private long written;

  /** The largest write that route and guest take. */
  private int window = MAX_DATA_BYTES;

  /** The size of the next write. It shrinks while the command reads slowly. */
  private int portion = MAX_DATA_BYTES;

  private long cautiousUntil;

  /** The way to the {@link Mailbox} of a machine's live replica. */
  @FunctionalInterface
  public interface Route {
    /**
     * @throws IOException with one line if this attempt has failed
     * @throws VmftException if no later one can succeed
     */
    byte[] exchange(byte[] request) throws IOException;

    /** See {@link #MAX_WRITE_BYTES}. */
    default boolean takesLargeWrites() {
      return false;
    }
  }

  /** The size of a command's terminal. */
  public record Window(int rows, int columns) {
    /** The command has pipes. */
    public static final Window NONE = new Window(0, 0);
  }

  private record Answer(long offset, ByteBuffer data) {}

  private GuestCommand(Route route) {
    this.route = route;
  }

  /**
   * @param words the arguments of {@code guest-images/runtime/request}
   */
  public static GuestCommand start(Route route, Window terminal, List<String> words)
      throws IOException, InterruptedException {
    GuestCommand command = new GuestCommand(route);
    ByteBuffer window = command.ask(command.starting(terminal, words)).data;
    if (route.takesLargeWrites() && window.remaining() == Integer.BYTES) {
      command.window = Math.max(MAX_DATA_BYTES, Math.min(MAX_WRITE_BYTES, window.getInt()));
    }
    return command;
  }

  /**
   * Lets a guest stop its services and power off. It makes one attempt, which may be repeated.
   *
   * @throws IOException with one line if there is no answer, also if the guest was faster
   */
  public static void stopServices(Route route) throws IOException {
    var _ =
        answerOf(route.exchange(new GuestCommand(route).starting(Window.NONE, List.of("stop"))));
  }

  /**
   * Runs a short command without input, and returns its standard output.
   *
   * @param words as in {@link #start}
   */
  public static String output(Route route, List<String> words)
      throws IOException, InterruptedException {
    GuestCommand command = start(route, Window.NONE, words);
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    try {
      var _ = command.readInto(limited(out, MAX_DATA_BYTES), OutputStream.nullOutputStream());
    } finally {
      command.close();
    }
    return out.toString(UTF_8);
  }

  /** A guest could send output without end. */
  static OutputStream limited(ByteArrayOutputStream out, int bytes) {
    return new OutputStream() {
      @Override
      public void write(int value) throws IOException {
        if (out.size() == bytes) {
          throw new IOException("its guest has sent too long an answer");
        }
        out.write(value);
      }
    };
  }

  private byte[] starting(Window terminal, List<String> words) {
    byte[] line = (String.join("\0", words) + "\0").getBytes(UTF_8);
    if (line.length + Integer.BYTES > MAX_DATA_BYTES) {
      throw VmftException.badInput(
          "expected a command of less than %d bytes, found %d; pass the rest on stdin",
          MAX_DATA_BYTES, line.length);
    }
    ByteBuffer data =
        ByteBuffer.allocate(Integer.BYTES + line.length).order(ByteOrder.LITTLE_ENDIAN);
    return request(
        START,
        0,
        data.putShort((short) terminal.rows).putShort((short) terminal.columns).put(line).array());
  }

  /** Whether a request starts the command that stops services, or the one that restarts them. */
  static boolean endsServices(byte[] request) {
    int line = HEADER_BYTES + Integer.BYTES;
    if (request.length <= line || request[0] != START) {
      return false;
    }
    String words = new String(request, line, request.length - line, UTF_8);
    return words.startsWith("stop\0") || words.startsWith("restart\0");
  }

  /** Passes on everything, and then the end of the input. */
  public void writeFrom(InputStream input) throws IOException, InterruptedException {
    byte[] chunk = new byte[window];
    for (int length = input.read(chunk); length >= 0; length = input.read(chunk)) {
      write(chunk, 0, length);
    }
    endInput();
  }

  /** The command's input, which ends when this is closed. Each write is a request. */
  private OutputStream input() {
    return new OutputStream() {
      @Override
      public void write(int value) throws IOException {
        write(new byte[] {(byte) value}, 0, 1);
      }

      @Override
      public void write(byte[] bytes, int offset, int length) throws IOException {
        try {
          GuestCommand.this.write(bytes, offset, length);
        } catch (InterruptedException e) {
          throw new InterruptedIOException();
        }
      }

      @Override
      public void close() throws IOException {
        try {
          endInput();
        } catch (InterruptedException e) {
          throw new InterruptedIOException();
        }
      }
    };
  }

  private void write(byte[] bytes, int offset, int length)
      throws IOException, InterruptedException {
    long start = written;
    while (written < start + length) {
      int from = offset + (int) (written - start);
      int count =
          Math.min(written < cautiousUntil ? MAX_DATA_BYTES : portion, offset + length - from);
      byte[] request = request(WRITE, written, Arrays.copyOfRange(bytes, from, from + count));
      long accepted;
      try {
        accepted =
            (count > MAX_DATA_BYTES ? answerOf(route.exchange(request)) : ask(request)).offset;
      } catch (IOException e) {
        if (count <= MAX_DATA_BYTES) {
          throw e;
        }
        cautiousUntil = written + CAUTIOUS_BYTES;
        continue;
      }
      if (accepted < written || accepted > start + length) { // a failed write may have arrived
        throw new IOException("its guest has lost count of the input");
      }
      portion =
          accepted < written + count
              ? Math.max(MAX_DATA_BYTES, portion / 4)
              : Math.min(window, 2 * portion);
      if (accepted == written) { // the command does not read
        TimeUnit.MILLISECONDS.sleep(RETRY_MILLIS);
      }
      written = accepted;
    }
  }

  /** Cuts a large write into requests that a guest takes. Any other request stays whole. */
  static List<byte[]> split(byte[] request) {
    if (request.length <= HEADER_BYTES + MAX_DATA_BYTES || request[0] != WRITE) {
      return List.of(request);
    }
    long offset = ByteBuffer.wrap(request).order(ByteOrder.LITTLE_ENDIAN).getLong(1 + Long.BYTES);
    List<byte[]> requests = new ArrayList<>();
    for (int at = HEADER_BYTES; at < request.length; at += MAX_DATA_BYTES) {
      int length = Math.min(MAX_DATA_BYTES, request.length - at);
      ByteBuffer part = ByteBuffer.allocate(HEADER_BYTES + length).order(ByteOrder.LITTLE_ENDIAN);
      part.put(request, 0, 1 + Long.BYTES).putLong(offset + at - HEADER_BYTES);
      requests.add(part.put(request, at, length).array());
    }
    return List.copyOf(requests);
  }

  /** What writes a command's input. */
  @FunctionalInterface
  public interface Input {
    void writeTo(OutputStream out) throws IOException;
  }

  /** A command has failed. The message is the last line of its stderr. */
  public static final class Refused extends IOException {
    private final int status;

    private Refused(int status, String why) {
      super(why);
      this.status = status;
    }

    public int status() {
      return status;
    }
  }

  /**
   * Runs a command to its end.
   *
   * @param words as in {@link #start}
   * @throws Refused unless it exits with 0
   */
  public static void run(Route route, List<String> words, Input input, OutputStream out)
      throws IOException, InterruptedException {
    GuestCommand running = start(route, Window.NONE, words);
    AtomicReference<IOException> failure = new AtomicReference<>();
    Daemon.start(
        "guest-input",
        () -> {
          try {
            OutputStream buffered = new BufferedOutputStream(running.input(), running.window);
            input.writeTo(buffered);
            buffered.close(); // not after a failure: the guest must not take a part for the whole
          } catch (IOException | VmftException e) {
            failure.set(
                e instanceof IOException known ? known : new IOException(e.getMessage(), e));
            running.close();
          }
        });
    LastLine errors = new LastLine();
    int status;
    try {
      status = running.readInto(out, errors);
    } catch (IOException e) {
      throw failure.get() == null ? e : failure.get();
    } finally {
      running.close();
    }
    if (status != 0) {
      throw new Refused(status, errors.text());
    }
  }

  private static final class LastLine extends ByteArrayOutputStream {
    @Override
    public synchronized void write(byte[] bytes, int offset, int length) {
      if (size() > MAX_ERROR_BYTES) {
        reset();
      }
      super.write(bytes, offset, length);
    }

    String text() {
      return toString(UTF_8)
          .lines()
          .reduce((earlier, later) -> later)
          .orElse("its guest has ended the command");
    }
  }

  private void endInput() throws IOException, InterruptedException {
    var _ = ask(request(WRITE, written, new byte[0]));
  }

  /** Copies the command's output until it has ended, and returns its exit code. */
  public int readInto(OutputStream out, OutputStream err) throws IOException, InterruptedException {
    long received = 0;
    while (true) {
      ByteBuffer records = ask(request(READ, received, new byte[0])).data;
      received += records.remaining();
      while (records.hasRemaining()) {
        if (records.remaining() < RECORD_HEADER_BYTES + Math.max(1, lengthOfNext(records))) {
          throw new IOException("its guest has sent an incomplete answer");
        }
        byte[] bytes = new byte[lengthOfNext(records)];
        int stream = records.get();
        records.position(records.position() + Short.BYTES);
        if (stream == EXIT) {
          return Byte.toUnsignedInt(records.get());
        }
        records.get(bytes);
        (stream == STDERR ? err : out).write(bytes);
      }
    }
  }

  private static int lengthOfNext(ByteBuffer records) {
    return records.remaining() < RECORD_HEADER_BYTES
        ? 0
        : Short.toUnsignedInt(records.getShort(records.position() + 1));
  }

  /**
   * Sends SIGHUP to a command that still runs. If this gets lost, the guest does it two minutes
   * later.
   */
  public void close() {
    try {
      var _ = route.exchange(request(CLOSE, 0, new byte[0]));
    } catch (IOException | VmftException e) {
      // see above
    }
  }

  private byte[] request(int kind, long offset, byte[] data) {
    return ByteBuffer.allocate(HEADER_BYTES + data.length)
        .order(ByteOrder.LITTLE_ENDIAN)
        .put((byte) kind)
        .putLong(id)
        .putLong(offset)
        .put(data)
        .array();
  }

  private Answer ask(byte[] request) throws IOException, InterruptedException {
    long deadline = System.nanoTime() + PATIENCE.toNanos();
    while (true) {
      byte[] answer;
      try {
        answer = route.exchange(request);
      } catch (IOException e) {
        if (System.nanoTime() > deadline) {
          throw e;
        }
        TimeUnit.MILLISECONDS.sleep(RETRY_MILLIS);
        continue;
      }
      return answerOf(answer);
    }
  }

  private static Answer answerOf(byte[] answer) throws IOException {
    if (answer.length < HEADER_BYTES) {
      throw new IOException("its guest has sent an incomplete answer");
    }
    if (answer[0] != DONE) {
      throw new IOException(
          answer[0] == BUSY
              ? "its guest runs too many commands, or has no memory for another; try again later"
              : "its guest no longer knows the command: it has been booted again, or this process was paused for minutes");
    }
    ByteBuffer bytes = ByteBuffer.wrap(answer).order(ByteOrder.LITTLE_ENDIAN);
    return new Answer(bytes.getLong(1 + Long.BYTES), bytes.position(HEADER_BYTES));
  }
}
