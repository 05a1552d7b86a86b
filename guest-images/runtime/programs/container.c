#include "container.h"

#define CRUN "/usr/bin/crun", "--cgroup-manager=disabled"

// Only a service with limits has a cgroup.
static void enter_cgroup(const struct container *container) {
  write_text(in_cgroup(container->id, "cgroup.procs"), "0");
}

// crun ends once the container runs. Its first process then becomes a child of the supervisor.
static void run(struct container *container) {
  const struct settings *settings = container->settings;
  int output = open_output(&container->output, container->label);
  container->syslog = open_syslog(container->id);
  watch_pressure(&container->pressure, container->id);
  if (fork_job(&container->launch)) {
    char bundle[256];
    FORMAT(bundle, "%s", in_bundle(container->id, ""));
    enter_cgroup(container);
    redirect(settings->open_input ? open_path(in_bundle(container->id, "input"), O_RDWR) : 0, output);
    become(COMMAND(CRUN, "run", "--detach", "--bundle", bundle, "--pid-file", in_bundle(container->id, "pid"), container->id));
  }
  close_if_open(&output);
  container->has_run = true;
}

void launch_container(struct container *container) {
  if (container->has_run) start_job(&container->deletion, COMMAND(CRUN, "delete", "--force", container->id));
  else run(container);
}

void forget_container(struct container *container) {
  close_if_open(&container->pressure.stalls);
  close_if_open(&container->output.pipe);
  close_if_open(&container->syslog);
  for (size_t i = 0; i < sizeof *container; i++) ((volatile char *)container)[i] = 0;
}

void check_container(struct container *container, bool keeps_output) {
  const struct settings *settings = container->settings;
char pid_file[256];
  FORMAT(pid_file, "%s", in_bundle(container->id, "check-pid"));
  call(SYS_unlinkat, AT_FDCWD, (long)pid_file, 0);
  if (!fork_job(&container->check)) return;
  const char *start[] = {CRUN, "exec", "--pid-file", pid_file, "--cwd", settings->folder, container->id};
  size_t count = sizeof start / sizeof *start;
  const char *command[count + settings->check_words + 1], *word = settings->check;
  copy(command, start, sizeof start);
  for (int i = 0; i < settings->check_words; i++, word += length_of(word) + 1) command[count++] = after(word, "check=");
  command[count] = NULL;
  write_text("/proc/self/oom_score_adj", "0");
  enter_cgroup(container);
  const char *path = in_bundle(container->id, "check-output");
  long output = keeps_output ? system_call(SYS_openat, AT_FDCWD, (long)path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600, 0, 0) : 0;
  redirect(0, output < 0 ? 0 : output);
  become(command);
}

// A check leads a process group, which has its children. Until its number is known, crun passes SIGTERM on to it.
void abort_check(const struct container *container, int signal) {
  long group = leading_number(read_text(in_bundle(container->id, "check-pid")));
  if (container->check.process && group > 1) call(SYS_kill, -group, SIGKILL, 0);
  signal_job(&container->check, signal);
}

static void begin_ending(struct container *container, int status) {
  const char *name = container->id;
  container->is_ending = true;
  container->status = status;
  call(SYS_unlinkat, AT_FDCWD, (long)in_bundle(name, "pid"), 0);
  if (container->settings->shares_processes) write_text(in_cgroup(name, "cgroup.kill"), "1");
  signal_job(&container->check, SIGKILL);
  signal_job(&container->probe, SIGKILL);
  container->check = container->probe = (struct job){0};
  close_syslog(&container->syslog, container->label);
  end_output(&container->output);
}

bool next_event(struct container *container, struct event *event) {
  take_end(&container->post_start); // it reports its own failure
  if (take_end(&container->deletion)) run(container);
  if (take_end(&container->first_process)) begin_ending(container, container->first_process.status);
  if (container->launch.status != 0 && take_end(&container->launch)) begin_ending(container, container->launch.status);

  if (take_end(&container->launch)) {
    adopt(&container->first_process, leading_number(read_text(in_bundle(container->id, "pid"))));
    event->kind = LAUNCHED;
  } else if (take_end(&container->check)) {
    event->kind = CHECKED;
    event->status = container->check.status;
  } else if (take_end(&container->probe)) {
    event->kind = PROBED;
    event->status = container->probe.status;
  } else if (take_end(&container->pre_stop)) {
    event->kind = PRE_STOP_ENDED;
  } else if (container->is_ending && !container->output.pipe) {
    container->is_ending = false;
    event->kind = ENDED;
    event->status = container->status;
    event->shortage = shortage_since_start(&container->pressure);
  } else {
    return false;
  }
  return true;
}
