// A simulator for the supervisor's updates, for SupervisorTest. It runs the real decisions against containers that answer after random
// delays. New plans arrive at any moment, with good and bad versions. The last plan is good.
//
// Usage: updates FIRST-SEED END-SEED

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "decide.h"

enum { SERVICES = 4, WISHES = 5, MAX_EVENTS = 256, LONG_AFTER = 3600 * 1000 };
// The first letter of a digest
enum { GOOD = 'g', CRASHES = 'c', FAILS_CHECKS = 'f' };

static struct machine machine;
static long seed, now;
static unsigned long random_state;

// What a service is like in all versions of a seed
static struct habit {
  bool starts_first, has_check, is_steady; // a steady one is never removed, and never crashes in a good version
  bool has_run;
} habits[SERVICES];

static bool runs[MAX_CONTAINERS], is_preparing;
static struct event pending[MAX_EVENTS];
static int pending_count;

static void require(bool holds, const char *rule) {
  if (holds) return;
  printf("seed %ld, at %ld ms: %s\n", seed, now, rule);
  exit(1);
}

static long below(long bound) {
  random_state = random_state * 6364136223846793005UL + 1442695040888963407UL;
  return (long)(random_state >> 33) % bound;
}

static void later(long most, int kind, int container, int status) {
  require(pending_count < MAX_EVENTS, "few events are pending");
  pending[pending_count++] = (struct event){.kind = kind, .now = now + 1 + below(most), .service = container, .status = status};
}

static void forget_events_of(int container) {
  for (int i = pending_count - 1; i >= 0; i--) {
    int kind = pending[i].kind;
    if (pending[i].service == container && (kind == ENDED || kind == CHECKED || kind == PROBED || kind == PRE_STOP_ENDED)) pending[i] = pending[--pending_count];
  }
}

static struct habit *habit_of(int container) { return &habits[machine.posts[container].settings.name[0] - 'a']; }

static void carry_out(const struct action *action) {
  int container = action->service;
  const char *digest = machine.posts[container].settings.digest;
  require(action->kind != PREPARE || !is_preparing, "one preparation runs at a time");
  is_preparing |= action->kind == PREPARE;
  if (action->kind == PREPARE) later(300, PREPARED, 0, 0);
  for (int i = 0; (action->kind == WORKS || (action->kind == TIDY && !action->number)) && i < machine.plan.count; i++) {
    require(machine.plan.services[i].digest[0] == GOOD, "only a good release is recorded as one that works");
  }
  if (action->kind >= ACCEPT) later(300, STEP_ENDED, 0, 0);
  if (action->kind == PREPARE || action->kind >= WORKS) return;
  require(machine.services[container].phase != FREE, "an action names a container");
  if (action->kind == LAUNCH) later(200, LAUNCHED, container, 0);
  if (action->kind == CHECK && digest[0] != CRASHES) later(400, CHECKED, container, digest[0] == FAILS_CHECKS);
  if (action->kind == PROBE && digest[0] != CRASHES) later(400, PROBED, container, digest[0] == FAILS_CHECKS);
  if (action->kind == PRE_STOP) later(2000, PRE_STOP_ENDED, container, 0);
  if (action->kind == SIGNAL && (action->number == 9 || below(4))) later(500, ENDED, container, 143);
  if (action->kind == REMOVE) require(!runs[container], "only a container that has ended is removed");
  if (action->kind == ACCEPT) require(digest[0] == GOOD, "only a good version is accepted");
}

static void check_services(void) {
  for (struct habit *habit = habits; habit < habits + SERVICES; habit++) {
    int serving = 0, running = 0, answering = 0;
    for (int i = 0; i < MAX_CONTAINERS; i++) {
      if (machine.services[i].phase == FREE || habit_of(i) != habit) continue;
      serving += machine.posts[i].role == SERVES;
      running += runs[i];
      answering += runs[i] && machine.posts[i].role == SERVES && machine.posts[i].settings.digest[0] == GOOD;
      for (int j = 0; j < i; j++) require(machine.services[j].phase == FREE || !equal(machine.posts[i].id, machine.posts[j].id), "ids differ");
    }
    require(serving <= 1, "one container serves");
    require(habit->starts_first || running <= 1, "a service that stops first never runs twice");
    require(!(habit->starts_first && habit->is_steady && habit->has_run) || answering, "a service that starts first always answers");
    habit->has_run |= answering;
  }
}

