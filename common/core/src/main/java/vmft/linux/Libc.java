package vmft.linux;

import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.lang.ref.Reference;
import java.nio.ByteBuffer;
import java.util.Locale;

/**
 * The functions of the C library that vmft calls. Thread-safe.
 *
 * <p>All of them take at most six integers or pointers, in the same registers. So they share one
 * method handle, of which each costs a new process milliseconds.
 */
@SuppressWarnings("restricted")
public enum Libc {
  ACCEPT4,
  BIND,
  CLOSE,
  CONNECT,
  DUP2,
  DUP3,
  EPOLL_CREATE1,
  EPOLL_CTL,
  EPOLL_WAIT,
  EVENTFD,
  FALLOCATE,
  FTRUNCATE,
  GETAUXVAL(Long.SIZE),
  GETDTABLESIZE,
  GETEUID,
  GETSOCKOPT,
  IOCTL,
  KILL,
  LISTEN,
  LSEEK(Long.SIZE),
  MADVISE,
  MEMFD_CREATE,
  MMAP(Long.SIZE),
  MPROTECT,
  MREMAP(Long.SIZE),
  MUNMAP,
  NICE,
  OPEN,
  PIPE2,
  POLL,
  POSIX_FADVISE,
  POSIX_SPAWN,
  POSIX_SPAWN_FILE_ACTIONS_ADDDUP2,
  POSIX_SPAWN_FILE_ACTIONS_DESTROY,
  POSIX_SPAWN_FILE_ACTIONS_INIT,
  READ(Long.SIZE),
  RECV(Long.SIZE),
  RECVMSG(Long.SIZE),
  SEND(Long.SIZE),
  SENDMSG(Long.SIZE),
  SENDTO(Long.SIZE),
  SETNS,
  SETSOCKOPT,
  SHUTDOWN,
  SOCKET,
  SOCKETPAIR,
  STATX,
  STRERROR(Long.SIZE),
  SYSCALL(Long.SIZE),
  UNSHARE,
  WAITPID,
  WRITE(Long.SIZE);

  // Flags of open, which sockets and events share.
  public static final int O_RDONLY = 0;
  public static final int O_RDWR = 2;
  public static final int O_NONBLOCK = 0x800;
  public static final int O_CLOEXEC = 0x8_0000;

  public static final int AF_UNIX = 1;
  public static final int AF_INET = 2;
  public static final int AF_INET6 = 10;
  public static final int SOCK_STREAM = 1;
  public static final int SOCK_DGRAM = 2;
  public static final int SOCK_RAW = 3;
  public static final int SOCK_SEQPACKET = 5;

  public static final int PROT_READ = 1;
  public static final int PROT_WRITE = 2;
  public static final int PROT_EXEC = 4;
  public static final int MAP_SHARED = 1;
  public static final int MAP_FIXED = 0x10;
  public static final int MAP_PRIVATE_ANONYMOUS = 0x22;
  public static final int MAP_NORESERVE = 0x4000;
  public static final int MFD_CLOEXEC = 1;
  public static final int FADV_DONTNEED = 4;

  private static final MethodHandle FUNCTION =
      Linker.nativeLinker()
          .downcallHandle(
              FunctionDescriptor.of(
                  JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG),
              Linker.Option.captureCallState("errno"));

  private static final ThreadLocal<Frame> FRAMES = ThreadLocal.withInitial(Frame::new);

  @SuppressWarnings("ImmutableEnumChecker") // an address without bytes
  private final MemorySegment address =
      Linker.nativeLinker().defaultLookup().findOrThrow(name().toLowerCase(Locale.ROOT));

  private final int resultBits;

  Libc() {
    this(Integer.SIZE);
  }

  Libc(int resultBits) {
    this.resultBits = resultBits;
  }

  /**
   * Returns the function's result, or its negated errno in place of -1. It does not throw, because
   * {@code EAGAIN} is on the hot path.
   *
   * @param arguments numbers, strings, direct buffers, and arrays of bytes or ints, which the
   *     function may change
   */
  public long call(Object... arguments) {
    Frame frame = FRAMES.get();
    long[] words = frame.pass(arguments);
    long result;
    try {
      result =
          (long)
              FUNCTION.invokeExact(
                  address, frame.state, words[0], words[1], words[2], words[3], words[4], words[5]);
    } catch (Throwable e) {
      throw new AssertionError(e);
    } finally {
      Reference.reachabilityFence(arguments);
    }
    frame.takeBack(arguments);
    result = resultBits == Integer.SIZE ? (int) result : result;
    return result == -1 ? -frame.errno.getInt(0) : result;
  }

  /**
   * Like {@link #call}, for a result that is a descriptor or a small count.
   *
   * @throws Errno if the function fails
   */
  public int require(Object... arguments) {
    return (int) Errno.check(call(arguments));
  }

  /** The native memory in which one thread passes its arguments. */
  private static final class Frame {
    private static final int ALIGNMENT = Long.BYTES;

    final ByteBuffer errno = Native.allocate((int) Linker.Option.captureStateLayout().byteSize());
    final MemorySegment state = MemorySegment.ofBuffer(errno);
    private final long[] words = new long[6];
    private ByteBuffer copies = Native.allocate(4096);
    private long start = Native.addressOf(copies);

    long[] pass(Object[] arguments) {
      int used = 0;
      for (int i = 0; i < arguments.length; i++) {
        Object argument = arguments[i];
        if (argument instanceof Number number) {
          words[i] = number.longValue();
        } else if (argument instanceof ByteBuffer buffer) {
          words[i] = Native.addressOf(buffer);
        } else {
          byte[] bytes = bytesOf(argument);
          if (used + bytes.length + ALIGNMENT > copies.capacity()) {
            copies = Native.allocate(2 * (used + bytes.length + ALIGNMENT));
            start = Native.addressOf(copies);
            return pass(arguments);
          }
          copies.put(used, bytes);
          words[i] = start + used;
          used += (bytes.length + ALIGNMENT) & -ALIGNMENT;
        }
      }
      return words;
    }

    private static byte[] bytesOf(Object argument) {
      if (argument instanceof int[] numbers) {
        byte[] bytes = new byte[numbers.length * Integer.BYTES];
        Native.struct(bytes).asIntBuffer().put(numbers);
        return bytes;
      }
      return argument instanceof String text ? (text + "\0").getBytes(UTF_8) : (byte[]) argument;
    }

    void takeBack(Object[] arguments) {
      for (int i = 0; i < arguments.length; i++) {
        if (arguments[i] instanceof byte[] bytes) {
          copies.get((int) (words[i] - start), bytes);
        } else if (arguments[i] instanceof int[] numbers) {
          for (int at = 0; at < numbers.length; at++) {
            numbers[at] = copies.getInt((int) (words[i] - start) + at * Integer.BYTES);
          }
        }
      }
    }
  }
}
