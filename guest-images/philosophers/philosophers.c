/* Each hart needs two forks to eat, and takes the left one first. In some runs all wait for the right one. */
#include <stdint.h>

#include "print.h"

enum { MEALS = 100, MAX_HARTS = 8, MAX_WORK = 500 };

uint64_t harts = 0; /* set once the others may start */

static uint32_t forks[MAX_HARTS];
static uint64_t full; /* philosophers who have had all their meals */

static inline __attribute__((always_inline)) void take(uint32_t *fork) {
  while (__atomic_exchange_n(fork, 1, __ATOMIC_ACQUIRE)) {
  }
}

static inline void put(uint32_t *fork) {
  __atomic_store_n(fork, 0, __ATOMIC_RELEASE);
}

static void work(uint64_t amount) {
  for (volatile uint64_t left = amount; left > 0; left = left - 1) {
  }
}

void run_hart(uint64_t hart);

void run_hart(uint64_t hart) {
  uint32_t *left = &forks[hart];
  uint32_t *right = &forks[(hart + 1) % harts];
  for (uint64_t meal = 1; meal <= MEALS; meal++) {
    work((meal + hart) * 2654435761u % MAX_WORK); /* think */
    take(left);
    take(right);
    work(10); /* eat */
    put(right);
    put(left);
  }
  __atomic_add_fetch(&full, 1, __ATOMIC_SEQ_CST);
}

int main(void) {
  __atomic_store_n(&harts, 2, __ATOMIC_SEQ_CST);
  run_hart(0);
  while (__atomic_load_n(&full, __ATOMIC_SEQ_CST) < harts) {
  }
  print("%d meals each\n", MEALS);
  return 0;
}