static void handle(struct event event) {
  static struct actions actions;
  int container = event.service;
  if (event.kind == LAUNCHED) {
    char kind = machine.posts[container].settings.digest[0];
    runs[container] = true;
    if (kind == CRASHES || (!habit_of(container)->is_steady && now < 60000 && !below(6))) later(3000, ENDED, container, 1);
  } else if (event.kind == ENDED) {
    runs[container] = false;
    forget_events_of(container);
  }
  event.now = now;
  step(&machine, &event, &actions);
  for (int i = 0; i < actions.count; i++) carry_out(&actions.list[i]);
  require(next_deadline(&machine) > now, "the supervisor does not spin");
  check_services();
}

static void wish(int version, bool is_good) {
  static char words[4096];
  int length = sprintf(words, "version=%d|", version), last = -1;
  for (int i = 0; i < SERVICES; i++) {
    if (!habits[i].is_steady && !below(4)) continue;
    char kind = is_good || below(3) ? GOOD : below(2) ? FAILS_CHECKS : CRASHES;
    length += sprintf(words + length, "service=%c|digest=%c%ld|starts_first=%s|image=|remark=|restart=always|stop_signal_name=|stop_signal=15|stop_time=3000|",
                      'a' + i, kind, below(2), habits[i].starts_first ? "true" : "false");
    if (habits[i].has_check) length += sprintf(words + length, "check=|retries=2|interval=2000|start_interval=500|timeout=1000|");
    if (last >= 0 && !below(3)) length += sprintf(words + length, "requires=%s %c|", habits[last].has_check ? "healthy" : "started", 'a' + last);
    last = i;
  }
  for (int i = 0; i < length; i++) words[i] = words[i] == '|' ? 0 : words[i];
  require(!read_plan(&machine.plan, words, length), "the plan can be read");
  handle((struct event){.kind = WISH});
}

static bool has_arrived(void) {
  int containers = 0;
  for (int i = 0; i < MAX_CONTAINERS; i++) containers += machine.services[i].phase != FREE;
  for (int i = 0; i < machine.plan.count; i++) {
    int container = find_serving(&machine, machine.plan.services[i].name);
    if (container < 0 || !runs[container]) return false;
  }
  return containers == machine.plan.count && machine.update.state == IDLE && !machine.update.is_busy;
}

static void run_until(long end, bool until_arrived) {
  while (now < end && !(until_arrived && has_arrived())) {
    int first = -1;
    long next = earlier(end, next_deadline(&machine));
    for (int i = 0; i < pending_count; i++) {
      if (pending[i].now <= next) next = pending[first = i].now;
    }
    now = next;
    struct event event = first < 0 ? (struct event){.kind = TIME} : pending[first];
    if (first >= 0) pending[first] = pending[--pending_count];
    bool was_asked[MAX_CONTAINERS];
    int asked = 0;
    for (int i = 0; i < MAX_CONTAINERS; i++) asked += was_asked[i] = event.kind == PREPARED && machine.services[i].phase == UNPREPARED;
    for (int i = 0; i < MAX_CONTAINERS; i++) {
      if (!was_asked[i]) continue;
      is_preparing = --asked > 0;
      handle((struct event){.kind = PREPARED, .service = i});
    }
    if (event.kind != PREPARED) handle(event);
  }
}

static void simulate(void) {
  memset(&machine, 0, offsetof(struct machine, words));
  memset(runs, 0, sizeof runs);
  now = pending_count = is_preparing = 0;
  random_state = seed * 0x9e3779b97f4a7c15UL;
  for (int i = 0; i < SERVICES; i++) habits[i] = (struct habit){below(2), below(2), i == 0 || below(2), false};
  wish(0, true);
  run_until(LONG_AFTER, true);
  for (int version = 1; version <= WISHES; version++) {
    wish(version, version == WISHES);
    run_until(now + below(1L << (6 + below(9))), false);
  }
  run_until(now + 70000, false); // beyond the crashes of good versions, which may fail an update
  wish(WISHES + 1, true);
  run_until(LONG_AFTER, true);
  require(has_arrived() && !machine.update.failure[0], "a good plan is reached");
  for (int i = 0; i < machine.plan.count; i++) {
    const struct settings *wished = &machine.plan.services[i];
    require(equal(machine.posts[find_serving(&machine, wished->name)].settings.digest, wished->digest), "each service has its last version");
  }
}

int main(int argc, char **argv) {
  require(argc == 3, "there are two arguments");
  for (seed = atol(argv[1]); seed < atol(argv[2]); seed++) simulate();
  printf("%ld seeds passed\n", seed - atol(argv[1]));
}
