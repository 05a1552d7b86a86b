// The first process of a guest with services. It turns what happens into events for decide.c, and carries out the actions.
// SIGUSR2 stops the services and powers off. SIGUSR1 restarts the services that have a file in /run/restart.
// SIGHUP begins an update to /services/.plan.
//
// Usage: supervisor [once]

#include "conntrack.h"
#include "console.h"
#include "container.h"
#include "report.h"

#define HERE "/usr/lib/vmft/"

// Hosts distrust a report after ten seconds, and a backup that takes over has no report yet.
enum { REPORT_MILLIS = 1000 };
enum { CONSOLE = 0, SEEK_END = 2 };

static struct machine machine;
static struct container containers[MAX_CONTAINERS];
static struct pressure pressure;
static struct job preparation, update_step, mail, shell;
static int signals;
static bool has_card, has_keyboard = true, is_ready;
static long now, report_at;

__attribute__((noreturn)) static void power_off(int status) {
  char number[12];
  FORMAT(number, "%d", status);
  become(COMMAND(HERE "power-off", number));
}

static void prepare_containers(void) {
  const char *command[MAX_CONTAINERS + 2] = {HERE "prepare"};
  int count = 1;
  for (int i = 0; i < MAX_CONTAINERS; i++) {
    if (machine.services[i].phase == UNPREPARED) command[count++] = machine.posts[i].id;
  }
  start_job(&preparation, command);
}

// A single service needs no label.
static void label(int index) {
  containers[index].label = containers[index].output.label = machine.plan.count > 1 ? machine.posts[index].settings.name : NULL;
}

static void carry_out(const struct action *action) {
  struct container *container = &containers[action->service];
  const struct post *post = &machine.posts[action->service];
  char release[12];
  FORMAT(release, "%d", (int)machine.plan.version);
  switch (action->kind) {
    case SAY: say_about(post->settings.name, action->text); break;
    case PREPARE: prepare_containers(); break;
    case LAUNCH:
      container->settings = &post->settings;
      container->id = post->id;
      label(action->service);
      launch_container(container);
      break;
    case POST_START: start_job(&container->post_start, COMMAND(HERE "request", "hooks", post->id, "after_start")); break;
    case CHECK: check_container(container, post->trial != NO_TRIAL); break;
    case PROBE: start_job(&container->probe, COMMAND(HERE "update", "probe", post->id, post->settings.check ? "checked" : "")); break;
    case SIGNAL_CHECK: abort_check(container, action->number); break;
    case PRE_STOP:
      if (post->role == RETIRES) start_job(&container->pre_stop, COMMAND(HERE "update", "drain", post->id));
      else start_job(&container->pre_stop, COMMAND(HERE "request", "hooks", post->id, "before_stop"));
      break;
    case SIGNAL: signal_job(&container->first_process, action->number); break;
    case ACCEPT: start_job(&update_step, COMMAND(HERE "update", "accept", post->id)); break;
    case FAIL:
      save_last_output(&container->output, "/run/failed-output");
      start_job(&update_step, COMMAND(HERE "update", "fail", post->id, release, action->number ? action->text : ""));
      break;
    case REMOVE:
      forget_container(container);
      start_job(&update_step, COMMAND(HERE "update", "remove", post->id));
      break;
    case WORKS: start_job(&update_step, COMMAND(HERE "update", "works", release)); break;
    case TIDY: start_job(&update_step, COMMAND(HERE "update", "tidy", action->number ? "" : release)); break;
    case POWER_OFF: power_off(action->number);
  }
}

static void handle(struct event event) {
  static struct actions actions;
  event.now = now;
  step(&machine, &event, &actions);
  for (int i = 0; i < actions.count; i++) carry_out(&actions.list[i]);
  if (update_report(&machine)) report_at = now;
}

// --- Sources of events ---

// Returns NULL if the container is prepared.
static const char *problem_of(const char *service) {
  if (*read_text(in_bundle(service, "prepared"))) return NULL;
  const char *line = read_text(in_bundle(service, "problem"));
  return *line ? line : "the preparation of its container has failed";
}

static void on_prepared(void) {
  read_warnings();
  if (!is_ready) {
    char line[40];
    FORMAT(line, "ready after %d.%d%d s", (int)(now / 1000), (int)(now / 100 % 10), (int)(now / 10 % 10));
    say(line);
    is_ready = true;
  }
  bool was_asked[MAX_CONTAINERS]; // an update may add a container after each event
  for (int i = 0; i < MAX_CONTAINERS; i++) was_asked[i] = machine.services[i].phase == UNPREPARED;
  for (int i = 0; i < MAX_CONTAINERS; i++) {
    if (was_asked[i]) handle((struct event){.kind = PREPARED, .service = i, .problem = problem_of(machine.posts[i].id)});
  }
}

static const char *restart_order(int service) {
  static char path[100];
  FORMAT(path, "/run/restart/%s", machine.plan.services[service].name);
  return path;
}

// The file is deleted last, because the request then ends, and the host looks at the report.
static void on_restart(void) {
  bool is_ordered[MAX_SERVICES];
  for (int i = 0; i < machine.plan.count; i++) {
    int index = find_serving(&machine, machine.plan.services[i].name);
    is_ordered[i] = *read_text(restart_order(i));
    if (is_ordered[i] && index >= 0) handle((struct event){.kind = RESTART, .service = index});
  }
  handle((struct event){.kind = TIME});
  send_report();
  for (int i = 0; i < machine.plan.count; i++) {
    if (is_ordered[i]) call(SYS_unlinkat, AT_FDCWD, (long)restart_order(i), 0);
  }
}

