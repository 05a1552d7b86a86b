// The history of a volume's releases, and which of them should run. These decisions make no system call, so the host tests them.
#pragma once

#include "text.h"

enum { USUAL_KEPT = 5, MOST_KEPT = 20, MAX_RELEASES = MOST_KEPT + 4, NO_RELEASE = -1, HISTORY_BYTES = 4000 };

struct release {
  long number;
  long minutes; // since 1970
  enum outcome { UNTRIED, WORKED, FAILED } outcome;
  char digest[40]; // equal for releases that run the same
};

struct history {
  long latest;  // the highest number so far
  long current; // the release that should run: the latest one, or the last one that has worked
  long kept;
  char wish[80]; // the last one that a boot has taken
  int count;
  struct release releases[MAX_RELEASES]; // the oldest first
};

#define EMPTY_HISTORY ((struct history){.latest = NO_RELEASE, .current = NO_RELEASE, .kept = USUAL_KEPT, .wish = "-"})

// Applies one operation, whose words end with NULL. Returns false if it is unknown, or lacks a word.
//   read                          Change nothing.
//   add MINUTES DIGEST [WISH]     Give the next number to a new release, which should run.
//   import N MINUTES DIGEST OUTCOME  The same for a version that a runtime of vmft 1.3 has numbered.
//   works N, fails N              Record the outcome of the latest release. They ignore an older one, whose update is over.
//   return [WISH]                 Return to the last release that has worked, if there is one. Every boot without a new one does that.
//   drop N                        Forget a release, unless it should run or is the last one that has worked.
//   keep COUNT                    Keep so many from now on.
bool apply(struct history *history, const char *const *words);

// Returns what a boot does with the wish among its kernel's arguments; ../wish describes those.
//   staged  add the release that waits on the volume for the staged wish
//   built   add the guest's own release, which has the built digest
//   held    return, and start no service
//   return  return
const char *choose(const struct history *history, const char *wish, const char *staged_wish, const char *built_digest);

// Writes the line "LATEST CURRENT ITS-OUTCOME LAST-THAT-WORKED KEPT WISH", with - for no release, and then a line
// "NUMBER MINUTES OUTCOME DIGEST" for each release. Returns the length.
size_t write_history(const struct history *history, char text[HISTORY_BYTES]);
// Returns false unless write_history has made the text.
bool read_history(struct history *history, const char *text);
