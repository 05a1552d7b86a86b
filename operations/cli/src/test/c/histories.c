// Applies operations to the history of releases, for ReleaseModelTest.
//
// Each line of the input is an operation, or "load" with a history whose lines end with |. It prints the history in that form.
// For the line "choose WISH STAGED-WISH BUILT-DIGEST", it prints the choice of a boot.

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "releases.h"

static void swap(char *text, char from, char to) {
  for (; *text; text++) *text = *text == from ? to : *text;
}

int main(void) {
  static char line[2 * HISTORY_BYTES], text[HISTORY_BYTES];
  struct history history = EMPTY_HISTORY;
  while (fgets(line, sizeof line, stdin)) {
    line[strlen(line) - 1] = 0;
    if (after(line, "load ")) {
      swap(line, '|', '\n');
      assert(read_history(&history, after(line, "load ")));
    } else {
      const char *words[8] = {strtok(line, " ")};
      for (int i = 1; i < 7; i++) words[i] = strtok(NULL, " ");
      if (equal(words[0], "choose")) {
        puts(choose(&history, words[1], words[2], words[3]));
        fflush(stdout);
        continue;
      }
      assert(apply(&history, words));
    }
    write_history(&history, text);
    swap(text, '\n', '|');
    puts(text);
    fflush(stdout);
  }
}
