// Gives a system that knows nothing of vmft its date back after its machine has stood still.
//
// The loader puts this program into the initrd, as the first process. It leaves a child behind, and becomes the initrd's own /init.
// The child touches the date only when the real-time clock has leapt, so it does not compete with NTP.
#include "real-time-clock.h"

enum { SYS_fork = 57, SYS_execve = 59, SYS_mkdir = 83, SYS_rmdir = 84, SYS_setsid = 112, SYS_mount = 165, SYS_umount2 = 166 };
enum { O_CLOEXEC = 02000000, MNT_DETACH = 2 };
enum { LEAP_SECONDS = 3 };

int main(int argc, char **argv);

// The file stays open after its file system is gone. Returns whether there is such a clock.
static int open_clock(void) {
  long is_new = system_call(SYS_mkdir, (long)"/sys", 0755, 0, 0, 0, 0) == 0;
  system_call(SYS_mount, (long)"sysfs", (long)"/sys", (long)"sysfs", 0, 0, 0);
  rtc = (int)system_call(SYS_openat, AT_FDCWD, (long)RTC, O_RDONLY | O_CLOEXEC, 0, 0, 0);
  system_call(SYS_umount2, (long)"/sys", MNT_DETACH, 0, 0, 0, 0);
  if (is_new) system_call(SYS_rmdir, (long)"/sys", 0, 0, 0, 0, 0);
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
  argv[0] = "/init";
  return (int)checked("/init", system_call(SYS_execve, (long)argv[0], (long)argv, (long)(argv + argc + 1), 0, 0, 0));
}
