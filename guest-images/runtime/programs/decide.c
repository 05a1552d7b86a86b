#include "turn.h"

enum {
  SECOND = 1000,
  PREPARE_AGAIN = 2 * SECOND, // a full volume can get room again
  // A service that has run this long is stable. A shorter run doubles the pause before its restart.
  STABLE = 10 * SECOND,
  MAX_PAUSE_SECONDS = 30,
  UNKILLABLE = 10 * SECOND, // a process that waits for a dead disk must not keep the machine on
  KILL = 9,
  TERMINATE = 15,
};

int find_serving(const struct machine *machine, const char *name) {
  for (int i = 0; i < MAX_CONTAINERS; i++) {
    const struct post *post = &machine->posts[i];
    if (machine->services[i].phase != FREE && post->role == SERVES && equal(post->settings.name, name)) return i;
  }
  return -1;
}

// Fills in the indexes of all containers, each after those that it depends on. Returns their number.
static int in_order(const struct machine *machine, int order[MAX_CONTAINERS]) {
  int count = 0, ranks[MAX_CONTAINERS];
  for (int i = 0; i < MAX_CONTAINERS; i++) {
    if (machine->services[i].phase == FREE) continue;
    int rank = find_service(&machine->plan, machine->posts[i].settings.name), at = count++;
    ranks[i] = rank < 0 ? MAX_SERVICES : rank;
    for (; at > 0 && ranks[order[at - 1]] > ranks[i]; at--) order[at] = order[at - 1];
    order[at] = i;
  }
  return count;
}

static void finish(const struct turn *turn) {
  turn->service->phase = OVER;
  turn->service->leaves = STAYS;
  if (turn->post->role == SERVES) TELL(turn, "%s", turn->service->ending[0] ? turn->service->ending : "stopped");
}

// --- Starting ---

static void on_prepared(const struct turn *turn, const char *problem) {
  struct service *service = turn->service;
  bool has_told = service->ending[0];
  turn->machine->preparing = false;
  for (int i = turn->index + 1; i < MAX_CONTAINERS; i++) turn->machine->preparing |= turn->machine->services[i].phase == UNPREPARED;
  if (problem) turn->machine->prepare_at = turn->now + PREPARE_AGAIN;
  if (service->phase != UNPREPARED) return;
  service->status = problem != NULL;
  if (!problem) {
    service->phase = WAITING;
    service->ending[0] = 0;
    return;
  }
  FORMAT(service->ending, "cannot start: %s", problem);
  if (turn->machine->once) finish(turn);
  else if (!has_told && turn->post->role == SERVES) TELL(turn, "%s", service->ending);
}

static void launch(const struct turn *turn) {
  turn->service->phase = LAUNCHING;
  turn->service->began = turn->now;
  act(turn, LAUNCH, 0);
}

static bool is_met(enum condition condition, const struct service *other) {
  if (condition == IS_HEALTHY) return other->phase == RUNNING && other->health.verdict == HEALTHY;
  if (condition == IS_COMPLETED) return other->phase == OVER && other->status == 0;
  return other->phase == RUNNING || other->ending[0];
}

enum wait wait_for(const struct machine *machine, const struct dependency *dependency) {
  int other = find_serving(machine, dependency->service);
  if (other < 0) return find_service(&machine->plan, dependency->service) < 0 ? IS_MET : IS_AWAITED;
  if (is_met(dependency->condition, &machine->services[other])) return IS_MET;
  return machine->services[other].phase != OVER ? IS_AWAITED : dependency->required ? IN_VAIN : IS_MET;
}

static void await_dependencies(const struct turn *turn) {
  struct service *service = turn->service;
  for (; service->dependencies_met < turn->settings->dependency_count; service->dependencies_met++) {
    const struct dependency *dependency = &turn->settings->dependencies[service->dependencies_met];
    enum wait wait = wait_for(turn->machine, dependency);
    if (wait == IS_MET) continue;
    if (wait == IS_AWAITED) return;
    FORMAT(service->ending, "cannot start: it waits for %s to be %s, but that has ended", dependency->service, CONDITIONS[dependency->condition]);
    service->status = 1;
    finish(turn);
    return;
  }
  launch(turn);
}

static void on_launched(const struct turn *turn) {
  if (turn->service->phase != LAUNCHING) return;
  turn->service->phase = RUNNING;
  turn->service->stop = NOT_STOPPING; // a stop begins anew, because no signal has reached it
  if (turn->post->trial) turn->post->trial = UNPROBED;
  begin_health(&turn->service->health, turn->settings, turn->now);
  if (turn->settings->has_post_start) act(turn, POST_START, 0);
}

// --- Running ---

static bool may_restart_again(const struct turn *turn) {
  return turn->settings->max_restarts == 0 || turn->service->restarts < turn->settings->max_restarts;
}

