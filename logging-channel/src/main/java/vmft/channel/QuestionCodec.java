package vmft.channel;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import vmft.channel.Message.Answer;
import vmft.channel.Message.Question;
import vmft.log.MalformedDataException;

/**
 * The payload of frames with questions and answers. They belong to no term, so they are no
 * Envelopes, which never begin with a zero:
 *
 * <pre>
 *   question: 0 | 1 | 8 (1 byte) | subject in UTF-8
 *   answer:   0 | 2 | 1 if it is the last part, else 0 | data
 * </pre>
 *
 * <p>Any host that could join may ask a replica on the port of its logging channel. A connection
 * may carry one question after another. The subjects:
 *
 * <ul>
 *   <li>{@code status}: what {@code vmft status --json} shows.
 *   <li>{@code change}: the same, as soon as the machine is not protected, or after a second. A
 *       replica serves four hosts at a time.
 *   <li>{@code offer}, to a live replica: JSON with {@code machine} (as in {@code Hello}, without
 *       its key), {@code guestFiles} (as in a trace's header), {@code services} (addresses of
 *       {@code disk} and {@code network}, or the name of a {@code bridge}) and {@code arbiter}.
 *   <li>The SHA-256 of a file, in hexadecimal: that kernel, initial file system, firmware, device
 *       tree, container disk or disk image.
 *   <li>{@code findings}, to {@code vmft host}: its latest findings of damage, a line of JSON for
 *       each.
 *   <li>{@code order ...}: see {@code vmft.control.ReplicaRequest}.
 * </ul>
 */
final class QuestionCodec {
  /** The protocol version that introduced questions. All releases since can ask each other. */
  static final int VERSION = 8;

  private static final int QUESTION = 1;
  private static final int ANSWER = 2;
  private static final int HEADER_BYTES = 3;

  /** An order to take a snapshot names the guest's files. */
  private static final int MAX_SUBJECT_BYTES = 1_000_000;

  private QuestionCodec() {}

  static boolean encodes(Message message) {
    return message instanceof Question || message instanceof Answer;
  }

  static byte[] encode(Message message) {
    return message instanceof Answer answer
        ? payload(ANSWER, answer.last() ? 1 : 0, answer.data())
        : payload(QUESTION, VERSION, ((Question) message).subject().getBytes(UTF_8));
  }

  private static byte[] payload(int kind, int argument, byte[] data) {
    return ByteBuffer.allocate(HEADER_BYTES + data.length)
        .put((byte) 0)
        .put((byte) kind)
        .put((byte) argument)
        .put(data)
        .array();
  }

  static boolean decodes(ByteBuffer payload) {
    return payload.remaining() >= HEADER_BYTES && payload.get(payload.position()) == 0;
  }

  static Message decode(ByteBuffer payload) throws MalformedDataException {
    payload.get();
    int kind = payload.get();
    int argument = payload.get();
    byte[] data = new byte[payload.remaining()];
    payload.get(data);
    if (kind == ANSWER) {
      return new Answer(data, argument != 0);
    }
    if (kind != QUESTION) {
      throw new MalformedDataException("frame: expected a question or an answer, found " + kind);
    }
    if (argument != VERSION) {
      throw new MessageCodec.UnsupportedVersionException(argument);
    }
    if (data.length > MAX_SUBJECT_BYTES) {
      throw new MalformedDataException(
          "question: expected at most %d bytes, found %d"
              .formatted(MAX_SUBJECT_BYTES, data.length));
    }
    return new Question(MessageCodec.oneLine(new String(data, UTF_8)));
  }
}
