#include "plan.h"

const char *const CONDITIONS[] = {"started", "healthy", "completed", NULL};
static const char *const RESTARTS[] = {"default", "no", "on-failure", "always", NULL};
static const char *const HEALS[] = {"never", "once-healthy", "always", NULL};

int find_service(const struct plan *plan, const char *name) {
  for (int i = 0; i < plan->count; i++) {
    if (equal(plan->services[i].name, name)) return i;
  }
  return -1;
}

static bool read_choice(const char *const *names, const char *value, unsigned *choice) {
  for (*choice = 0; names[*choice]; ++*choice) {
    if (equal(value, names[*choice])) return true;
  }
  return false;
}

// The value is CONDITION SERVICE.
static bool read_dependency(const struct plan *plan, struct settings *service, const char *value, bool required) {
  for (enum condition condition = 0; CONDITIONS[condition]; condition++) {
    const char *rest = after(value, CONDITIONS[condition]);
    int other = rest && *rest == ' ' ? find_service(plan, rest + 1) : -1;
    if (other < 0 || service->dependency_count == MAX_SERVICES) continue;
    service->dependencies[service->dependency_count++] = (struct dependency){other, condition, required};
    return true;
  }
  return false;
}

static bool read_setting(const struct plan *plan, struct settings *service, const char *word) {
  const char *value;
  if ((value = after(word, "restart="))) return read_choice(RESTARTS, value, &service->restart);
  if ((value = after(word, "heal="))) return read_choice(HEALS, value, &service->heal);
  if ((value = after(word, "requires="))) return read_dependency(plan, service, value, true);
  if ((value = after(word, "prefers="))) return read_dependency(plan, service, value, false);

  if ((value = after(word, "remark="))) service->remark = value;
  else if ((value = after(word, "folder="))) service->folder = value;
  else if ((value = after(word, "max_restarts="))) service->max_restarts = leading_number(value);
  else if ((value = after(word, "stop_signal_name="))) service->stop_signal_name = value;
  else if ((value = after(word, "stop_signal="))) service->stop_signal = leading_number(value);
  else if ((value = after(word, "stop_time="))) service->stop_time = leading_number(value);
  else if ((value = after(word, "open_input="))) service->open_input = equal(value, "true");
  else if ((value = after(word, "shares_processes="))) service->shares_processes = equal(value, "true");
  else if ((value = after(word, "post_start="))) service->has_post_start = equal(value, "true");
  else if ((value = after(word, "pre_stop="))) service->has_pre_stop = equal(value, "true");
  else if ((value = after(word, "retries="))) service->retries = leading_number(value);
  else if ((value = after(word, "interval="))) service->interval = leading_number(value);
  else if ((value = after(word, "timeout="))) service->timeout = leading_number(value);
  else if ((value = after(word, "start_period="))) service->start_period = leading_number(value);
  else if ((value = after(word, "start_interval="))) service->start_interval = leading_number(value);
  else if ((value = after(word, "check=")) && service->check_words++ == 0) service->check = word;
  return value != NULL;
}

const char *read_plan(struct plan *plan, const char *words, size_t bytes) {
  if (bytes == 0 || words[bytes - 1] != 0) return "its end";
  for (const char *word = words; word < words + bytes; word += length_of(word) + 1) {
    const char *name = after(word, "service=");
    if (name && plan->count < MAX_SERVICES) {
      plan->services[plan->count++].name = name;
    } else if (plan->count == 0 || !read_setting(plan, &plan->services[plan->count - 1], word)) {
      return word;
    }
  }
  return NULL;
}
