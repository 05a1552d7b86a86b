package vmft.nbd.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import vmft.nbd.wire.NbdError;
import vmft.nbd.wire.ReplyHeader;
import vmft.testing.HostileInput;

/** Fragmented and malicious replies. */
final class ReplyDecoderTest {
  private static final ExportInfo INFO =
      new ExportInfo(1 << 20, false, true, true, true, true, 1, 1 << 20, "", Set.of());
  private static final ClientRequest READ =
      ClientRequest.read(4096, 8, (status, data, extents) -> {});
  private static final long COOKIE = 7;

  private final List<byte[]> read = new ArrayList<>();
  private final ReplyDecoder decoder = decoder(true);

  private ReplyDecoder decoder(boolean structured) {
    return decoder(
        structured,
        (cookie, error, data, extents) -> {
          assertThat(error).isEqualTo(NbdError.OK);
          read.add(data);
        });
  }

  private static ReplyDecoder decoder(boolean structured, ReplyDecoder.Answers answers) {
    return new ReplyDecoder(
        new ClientHandshake.Agreement(INFO, structured, Map.of()),
        cookie -> cookie == COOKIE ? Optional.of(READ) : Optional.empty(),
        answers);
  }

  @Test
  void joinsChunksInAnyOrder() throws ProtocolException {
    decoder.take(data(0, 4100, new byte[] {5, 6, 7, 8}));
    assertThat(read).isEmpty();
    decoder.take(data(ReplyHeader.Chunk.DONE, 4096, new byte[] {1, 2, 3, 4}));
    assertThat(read).containsExactly(new byte[] {1, 2, 3, 4, 5, 6, 7, 8});
  }

  @Test
  void decodesReplyByteByByte() throws ProtocolException {
    ByteBuffer all = data(ReplyHeader.Chunk.DONE, 4096, new byte[] {1, 2, 3, 4, 5, 6, 7, 8});
    ByteBuffer here = ByteBuffer.allocate(all.remaining());
    while (all.hasRemaining()) {
      here.put(all.get()).flip();
      decoder.take(here);
      here.compact();
    }
    assertThat(read).containsExactly(new byte[] {1, 2, 3, 4, 5, 6, 7, 8});
  }

  @Test
  void refusesDataThatWasNotRequested() {
    expectRefused(data(0, 4000, new byte[4]), "expected data from");
    expectRefused(data(0, 4100, new byte[8]), "expected data from");
    expectRefused(data(0, Long.MIN_VALUE, new byte[8]), "expected data from");
  }

  @Test
  void refusesIncompleteReply() {
    expectRefused(data(ReplyHeader.Chunk.DONE, 4096, new byte[4]), "4 more bytes");
  }

  @Test
  void refusesOverlappingChunks() throws ProtocolException {
    decoder.take(data(0, 4096, new byte[4]));
    assertThatThrownBy(() -> decoder.take(data(ReplyHeader.Chunk.DONE, 4098, new byte[4])))
        .hasMessageContaining("twice");
  }

  @Test
  void refusesUnknownCookie() {
    ByteBuffer bytes = ByteBuffer.allocate(ReplyHeader.Simple.BYTES);
    new ReplyHeader.Simple(0, 99).encode(bytes);
    expectRefused(bytes.flip(), "found 99");
  }

  @Test
  void refusesSimpleReplyAfterAgreeingOnStructuredOnes() {
    ByteBuffer bytes = ByteBuffer.allocate(ReplyHeader.Simple.BYTES);
    new ReplyHeader.Simple(0, COOKIE).encode(bytes);
    expectRefused(bytes.flip(), "structured");
  }

  @Test
  void decodesOrRefusesHostileReplies() {
    ByteBuffer simple = ByteBuffer.allocate(ReplyHeader.Simple.BYTES + 8);
    new ReplyHeader.Simple(0, COOKIE).encode(simple);
    byte[] whole = data(ReplyHeader.Chunk.DONE, 4096, new byte[8]).array();
    ByteBuffer chunks = ByteBuffer.allocate(100);
    chunks.put(data(0, 4096, new byte[4])).put(data(ReplyHeader.Chunk.DONE, 4100, new byte[4]));
    for (boolean structured : new boolean[] {false, true}) {
      HostileInput.from(
              structured
                  ? new byte[][] {whole, Arrays.copyOf(chunks.array(), chunks.position())}
                  : new byte[][] {simple.array()})
          .refusedWith(ProtocolException.class)
          .feedTo(bytes ->
              decoder(structured, (cookie, error, data, extents) -> {})
                  .take(ByteBuffer.wrap(bytes)));
    }
  }

  private void expectRefused(ByteBuffer bytes, String why) {
    assertThatThrownBy(() -> decoder(true).take(bytes))
        .isInstanceOf(ProtocolException.class)
        .hasMessageContaining(why);
  }

  private static ByteBuffer data(int flags, long offset, byte[] bytes) {
    ByteBuffer out = ByteBuffer.allocate(ReplyHeader.Chunk.BYTES + 8 + bytes.length);
    new ReplyHeader.Chunk(flags, ReplyHeader.Chunk.OFFSET_DATA, COOKIE, 8 + bytes.length)
        .encode(out);
    return out.putLong(offset).put(bytes).flip();
  }
}
