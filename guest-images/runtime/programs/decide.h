// The supervisor's decisions. They make no system call, so SupervisorTest runs them on the host. Times are in milliseconds.
#pragma once

#include "health.h"

enum { TEXT_BYTES = 400 };

enum shortage { NO_SHORTAGE, OF_MACHINE, OF_LIMIT };

struct event {
  enum {
    TIME,           // nothing else has happened
    STOP,           // the host wants the machine off
    PREPARED,       // answers PREPARE, once for each service that was UNPREPARED
    LAUNCHED,       // answers LAUNCH, unless the container cannot start
    ENDED,          // the container has ended or cannot start, and its output has been shown
    CHECKED,        // answers CHECK
    PRE_STOP_ENDED, // answers PRE_STOP
    VOLUME_FAILED,
    RESTART,        // an operator wants a new container. TIME follows the last of these events
  } kind;
  long now;
  int service;
  int status;             // ENDED, CHECKED
  enum shortage shortage; // ENDED: the memory for whose lack Linux has killed a process meanwhile
  const char *problem;    // PREPARED; NULL if there is none
};

struct action {
  enum action_kind { SAY, PREPARE, LAUNCH, POST_START, CHECK, SIGNAL_CHECK, PRE_STOP, SIGNAL, POWER_OFF } kind;
  int service;
  int number; // a signal, or the status of the machine
  char text[TEXT_BYTES];
};

// A step has up to two actions for its event, three for each service, and one for the machine.
struct actions {
  int count;
  struct action list[2 + 3 * MAX_SERVICES + 1];
};

struct service {
  enum { UNPREPARED, WAITING, LAUNCHING, RUNNING, PAUSING, OVER } phase;
  enum { NOT_STOPPING, IN_PRE_STOP, SIGNALLED, KILLED } stop;
  enum { STAYS, BY_ORDER, TO_HEAL } leaves; // why its container stops while the machine stays on
  bool has_been_healthy;                    // since the boot
  int dependencies_met, restarts, pause_seconds, status;
  long began;
  long due; // the end of a pause, or of a step of stopping
  char ending[TEXT_BYTES]; // of the last attempt, for people; empty before the first one
  struct health health;
};

// Starts as zeros, except for the first two members.
struct machine {
  struct plan plan;
  bool once; // whether it powers off when its services have ended
  bool preparing, stopping, off, volume_failed;
  long prepare_at;
  struct service services[MAX_SERVICES];
};

void step(struct machine *machine, const struct event *event, struct actions *actions);
// When the next event TIME is needed, or NEVER.
long next_deadline(const struct machine *machine);
