package vmft.device.virtio;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.List;
import java.util.Optional;
import vmft.device.virtio.Virtqueue.Chain;
import vmft.log.LogEntry.OutputKind;
import vmft.packet.EthernetFrame;
import vmft.packet.InternetChecksum;
import vmft.packet.LargeFrame;
import vmft.packet.TcpFrame;

/**
 * A network card (§5.1) with one queue pair and a link that is always up. It computes checksums for
 * the guest, and exchanges up to 64 KiB of a TCP stream with it at once.
 */
public final class VirtioNet extends VirtioStream {
  private static final long FEATURE_CHECKSUM = 1L;
  private static final long FEATURE_GUEST_CHECKSUM = 1L << 1;
  private static final long FEATURE_MAC = 1L << 5;
  private static final long FEATURE_GUEST_TSO4 = 1L << 7;
  private static final long FEATURE_GUEST_TSO6 = 1L << 8;
  private static final long FEATURE_HOST_TSO4 = 1L << 11;
  private static final long FEATURE_HOST_TSO6 = 1L << 12;
  private static final long FEATURE_MERGEABLE_BUFFERS = 1L << 15;
  private static final long FEATURE_STATUS = 1L << 16;

  /** What a guest needs to receive large frames. */
  private static final long RECEIVES_LARGE =
      FEATURE_GUEST_CHECKSUM | FEATURE_GUEST_TSO4 | FEATURE_GUEST_TSO6;

  private static final long FEATURES =
      FEATURE_CHECKSUM
          | RECEIVES_LARGE
          | FEATURE_HOST_TSO4
          | FEATURE_HOST_TSO6
          | FEATURE_MERGEABLE_BUFFERS
          | FEATURE_MAC
          | FEATURE_STATUS;

  // struct virtio_net_hdr (§5.1.6)
  private static final int NEEDS_CHECKSUM = 1;
  private static final int NOT_LARGE = 0;
  private static final int LARGE_IPV4 = 1;
  private static final int LARGE_IPV6 = 4;
  private static final int NUM_BUFFERS_OFFSET = 10;

  private static final int MAC_BYTES = 6;
  private static final int LINK_UP = 1;
  private static final int MIN_FRAME_BYTES = 14;
  private static final int MAX_FRAME_BYTES = 65_535;

  /** As in Linux. Smaller segments would turn one output into many thousand frames. */
  private static final int MIN_SEGMENT_BYTES = 48;

  private final OutputSink outputs;
  private final byte[] mac;

  /**
   * @param mac 6 bytes in network order
   */
  public VirtioNet(Slot slot, OutputSink outputs, byte[] mac) {
    super(1, FEATURES, slot);
    if (mac.length != MAC_BYTES) {
      throw new IllegalArgumentException("MAC address: expected 6 bytes, found " + mac.length);
    }
    this.outputs = outputs;
    this.mac = mac.clone();
  }

  @Override
  int readConfig(int offset) {
    if (offset < MAC_BYTES) {
      return mac[offset] & 0xff;
    }
    return offset == MAC_BYTES ? LINK_UP : 0;
  }

  /** Size of {@code struct virtio_net_hdr}. Old drivers leave out {@code num_buffers}. */
  private int headerBytes() {
    return modern() || accepted(FEATURE_MERGEABLE_BUFFERS)
        ? NUM_BUFFERS_OFFSET + 2
        : NUM_BUFFERS_OFFSET;
  }

  // ---- receiving -------------------------------------------------------------------------------

  private int buffersPerFrame() {
    return accepted(FEATURE_MERGEABLE_BUFFERS) ? Virtqueue.MAX_SIZE : 1;
  }

  /** Whether the guest has provided a receive buffer. Frames wait outside until then. */
  public boolean acceptsFrame() {
    return hasReceiveBuffer();
  }

  /** Size of the largest {@link LargeFrame} that the guest has room for; 0 if it knows none. */
  public int largeFrameRoom() {
    if (!hasReceiveBuffer() || !accepted(RECEIVES_LARGE)) {
      return 0;
    }
    try {
      int wanted = headerBytes() + LargeFrame.MAX_JOINED_BYTES;
      List<Chain> buffers = receiveBuffers(wanted, buffersPerFrame());
      long room = buffers.stream().mapToLong(Chain::writableBytes).sum();
      return (int) Math.max(0, Math.min(room, wanted) - headerBytes());
    } catch (MalformedQueueException e) {
      return 0; // the next frame finds out
    }
  }

