package vmft.net.netty;

import io.netty.channel.Channel;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import vmft.packet.EthernetFrame;
import vmft.packet.MacAddress;

/** One port of the switch. The switch's lock guards it; any thread may read the status. */
final class Port {
  private static final int MAX_ADDRESSES = 16;

  private static final Logger LOG = LoggerFactory.getLogger("vmft.switch");

  private final int number;
  private final String remote;
  private final Cable cable;

  /** Source addresses in order of appearance. */
  private final Set<MacAddress> addresses = new LinkedHashSet<>();

  /** Empty until the host sends something, so that silent connections leave no files. */
  private Optional<PortCapture> capture = Optional.empty();

  private volatile boolean silent = true;
  private volatile long framesDropped;
  private volatile long framesFenced;

  /** Leads from the port to the attached host. */
  interface Cable {
    /** Whether the host should see this frame at all. A frame it should not see is not a loss. */
    default boolean admits(byte[] frame) {
      return true;
    }

    /** Sends without waiting. False if the queue is full and the frame was dropped. */
    boolean send(byte[] frame);

    /** The switch has no more frames for now. It does not hold its lock. */
    default void flush() {}

    /** A replica has shown its term, so the machine may have missed frames. */
    default void onTerm() {}

    default void close() {}
  }

  /** A connection of the switch. */
  record Connection(Channel channel, FrameWriter writer) implements Cable {
    @Override
    public boolean admits(byte[] frame) {
      return channel.isActive();
    }

    @Override
    public boolean send(byte[] frame) {
      return writer.offer(frame);
    }

    @Override
    public void flush() {
      writer.flush();
    }

    @Override
    public void close() {
      var _ = channel.close();
    }
  }

  Port(int number, String remote, Cable cable) {
    this.number = number;
    this.remote = remote;
    this.cable = cable;
  }

  int number() {
    return number;
  }

  /** Whether the attached host has not sent anything yet. */
  boolean isSilent() {
    return silent;
  }

  /**
   * The attached host has sent something for the first time.
   *
   * @param files empty without a capture
   */
  void startCapture(Optional<PortCapture> files) {
    silent = false;
    capture = files;
  }

  /** The attached host sent a frame. */
  void sent(byte[] frame) {
    capture.ifPresent(files -> files.sent(frame));
    MacAddress source = EthernetFrame.sourceOf(frame);
    if (addresses.size() < MAX_ADDRESSES && addresses.add(source)) {
      capture.ifPresent(files -> files.name(number, remote, source));
    }
  }

  /** The attached host sent a frame, but another replica has taken over its machine. */
  @SuppressWarnings("NonAtomicVolatileUpdate") // one writer, many readers
  void fenced(byte[] frame) {
    capture.ifPresent(files -> files.fenced(frame));
    if (framesFenced++ == 0) {
      LOG.warn("{} was replaced by a newer primary; its frames are dropped.", this);
    }
  }

  /** Is not captured, because it is no frame of the network. */
  void answerProbe() {
    cable.send(SwitchServer.PROBE);
  }

  /** Queues a frame for the attached host, or drops it if the queue is full. */
  @SuppressWarnings("NonAtomicVolatileUpdate") // one writer, many readers
  void deliver(byte[] frame) {
    if (!cable.admits(frame)) {
      return;
    }
    if (cable.send(frame)) {
      capture.ifPresent(files -> files.received(frame));
    } else if (framesDropped++ == 0) {
      LOG.warn("{} reads too slowly; frames to it are dropped.", this);
    }
  }

  void flush() {
    cable.flush();
  }

  void onTerm() {
    cable.onTerm();
  }

  void close() {
    capture.ifPresent(PortCapture::close);
    cable.close();
  }

  SwitchServer.PortStatus status() {
    return new SwitchServer.PortStatus(number, silent, framesDropped, framesFenced);
  }

  /** {@code Port 2 (52:54:00:12:34:56, 127.0.0.1:39762)}. */
  @Override
  public String toString() {
    String address = addresses.isEmpty() ? "" : addresses.iterator().next() + ", ";
    return "Port " + number + " (" + address + remote + ")";
  }
}
