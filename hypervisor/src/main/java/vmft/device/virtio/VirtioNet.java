package vmft.device.virtio;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import vmft.device.StateWriter;
import vmft.device.virtio.Virtqueue.Chain;
import vmft.log.LogEntry.OutputKind;
import vmft.packet.EthernetFrame;
import vmft.packet.FrameDrops;
import vmft.packet.InternetChecksum;
import vmft.packet.LargeFrame;
import vmft.packet.TcpFrame;

/**
 * A network card (§5.1) with one queue pair and a link that is always up. It computes checksums for
 * the guest, and exchanges up to 64 KiB of a TCP stream with it at once.
 *
 * <p>It drops these frames, and the live replica prints the reason (event FRAME_DROPPED):
 *
 * <ul>
 *   <li>To the guest: a frame that is larger than a receive buffer. With MRG_RXBUF, it waits up to
 *       a second for more buffers, unless the queue is full.
 *   <li>From the guest: a frame of less than 14 or more than 65,535 bytes, or one whose header asks
 *       for an offload that does not fit it.
 *   <li>From the guest: a large frame that would become more than about 14,000 segments, or whose
 *       IPv6 routing header is not of type 0, 2 or 4. VLAN tags, IP options and other headers with
 *       options are fine.
 * </ul>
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

  /** What it costs the host to send a segment, beside its bytes. */
  private static final long SEGMENT_COST = Virtqueue.BUFFER_COST;

  /**
   * The most work for cutting one large frame. It is enough for 64 KiB in Linux's smallest
   * segments, which have 8 bytes.
   */
  private static final long MAX_CUTTING_WORK = 2L * MAX_WORK_PER_STOP;

  private final OutputSink outputs;
  private final byte[] mac;
  private final TransmitPolling polling = new TransmitPolling(queue(TRANSMIT), this::transmitAll);

  // These count dropped frames for the operator, so they are not part of the state.
  private final FrameDrops droppedSent;
  private final FrameDrops droppedReceived;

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
    droppedSent = FrameDrops.fromGuest(slot.notes());
    droppedReceived = FrameDrops.forGuest(slot.notes());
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

  /** Whether the receive buffers are too few for a frame, and the guest can add more. */
  public boolean needsMoreBuffers(int frameBytes) {
    if (!hasReceiveBuffer() || !accepted(FEATURE_MERGEABLE_BUFFERS)) {
      return false;
    }
    try {
      int wanted = headerBytes() + frameBytes;
      return roomIn(receiveBuffers(wanted, buffersPerFrame())) < wanted && !isReceiveQueueFull();
    } catch (MalformedQueueException e) {
      return false; // the frame finds out
    }
  }

  /** Size of the largest {@link LargeFrame} that the guest has room for; 0 if it knows none. */
  public int largeFrameRoom() {
    if (!hasReceiveBuffer() || !accepted(RECEIVES_LARGE)) {
      return 0;
    }
    try {
      int wanted = headerBytes() + LargeFrame.MAX_JOINED_BYTES;
      long room = roomIn(receiveBuffers(wanted, buffersPerFrame()));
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
        },
        room ->
            droppedReceived.add(
                "expected receive buffers for %d bytes, found %d", packet.length, room));
  }

  // ---- transmitting ----------------------------------------------------------------------------

  @Override
  void onNotified(Virtqueue queue) throws MalformedQueueException {
    if (queue == queue(TRANSMIT)) {
      polling.onNotified();
    }
    serve(queue);
  }

  /**
   * The count at which the machine has to stop for {@link #poll}; {@link Long#MAX_VALUE} for none.
   */
  public long pollsAt() {
    return polling.pollsAt();
  }

  /**
   * Transmits frames that the driver has not notified, if that is due; see {@link TransmitPolling}.
   * Required at each stop, after {@link #service}.
   *
   * @param guestIsIdle whether the guest waits for an interrupt, or is off
   */
  public void poll(long count, boolean guestIsIdle) {
    polling.poll(count, guestIsIdle);
  }

  private void transmitAll() {
    if (working()) {
      perform(() -> serve(queue(TRANSMIT)));
    }
  }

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
      dropForSize(frameBytes);
      return;
    }
    byte[] header =
        accepted(FEATURE_CHECKSUM)
            ? packet.read(memory, 0, NUM_BUFFERS_OFFSET)
            : new byte[NUM_BUFFERS_OFFSET]; // such a driver need not clear it
    byte[] frame = packet.read(memory, headerBytes(), (int) frameBytes);
    transmit(ByteBuffer.wrap(header).order(ByteOrder.LITTLE_ENDIAN), frame);
  }

  private void transmit(ByteBuffer header, byte[] frame) {
    boolean checksumMissing = (header.get(0) & NEEDS_CHECKSUM) != 0;
    int type = Byte.toUnsignedInt(header.get(1));
    if (type != NOT_LARGE && checksumMissing) {
      LargeFrame large = new LargeFrame(frame, Short.toUnsignedInt(header.getShort(4)));
      droppedSent
          .guard(() -> TcpFrame.parse(frame))
          .ifPresent(tcp -> transmitLarge(type, large, tcp.orElse(null)));
    } else if (type != NOT_LARGE) {
      droppedSent.add("expected a large frame to ask for checksums, found no such flag");
    } else if (frame.length > MAX_FRAME_BYTES) {
      dropForSize(frame.length);
    } else if (checksumMissing && !addChecksum(frame, header.getShort(6), header.getShort(8))) {
      droppedSent.add("expected a checksum within its %d bytes, found one outside", frame.length);
    } else {
      outputs.produce(OutputKind.FRAME, frame);
    }
  }

  /**
   * @param tcp null if the frame has no valid headers
   */
  private void transmitLarge(int type, LargeFrame large, TcpFrame tcp) {
    if (tcp == null
        || type != (tcp.isIpv6() ? LARGE_IPV6 : LARGE_IPV4)
        || !accepted(tcp.isIpv6() ? FEATURE_HOST_TSO6 : FEATURE_HOST_TSO4)) {
      droppedSent.add(
          "expected TCP with a negotiated offload, found other headers for type %d", type);
      return;
    }
    int size = large.segmentBytes();
    long work =
        size == 0 ? Long.MAX_VALUE : tcp.segmentCount(size) * (tcp.payload() + SEGMENT_COST);
    if (work > MAX_CUTTING_WORK) {
      droppedSent.add("expected larger segments for %d bytes, found size %d", tcp.end(), size);
      return;
    }
    addWork(work);
    outputs.produce(OutputKind.LARGE_FRAME, large.toBytes());
  }

  private void dropForSize(long bytes) {
    droppedSent.add("expected %d to %d bytes, found %d", MIN_FRAME_BYTES, MAX_FRAME_BYTES, bytes);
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

  // ---- state -----------------------------------------------------------------------------------

  @Override
  public void reset() {
    super.reset();
    polling.reset();
  }

  @Override
  public void save(StateWriter out) {
    super.save(out);
    polling.save(out);
  }

  @Override
  public void restore(ByteBuffer in) {
    super.restore(in);
    polling.restore(in);
  }
}
