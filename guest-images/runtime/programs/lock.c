// Waits for the lock of the file that is open as its input, as flock does, which busybox lacks. The caller's descriptor keeps it.

#include "system.h"

enum { SYS_flock = BY_ARCHITECTURE(32, 73), LOCK_EX = 2 };

int main(void) {
  checked("flock", call(SYS_flock, 0, LOCK_EX, 0));
  return 0;
}
