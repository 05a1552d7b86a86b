package vmft.net.address;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.function.Consumer;
import vmft.packet.InternetChecksum;
import vmft.packet.TcpFrame;

/**
 * Inside a host, Linux and cards join frames, and leave checksums unfinished. This restores the
 * frames that a cable would carry.
 */
public final class Offloads {
  /** The kernel's {@code struct virtio_net_hdr}. Zeros describe an ordinary frame. */
  public static final int HEADER_BYTES = 10;

  private static final int NEEDS_CHECKSUM = 1;
  private static final int VERIFIED = 2;
  private static final int JOINED_UDP = 5;
  private static final int UDP = 17;
  private static final int UDP_BYTES = 8;

  /** The default of TCP. It keeps huge headers from multiplying a frame. */
  private static final int MIN_SEGMENT_BYTES = 536;

  private Offloads() {}

  /**
   * @param received a header and a frame; dropped if they do not fit together
   * @param mtu of the guest
   */
  public static void undo(byte[] received, int mtu, Consumer<byte[]> frames) {
    if (received.length < HEADER_BYTES) {
      return;
    }
    byte[] frame = Arrays.copyOfRange(received, HEADER_BYTES, received.length);
    ByteBuffer header = ByteBuffer.wrap(received).order(ByteOrder.nativeOrder());
    int segmentBytes = header.getChar(4);
    int transport = header.getChar(6);
    int checksum = transport + header.getChar(8);
    if (segmentBytes > 0 && received[1] == JOINED_UDP) {
      splitDatagrams(frame, transport, segmentBytes, frames);
    } else if (segmentBytes > 0) {
      TcpFrame.parse(frame).ifPresent(it -> it.segments(segmentBytes).forEach(frames));
    } else if ((received[0] & (VERIFIED | NEEDS_CHECKSUM)) == VERIFIED) {
      restoreVerified(frame, mtu, frames);
    } else if ((received[0] & NEEDS_CHECKSUM) == 0) {
      frames.accept(frame);
    } else if (checksum + Short.BYTES <= frame.length) {
      finishChecksum(frame, transport, frame.length, checksum);
      frames.accept(frame);
    }
  }

  /**
   * Some cards, such as Hyper-V's, join segments without naming their size. They verify the
   * checksums of the parts, and leave that of the whole wrong.
   */
  private static void restoreVerified(byte[] frame, int mtu, Consumer<byte[]> frames) {
    TcpFrame.parse(frame)
        .ifPresentOrElse(
            it ->
                it.segments(Math.max(MIN_SEGMENT_BYTES, mtu - (it.payload() - it.network())))
                    .forEach(frames),
            () -> frames.accept(frame));
  }

  /** Completes a checksum. It is never 0, which in UDP would mean that there is none. */
  private static void finishChecksum(byte[] frame, int start, int end, int field) {
    int checksum = InternetChecksum.of(InternetChecksum.sum(frame, start, end));
    ByteBuffer.wrap(frame).putShort(field, (short) (checksum == 0 ? 0xffff : checksum));
  }

  private static void splitDatagrams(
      byte[] frame, int udp, int bytesEach, Consumer<byte[]> frames) {
    if (!Frames.isIp(frame) || udp < Frames.IPV4_DESTINATION + 4) {
      return;
    }
    int payload = udp + UDP_BYTES;
    for (int from = payload; from < frame.length; from += bytesEach) {
      byte[] one = Arrays.copyOf(frame, payload + Math.min(bytesEach, frame.length - from));
      System.arraycopy(frame, from, one, payload, one.length - payload);
      ByteBuffer out = ByteBuffer.wrap(one);
      if (Frames.isIpv6(one)) {
        out.putShort(Frames.IP + 4, (short) (one.length - Frames.IPV6_PAYLOAD));
      } else {
        out.putShort(Frames.IP + 2, (short) (one.length - Frames.IP))
            .putShort(Frames.IP + 10, (short) 0);
        finishChecksum(one, Frames.IP, udp, Frames.IP + 10);
      }
      out.putShort(udp + 4, (short) (one.length - udp));
      out.putShort(udp + 6, (short) InternetChecksum.fold(Frames.pseudoHeaderSum(one, UDP, udp)));
      finishChecksum(one, udp, one.length, udp + 6);
      frames.accept(one);
    }
  }
}
