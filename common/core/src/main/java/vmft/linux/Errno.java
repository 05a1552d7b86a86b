package vmft.linux;

/** The failure of a function of {@link Libc}. */
public final class Errno extends RuntimeException {
  public static final int EPERM = 1;
  public static final int ENOENT = 2;
  public static final int EINTR = 4;
  public static final int ENXIO = 6;
  public static final int EAGAIN = 11;
  public static final int ENOMEM = 12;
  public static final int EACCES = 13;
  public static final int EBUSY = 16;
  public static final int ENODEV = 19;
  public static final int EINVAL = 22;
  public static final int EMFILE = 24;
  public static final int EFBIG = 27;
  public static final int EPIPE = 32;
  public static final int ENOSYS = 38;
  public static final int EOPNOTSUPP = 95;
  public static final int EAFNOSUPPORT = 97;
  public static final int EADDRINUSE = 98;
  public static final int EADDRNOTAVAIL = 99;
  public static final int ENETDOWN = 100;
  public static final int ECONNREFUSED = 111;
  public static final int EHOSTUNREACH = 113;
  public static final int EINPROGRESS = 115;

  private static final long serialVersionUID = 1L;

  private final int number;

  public Errno(int number) {
    super(text(number));
    this.number = number;
  }

  public int number() {
    return number;
  }

  /** Returns the result of {@link Libc#call}, unless that is a failure. */
  public static long check(long result) {
    if (result < 0) {
      throw new Errno((int) -result);
    }
    return result;
  }

  public static String text(int number) {
    return Native.textAt(Libc.STRERROR.call(number));
  }
}
