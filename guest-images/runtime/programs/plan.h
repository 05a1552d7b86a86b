// What the supervisor is told about the services. vmft.service.guest.Plan writes it: words KEY=VALUE, each ending with 0.
#pragma once

#include "text.h"

// During an update, a service may have two containers.
enum { MAX_SERVICES = 16, MAX_CONTAINERS = 2 * MAX_SERVICES, MAX_WORDS_BYTES = 64 << 10 };

enum restart { RESTART_DEFAULT, RESTART_NO, RESTART_ON_FAILURE, RESTART_ALWAYS };
// Which unhealthy service is restarted. One that has never been healthy may only have a wrong check.
enum heal { HEAL_NEVER, HEAL_ONCE_HEALTHY, HEAL_ALWAYS };
enum condition { IS_STARTED, IS_HEALTHY, IS_COMPLETED };
extern const char *const CONDITIONS[];

struct dependency {
  const char *service;
  enum condition condition;
  bool required; // otherwise the service starts even if the other one fails
};

// Times are in milliseconds.
struct settings {
  const char *words; // those of this service, from service=NAME on
  size_t bytes;
  const char *name, *image, *remark, *folder, *stop_signal_name;
  const char *digest; // another one needs a new container
  bool starts_first;  // that container starts beside the old one
  bool withdraws;     // the release is withdrawn if it fails before this service has that container
  bool has_clients;   // at a published port, so it must not end
  struct dependency dependencies[MAX_SERVICES];
  int dependency_count;
  enum restart restart;
  enum heal heal;
  long max_restarts; // 0 for no limit
  long stop_signal, stop_time;
  bool open_input, shares_processes, has_post_start, has_pre_stop;
  const char *check; // the first of the words check=ARGUMENT; NULL without a health check
  int check_words;
  long retries, interval, timeout, start_period, start_interval;
};

// Each service comes after those that it depends on.
struct plan {
  struct settings services[MAX_SERVICES];
  int count;
  long version;        // the number of the latest release
  bool is_on_trial;    // a boot has to find out whether that release works
  const char *failure; // why the plan is that of an earlier release; or NULL
};

// Fills a plan, which then points into the words. Returns the first word that it does not understand, or NULL.
const char *read_plan(struct plan *plan, const char *words, size_t bytes);
// Fills in settings that outlive their plan, and point into other words.
void copy_settings(struct settings *to, char words[MAX_WORDS_BYTES], const struct settings *from);
// Returns -1 for an unknown name.
int find_service(const struct plan *plan, const char *name);
