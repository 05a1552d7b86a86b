// The supervisor's children.
#pragma once

#include "system.h"

#define COMMAND(...) ((const char *const[]){__VA_ARGS__, NULL})

// Starts as zeros.
struct job {
  long process; // 0 unless it runs
  bool has_ended;
  int status;
};

extern const char *const *environment;

// Like fork; returns true in the child. A job that cannot start counts as one that has failed.
bool fork_job(struct job *job);
// Runs a command on the console.
void start_job(struct job *job, const char *const *command);
void signal_job(const struct job *job, int signal);
// Makes a job of an orphan, which may have ended already.
void adopt(struct job *job, long process);

void reap_jobs(void);
// Returns true once for each end.
bool take_end(struct job *job);
bool has_untaken_ends(void);

// For a child. A stream that is 0 becomes /dev/null.
void redirect(int input, int output);
void become(const char *const *command) __attribute__((noreturn));
