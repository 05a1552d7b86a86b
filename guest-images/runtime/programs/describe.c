#include "describe.h"

static const char *const VERDICTS[] = {"running", "starting", "healthy", "unhealthy"};

static const char *state_of(const struct machine *machine, int index, char detail[TEXT_BYTES]) {
  const struct service *service = &machine->services[index];
  const struct settings *settings = &machine->posts[index].settings;
  detail[0] = 0;
  if (machine->volume_failed) {
    format(detail, TEXT_BYTES,
           "its volume is read-only after a disk error. Once the hosts' disks work, boot it again: vmft stop NAME --power-off, then start");
    return "unhealthy";
  }
  if (service->leaves == BY_ORDER) {
    format(detail, TEXT_BYTES, "for its container to stop");
    return "waiting";
  }
  if (service->phase == RUNNING) {
    if (service->health.verdict == UNHEALTHY) format(detail, TEXT_BYTES, "%s", describe_failures(&service->health, settings));
    else if (service->restarts > 0) format(detail, TEXT_BYTES, "restart %d, after it %s", service->restarts, service->ending);
    return VERDICTS[service->health.verdict];
  }
  if (service->phase == OVER && machine->stopping) return "stopped"; // its status says nothing about a failure
  if (service->phase == OVER && service->status == 0) return "completed";
  if (service->ending[0]) {
    format(detail, TEXT_BYTES, "it %s", service->ending);
    return service->phase == OVER ? "failed" : "restarting";
  }
  if (service->phase == WAITING && service->dependencies_met < settings->dependency_count) {
    const struct dependency *next = &settings->dependencies[service->dependencies_met];
    format(detail, TEXT_BYTES, "for %s to be %s", next->service, CONDITIONS[next->condition]);
  }
  return "waiting";
}

// Returns what people should know of a service's second container, or an empty text.
static const char *second_container(const struct machine *machine, const char *name) {
  for (int i = 0; i < MAX_CONTAINERS; i++) {
    const struct post *post = &machine->posts[i];
    if (machine->services[i].phase == FREE || post->role == SERVES || !equal(post->settings.name, name)) continue;
    if (post->role == CANDIDATE) return "the old container serves, and a new one is on trial beside it";
    return post->has_failed ? "its new container has failed, and stops" : "the old container keeps its connections until it stops";
  }
  return "";
}

#define ADD(...) (length += format(lines + length, DESCRIPTION_BYTES - length, __VA_ARGS__))

// Names the first service that lacks its new version.
static size_t describe_update(const struct machine *machine, char lines[DESCRIPTION_BYTES], size_t length) {
  const struct update *update = &machine->update;
  ADD("#version %d\n", (int)machine->plan.version);
  bool is_over = (update->state == IDLE || update->state == HALTS) && !update->is_busy;
  if (is_over) return update->failure[0] ? ADD("#update failed %s\n", update->failure) : length;
  for (int i = 0; i < machine->plan.count; i++) {
    const struct settings *wish = &machine->plan.services[i];
    int index = find_serving(machine, wish->name);
    if (index < 0 || machine->posts[index].trial || !(update->rejected[i] || equal(machine->posts[index].settings.digest, wish->digest))) {
      return ADD("#update runs %s\n", wish->name);
    }
  }
  return ADD("#update runs\n");
}

size_t describe(const struct machine *machine, char lines[DESCRIPTION_BYTES]) {
  size_t length = 0;
  for (int i = 0; i < machine->plan.count; i++) {
    int index = find_serving(machine, machine->plan.services[i].name);
    if (index < 0) {
      ADD("%s waiting for its update\n", machine->plan.services[i].name);
      continue;
    }
    const struct settings *settings = &machine->posts[index].settings;
    char detail[TEXT_BYTES];
    const char *state = state_of(machine, index, detail), *second = second_container(machine, settings->name);
    ADD("%s %s %s%s%s", settings->name, state, detail, detail[0] && second[0] ? "; " : "", second);
    ADD("%s%s\n", (detail[0] || second[0]) && settings->remark[0] ? "; " : "", settings->remark);
    if (machine->services[index].restarts > 0) ADD("#restarts %s %d\n", settings->name, machine->services[index].restarts);
    ADD("#image %s %s\n", settings->name, settings->image);
  }
  return describe_update(machine, lines, length);
}
