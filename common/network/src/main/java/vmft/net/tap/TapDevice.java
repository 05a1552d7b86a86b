package vmft.net.tap;

import java.nio.ByteBuffer;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import vmft.core.Daemon;
import vmft.linux.Errno;
import vmft.linux.Libc;
import vmft.linux.Native;
import vmft.net.address.Offloads;
import vmft.packet.EthernetFrame;

/** An open TAP interface: a cable whose other end is a network card of this host. Thread-safe. */
final class TapDevice implements AutoCloseable {
  private final NetworkDevice device;
  private final int tap;
  private Receiver receiver;
  private boolean closed;

  private TapDevice(NetworkDevice device, int tap) {
    this.device = device;
    this.tap = tap;
  }

  /**
   * Opens an interface, or creates it. The kernel removes a created one at the end.
   *
   * @param name {@code %d} in it stands for the next free number
   * @throws Errno if it cannot be used; see {@link #explain}
   */
  static TapDevice open(String name) {
    int tap = Libc.OPEN.require("/dev/net/tun", Libc.O_RDWR | Libc.O_NONBLOCK | Libc.O_CLOEXEC);
    try {
      ByteBuffer request = NetworkDevice.request(name, Linux.IFF_TAP | Linux.IFF_NO_PI);
      Libc.IOCTL.require(tap, Linux.TUNSETIFF, request);
      return new TapDevice(NetworkDevice.named(request), tap);
    } catch (Errno e) {
      Libc.CLOSE.require(tap);
      throw e;
    }
  }

  /**
   * What to tell the user.
   *
   * @param command what root can type to give this user an interface
   */
  static String explain(Errno error, String command) {
    return switch (error.number()) {
      case Errno.ENOENT, Errno.ENODEV ->
          "this host has no TAP interfaces (/dev/net/tun); as root, run: modprobe tun";
      case Errno.EPERM, Errno.EACCES ->
          "permission denied; run this command as root, or once, as root: " + command;
      case Errno.EBUSY -> "another program uses it; stop that program or choose another name";
      case Errno.EINVAL -> "this interface exists but is not a TAP interface; choose another name";
      default -> error.getMessage();
    };
  }

  NetworkDevice device() {
    return device;
  }

  /**
   * Brings the interface up and begins to receive.
   *
   * @param frames receives each frame from this host, on another thread
   * @param removed receives the reason if the interface is removed
   */
  synchronized void start(Consumer<byte[]> frames, Consumer<String> removed) {
    device.bringUp();
    receiver = new Receiver("tap-" + device.name(), tap, frames, removed);
  }

  /**
   * Sends a frame to this host without waiting.
   *
   * @return false if it was dropped, because the interface is down or its queue is full
   */
  synchronized boolean send(byte[] frame) {
    try {
      return !closed && Libc.WRITE.require(tap, frame, frame.length) == frame.length;
    } catch (Errno e) {
      return false;
    }
  }

  /** Must not be called by the receiver of frames. */
  @Override
  public void close() {
    if (receiver != null) {
      receiver.close();
    }
    synchronized (this) {
      closed = true;
      Libc.CLOSE.require(tap);
    }
  }

  /** A thread that reads frames from a file descriptor until it is closed. */
  static final class Receiver implements AutoCloseable {
    /** A packet socket also reports that its card was down, or a frame that it cannot describe. */
    private static final Set<Integer> PASSING =
        Set.of(Errno.EINTR, Errno.EAGAIN, Errno.ENETDOWN, Errno.EINVAL);

    private final int source;
    private final int wakeUp = Libc.EVENTFD.require(0, Libc.O_CLOEXEC);
    private final Thread thread;
    private final AtomicLong undescribed = new AtomicLong();
    private volatile boolean closed;

    Receiver(String name, int source, Consumer<byte[]> frames, Consumer<String> failed) {
      this.source = source;
      thread = Daemon.start(name, () -> read(frames, failed));
    }

    private void read(Consumer<byte[]> frames, Consumer<String> failed) {
      ByteBuffer polled = Linux.pollfds(source, wakeUp);
      ByteBuffer buffer = Native.allocate(Offloads.HEADER_BYTES + EthernetFrame.MAX_BYTES);
      try {
        while (!closed) {
          receive(polled, buffer, frames);
        }
      } catch (Errno e) {
        failed.accept(e.getMessage());
      }
    }

    private void receive(ByteBuffer polled, ByteBuffer buffer, Consumer<byte[]> frames) {
      int length;
      try {
        Libc.POLL.require(polled, 2, -1);
        if (!Linux.isFirstReady(polled)) {
          return;
        }
        length = Libc.READ.require(source, buffer, buffer.capacity());
      } catch (Errno e) {
        if (!PASSING.contains(e.number())) {
          throw e;
        }
        if (e.number() == Errno.EINVAL) {
          undescribed.incrementAndGet();
        }
        return;
      }
      byte[] frame = new byte[length];
      buffer.get(0, frame);
      frames.accept(frame);
    }

    /** How many joined frames the kernel has dropped, because it could not describe them. */
    long undescribed() {
      return undescribed.get();
    }

    @Override
    public void close() {
      closed = true;
      byte[] one = {1, 0, 0, 0, 0, 0, 0, 0};
      Libc.WRITE.require(wakeUp, one, one.length);
      try {
        thread.join();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
      Libc.CLOSE.require(wakeUp);
    }
  }
}
