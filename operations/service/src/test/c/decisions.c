// Runs the supervisor's decisions on the host, for SupervisorTest.
//
// Usage: decisions PLAN [once] <EVENTS
// An event is a line SECONDS KIND [SERVICE [ARGUMENT]]. It is printed again, and so are the actions, after an arrow. Between two
// events, the decisions are woken only at their own deadlines. SERVICE is the id of a container; the event "wish" has the file of
// a plan in its place.

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "describe.h"
#include "thrashing.h"

static const char *const EVENTS[] = {"time", "stop", "prepared", "launched", "ended", "checked", "pre-stop-ended", "volume-failed", "restart", "wish", "step-ended", "probed", NULL};
static const char *const ACTIONS[] = {"say", "prepare", "launch", "post-start", "check", "probe", "signal-check", "pre-stop", "signal", "power-off", "accept", "fail", "remove", "works", "tidy"};

static struct machine machine;

static void handle(struct event event) {
  static struct actions actions;
  step(&machine, &event, &actions);
  for (struct action *action = actions.list; action < actions.list + actions.count; action++) {
    printf("%g -> %s", event.now / 1e3, ACTIONS[action->kind]);
    if (action->kind != PREPARE && action->kind != POWER_OFF && action->kind < WORKS) printf(" %s", machine.posts[action->service].id);
    if (action->kind == SAY) printf(" %s", action->text);
    if (action->number) printf(" %d", action->number);
    puts("");
  }
  assert(next_deadline(&machine) > event.now); // otherwise the supervisor would spin
}

static void report(long now) {
  char lines[DESCRIPTION_BYTES];
  describe(&machine, lines);
  for (char *line = strtok(lines, "\n"); line; line = strtok(NULL, "\n")) {
    if (strncmp(line, "#image", 6) && !equal(line, "#version 0")) printf("%g -> %s\n", now / 1e3, line);
  }
  if (next_deadline(&machine) == NEVER) printf("%g -> sleeps\n", now / 1e3);
}

static void stall(long now, long percent_available, long major_faults) {
  static struct thrashing thrashing;
  if (is_exhausted(&thrashing, &(struct stall){now, 100, percent_available, major_faults})) printf("%g -> exhausted\n", now / 1e3);
}

static struct event event_of(long now, const char *kind, const char *service, const char *argument) {
  struct event event = {.now = now, .status = atoi(argument), .problem = *argument ? argument : NULL};
  while (EVENTS[event.kind] && !equal(EVENTS[event.kind], kind)) event.kind++;
  while (*service && event.service < MAX_CONTAINERS && (machine.services[event.service].phase == FREE || !equal(machine.posts[event.service].id, service))) event.service++;
  event.shortage = strstr(argument, "limit") ? OF_LIMIT : strstr(argument, "machine") ? OF_MACHINE : NO_SHORTAGE;
  assert(EVENTS[event.kind] && event.service < MAX_CONTAINERS);
  return event;
}

static void wish(long now, const char *file) {
  static char words[1 << 16];
  const char *wrong = read_plan(&machine.plan, words, fread(words, 1, sizeof words, fopen(file, "r")));
  if (wrong) {
    printf("cannot read %s\n", wrong);
    exit(1);
  }
  handle((struct event){.kind = WISH, .now = now});
}

int main(int argc, char **argv) {
  static char line[256];
  machine.once = argc > 2;
  wish(0, argv[1]);
  while (fgets(line, sizeof line, stdin)) {
    char kind[256] = "", service[256] = "", argument[256] = "";
    double seconds = 0;
    sscanf(line, "%lf %s %s %[^\n]", &seconds, kind, service, argument);
    long now = seconds * 1000;
    while (next_deadline(&machine) <= now) handle((struct event){.kind = TIME, .now = next_deadline(&machine)});
    fputs(line, stdout);
    if (equal(kind, "report")) report(now);
    else if (equal(kind, "wish")) wish(now, service);
    else if (equal(kind, "stall")) stall(now, atol(service), atol(argument));
    else handle(event_of(now, kind, service, argument));
  }
}
