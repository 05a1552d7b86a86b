package vmft.channel;

import com.google.protobuf.InvalidProtocolBufferException;
import java.nio.ByteBuffer;
import java.util.Optional;
import vmft.channel.wire.ChannelProto.Envelope;
import vmft.core.Checksum;
import vmft.log.MalformedDataException;

/**
 * Frames carry messages over the TCP connection between primary and backup:
 *
 * <pre>
 *   length (4 bytes) | CRC32C of length and payload (4 bytes) | payload: one Envelope
 * </pre>
 *
 * <p>Questions and answers are no Envelopes, see {@link QuestionCodec}.
 *
 * <p>Each direction of a connection has its own {@link Encoder} and {@link Decoder}, which number
 * the frames from 0. Neither is thread-safe.
 */
public final class Frames {
  /** Bytes a frame adds to its payload. */
  public static final int HEADER_BYTES = Integer.BYTES + Integer.BYTES;

  /**
   * Maximum payload: 1 MiB. A batch takes about 64 KiB plus one entry, so this leaves ample room,
   * yet a corrupt length cannot make the receiver allocate much memory.
   */
  public static final int MAX_PAYLOAD_BYTES = 1 << 20;

  /**
   * Maximum payload of the first frame, which anyone can send. It carries names and options, or the
   * reason of a refusal.
   */
  public static final int MAX_FIRST_PAYLOAD_BYTES = 1 << 16;

  private Frames() {}

  /** Turns messages into frames. */
  public static final class Encoder {
    private long term;
    private long nextSequence;

    /**
     * @param term its number; 0 if it is not known yet, then {@link Message.Hello} sets it
     */
    public Encoder(long term) {
      this.term = term;
    }

    /** The peer has named the term. */
    public void adopt(long peers) {
      term = term == 0 ? peers : term;
    }

    /**
     * Returns the complete frame.
     *
     * @throws IllegalArgumentException if the message exceeds {@link #MAX_PAYLOAD_BYTES}; the
     *     sequence number is then not used up
     */
    public byte[] encode(Message message) {
      if (message instanceof Message.Hello hello) {
        adopt(hello.identity().term().number());
      }
      byte[] frame =
          wrap(
              QuestionCodec.encodes(message)
                  ? QuestionCodec.encode(message)
                  : MessageCodec.encode(term, nextSequence, message).toByteArray());
      nextSequence++;
      return frame;
    }
  }

  /** Turns received bytes into messages and verifies checksum, sequence number and term. */
  public static final class Decoder {
    private volatile long term; // the thread that sends reads it, too
    private long nextSequence;
    private MalformedDataException failure;

    /**
     * @param term the number that every frame must have; 0 to adopt that of the first frame that
     *     has one
     */
    public Decoder(long term) {
      this.term = term;
    }

    /** The number of the peer's term; 0 until it is known. */
    public long term() {
      return term;
    }

    /**
     * Decodes the next message and advances {@code in} past it. Returns empty until the frame is
     * complete.
     *
     * @throws MalformedDataException if the frame is invalid; every later call throws it again, so
     *     nothing after the first invalid frame is ever applied
     */
    public Optional<Message> decode(ByteBuffer in) throws MalformedDataException {
      if (failure != null) {
        throw failure;
      }
      try {
        Optional<ByteBuffer> payload =
            unwrap(in, nextSequence == 0 ? MAX_FIRST_PAYLOAD_BYTES : MAX_PAYLOAD_BYTES);
        return payload.isEmpty() ? Optional.empty() : Optional.of(message(payload.get()));
      } catch (MalformedDataException e) {
        failure = e;
        throw e;
      }
    }

    private Message message(ByteBuffer payload) throws MalformedDataException {
      if (QuestionCodec.decodes(payload)) {
        nextSequence++;
        return QuestionCodec.decode(payload);
      }
      Envelope envelope;
      try {
        envelope = Envelope.parseFrom(payload);
      } catch (InvalidProtocolBufferException e) {
        throw new MalformedDataException("frame: payload is not a valid envelope");
      }
      checkSequence(envelope.getSequence());
      boolean mayPrecedeHello = envelope.hasJoin() || envelope.hasRefusal();
      if (!mayPrecedeHello || term != 0 || envelope.getTerm() != 0) {
        checkTerm(envelope.getTerm());
      }
      return MessageCodec.decode(envelope);
    }

    private void checkSequence(long sequence) throws MalformedDataException {
      if (sequence != nextSequence) {
        throw new MalformedDataException(
            String.format(
                "frame: %s in the sequence: expected %d, found %s",
                Long.compareUnsigned(sequence, nextSequence) < 0 ? "repeat" : "gap",
                nextSequence,
                Long.toUnsignedString(sequence)));
      }
      nextSequence++;
    }

    private void checkTerm(long number) throws MalformedDataException {
      if (term == 0 && number > 0) {
        term = number;
      }
      if (term == 0 || term != number) {
        throw new MalformedDataException(
            String.format(
                "frame: expected term %s, found %s",
                term == 0 ? "1 or above" : term, Long.toUnsignedString(number)));
      }
    }
  }

  /** Returns the frame around a payload. */
  public static byte[] wrap(byte[] payload) {
    if (payload.length > MAX_PAYLOAD_BYTES) {
      throw new IllegalArgumentException(
          "frame: expected at most " + MAX_PAYLOAD_BYTES + " bytes, found " + payload.length);
    }
    return ByteBuffer.allocate(HEADER_BYTES + payload.length)
        .putInt(payload.length)
        .putInt(checksum(payload.length, ByteBuffer.wrap(payload)))
        .put(payload)
        .array();
  }

  /** Returns the payload as a view of {@code in}; empty until the frame is complete. */
  private static Optional<ByteBuffer> unwrap(ByteBuffer in, int maxBytes)
      throws MalformedDataException {
    if (in.remaining() < HEADER_BYTES) {
      return Optional.empty();
    }
    int start = in.position();
    int length = in.getInt(start);
    if (length < 0 || length > maxBytes) {
      throw new MalformedDataException(
          String.format(
              "frame: expected a length of at most %d bytes, found %s",
              maxBytes, Integer.toUnsignedString(length)));
    }
    if (in.remaining() < HEADER_BYTES + length) {
      return Optional.empty();
    }
    ByteBuffer payload = in.slice(start + HEADER_BYTES, length);
    int expected = in.getInt(start + Integer.BYTES);
    int actual = checksum(length, payload);
    if (expected != actual) {
      throw new MalformedDataException(
          String.format("frame: expected CRC32C %08x, found %08x", expected, actual));
    }
    in.position(start + HEADER_BYTES + length);
    return Optional.of(payload);
  }

  private static int checksum(int length, ByteBuffer payload) {
    return Checksum.of(ByteBuffer.allocate(Integer.BYTES).putInt(0, length), payload);
  }
}
