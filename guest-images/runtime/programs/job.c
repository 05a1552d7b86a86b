#include "job.h"

#include "plan.h"

enum { MAX_JOBS = 8 * MAX_CONTAINERS, MAX_ORPHANS = 1024, CANNOT_RUN = 126 };

const char *const *environment;

// All that have ever started.
static struct job *jobs[MAX_JOBS];
static int job_count;

// The last ones that have ended. A container can end before crun has told its number.
static struct orphan {
  int process, status;
} orphans[MAX_ORPHANS];
static unsigned long orphan_count;

static void end(struct job *job, int status) {
  *job = (struct job){.has_ended = true, .status = status};
}

static void track(struct job *job, long process) {
  *job = (struct job){.process = process};
  if (process <= 0) end(job, CANNOT_RUN);
  for (int i = 0; i < job_count; i++) {
    if (jobs[i] == job) return;
  }
  jobs[job_count++] = job;
}

bool fork_job(struct job *job) {
  long process = call(SYS_clone, SIGCHLD, 0, 0);
  if (process != 0) track(job, process);
  return process == 0;
}

void start_job(struct job *job, const char *const *command) {
  if (fork_job(job)) become(command);
}

void signal_job(const struct job *job, int signal) {
  if (job->process) call(SYS_kill, job->process, signal, 0);
}

void adopt(struct job *job, long process) {
  track(job, process);
  if (!job->process || call(SYS_kill, process, 0, 0) == 0) return;
  end(job, CANNOT_RUN);
  for (unsigned long i = orphan_count < MAX_ORPHANS ? 0 : orphan_count - MAX_ORPHANS; i < orphan_count; i++) {
    if (orphans[i % MAX_ORPHANS].process == process) job->status = orphans[i % MAX_ORPHANS].status;
  }
}

void reap_jobs(void) {
  int status;
  for (long process; (process = reap_child(&status));) {
    int i = 0;
    while (i < job_count && jobs[i]->process != process) i++;
    if (i < job_count) end(jobs[i], status);
    else orphans[orphan_count++ % MAX_ORPHANS] = (struct orphan){process, status};
  }
}

bool take_end(struct job *job) {
  bool has_ended = job->has_ended;
  job->has_ended = false;
  return has_ended;
}

bool has_untaken_ends(void) {
  for (int i = 0; i < job_count; i++) {
    if (jobs[i]->has_ended) return true;
  }
  return false;
}

void redirect(int input, int output) {
  int nothing = open_path("/dev/null", O_RDWR);
  call(SYS_dup3, input ? input : nothing, 0, 0);
  call(SYS_dup3, output ? output : nothing, 1, 0);
  call(SYS_dup3, 1, 2, 0);
}

void become(const char *const *command) {
  block_signals(0);
  call(SYS_execve, (long)command[0], (long)command, (long)environment);
  exit_with(CANNOT_RUN);
}
