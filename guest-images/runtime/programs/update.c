// Moves the containers to the plan, one service after the other. It decides from the present state alone, so a new plan may arrive
// at any moment.
//
// A new container is on trial until it is healthy, if it has a health check, and listens.
// - Usually the old one is removed first. If the new one fails, the update halts until that recovers.
// - With start-first, the new one is a candidate beside the old one. If it fails, it is removed.
// A failure may withdraw the release: its step then brings the plan of the last one that has worked.

#include "turn.h"

// Returns the index of a container of this service with this role, or -1.
static int find(const struct machine *machine, const char *name, unsigned role) {
  for (int i = 0; i < MAX_CONTAINERS; i++) {
    const struct post *post = &machine->posts[i];
    if (machine->services[i].phase != FREE && post->role == role && equal(post->settings.name, name)) return i;
  }
  return -1;
}

static bool is_wished(const struct machine *machine, int index) {
  const struct settings *own = &machine->posts[index].settings;
  int wish = find_service(&machine->plan, own->name);
  return wish >= 0 && equal(machine->plan.services[wish].digest, own->digest);
}

// Returns the index of a new container, or -1 if the machine has its most.
static int add(struct machine *machine, const struct settings *wish, bool has_plus) {
  int index = 0;
  while (index < MAX_CONTAINERS && machine->services[index].phase != FREE) index++;
  if (index == MAX_CONTAINERS) return -1;
  struct post *post = &machine->posts[index];
  *post = (struct post){.role = SERVES};
  copy_settings(&post->settings, machine->words[index], wish);
  FORMAT(post->id, "%s%s", wish->name, has_plus ? "+" : "");
  machine->services[index] = (struct service){.phase = UNPREPARED};
  return index;
}

void on_wish(struct machine *machine) {
  struct update *update = &machine->update;
  bool is_boot = update->state == IDLE;
  for (int i = 0; i < MAX_CONTAINERS; i++) {
    is_boot &= machine->services[i].phase == FREE;
    machine->posts[i].has_failed &= machine->posts[i].role == RETIRES;
  }
  *update = (struct update){.state = is_boot && !machine->plan.is_on_trial ? IDLE : RUNS, .is_busy = update->is_busy, .removed = update->removed};
  FORMAT(update->failure, "%s", machine->plan.failure ? machine->plan.failure : "");
  for (int i = 0; is_boot && i < machine->plan.count; i++) {
    machine->posts[add(machine, &machine->plan.services[i], false)].trial = machine->plan.is_on_trial ? UNPROBED : NO_TRIAL;
  }
}

void on_step_ended(struct machine *machine) {
  if (machine->update.removed) machine->services[machine->update.removed - 1].phase = FREE;
  machine->update.removed = 0;
  machine->update.is_busy = false;
}

static struct action *begin_step(const struct turn *turn, enum action_kind kind, int number) {
  turn->machine->update.is_busy = true;
  return act(turn, kind, number);
}

static void retire(struct post *post) {
  post->role = RETIRES;
  post->trial = NO_TRIAL;
}

// --- Trials ---

static bool runs_well(const struct turn *turn) {
  const struct service *service = turn->service;
  return service->phase == RUNNING && !service->leaves && (!turn->settings->check || service->health.verdict == HEALTHY);
}

static bool has_passed(const struct turn *turn) {
  if (turn->service->phase == OVER) return turn->service->status == 0 && turn->post->role != CANDIDATE && !turn->settings->has_clients;
  return runs_well(turn) && turn->post->trial == PASSED;
}

// Returns what has gone wrong with a container that has not passed, or NULL.
static const char *failure_of(const struct turn *turn) {
  const struct service *service = turn->service;
  if (service->phase != RUNNING) return service->ending[0] && service->phase != LAUNCHING ? service->ending : NULL;
  if (service->health.verdict == UNHEALTHY) return "is unhealthy";
  return turn->post->trial == UNANSWERED ? "does not listen where its clients expect it" : NULL;
}

static void accept(const struct turn *turn) {
  int old = find_serving(turn->machine, turn->settings->name);
  if (old >= 0 && old != turn->index) retire(&turn->machine->posts[old]);
  turn->post->role = SERVES;
  turn->post->trial = NO_TRIAL;
  turn->post->has_failed = false;
  if (turn->machine->plan.version > 0) TELL(turn, "has its new version");
  begin_step(turn, ACCEPT, 0);
}

// A service that asks for it is spared a failed release, also if another one fails while it waits for its turn.
static bool should_withdraw(const struct machine *machine) {
  for (int i = 0; i < machine->plan.count; i++) {
    const struct settings *wish = &machine->plan.services[i];
    int serving = find_serving(machine, wish->name);
    if (wish->withdraws && (serving < 0 || machine->posts[serving].trial || !is_wished(machine, serving))) return true;
  }
  return false;
}

// The step shows the output of the turn's container.
static void record_failure(const struct turn *turn, const char *name, const char *failure) {
  struct update *update = &turn->machine->update;
  FORMAT(update->failure, "the new version%s%s %s", equal(name, "main") ? "" : " of ", equal(name, "main") ? "" : name, failure);
  FORMAT(begin_step(turn, FAIL, should_withdraw(turn->machine))->text, "%s", update->failure);
  update->state = RUNS;
}

static void fail(const struct turn *turn, const char *failure) {
  const char *name = turn->settings->name;
  turn->post->has_failed = true;
  if (turn->post->role == CANDIDATE) {
    TELL(turn, "keeps its old version: the new one %s", failure);
    turn->machine->update.rejected[find_service(&turn->machine->plan, name)] = true;
    retire(turn->post);
  }
  record_failure(turn, name, failure);
}

