// Keeps the system's clock within 0.1 s of the real-time clock, which shows the host's time.
//
// Linux gives the real-time clock in whole seconds. So this program looks at it shortly before and shortly after the system's
// second changes, in turn. If the seconds differ, it waits for the next second of the real-time clock, and sets the system's.

#include "real-time-clock.h"

// Compares the clocks. A clock that is behind moves forward at once, as far as is certain.
static int differs(void) {
  int64_t before = now(CLOCK_REALTIME) / SECOND, second = rtc_seconds(), after = now(CLOCK_REALTIME);
  int behind = second * SECOND > after;
  if (behind) set_clock(second);
  return behind || second < before;
}

// Sleeps for about a second, until the system's clock is so far into a second.
static void sleep_until(int64_t nanos) {
  int64_t rest = (SECOND + nanos - now(CLOCK_REALTIME) % SECOND) % SECOND;
  sleep_for(rest < SECOND / 2 ? rest + SECOND : rest);
}

int main(int argc, char **argv) {
  if (argc > 1) refuse("no argument", argv[1]);
  rtc = open_file(AT_FDCWD, RTC, O_RDONLY);
  step();
  for (int early = 0;; early = !early) {
    sleep_until(early ? TOLERANCE : SECOND - TOLERANCE);
    if (differs()) step();
  }
}
