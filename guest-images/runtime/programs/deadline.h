// Deadlines are in milliseconds since the boot.
#pragma once

#define NEVER __LONG_MAX__

static inline long earlier(long one, long other) {
  return one < other ? one : other;
}
