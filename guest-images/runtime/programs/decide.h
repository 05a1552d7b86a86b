// The supervisor's decisions. They make no system call, so SupervisorTest runs them on the host. Times are in milliseconds.
#pragma once

#include "health.h"

enum { TEXT_BYTES = 400 };

enum shortage { NO_SHORTAGE, OF_MACHINE, OF_LIMIT };

struct event {
  enum {
    TIME,           // nothing else has happened
    STOP,           // the host wants the machine off
    PREPARED,       // answers PREPARE, once for each container that was UNPREPARED, by rising index
    LAUNCHED,       // answers LAUNCH, unless the container cannot start
    ENDED,          // the container has ended or cannot start, and its output has been shown
    CHECKED,        // answers CHECK
    PRE_STOP_ENDED, // answers PRE_STOP
    VOLUME_FAILED,
    RESTART,        // an operator wants a new container. TIME follows the last of these events
    WISH,           // the plan has been replaced: at the boot, and by each update
    STEP_ENDED,     // answers ACCEPT, FAIL, REMOVE, WORKS and TIDY
    PROBED,         // answers PROBE
  } kind;
  long now;
  int service;
  int status;             // ENDED, CHECKED, PROBED
  enum shortage shortage; // ENDED: the memory for whose lack Linux has killed a process meanwhile
  const char *problem;    // PREPARED; NULL if there is none
};

struct action {
  enum action_kind {
    SAY,
    PREPARE,
    LAUNCH,
    POST_START,
    CHECK,
    PROBE, // wait until a new container listens
    SIGNAL_CHECK,
    PRE_STOP,
    SIGNAL,
    POWER_OFF,
    // The steps of an update; ../update says what each does.
    ACCEPT,
    FAIL,
    REMOVE,
    WORKS,
    TIDY,
  } kind;
  int service;
  int number; // a signal, or the status of the machine. FAIL: whether to withdraw the release. TIDY: whether it has failed
  char text[TEXT_BYTES];
};

// A step has up to two actions for its event, five for each container, two for an update, and one for the machine.
struct actions {
  int count;
  struct action list[2 + 5 * MAX_CONTAINERS + 3];
};

// One container of a service.
struct service {
  enum { FREE, UNPREPARED, WAITING, LAUNCHING, RUNNING, PAUSING, OVER } phase;
  enum { NOT_STOPPING, IN_PRE_STOP, SIGNALLED, KILLED } stop;
  enum { STAYS, BY_ORDER, TO_HEAL, FOR_GOOD } leaves; // why its container stops while the machine stays on
  bool has_been_healthy;                              // since the boot
  int dependencies_met, restarts, pause_seconds, status;
  long began;
  long due; // the end of a pause, or of a step of stopping
  char ending[TEXT_BYTES]; // of the last attempt, for people; empty before the first one
  struct health health;
};

// What a container is to its service. It outlasts restarts.
struct post {
  struct settings settings;
  char id[72]; // its name for crun and the scripts: that of the service, or that with a +
  enum { SERVES, CANDIDATE, RETIRES } role;
  enum { NO_TRIAL, UNPROBED, PROBING, PASSED, UNANSWERED } trial; // until an update has accepted it
  bool has_failed;                                                // in that trial
};

// Starts as zeros, except for the first two members. A container has the same index in all three arrays.
struct machine {
  struct plan plan; // what should run
  bool once;        // whether it powers off when its services have ended
  bool preparing, stopping, off, volume_failed;
  long prepare_at;
  struct update {
    enum { IDLE, RUNS, HALTS, DRAINS } state;
    bool is_busy;                // with a step
    bool is_recorded;            // that the release works
    int removed;                 // the index of the container that this step removes, plus 1
    bool rejected[MAX_SERVICES]; // by the index in the plan
    char failure[TEXT_BYTES];
  } update;
  struct service services[MAX_CONTAINERS];
  struct post posts[MAX_CONTAINERS];
  char words[MAX_CONTAINERS][MAX_WORDS_BYTES];
};

// The index of the container that serves for a service, or -1.
int find_serving(const struct machine *machine, const char *name);
void step(struct machine *machine, const struct event *event, struct actions *actions);
// When the next event TIME is needed, or NEVER.
long next_deadline(const struct machine *machine);
