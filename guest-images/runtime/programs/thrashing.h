// Decides when memory is exhausted. Linux itself kills no process while it can still drop the pages of programs and read them
// again, which stalls all services for minutes.
#pragma once

#include <stdbool.h>

// Linux reports a stall at most once in a window, if processes have waited that long for memory.
enum { STALL_MILLIS = 200, WINDOW_MILLIS = 1000 };

struct stall {
  long now;
  long total, available; // in any unit
  long major_faults;     // since the boot
};

// Starts as zeros.
struct thrashing {
  long last_stall, major_faults;
  int stalls;
};

bool is_exhausted(struct thrashing *thrashing, const struct stall *stall);
