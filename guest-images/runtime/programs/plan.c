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
static bool read_dependency(struct settings *service, const char *value, bool required) {
  for (enum condition condition = 0; CONDITIONS[condition]; condition++) {
    const char *rest = after(value, CONDITIONS[condition]);
    if (!rest || *rest != ' ' || service->dependency_count == MAX_SERVICES) continue;
    service->dependencies[service->dependency_count++] = (struct dependency){rest + 1, condition, required};
    return true;
  }
  return false;
}

static bool read_setting(struct settings *service, const char *word) {
  const char *value;
  if ((value = after(word, "restart="))) return read_choice(RESTARTS, value, &service->restart);
  if ((value = after(word, "heal="))) return read_choice(HEALS, value, &service->heal);
  if ((value = after(word, "requires="))) return read_dependency(service, value, true);
  if ((value = after(word, "prefers="))) return read_dependency(service, value, false);

  if ((value = after(word, "service="))) service->name = value;
  else if ((value = after(word, "digest="))) service->digest = value;
  else if ((value = after(word, "starts_first="))) service->starts_first = equal(value, "true");
  else if ((value = after(word, "withdraws="))) service->withdraws = equal(value, "true");
  else if ((value = after(word, "has_clients="))) service->has_clients = equal(value, "true");
  else if ((value = after(word, "image="))) service->image = value;
  else if ((value = after(word, "remark="))) service->remark = value;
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
  *plan = (struct plan){0};
  for (const char *word = words, *value; word < words + bytes; word += length_of(word) + 1) {
    if (after(word, "service=")) {
      if (plan->count == MAX_SERVICES) return word;
      plan->services[plan->count++].words = word;
    }
    if (plan->count > 0) {
      struct settings *service = &plan->services[plan->count - 1];
      service->bytes += length_of(word) + 1;
      if (service->bytes > MAX_WORDS_BYTES || !read_setting(service, word)) return word;
    } else if ((value = after(word, "version="))) {
      plan->version = leading_number(value);
    } else if ((value = after(word, "on_trial="))) {
      plan->is_on_trial = equal(value, "true");
    } else if (!(plan->failure = after(word, "failure="))) {
      return word;
    }
  }
  return NULL;
}

void copy_settings(struct settings *to, char words[MAX_WORDS_BYTES], const struct settings *from) {
  copy(words, from->words, from->bytes);
  *to = (struct settings){.words = words, .bytes = from->bytes};
  for (const char *word = words; word < words + to->bytes; word += length_of(word) + 1) read_setting(to, word);
}
