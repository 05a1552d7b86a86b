#include "pressure.h"

#include "output.h"

static long kills(void) {
  return number_at(read_text("/proc/vmstat"), "oom_kill ");
}

static long limit_kills(const struct pressure *pressure) {
  return pressure->own_kills + number_at(read_text(in_cgroup(pressure->service, "memory.events")), "oom ");
}

// Returns 0 without one.
static long limit_of(const char *service) {
  return leading_number(read_text(in_cgroup(service, "memory.max")));
}

void watch_pressure(struct pressure *pressure, const char *service) {
  pressure->service = service;
  if (service) {
    pressure->kills_at_start = kills();
    pressure->limit_kills_at_start = limit_kills(pressure);
    if (pressure->stalls || limit_of(service) == 0) return;
  }
  char trigger[32];
  size_t length = FORMAT(trigger, "some %d %d", STALL_MILLIS * 1000, WINDOW_MILLIS * 1000);
  pressure->stalls = open_path(service ? in_cgroup(service, "memory.pressure") : "/proc/pressure/memory", O_RDWR);
  if (call(SYS_write, pressure->stalls, (long)trigger, length + 1) > 0) return;
  close_if_open(&pressure->stalls);
  say("WARNING: Linux reports no memory pressure, so a service that exhausts the memory may stall the others");
}

static void on_stall_of_machine(struct pressure *pressure, long now) {
  long faults = number_at(read_text("/proc/vmstat"), "pgmajfault ");
  const char *memory = read_text("/proc/meminfo");
  struct stall stall = {now, number_at(memory, "MemTotal:"), number_at(memory, "MemAvailable:"), faults};
  // Linux chooses the process, and names it on the console.
  if (is_exhausted(&pressure->thrashing, &stall)) write_text("/proc/sysrq-trigger", "f");
}

static void on_stall_of_service(struct pressure *pressure, long now) {
  const char *service = pressure->service;
  long limit = limit_of(service), used = leading_number(read_text(in_cgroup(service, "memory.current")));
  const char *memory = read_text(in_cgroup(service, "memory.stat"));
  long cache = number_at(memory, "active_file ") + number_at(memory, "inactive_file ") + number_at(memory, "slab_reclaimable ");
  struct stall stall = {now, limit, limit - used + cache, number_at(memory, "pgmajfault ")};
  if (is_exhausted(&pressure->thrashing, &stall)) pressure->own_kills += write_text(in_cgroup(service, "cgroup.kill"), "1");
}

void on_stall(struct pressure *pressure, long now) {
  if (pressure->service) on_stall_of_service(pressure, now);
  else on_stall_of_machine(pressure, now);
}

enum shortage shortage_since_start(const struct pressure *pressure) {
  if (limit_kills(pressure) > pressure->limit_kills_at_start) return OF_LIMIT;
  return kills() > pressure->kills_at_start ? OF_MACHINE : NO_SHORTAGE;
}
