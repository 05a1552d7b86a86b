package vmft.nbd.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import vmft.testing.HostileInput;

final class TransmissionTest {

  @Test
  void requestSurvivesRoundTrip() throws ProtocolException {
    Request request =
        new Request(Request.FLAG_FUA, Request.WRITE, -7, Long.MIN_VALUE, 0xffff_ffffL);
    ByteBuffer bytes = ByteBuffer.allocate(Request.BYTES);
    request.encode(bytes);
    assertThat(Request.decode(bytes.flip())).isEqualTo(request);
  }

  @Test
  void refusesInvalidRequest() {
    assertThatThrownBy(() -> Request.decode(ByteBuffer.allocate(Request.BYTES)))
        .isInstanceOf(ProtocolException.class)
        .hasMessage("request: expected the magic 25609513, found 00000000");
  }

  static Stream<ReplyHeader> headers() {
    return Stream.of(
        new ReplyHeader.Simple(NbdError.ENOSPC.code(), 5),
        new ReplyHeader.Chunk(
            ReplyHeader.Chunk.DONE, ReplyHeader.Chunk.OFFSET_DATA, Long.MAX_VALUE, 4104));
  }

  @ParameterizedTest
  @MethodSource("headers")
  void headerSurvivesRoundTrip(ReplyHeader header) throws ProtocolException {
    ByteBuffer bytes = ByteBuffer.allocate(header.bytes());
    header.encode(bytes);
    bytes.flip();
    for (int length = 0; length < bytes.limit(); length++) {
      assertThat(ReplyHeader.decode(bytes.duplicate().limit(length))).isEmpty();
    }
    assertThat(ReplyHeader.decode(bytes)).contains(header);
  }

  static Stream<ChunkPayload> payloads() {
    return Stream.of(
        new ChunkPayload.None(),
        new ChunkPayload.Hole(4096, 0xffff_f000L),
        new ChunkPayload.Failure(NbdError.EIO.code(), "the disk is broken"),
        new ChunkPayload.BlockStatus(
            1,
            List.of(
                new ChunkPayload.Extent(4096, 0),
                new ChunkPayload.Extent(
                    0xffff_f000L, ChunkPayload.Extent.HOLE | ChunkPayload.Extent.ZERO))));
  }

  @ParameterizedTest
  @MethodSource("payloads")
  void payloadSurvivesRoundTrip(ChunkPayload payload) throws ProtocolException {
    assertThat(ChunkPayload.decode(payload.type(), payload.encode())).isEqualTo(payload);
  }

  @Test
  void decodesErrorWithOffset() throws ProtocolException {
    ByteBuffer bytes = ByteBuffer.allocate(16).putInt(5).putShort((short) 2);
    bytes.put((byte) 'n').put((byte) 'o').putLong(512).flip();
    assertThat(ChunkPayload.decode(ReplyHeader.Chunk.ERROR_OFFSET, bytes))
        .isEqualTo(new ChunkPayload.Failure(5, "no"));
  }

  /** Each input is the type of a chunk, followed by its payload. */
  @Test
  void decodesOrRefusesHostilePayloads() {
    byte[][] valid =
        payloads()
            .map(payload -> {
              ByteBuffer encoded = payload.encode();
              ByteBuffer all = ByteBuffer.allocate(Short.BYTES + encoded.remaining());
              return all.putShort((short) payload.type()).put(encoded).array();
            })
            .toArray(byte[][]::new);
    HostileInput.from(valid)
        .refusedWith(ProtocolException.class)
        .feedTo(bytes -> {
          ByteBuffer in = ByteBuffer.wrap(Arrays.copyOf(bytes, Math.max(2, bytes.length)));
          ChunkPayload.decode(in.getShort() & 0xffff, in);
        });
  }

  @Test
  void unknownErrorCountsAsInvalidArgument() {
    assertThat(NbdError.of(28)).isEqualTo(NbdError.ENOSPC);
    assertThat(NbdError.of(4711)).isEqualTo(NbdError.EINVAL);
  }
}
