#include "health.h"

#include "text.h"

enum { TIME_TO_END = 1000 };

static void plan_check(struct health *health, const struct settings *settings, long now) {
  health->check = NO_CHECK;
  health->due = settings->check ? now + (now < health->grace_end ? settings->start_interval : settings->interval) : NEVER;
}

void begin_health(struct health *health, const struct settings *settings, long now) {
  health->verdict = settings->check ? STARTING : UNCHECKED;
  health->failures = 0;
  health->grace_end = now + settings->start_period;
  plan_check(health, settings, now);
}

void advance_check(struct health *health, const struct settings *settings, long now) {
  health->check++;
  if (health->check == CHECK_RUNS) health->due = now + settings->timeout;
  else health->due = health->check == CHECK_IS_LATE ? now + TIME_TO_END : NEVER;
}

bool judge_check(struct health *health, const struct settings *settings, bool passed, long now) {
  enum verdict before = health->verdict;
  if (health->check == NO_CHECK) return false; // it was that of an earlier container
  health->timed_out = health->check != CHECK_RUNS;
  if (passed && !health->timed_out) {
    health->verdict = HEALTHY;
    health->failures = health->grace_end = 0;
  } else if (now >= health->grace_end && ++health->failures >= settings->retries) {
    health->verdict = UNHEALTHY;
  }
  plan_check(health, settings, now);
  return health->verdict != before;
}

const char *describe_failures(const struct health *health, const struct settings *settings) {
  static char text[80];
  FORMAT(text, "its health check has failed %d times%s", (int)settings->retries, health->timed_out ? "; the last one timed out" : "");
  return text;
}
