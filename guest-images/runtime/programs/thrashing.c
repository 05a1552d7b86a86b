#include "thrashing.h"

enum { STALLS_IN_A_ROW = 3, MAX_GAP = 5 * WINDOW_MILLIS, MIN_FAULTS = 20, SCARCE_PART = 10 };

// A service that streams large files stalls, too. But the memory is available then, and programs keep their pages.
bool is_exhausted(struct thrashing *thrashing, const struct stall *stall) {
  bool scarce = stall->available < stall->total / SCARCE_PART;
  bool continues = stall->now - thrashing->last_stall <= MAX_GAP && stall->major_faults - thrashing->major_faults >= MIN_FAULTS;
  thrashing->stalls = !scarce ? 0 : continues ? thrashing->stalls + 1 : 1;
  thrashing->last_stall = stall->now;
  thrashing->major_faults = stall->major_faults;
  if (thrashing->stalls < STALLS_IN_A_ROW) return false;
  thrashing->stalls = 0;
  return true;
}
