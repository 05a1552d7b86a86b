package vmft.net.gateway;

import java.io.IOException;
import vmft.linux.Errno;
import vmft.linux.Libc;

/** A failed system call, which costs a connection, and not the gateway. */
final class CallFailed extends IOException {
  final int errno;

  CallFailed(int errno) {
    super(Errno.text(errno));
    this.errno = errno;
  }

  /** Returns the result of {@link Libc#call}, unless that is a failure. */
  static int check(long result) throws CallFailed {
    if (result < 0) {
      throw new CallFailed((int) -result);
    }
    return (int) result;
  }
}