// Decides about one container, and returns whether it has.
static bool tend(const struct turn *turn) {
  struct post *post = turn->post;
  if (post->role == RETIRES && turn->service->phase == OVER) {
    turn->machine->update.removed = turn->index + 1;
    begin_step(turn, REMOVE, 0);
  } else if (post->role == RETIRES && turn->service->leaves != FOR_GOOD) {
    turn->service->leaves = FOR_GOOD;
  } else if (post->role == CANDIDATE && !is_wished(turn->machine, turn->index)) {
    retire(post);
  } else if (!post->trial || !is_wished(turn->machine, turn->index)) {
    return false;
  } else if (has_passed(turn)) {
    accept(turn);
  } else if (!post->has_failed && failure_of(turn)) {
    fail(turn, failure_of(turn));
  } else if (runs_well(turn) && (post->trial == UNPROBED || post->trial == UNANSWERED)) {
    post->trial = PROBING;
    act(turn, PROBE, 0);
  } else {
    return false;
  }
  return true;
}

// --- The plan ---

enum progress { IS_DONE, HAS_DECIDED, WAITS, HAS_HALTED };

// A new service may have the data or the ports of a removed one, so that ends first. Otherwise it may still have clients.
static bool adds_service(const struct machine *machine) {
  for (int i = 0; i < machine->plan.count; i++) {
    const char *name = machine->plan.services[i].name;
    if (find_serving(machine, name) < 0 && find(machine, name, RETIRES) < 0) return true;
  }
  return false;
}

static enum progress remove_services(struct machine *machine) {
  enum progress progress = IS_DONE;
  for (int i = 0; i < MAX_CONTAINERS; i++) {
    struct post *post = &machine->posts[i];
    if (machine->services[i].phase == FREE || find_service(&machine->plan, post->settings.name) >= 0) continue;
    progress = WAITS;
    if (post->role == RETIRES) continue;
    retire(post);
    return HAS_DECIDED;
  }
  return progress;
}

// An old container keeps serving until the new one could start.
static enum progress await_dependencies(const struct turn *any, const struct settings *wish) {
  struct machine *machine = any->machine;
  for (int i = 0; i < wish->dependency_count; i++) {
    const struct dependency *dependency = &wish->dependencies[i];
    enum wait wait = wait_for(machine, dependency);
    if (wait == IS_MET) continue;
    if (wait == IS_AWAITED) return WAITS;
    struct turn ended = turn_of(machine, find_serving(machine, dependency->service), any->now, any->actions);
    if (ended.post->has_failed) return HAS_HALTED;
    char failure[TEXT_BYTES];
    FORMAT(failure, "waits for %s to be %s, but that %s", dependency->service, CONDITIONS[dependency->condition], ended.service->ending);
    ended.post->has_failed = true;
    record_failure(&ended, wish->name, failure);
    return HAS_DECIDED;
  }
  return IS_DONE;
}

static enum progress update_service(const struct turn *any, int index) {
  struct machine *machine = any->machine;
  const struct settings *wish = &machine->plan.services[index];
  int old = find_serving(machine, wish->name);
  struct post *post = &machine->posts[old < 0 ? 0 : old];
  if (find(machine, wish->name, CANDIDATE) >= 0) return WAITS;
  if (old >= 0 && is_wished(machine, old)) return !post->trial ? IS_DONE : post->has_failed ? HAS_HALTED : WAITS;
  if (machine->update.rejected[index]) return IS_DONE;
  if (find(machine, wish->name, RETIRES) >= 0) return WAITS;
  enum progress dependencies = await_dependencies(any, wish);
  if (dependencies != IS_DONE) return dependencies;
  if (old >= 0 && !(wish->starts_first && machine->services[old].phase == RUNNING && !post->trial)) {
    retire(post);
    return HAS_DECIDED;
  }
  int next = add(machine, wish, old >= 0 && equal(post->id, wish->name));
  if (next < 0) return WAITS;
  machine->posts[next].role = old >= 0 ? CANDIDATE : SERVES;
  machine->posts[next].trial = UNPROBED;
  return HAS_DECIDED;
}

// What has failed may have recovered meanwhile. The volume learns that the release works before the old containers have drained.
static void conclude(const struct turn *any) {
  struct update *update = &any->machine->update;
  const char *withdrawal = any->machine->plan.failure;
  bool has_rejected = false;
  for (int i = 0; i < any->machine->plan.count; i++) has_rejected |= update->rejected[i];
  if (!has_rejected) FORMAT(update->failure, "%s", withdrawal ? withdrawal : "");
  if (update->state == IDLE) {
    begin_step(any, TIDY, update->failure[0] != 0);
  } else if (!update->failure[0] && !update->is_recorded) {
    update->is_recorded = true;
    begin_step(any, WORKS, 0);
  }
}

bool advance_update(struct machine *machine, long now, struct actions *actions) {
struct update *update = &machine->update;
  if (update->state == IDLE || update->is_busy || machine->preparing) return false;
  bool drains = false;
  for (int i = 0; i < MAX_CONTAINERS; i++) {
    struct turn turn = turn_of(machine, i, now, actions);
    if (turn.service->phase == FREE) continue;
    if (tend(&turn)) return true;
    drains |= turn.post->role == RETIRES;
  }
  struct turn any = turn_of(machine, 0, now, actions);
  enum progress progress = adds_service(machine) ? remove_services(machine) : IS_DONE;
  for (int i = 0; i < machine->plan.count && progress == IS_DONE; i++) progress = update_service(&any, i);
  if (progress == IS_DONE) progress = remove_services(machine);
  update->state = progress == HAS_HALTED ? HALTS : progress != IS_DONE ? RUNS : drains ? DRAINS : IDLE;
  if (progress == IS_DONE) conclude(&any);
  return progress == HAS_DECIDED;
}
