/* Does twenty jobs, each announced by a timer, and powers off. Some runs hang: docs/tutorials/FIND_A_BUG.md finds out why. */
#include <stdbool.h>
#include <stdint.h>

#include "clint.h"
#include "csr.h"
#include "print.h"
#include "trap.h"

enum { JOBS = 20, JOB_TICKS = 1000, MAX_WORK = 60000, SAMPLES = 2000 };

static volatile bool ready;
static volatile uint32_t idle_times[SAMPLES];

static void on_timer(const struct trap_frame *frame) {
  (void)frame;
  clint_set_deadline(UINT64_MAX);
  ready = true;
}

/* Keeps statistics about how often there was nothing to do. */
static void note_idle(void) {
  for (int i = SAMPLES - 1; i > 0; i--) {
    idle_times[i] = idle_times[i - 1];
  }
  idle_times[0] = idle_times[0] + 1;
}

static void wait_for_job(void) {
  while (!ready) {
    note_idle();
    wait_for_interrupt();
  }
  ready = false;
}

static void work(uint64_t amount) {
  for (volatile uint64_t left = amount; left > 0; left = left - 1) {
  }
}

int main(void) {
  trap_on_timer(on_timer);
  interrupts_on();
  for (int job = 1; job <= JOBS; job++) {
    uint64_t now = rdtime();
    clint_set_deadline(now + JOB_TICKS);
    work(now * 2654435761u % MAX_WORK);
    wait_for_job();
    print("job %d\n", job);
  }
  return 0;
}
