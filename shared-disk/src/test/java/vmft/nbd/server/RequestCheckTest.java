package vmft.nbd.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import vmft.nbd.server.RequestRunner.Outcome;
import vmft.nbd.server.ServerHandshake.Agreement;
import vmft.nbd.wire.NbdError;
import vmft.nbd.wire.Request;
import vmft.testing.HostileInput;

/** The checks of {@link RequestRunner} before a request reaches the storage. */
final class RequestCheckTest {
  private static final long SIZE = 1L << 40;
  private static final Agreement PLAIN = new Agreement(false, List.of());
  private static final Agreement STRUCTURED = new Agreement(true, List.of("base:allocation"));

  private static NbdError check(int flags, int type, long offset, long length) {
    return check(SIZE, false, STRUCTURED, flags, type, offset, length);
  }

  private static NbdError checkReadOnly(int flags, int type, long offset, long length) {
    return check(SIZE, true, PLAIN, flags, type, offset, length);
  }

  private static NbdError check(
      long size,
      boolean readOnly,
      Agreement agreement,
      int flags,
      int type,
      long offset,
      long length) {
    return RequestRunner.check(
            new Request(flags, type, 1, offset, length), size, readOnly, agreement)
        .map(Outcome::error)
        .orElse(NbdError.OK);
  }

  @Test
  void rangesMustLieWithinTheExport() {
    assertThat(check(0, Request.READ, SIZE - 512, 512)).isEqualTo(NbdError.OK);
    assertThat(check(0, Request.READ, SIZE - 511, 512)).isEqualTo(NbdError.EINVAL);
    assertThat(check(0, Request.TRIM, SIZE, 1)).isEqualTo(NbdError.EINVAL);
    assertThat(check(0, Request.WRITE, SIZE - 511, 512)).isEqualTo(NbdError.ENOSPC);
    assertThat(check(0, Request.WRITE_ZEROES, SIZE, 1)).isEqualTo(NbdError.ENOSPC);
    assertThat(check(0, Request.READ, -1, 512)).isEqualTo(NbdError.EINVAL);
    assertThat(check(0, Request.READ, Long.MAX_VALUE, 512)).isEqualTo(NbdError.EINVAL);
  }

  @Test
  void requestsLongerThanTheExportAreRefused() {
    assertThat(check(3, false, PLAIN, 0, Request.READ, 0, 4)).isEqualTo(NbdError.EINVAL);
    assertThat(check(3, false, PLAIN, 0, Request.READ, 0, 3)).isEqualTo(NbdError.OK);
  }

  @Test
  void onlyRequestsWithDataAreLimitedInLength() {
    long tooMuch = Request.MAX_PAYLOAD + 1L;
    assertThat(check(0, Request.READ, 0, tooMuch)).isEqualTo(NbdError.EOVERFLOW);
    assertThat(check(0, Request.WRITE, 0, tooMuch)).isEqualTo(NbdError.EINVAL);
    assertThat(checkReadOnly(0, Request.READ, 0, tooMuch)).isEqualTo(NbdError.EINVAL);
    assertThat(check(0, Request.WRITE_ZEROES, 0, 0xffff_ffffL)).isEqualTo(NbdError.OK);
  }

  @Test
  void readOnlyExportsRefuseChanges() {
    assertThat(checkReadOnly(0, Request.WRITE, 0, 1)).isEqualTo(NbdError.EPERM);
    assertThat(checkReadOnly(0, Request.TRIM, 0, 1)).isEqualTo(NbdError.EPERM);
    assertThat(checkReadOnly(0, Request.WRITE_ZEROES, SIZE, 1)).isEqualTo(NbdError.EPERM);
    assertThat(checkReadOnly(0, Request.FLUSH, 0, 0)).isEqualTo(NbdError.OK);
  }

  @Test
  void refusesCommandsAndFlagsThatWereNotAgreed() {
    assertThat(check(0, 99, 0, 1)).isEqualTo(NbdError.EINVAL);
    assertThat(check(0, Request.CACHE, 0, 1)).isEqualTo(NbdError.EINVAL);
    assertThat(checkReadOnly(0, Request.BLOCK_STATUS, 0, 1)).isEqualTo(NbdError.EINVAL);
    assertThat(check(Request.FLAG_DF, Request.READ, 0, 1)).isEqualTo(NbdError.OK);
    assertThat(checkReadOnly(Request.FLAG_DF, Request.READ, 0, 1)).isEqualTo(NbdError.EINVAL);
    assertThat(check(Request.FLAG_FAST_ZERO, Request.WRITE_ZEROES, 0, 1))
        .isEqualTo(NbdError.EINVAL);
    assertThat(check(Request.FLAG_NO_HOLE, Request.WRITE, 0, 1)).isEqualTo(NbdError.EINVAL);
    assertThat(check(Request.FLAG_FUA, Request.READ, 0, 1)).isEqualTo(NbdError.OK);
  }

  @Test
  void hostileRequestsNeverReachBeyondTheExport() {
    byte[][] valid = new byte[Request.BLOCK_STATUS + 1][Request.BYTES];
    for (int type = 0; type < valid.length; type++) {
      new Request(type, 1, 4096, 512).encode(ByteBuffer.wrap(valid[type]));
    }
    HostileInput.from(valid)
        .refusedWith(ProtocolException.class)
        .feedTo(bytes -> {
          ByteBuffer in = ByteBuffer.wrap(Arrays.copyOf(bytes, Request.BYTES));
          Request request = Request.decode(in);
          if (RequestRunner.check(request, SIZE, false, STRUCTURED).isEmpty()
              && request.type() != Request.FLUSH) {
            assertThat(request.offset()).isBetween(0L, SIZE - request.length());
            assertThat(request.payload()).isLessThanOrEqualTo(Request.MAX_PAYLOAD);
          }
        });
  }
}