// The containers have copies of their words, so the last plan can go.
static void load_plan(void) {
  static long words, bytes;
  if (words > 0) call(SYS_munmap, words, bytes, 0);
  int file = open_path("/services/.plan", O_RDONLY);
  bytes = call(SYS_lseek, file, 0, SEEK_END);
  words = system_call(SYS_mmap, 0, bytes, PROT_READ, MAP_PRIVATE, file, 0);
  const char *wrong = words < 0 ? "its beginning" : read_plan(&machine.plan, (const char *)words, bytes);
  close_if_open(&file);
  if (wrong) {
    char line[TEXT_BYTES];
    FORMAT(line, "cannot read /services/.plan at %s; build the guest again", wrong);
    say(line);
    power_off(1);
  }
  for (int i = 0; i < MAX_CONTAINERS; i++) {
    if (containers[i].has_run) label(i);
  }
  handle((struct event){.kind = WISH});
}

static void on_signal(void) {
  static struct {
    uint32_t number, rest[31];
  } signal;
  while (call(SYS_read, signals, (long)&signal, sizeof signal) > 0) {
    if (signal.number == SIGUSR2) handle((struct event){.kind = STOP});
    if (signal.number == SIGUSR1) on_restart();
    if (signal.number == SIGHUP) load_plan();
  }
  reap_jobs();
}

// A line on the console opens a shell.
static void on_keyboard(short found) {
  char line[256];
  has_keyboard = !(found & (POLLERR | POLLHUP));
  if (!has_keyboard || call(SYS_read, CONSOLE, (long)line, sizeof line) <= 0 || !fork_job(&shell)) return;
  call(SYS_setsid, 0, 0, 0);
  become(COMMAND(HERE "shell"));
}

static void look_around_and_report(void) {
  if (has_card && !mail.process) start_job(&mail, COMMAND(HERE "mail"));
  if (!machine.volume_failed && has_volume_failed()) handle((struct event){.kind = VOLUME_FAILED});
  grow_connection_table();
  send_report();
  report_at = now + REPORT_MILLIS;
}

static void do_what_is_due(void) {
  take_end(&mail);
  take_end(&shell);
  if (take_end(&preparation)) on_prepared();
  if (take_end(&update_step)) {
    read_warnings();
    handle((struct event){.kind = STEP_ENDED});
  }
  for (int i = 0; i < MAX_CONTAINERS; i++) {
    for (struct event event = {.service = i}; machine.services[i].phase != FREE && next_event(&containers[i], &event);) handle(event);
  }
  if (now >= next_deadline(&machine)) handle((struct event){.kind = TIME});
  if (now >= report_at) look_around_and_report();
}

static struct awaited if_open(int file, short events) {
  return (struct awaited){file > 0 ? file : -1, events, 0};
}

static void serve_stalls(struct pressure *watched, short found) {
  if (found & POLLERR) close_if_open(&watched->stalls); // its cgroup is gone
  else if (found) on_stall(watched, now);
}

static void await_and_serve_files(void) {
  enum { SIGNALS, KEYBOARD, STALLS, OF_SERVICES };
  int count = MAX_CONTAINERS;
  while (count > 0 && machine.services[count - 1].phase == FREE) count--;
  struct awaited files[OF_SERVICES + 3 * MAX_CONTAINERS], *outputs = files + OF_SERVICES;
  struct awaited *syslogs = outputs + count, *stalls = syslogs + count;
  long deadline = has_untaken_ends() ? now : earlier(report_at, next_deadline(&machine));
  files[SIGNALS] = if_open(signals, POLLIN);
  files[KEYBOARD] = (struct awaited){has_keyboard && !shell.process ? CONSOLE : -1, POLLIN, 0};
  files[STALLS] = if_open(pressure.stalls, POLLPRI);
  for (int i = 0; i < count; i++) {
    const struct output *output = &containers[i].output;
    bool rests = now < output->rests_until;
    if (rests) deadline = earlier(deadline, output->rests_until);
    outputs[i] = if_open(rests ? 0 : output->pipe, POLLIN);
    syslogs[i] = if_open(containers[i].syslog, POLLIN);
    stalls[i] = if_open(containers[i].pressure.stalls, POLLPRI);
  }

  await_files(files, OF_SERVICES + 3 * count, deadline);
  now = now_millis();

  for (int i = 0; i < count; i++) {
    if (syslogs[i].found) show_syslog(containers[i].syslog, containers[i].label);
    if (outputs[i].found) show_output(&containers[i].output, now);
    serve_stalls(&containers[i].pressure, stalls[i].found);
  }
  serve_stalls(&pressure, files[STALLS].found);
  if (files[KEYBOARD].found) on_keyboard(files[KEYBOARD].found);
  if (files[SIGNALS].found) on_signal();
}

int main(int argc, char **argv) {
  uint64_t awaited = SIGNAL_BIT(SIGCHLD) | SIGNAL_BIT(SIGHUP) | SIGNAL_BIT(SIGUSR1) | SIGNAL_BIT(SIGUSR2);
  environment = (const char *const *)argv + argc + 1;
  machine.once = argc > 1 && equal(argv[1], "once");
  open_console();
  block_signals(awaited);
  signals = checked("signalfd", system_call(SYS_signalfd4, -1, (long)&awaited, sizeof awaited, O_NONBLOCK | O_CLOEXEC, 0, 0));
  has_card = open_reports();
  watch_pressure(&pressure, NULL);
  now = now_millis();
  for (load_plan();;) {
    do_what_is_due();
    await_and_serve_files();
  }
}