// A new container cannot mend a failed volume.
static bool heals(const struct turn *turn) {
  enum heal heal = turn->settings->heal;
  if (turn->machine->stopping || turn->machine->volume_failed || turn->post->role != SERVES || !may_restart_again(turn)) return false;
  return heal == HEAL_ALWAYS || (heal == HEAL_ONCE_HEALTHY && turn->service->has_been_healthy && !turn->machine->once);
}

static void on_checked(const struct turn *turn, bool passed) {
  struct service *service = turn->service;
  if (service->phase != RUNNING || service->leaves || !judge_check(&service->health, turn->settings, passed, turn->now)) return;
  if (service->health.verdict == HEALTHY) {
    service->has_been_healthy = true;
    TELL(turn, "is healthy");
    return;
  }
  if (heals(turn)) service->leaves = TO_HEAL;
  TELL(turn, "is unhealthy: %s%s", describe_failures(&service->health, turn->settings), service->leaves ? "; stopping it" : "");
}

// Lets a service begin as at the boot.
static void start_over(struct service *service) {
  *service = (struct service){.phase = WAITING, .has_been_healthy = service->has_been_healthy};
}

static void on_restart(const struct turn *turn) {
  struct service *service = turn->service;
  if (turn->machine->stopping || service->phase == UNPREPARED) return;
  TELL(turn, "restarts, as an operator has asked");
  if (service->phase == RUNNING || service->phase == LAUNCHING) service->leaves = BY_ORDER;
  else start_over(service);
}

static void watch_health(const struct turn *turn) {
  struct health *health = &turn->service->health;
  if (turn->now < health->due) return;
  advance_check(health, turn->settings, turn->now);
  if (health->check == CHECK_RUNS) act(turn, CHECK, 0);
  else act(turn, SIGNAL_CHECK, health->check == CHECK_IS_LATE ? TERMINATE : KILL);
}

static bool restarts(const struct turn *turn) {
  bool failed = turn->service->status != 0;
  if (turn->machine->stopping || turn->post->role != SERVES) return false;
  if (turn->service->leaves == TO_HEAL) return true;
  switch (turn->settings->restart) {
    case RESTART_ALWAYS: return true;
    case RESTART_ON_FAILURE: return failed && may_restart_again(turn);
    case RESTART_DEFAULT: return failed && !turn->machine->once;
    default: return false;
  }
}

static void on_ended(const struct turn *turn, int status, enum shortage shortage) {
  struct service *service = turn->service;
  if (service->phase == OVER) return;
  if (service->leaves == BY_ORDER && !turn->machine->stopping) {
    start_over(service);
    return;
  }
  service->status = status;
  if (service->leaves == TO_HEAL) FORMAT(service->ending, "was unhealthy");
  else if (status != 128 + KILL || shortage == NO_SHORTAGE || service->stop == KILLED) FORMAT(service->ending, "exited with %d", status);
  else if (shortage == OF_LIMIT) FORMAT(service->ending, "ran out of memory; raise its limit in the Compose file");
  else FORMAT(service->ending, "ran out of memory; give the machine more with --memory");
  if (!restarts(turn)) {
    finish(turn);
    return;
  }
  int pause = service->restarts == 0 || turn->now - service->began >= STABLE ? 1 : 2 * service->pause_seconds;
  service->pause_seconds = pause < MAX_PAUSE_SECONDS ? pause : MAX_PAUSE_SECONDS;
  service->phase = PAUSING;
  service->leaves = STAYS;
  service->stop = NOT_STOPPING;
  service->due = turn->now + service->pause_seconds * SECOND;
  TELL(turn, "%s; restarting it in %d s", service->ending, service->pause_seconds);
}

// 'others_leave': an operator's restart still stops services. They all start after that, so that dependencies hold.
static void keep_running(const struct turn *turn, bool others_leave) {
  struct machine *machine = turn->machine;
  struct service *service = turn->service;
  if (service->phase == UNPREPARED) {
    if (machine->preparing || machine->update.is_busy || turn->now < machine->prepare_at) return;
    machine->preparing = true;
    act(turn, PREPARE, 0);
  } else if (service->phase == WAITING) {
    if (!others_leave) await_dependencies(turn);
  } else if (service->phase == RUNNING && !service->leaves) {
    watch_health(turn);
  } else if (service->phase == PAUSING && turn->now >= service->due) {
    service->restarts++;
    launch(turn);
  }
}

// --- Stopping ---

static void send_stop_signal(const struct turn *turn) {
  turn->service->stop = SIGNALLED;
  turn->service->due = turn->now + turn->settings->stop_time;
  if (turn->service->phase == RUNNING) act(turn, SIGNAL, turn->settings->stop_signal);
}

