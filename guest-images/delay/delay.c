/*
 * Two harts read the clock and pause, as a kernel's delay loop does. They read it so often that the live machine's queue
 * of answers fills, and hash the order in which they run.
 */
#include <stdint.h>

#include "csr.h"
#include "print.h"

enum { ROUNDS = 20000, READS = 8 };

uint64_t harts; /* set once the other may start */

static volatile uint64_t order;
static uint64_t done;

static void pause(void) {
  __asm__ volatile(".word 0x0100000f");
}

void run_hart(uint64_t hart);

void run_hart(uint64_t hart) {
  for (int round = 0; round < ROUNDS; round++) {
    for (int i = 0; i < READS; i++) {
      (void)rdtime();
    }
    pause();
    order = order * 33 + hart;
  }
  __atomic_add_fetch(&done, 1, __ATOMIC_SEQ_CST);
}

int main(void) {
  __atomic_store_n(&harts, 2, __ATOMIC_SEQ_CST);
  run_hart(0);
  while (__atomic_load_n(&done, __ATOMIC_SEQ_CST) < harts) {
    pause();
  }
  print("order %016lx\n", order);
  return 0;
}
