#include "describe.h"

static const char *const VERDICTS[] = {"running", "starting", "healthy", "unhealthy"};

static const char *state_of(const struct machine *machine, int index, char detail[TEXT_BYTES]) {
  const struct service *service = &machine->services[index];
  const struct settings *settings = &machine->plan.services[index];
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
    format(detail, TEXT_BYTES, "for %s to be %s", machine->plan.services[next->service].name, CONDITIONS[next->condition]);
  }
  return "waiting";
}

size_t describe(const struct machine *machine, char lines[DESCRIPTION_BYTES]) {
  size_t length = 0;
  for (int i = 0; i < machine->plan.count; i++) {
    const struct settings *settings = &machine->plan.services[i];
    char detail[TEXT_BYTES];
    const char *state = state_of(machine, i, detail), *joint = detail[0] && settings->remark[0] ? "; " : "";
    length += format(lines + length, DESCRIPTION_BYTES - length, "%s %s %s%s%s\n", settings->name, state, detail, joint, settings->remark);
    int restarts = machine->services[i].restarts;
    if (restarts > 0) length += format(lines + length, DESCRIPTION_BYTES - length, "#restarts %s %d\n", settings->name, restarts);
  }
  return length;
}
