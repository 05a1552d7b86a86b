// Gives a system that knows nothing of vmft its date back after its machine has stood still.
//
// The loader puts this program into the initrd, as the first process. It leaves a child behind, and becomes the initrd's own /init.
// The child touches the date only when the real-time clock has leapt, so it does not compete with NTP.
#include "first-process.h"
#include "real-time-clock.h"

enum { O_CLOEXEC = 02000000 };
enum { LEAP_SECONDS = 3 };

int main(int argc, char **argv);

// Returns whether there is such a clock.
static int open_clock(void) {
  mount_at("/sys", "sysfs");
  rtc = (int)system_call(SYS_openat, AT_FDCWD, (long)RTC, O_RDONLY | O_CLOEXEC, 0, 0, 0);
  unmount("/sys");
  return rtc >= 0;
}

// The time at which the system would have booted if it had never stood still.
static int64_t origin(void) {
  return rtc_seconds() - now(CLOCK_MONOTONIC) / SECOND;
}

int main(int argc, char **argv) {
  if (open_clock() && system_call(SYS_fork, 0, 0, 0, 0, 0, 0) == 0) {
    argv[0][0] = '@'; // systemd then spares it when it leaves the initrd
    for (int file = 0; file < rtc; file++) system_call(SYS_close, file, 0, 0, 0, 0, 0);
    system_call(SYS_setsid, 0, 0, 0, 0, 0, 0);
    for (int64_t before = origin();;) {
      sleep_for(SECOND);
      int64_t present = origin();
      if (present - before >= LEAP_SECONDS) step();
      before = present;
    }
  }
  return (int)checked("/init", become("/init", argc, argv));
}
