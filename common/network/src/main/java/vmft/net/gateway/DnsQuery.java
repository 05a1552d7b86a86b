package vmft.net.gateway;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The part of a DNS query (RFC 1035) that a forwarder needs.
 *
 * @param bytes at least a header; must not be changed
 */
record DnsQuery(byte[] bytes) {
  static final int HEADER_BYTES = 12;

  private static final int FLAGS = 2;
  private static final int ANSWER_COUNT = 6;

  /** A response of a recursive server to a query that wants recursion. */
  private static final int RESPONSE = 0x8180;

  private static final int NO_ERROR = 0;
  private static final int FORMAT_ERROR = 1;
  private static final int SERVER_FAILURE = 2;
  private static final int NO_SUCH_NAME = 3;
  private static final int A = 1;
  private static final int AAAA = 28;
  private static final int POINTER = 0xc0;
  private static final int TYPE_AND_CLASS_BYTES = 4;

  /** Type, class, time to live and length. */
  private static final int RECORD_HEADER_BYTES = 10;

  /** Every resolver takes an answer of this size. */
  private static final int MAX_ANSWER_BYTES = 512;

  boolean isAnsweredBy(byte[] answer) {
    return answer.length >= HEADER_BYTES && Arrays.equals(bytes, 0, FLAGS, answer, 0, FLAGS);
  }

  /** Whether the C library would take this answer instead of asking the next server. */
  static boolean isFinal(byte[] answer) {
    return Set.of(NO_ERROR, FORMAT_ERROR, NO_SUCH_NAME).contains(codeOf(answer));
  }

  private static int codeOf(byte[] answer) {
    return answer[FLAGS + 1] & 0xf;
  }

  byte[] serverFailure() {
    return ByteBuffer.wrap(bytes.clone())
        .putShort(FLAGS, (short) (RESPONSE | SERVER_FAILURE))
        .array();
  }

  /**
   * The same query in each domain; none unless it asks for the addresses of a name without dots.
   */
  List<DnsQuery> inDomains(List<String> domains) {
    int end = bytes.length > HEADER_BYTES ? labelEnd() : 0;
    if (end <= HEADER_BYTES + 1
        || end + TYPE_AND_CLASS_BYTES >= bytes.length
        || bytes[end] != 0
        || (type() != A && type() != AAAA)) {
      return List.of();
    }
    return domains.stream()
        .filter(it -> it.matches("[\\w-]{1,63}(\\.[\\w-]{1,63})*\\.?"))
        .map(this::inDomain)
        .toList();
  }

  private DnsQuery inDomain(String domain) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    out.write(bytes, 0, labelEnd());
    for (String label : domain.split("\\.", 0)) {
      out.write(label.length());
      out.writeBytes(label.getBytes(US_ASCII));
    }
    out.write(bytes, labelEnd(), bytes.length - labelEnd());
    return new DnsQuery(out.toByteArray());
  }

  private int labelEnd() {
    return HEADER_BYTES + 1 + bytes[HEADER_BYTES];
  }

  private int type() {
    return ByteBuffer.wrap(bytes).getShort(labelEnd() + 1);
  }

  /**
   * Turns the answer to a query of {@link #inDomains} into an answer to this one.
   *
   * @return empty if the longer name does not exist, or the answer is damaged
   */
  Optional<byte[]> adopt(byte[] answer) {
    if (codeOf(answer) != NO_ERROR) {
      return Optional.empty();
    }
    ByteBuffer out = ByteBuffer.allocate(MAX_ANSWER_BYTES);
    out.put(bytes, 0, FLAGS).putShort((short) RESPONSE).putShort((short) 1).position(HEADER_BYTES);
    out.put(bytes, HEADER_BYTES, labelEnd() + 1 + TYPE_AND_CLASS_BYTES - HEADER_BYTES);
    try {
      ByteBuffer in = ByteBuffer.wrap(answer);
      int at = nameEnd(answer, HEADER_BYTES) + TYPE_AND_CLASS_BYTES;
      for (int left = in.getShort(ANSWER_COUNT); left > 0; left--) {
        at = nameEnd(answer, at);
        int length =
            RECORD_HEADER_BYTES
                + Short.toUnsignedInt(in.getShort(at + RECORD_HEADER_BYTES - Short.BYTES));
        if (in.getShort(at) == type() && Short.BYTES + length <= out.remaining()) {
          out.put((byte) POINTER).put((byte) HEADER_BYTES).put(answer, at, length);
          out.putShort(ANSWER_COUNT, (short) (out.getShort(ANSWER_COUNT) + 1));
        }
        at += length;
      }
      return Optional.of(Arrays.copyOf(out.array(), out.position()));
    } catch (IndexOutOfBoundsException e) {
      return Optional.empty();
    }
  }

  private static int nameEnd(byte[] message, int start) {
    int at = start;
    while (message[at] > 0) {
      at += 1 + message[at];
    }
    return at + (message[at] == 0 ? 1 : Short.BYTES);
  }
}
