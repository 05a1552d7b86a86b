/* Hart 0 sends letters to the others. Some runs read a letter too early: two neighbouring stores have the wrong order. */
#include <stdint.h>

#include "print.h"

enum { LETTERS = 100, MAX_WORK = 500 };

uint64_t harts = 0; /* set once the others may start */

static volatile uint64_t number;
static volatile uint64_t letter;

static void work(uint64_t amount) {
  for (volatile uint64_t left = amount; left > 0; left = left - 1) {
  }
}

static void send(uint64_t next) {
  uint64_t text = next * next;
  number = next;
  letter = text;
}

void run_hart(uint64_t hart);

void run_hart(uint64_t hart) {
  while (1) {
    uint64_t seen = number;
    uint64_t text = letter;
    if (text < seen * seen) {
      panic("hart %lu: letter %lu has the text of an older one", hart, seen);
    }
    work(MAX_WORK);
  }
}

int main(void) {
  __atomic_store_n(&harts, 1, __ATOMIC_SEQ_CST);
  for (uint64_t next = 1; next <= LETTERS; next++) {
    work(next * 2654435761u % MAX_WORK);
    send(next);
  }
  return 0;
}
