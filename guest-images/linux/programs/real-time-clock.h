// Sets the system's clock by the real-time clock, which shows the host's time in whole seconds.
#pragma once

#include "io.h"

enum { CLOCK_REALTIME = 0, CLOCK_MONOTONIC = 1 };
enum { MILLISECOND = 1000000, SECOND = 1000 * MILLISECOND, TOLERANCE = 100 * MILLISECOND, POLL = 10 * MILLISECOND };

// On a busy guest, a change of the second may be noticed late. After so many seconds, a late one is better than none.
enum { MAX_ATTEMPTS = 3 };

// Unlike /dev/rtc0, which only one program can open, this file leaves the clock to hwclock, too.
static const char RTC[] = "/sys/class/rtc/rtc0/since_epoch";
static int rtc;

struct timespec {
  int64_t seconds, nanos;
};

static int64_t now(int clock) {
  struct timespec time = {0, 0};
  checked("clock_gettime", system_call(SYS_clock_gettime, clock, (long)&time, 0, 0, 0, 0));
  return time.seconds * SECOND + time.nanos;
}

static void sleep_for(int64_t nanos) {
  struct timespec time = {nanos / SECOND, nanos % SECOND};
  system_call(SYS_nanosleep, (long)&time, 0, 0, 0, 0, 0);
}

static void set_clock(int64_t seconds) {
  struct timespec time = {seconds, 0};
  checked("clock_settime", system_call(SYS_clock_settime, CLOCK_REALTIME, (long)&time, 0, 0, 0, 0));
}

static int64_t rtc_seconds(void) {
  char text[24];
  long length = checked(RTC, system_call(SYS_pread64, rtc, (long)text, sizeof text, 0, 0, 0));
  int64_t seconds = 0;
  for (long i = 0; i < length && text[i] >= '0' && text[i] <= '9'; i++) seconds = seconds * 10 + text[i] - '0';
  return seconds;
}

// Returns the second that has begun. 'late' is the longest time for which it may have lasted.
static int64_t await_next_second(int64_t *late) {
  int64_t looked_at = now(CLOCK_MONOTONIC), first = rtc_seconds();
  for (;;) {
    sleep_for(POLL);
    int64_t looks_at = now(CLOCK_MONOTONIC), second = rtc_seconds();
    if (second != first) {
      *late = second == first + 1 ? now(CLOCK_MONOTONIC) - looked_at : SECOND;
      return second;
    }
    looked_at = looks_at;
  }
}

// A change of the second that is noticed late must not set back a clock that is right.
static void step(void) {
  for (int attempt = 1; attempt <= MAX_ATTEMPTS; attempt++) {
    int64_t late, second = await_next_second(&late);
    int64_t ahead = now(CLOCK_REALTIME) - second * SECOND;
    if (ahead < 0 || (ahead > late + TOLERANCE / 2 && (late <= TOLERANCE || attempt == MAX_ATTEMPTS))) set_clock(second);
    if (late <= TOLERANCE) return;
  }
}
