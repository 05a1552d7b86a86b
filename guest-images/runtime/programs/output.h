// Passes the output of containers to the console. Nothing is dropped, and the services take turns.
#pragma once

#include "system.h"

struct output {
  int pipe;          // 0 when it is closed
  const char *label; // begins each line; NULL passes the bytes on as they come
  long left;         // bytes to show; unlimited until the container has ended
  long rests_until;  // lines gather in the pipe meanwhile, so that a service does not wake the supervisor for each
  size_t held;
  char line[16 << 10];
  size_t total;
  char last[2 << 10]; // a ring with the last bytes
};

// Returns the container's end of a new pipe, or an error.
int open_output(struct output *output, const char *label);
// Shows one portion. It closes the pipe after the last one.
void show_output(struct output *output, long now);
// Makes the output end with what the pipe has. A process that has outlived its container could keep the pipe open.
void end_output(struct output *output);
// Writes the last bytes to a new file.
void save_last_output(const struct output *output, const char *path);
// Shows a text as whole lines of a container.
void show_lines(const char *label, const char *text);

// Writes a line of the supervisor.
void say(const char *text);
void say_about(const char *service, const char *text);
