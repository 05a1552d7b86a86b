package vmft.console;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.Objects;

/**
 * The messages between a console and a replica. Encoded, a message is a letter followed by its
 * fields; numbers are 8 bytes, big-endian.
 */
public sealed interface ConsoleMessage {
  /** Longest encoded message. */
  int MAX_BYTES = 16_448;

  /** Most bytes of input in one message. */
  int MAX_INPUT = 1024;

  /** Most bytes of output in one message. */
  int MAX_OUTPUT = 16 << 10;

  /** "vmftcon1": the protocol and its version. */
  long MAGIC = 0x766d_6674_636f_6e31L;

  /**
   * The console's first message.
   *
   * @param from offset of the first output byte wanted, or {@link #EVERYTHING}
   */
  record Attach(long from) implements ConsoleMessage {
    /** All output that the replica still has. */
    public static final long EVERYTHING = -1;

    public Attach {
      requireAtLeast("offset", from, EVERYTHING);
    }
  }

  /**
   * Typed bytes from the console. It waits for the {@link Answer} before it sends more.
   *
   * @param position the offset that the first byte should get in the machine's input
   */
  record Input(long position, byte[] bytes) implements ConsoleMessage {
    public Input {
      requireAtLeast("position", position, 0);
      requireLength(bytes, MAX_INPUT);
    }
  }

  /** The guest's output from the replica, starting at {@code offset}. */
  record Output(long offset, byte[] bytes) implements ConsoleMessage {
    public Output {
      requireAtLeast("offset", offset, 0);
      requireLength(bytes, MAX_OUTPUT);
    }
  }

  /** The replica's state, sent after {@link Attach} and when it changes. */
  record State(ConsoleState state) implements ConsoleMessage {
    public State {
      Objects.requireNonNull(state, "state");
    }
  }

  /** The replica's answer to {@link Input}: it accepted all bytes or none. */
  record Answer(boolean accepted, ConsoleState state) implements ConsoleMessage {
    public Answer {
      Objects.requireNonNull(state, "state");
    }
  }

  private static void requireAtLeast(String name, long value, long least) {
    if (value < least) {
      throw new IllegalArgumentException(
          name + ": expected at least " + least + ", found " + value);
    }
  }

  private static void requireLength(byte[] bytes, int most) {
    if (bytes.length == 0 || bytes.length > most) {
      throw new IllegalArgumentException(
          "bytes: expected 1 to " + most + ", found " + bytes.length);
    }
  }

  default byte[] encode() {
    ByteBuffer out = ByteBuffer.allocate(MAX_BYTES);
    switch (this) {
      case Attach attach -> out.put((byte) 'A').putLong(MAGIC).putLong(attach.from);
      case Input input -> out.put((byte) 'T').putLong(input.position).put(input.bytes);
      case Output output -> out.put((byte) 'O').putLong(output.offset).put(output.bytes);
      case State message -> put(out, 'S', message.state);
      case Answer answer -> put(out, answer.accepted ? 'Y' : 'N', answer.state);
    }
    byte[] bytes = new byte[out.flip().remaining()];
    out.get(bytes);
    return bytes;
  }

  private static void put(ByteBuffer out, char kind, ConsoleState state) {
    out.put((byte) kind).put((byte) state.phase().ordinal());
    out.putLong(state.taken()).putLong(state.end());
  }

  /**
   * @throws IllegalArgumentException if the bytes are not a valid message; one line
   */
  static ConsoleMessage decode(byte[] bytes) {
    ByteBuffer in = ByteBuffer.wrap(bytes);
    try {
      ConsoleMessage message = decode(in);
      if (in.hasRemaining()) {
        throw new IllegalArgumentException(
            "console message: " + in.remaining() + " unexpected bytes at the end");
      }
      return message;
    } catch (BufferUnderflowException e) {
      throw new IllegalArgumentException("console message: truncated", e);
    }
  }

  private static ConsoleMessage decode(ByteBuffer in) {
    char kind = (char) in.get();
    return switch (kind) {
      case 'A' -> {
        long magic = in.getLong();
        if (magic != MAGIC) {
          throw new IllegalArgumentException(
              "console message: expected magic number %x, found %x".formatted(MAGIC, magic));
        }
        yield new Attach(in.getLong());
      }
      case 'T' -> new Input(in.getLong(), rest(in));
      case 'O' -> new Output(in.getLong(), rest(in));
      case 'S' -> new State(state(in));
      case 'Y', 'N' -> new Answer(kind == 'Y', state(in));
      default -> throw new IllegalArgumentException("console message: unknown kind " + (int) kind);
    };
  }

  private static ConsoleState state(ByteBuffer in) {
    int phase = in.get();
    ConsoleState.Phase[] phases = ConsoleState.Phase.values();
    if (phase < 0 || phase >= phases.length) {
      throw new IllegalArgumentException("console message: unknown phase " + phase);
    }
    return new ConsoleState(phases[phase], in.getLong(), in.getLong());
  }

  private static byte[] rest(ByteBuffer in) {
    byte[] bytes = new byte[in.remaining()];
    in.get(bytes);
    return bytes;
  }
}