  /**
   * Copies a frame into the oldest receive buffers. Drops it if they are too small.
   *
   * @param segmentBytes see {@link LargeFrame}
   * @throws IllegalStateException if there is no receive buffer, or the guest knows no large frames
   */
  public void receive(byte[] frame, int segmentBytes) {
    byte[] packet = new byte[headerBytes() + frame.length];
    ByteBuffer header = ByteBuffer.wrap(packet).order(ByteOrder.LITTLE_ENDIAN);
    if (segmentBytes > 0) {
      TcpFrame tcp =
          TcpFrame.parse(frame)
              .filter(valid -> accepted(RECEIVES_LARGE))
              .orElseThrow(() -> new IllegalStateException("expected no large frame"));
      header.put((byte) NEEDS_CHECKSUM).put((byte) (tcp.isIpv6() ? LARGE_IPV6 : LARGE_IPV4));
      header.putShort((short) tcp.payload()).putShort((short) segmentBytes);
      header.putShort((short) tcp.transport()).putShort((short) TcpFrame.CHECKSUM_OFFSET);
    }
    System.arraycopy(frame, 0, packet, headerBytes(), frame.length);
    fillReceiveBuffers(
        packet,
        buffersPerFrame(),
        number -> {
          if (headerBytes() > NUM_BUFFERS_OFFSET) {
            header.putShort(NUM_BUFFERS_OFFSET, (short) number);
          }
        });
  }

  // ---- transmitting ----------------------------------------------------------------------------

  /** Drops frames that no network carries, and those whose header makes no sense. */
  @Override
  void transmit(Chain packet) throws MalformedQueueException {
    long frameBytes = packet.readableBytes() - headerBytes();
    if (!packet.writable().isEmpty() || frameBytes < 0) {
      throw new MalformedQueueException(
          "packet: expected at least %d bytes, all readable, found %d and %d writable",
          headerBytes(), packet.readableBytes(), packet.writableBytes());
    }
    if (frameBytes < MIN_FRAME_BYTES || frameBytes > EthernetFrame.MAX_BYTES) {
      return;
    }
    byte[] header = packet.read(memory, 0, NUM_BUFFERS_OFFSET);
    byte[] frame = packet.read(memory, headerBytes(), (int) frameBytes);
    if (accepted(FEATURE_CHECKSUM)) {
      transmit(ByteBuffer.wrap(header).order(ByteOrder.LITTLE_ENDIAN), frame);
    } else if (frameBytes <= MAX_FRAME_BYTES) {
      outputs.produce(OutputKind.FRAME, frame);
    }
  }

  private void transmit(ByteBuffer header, byte[] frame) {
    boolean checksumMissing = (header.get(0) & NEEDS_CHECKSUM) != 0;
    int type = header.get(1);
    if (type != NOT_LARGE) {
      LargeFrame large = new LargeFrame(frame, Short.toUnsignedInt(header.getShort(4)));
      if (checksumMissing && large.segmentBytes() >= MIN_SEGMENT_BYTES && isLarge(type, frame)) {
        outputs.produce(OutputKind.LARGE_FRAME, large.toBytes());
      }
    } else if (frame.length <= MAX_FRAME_BYTES
        && (!checksumMissing || addChecksum(frame, header.getShort(6), header.getShort(8)))) {
      outputs.produce(OutputKind.FRAME, frame);
    }
  }

  private boolean isLarge(int type, byte[] frame) {
    Optional<TcpFrame> tcp = TcpFrame.parse(frame);
    return tcp.isPresent()
        && type == (tcp.get().isIpv6() ? LARGE_IPV6 : LARGE_IPV4)
        && accepted(tcp.get().isIpv6() ? FEATURE_HOST_TSO6 : FEATURE_HOST_TSO4);
  }

  /**
   * Completes a checksum, which the guest has computed for the pseudo header only.
   *
   * @param start of the bytes that it covers, up to the end of the frame
   * @param offset of the checksum from there
   * @return false if it would be outside the frame
   */
  private static boolean addChecksum(byte[] frame, short start, short offset) {
    int from = Short.toUnsignedInt(start);
    int place = from + Short.toUnsignedInt(offset);
    if (place + Short.BYTES > frame.length) {
      return false;
    }
    int checksum = InternetChecksum.of(InternetChecksum.sum(frame, from, frame.length));
    // In UDP, 0 means that there is none. Both values stand for the same sum.
    ByteBuffer.wrap(frame).putShort(place, (short) (checksum == 0 ? 0xffff : checksum));
    return true;
  }
}
