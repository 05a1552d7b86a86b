// Watches the memory of the machine, or of a service with a limit, and ends what exhausts it.
#pragma once

#include "decide.h"
#include "thrashing.h"

struct pressure {
  int stalls;          // has POLLPRI after a stall; 0 if nothing is watched
  const char *service; // NULL for the machine
  struct thrashing thrashing;
  long own_kills;
  long kills_at_start, limit_kills_at_start;
};

// For a service, call it at each start.
void watch_pressure(struct pressure *pressure, const char *service);
void on_stall(struct pressure *pressure, long now);
enum shortage shortage_since_start(const struct pressure *pressure);
