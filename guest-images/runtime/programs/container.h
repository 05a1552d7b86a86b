// Carries out the decisions about one container, with crun. The script 'prepare' has made its bundle.
#pragma once

#include "job.h"
#include "output.h"
#include "pressure.h"
#include "syslog.h"

struct container {
  const struct settings *settings;
  const char *id;    // see struct post
  const char *label; // see output
  struct job deletion, launch, first_process, check, probe, post_start, pre_stop;
  struct output output;
  int syslog; // 0 when it is closed
  struct pressure pressure;
  bool has_run, is_ending;
  int status;
};

void launch_container(struct container *container);
// Makes the structure fit for another container.
void forget_container(struct container *container);
// Runs its health check. The file 'check-output' of its bundle may get the output.
void check_container(struct container *container, bool keeps_output);
// Kills the check, and sends a signal to its crun.
void abort_check(const struct container *container, int signal);
// Fills in the next thing that has happened to it. Returns false if there is none.
bool next_event(struct container *container, struct event *event);
