// When a container's health is checked, and what the results mean. The rules are Docker's.
#pragma once

#include "deadline.h"
#include "plan.h"

struct health {
  enum verdict { UNCHECKED, STARTING, HEALTHY, UNHEALTHY } verdict;
  enum { NO_CHECK, CHECK_RUNS, CHECK_IS_LATE, CHECK_IS_KILLED } check;
  long failures;
  bool timed_out; // the last check
  long grace_end; // failures do not count until then; a check that passes ends it
  long due;
};

void begin_health(struct health *health, const struct settings *settings, long now);
// Moves 'check' on, when that is due.
void advance_check(struct health *health, const struct settings *settings, long now);
// Takes the result of a check. Returns whether the verdict has changed.
bool judge_check(struct health *health, const struct settings *settings, bool passed, long now);
// Why a container is unhealthy; valid until the next call.
const char *describe_failures(const struct health *health, const struct settings *settings);
