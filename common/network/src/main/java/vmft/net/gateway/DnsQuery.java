package vmft.net.gateway;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.dns.DefaultDnsQuestion;
import io.netty.handler.codec.dns.DefaultDnsRawRecord;
import io.netty.handler.codec.dns.DnsQuestion;
import io.netty.handler.codec.dns.DnsRawRecord;
import io.netty.handler.codec.dns.DnsRecord;
import io.netty.handler.codec.dns.DnsRecordDecoder;
import io.netty.handler.codec.dns.DnsRecordEncoder;
import io.netty.handler.codec.dns.DnsRecordType;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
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
    try {
      ByteBuf in = bodyOf(bytes);
      DnsQuestion question = DnsRecordDecoder.DEFAULT.decodeQuestion(in);
      if (!question.name().matches("[\\w-]+\\.")
          || !Set.of(DnsRecordType.A, DnsRecordType.AAAA).contains(question.type())) {
        return List.of();
      }
      List<DnsQuery> queries = new ArrayList<>();
      for (String domain : domains) {
        if (domain.matches("[\\w-]{1,63}(\\.[\\w-]{1,63})*\\.?")) {
          ByteBuf out = Unpooled.buffer().writeBytes(bytes, 0, HEADER_BYTES);
          DnsRecordEncoder.DEFAULT.encodeQuestion(
              new DefaultDnsQuestion(question.name() + domain, question.type()), out);
          queries.add(new DnsQuery(ByteBufUtil.getBytes(out.writeBytes(in.duplicate()))));
        }
      }
      return List.copyOf(queries);
    } catch (Exception _) { // a damaged message; the codec declares no narrower type
      return List.of();
    }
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
    try {
      DnsQuestion question = DnsRecordDecoder.DEFAULT.decodeQuestion(bodyOf(bytes));
      ByteBuf out = Unpooled.buffer().writeBytes(bytes, 0, FLAGS).writeShort(RESPONSE);
      out.writeShort(1).writeZero(HEADER_BYTES - ANSWER_COUNT);
      DnsRecordEncoder.DEFAULT.encodeQuestion(question, out);
      ByteBuf in = bodyOf(answer);
      var _ = DnsRecordDecoder.DEFAULT.decodeQuestion(in);
      for (int left = in.getUnsignedShort(ANSWER_COUNT); left > 0; left--) {
        DnsRecord found = Objects.requireNonNull(DnsRecordDecoder.DEFAULT.decodeRecord(in));
        if (found instanceof DnsRawRecord address && found.type().equals(question.type())) {
          int before = out.writerIndex();
          DnsRecordEncoder.DEFAULT.encodeRecord(
              new DefaultDnsRawRecord(
                  question.name(), found.type(), found.timeToLive(), address.content()),
              out);
          if (out.writerIndex() > MAX_ANSWER_BYTES) {
            return Optional.of(ByteBufUtil.getBytes(out, 0, before));
          }
          out.setShort(ANSWER_COUNT, out.getShort(ANSWER_COUNT) + 1);
        }
      }
      return Optional.of(ByteBufUtil.getBytes(out));
    } catch (Exception _) { // a damaged answer
      return Optional.empty();
    }
  }

  /** A buffer on the heap, so that nothing needs a release. */
  private static ByteBuf bodyOf(byte[] message) {
    return Unpooled.wrappedBuffer(message).skipBytes(HEADER_BYTES);
  }
}
