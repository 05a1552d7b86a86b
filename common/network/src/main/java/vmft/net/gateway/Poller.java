package vmft.net.gateway;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import vmft.linux.Libc;
import vmft.linux.Native;

/**
 * Watches the sockets and timers of one gateway, and owns those sockets. One thread at a time uses
 * it, while the gateway's own thread may be in {@link #await}.
 */
final class Poller implements AutoCloseable {
  static final int READABLE = 0x1;
  static final int WRITABLE = 0x4;
  static final int FAILED = 0x8;

  /** Urgent data or the end of the stream. A read stops short of either. */
  static final int MARKED = 0x2 | 0x10 | 0x2000;

  /** Reports a socket only when its state changes. */
  static final int ON_CHANGE = 1 << 31;

  private static final int ADD = 1;
  private static final int DELETE = 2;
  private static final int MODIFY = 3;
  private static final int MAX_EVENTS = 64;

  /** {@code struct epoll_event} is packed on x86-64. */
  private static final int KEY_OFFSET = Native.IS_X86_64 ? 4 : 8;

  private static final int EVENT_BYTES = KEY_OFFSET + Long.BYTES;
  private static final byte[] ONE = {1, 0, 0, 0, 0, 0, 0, 0};

  /** Scratch space for the sockets. */
  final MessageBuffer buffer = new MessageBuffer();

  private final int epoll;

  /**
   * An epoll that has only {@link #epoll}, so that {@link #await} can be made deaf to all of it.
   */
  private final int door;

  private final int alarm;
  private final ByteBuffer doorEvent = Native.allocate(EVENT_BYTES);
  private final ByteBuffer events = Native.allocate(MAX_EVENTS * EVENT_BYTES);

  /**
   * The sockets, by a key that is never reused. Descriptors are reused, so an old event could reach
   * a new socket.
   */
  private final Map<Long, NativeSocket> sockets = new HashMap<>();

  private final Queue<Timer> timers =
      new PriorityQueue<>(Comparator.comparingLong(Timer::dueMillis));
  private long lastKey;
  private boolean closed;

  private record Timer(long dueMillis, Runnable action) {}

  Poller() throws IOException {
    epoll = CallFailed.check(Libc.EPOLL_CREATE1.call(Libc.O_CLOEXEC));
    door = (int) Libc.EPOLL_CREATE1.call(Libc.O_CLOEXEC);
    try {
      CallFailed.check(door);
      CallFailed.check(control(door, ADD, epoll, 0, READABLE));
      alarm = CallFailed.check(Libc.EVENTFD.call(0, Libc.O_CLOEXEC | Libc.O_NONBLOCK));
      new NativeSocket(this, alarm).watch(READABLE | ON_CHANGE, ready -> {});
    } catch (IOException e) {
      close();
      throw e;
    }
  }

  static long nowMillis() {
    return TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
  }

  /** Returns the socket's key. */
  long add(NativeSocket socket, int descriptor) throws IOException {
    CallFailed.check(control(epoll, ADD, descriptor, ++lastKey, ON_CHANGE));
    sockets.put(lastKey, socket);
    return lastKey;
  }

  void watch(int descriptor, long key, int wanted) {
    control(epoll, MODIFY, descriptor, key, wanted);
  }

  /** Closing would not do while a child process that is just starting shares the socket. */
  void remove(int descriptor, long key) {
    control(epoll, DELETE, descriptor, key, 0);
    sockets.remove(key);
  }

  private static long control(int set, int operation, int descriptor, long key, int wanted) {
    ByteBuffer event = ByteBuffer.allocate(EVENT_BYTES).order(ByteOrder.nativeOrder());
    return Libc.EPOLL_CTL.call(
        set, operation, descriptor, event.putInt(wanted).putLong(KEY_OFFSET, key).array());
  }

  void after(long delayMillis, Runnable action) {
    timers.add(new Timer(nowMillis() + delayMillis, action));
  }

  /** When the next timer is due; {@link Long#MAX_VALUE} if there is none. */
  long dueMillis() {
    return timers.isEmpty() ? Long.MAX_VALUE : timers.peek().dueMillis;
  }

  /** Waits until a socket is ready, or until that time. */
  void await(long dueMillis) {
    long patience = Math.min(Integer.MAX_VALUE, Math.max(0, dueMillis - nowMillis()));
    Libc.EPOLL_WAIT.call(door, doorEvent, 1, (int) patience);
  }

  /**
   * Sets whether ready sockets end {@link #await}. They do not while another thread handles them.
   */
  void setWaking(boolean wakes) {
    control(door, MODIFY, epoll, 0, wakes ? READABLE : 0);
  }

  /** Handles the sockets that are ready and the timers that are due. */
  void poll() {
    long ready = Libc.EPOLL_WAIT.call(epoll, events, MAX_EVENTS, 0);
    for (int at = 0; at < ready * EVENT_BYTES; at += EVENT_BYTES) {
      NativeSocket socket = sockets.get(events.getLong(at + KEY_OFFSET));
      if (socket != null) {
        socket.onReady(events.getInt(at));
      }
    }
    long now = nowMillis();
    while (!timers.isEmpty() && timers.peek().dueMillis <= now) {
      timers.remove().action.run();
    }
  }

  /** Ends {@link #await}, unless {@link #poll} comes first. Thread-safe. */
  synchronized void wakeUp() {
    if (!closed) {
      Libc.WRITE.call(alarm, ONE, ONE.length);
    }
  }

  /** Closes all sockets. */
  @Override
  public synchronized void close() {
    closed = true;
    List.copyOf(sockets.values()).forEach(NativeSocket::close);
    Libc.CLOSE.call(epoll);
    Libc.CLOSE.call(door);
  }
}