static void stop(const struct turn *turn) {
  struct service *service = turn->service;
  if (service->phase != RUNNING && service->phase != LAUNCHING) {
    finish(turn);
  } else if (service->stop == NOT_STOPPING && service->phase == RUNNING && (turn->settings->has_pre_stop || service->leaves == FOR_GOOD)) {
    service->stop = IN_PRE_STOP;
    service->due = NEVER; // each hook has its own timeout, and so has a drain
    act(turn, PRE_STOP, 0);
  } else if (service->stop == NOT_STOPPING) {
    send_stop_signal(turn);
  } else if (turn->now >= service->due && service->stop == SIGNALLED) {
    service->stop = KILLED;
    service->due = turn->now + UNKILLABLE;
    TELL(turn, "has not ended %d s after %s; killing it", (int)(turn->settings->stop_time / SECOND), turn->settings->stop_signal_name);
    act(turn, SIGNAL, KILL);
  } else if (turn->now >= service->due) {
    FORMAT(service->ending, "does not end");
    service->status = 1;
    finish(turn);
  }
}

// --- The machine ---

static void take(const struct turn *turn, const struct event *event) {
  switch (event->kind) {
    case TIME: break;
    case STOP: turn->machine->stopping = true; break;
    case VOLUME_FAILED: turn->machine->volume_failed = true; break;
    case PREPARED: on_prepared(turn, event->problem); break;
    case LAUNCHED: on_launched(turn); break;
    case ENDED: on_ended(turn, event->status, event->shortage); break;
    case CHECKED: on_checked(turn, event->status == 0); break;
    case PROBED: if (turn->post->trial == PROBING) turn->post->trial = event->status == 0 ? PASSED : UNANSWERED; break;
    case PRE_STOP_ENDED: if (turn->service->stop == IN_PRE_STOP) send_stop_signal(turn); break;
    case RESTART: on_restart(turn); break;
    case WISH: on_wish(turn->machine); break;
    case STEP_ENDED: on_step_ended(turn->machine); break;
  }
}

static void power_off_if_over(const struct turn *turn) {
  struct machine *machine = turn->machine;
  int highest = 0;
  if (!machine->stopping && machine->update.state == RUNS) return;
  for (int i = 0; i < MAX_CONTAINERS; i++) {
    if (machine->services[i].phase == FREE) continue;
    if (machine->services[i].phase != OVER) return;
    if (machine->services[i].status > highest) highest = machine->services[i].status;
  }
  machine->off = true;
  act(turn, POWER_OFF, machine->stopping ? 0 : highest);
}

// Services that an operator restarts stop one at a time, in the opposite order. Returns whether one of them still runs.
static bool stop_leaving(struct machine *machine, long now, struct actions *actions) {
  bool has_order = false;
  int order[MAX_CONTAINERS];
  for (int i = in_order(machine, order) - 1; i >= 0; i--) {
    struct turn turn = turn_of(machine, order[i], now, actions);
    if (turn.service->leaves && (turn.service->stop != NOT_STOPPING || turn.service->leaves != BY_ORDER || !has_order)) stop(&turn);
    has_order |= turn.service->leaves == BY_ORDER;
  }
  return has_order;
}

void step(struct machine *machine, const struct event *event, struct actions *actions) {
  actions->count = 0;
  if (machine->off) return;
  struct turn turn = turn_of(machine, event->service, event->now, actions);
  int order[MAX_CONTAINERS];
  take(&turn, event);
  if (machine->stopping) { // one at a time, in the opposite order; a stop that has begun earlier continues
    bool is_next = true;
    for (int i = in_order(machine, order) - 1; i >= 0; i--) {
      turn = turn_of(machine, order[i], event->now, actions);
      if (turn.service->phase != OVER && (is_next || turn.service->stop != NOT_STOPPING)) stop(&turn);
      is_next &= turn.service->phase == OVER;
    }
  } else if (event->kind != RESTART) { // the next event follows all orders, so that they stop their services in order
    do {
      bool others_leave = stop_leaving(machine, event->now, actions);
      for (int i = 0, count = in_order(machine, order); i < count; i++) {
        turn = turn_of(machine, order[i], event->now, actions);
        keep_running(&turn, others_leave);
      }
    } while (advance_update(machine, event->now, actions));
  }
  if (machine->stopping || machine->once) power_off_if_over(&turn);
}

static long deadline_of(const struct machine *machine, const struct service *service) {
  if (machine->stopping || service->leaves) return service->phase != OVER && service->stop != NOT_STOPPING ? service->due : NEVER;
  if (service->phase == UNPREPARED) return machine->preparing || machine->update.is_busy ? NEVER : machine->prepare_at;
  if (service->phase == RUNNING) return service->health.due;
  return service->phase == PAUSING ? service->due : NEVER;
}

long next_deadline(const struct machine *machine) {
  long first = NEVER;
  for (int i = 0; i < MAX_CONTAINERS; i++) first = earlier(first, deadline_of(machine, &machine->services[i]));
  return first;
}
