// What decide.c and update.c share.
#pragma once

#include "decide.h"

// One container during one step.
struct turn {
  struct machine *machine;
  int index;
  struct service *service;
  struct post *post;
  const struct settings *settings;
  long now;
  struct actions *actions;
};

static inline struct turn turn_of(struct machine *machine, int index, long now, struct actions *actions) {
  struct post *post = &machine->posts[index];
  return (struct turn){machine, index, &machine->services[index], post, &post->settings, now, actions};
}

static inline struct action *act(const struct turn *turn, enum action_kind kind, int number) {
  struct action *action = &turn->actions->list[turn->actions->count++];
  action->kind = kind;
  action->service = turn->index;
  action->number = number;
  return action;
}

// Says something about the service, whose name comes first.
#define TELL(turn, ...) FORMAT(act(turn, SAY, 0)->text, __VA_ARGS__)

// Whether a service may start as far as one dependency goes. IN_VAIN means that the other service has ended.
enum wait { IS_MET, IS_AWAITED, IN_VAIN } wait_for(const struct machine *machine, const struct dependency *dependency);

// In update.c
void on_wish(struct machine *machine);
void on_step_ended(struct machine *machine);
// Makes at most one decision, and returns whether it has.
bool advance_update(struct machine *machine, long now, struct actions *actions);
