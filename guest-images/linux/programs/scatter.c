// Strains the host's MMU. Processes run one after the other. Each computes for long enough to get a window, writes to
// every other page of 47 MiB, checks those pages, and exits.
//
// Usage: scatter [PROCESSES]; eight by default. Exits with status 2 if a page is wrong or a call fails.

#include "io.h"

enum { PAGES = 6000, STRIDE = 2 * 4096, NO_HUGE_PAGES = 15 };

// A slice of the engine has 65,536 instructions.
static void compute(uint64_t slices) {
  for (uint64_t i = slices * 32768; i > 0; i--) __asm__ volatile("");
}

static void touch_pages(uint64_t process) {
  long range = checked("mmap", system_call(SYS_mmap, 0, PAGES * STRIDE, PROT_READ | PROT_WRITE,
                                           MAP_PRIVATE | MAP_ANONYMOUS, -1, 0));
  system_call(SYS_madvise, range, PAGES * STRIDE, NO_HUGE_PAGES, 0, 0, 0); // fails if the kernel has none
  compute(1200);
  for (uint64_t i = 0; i < PAGES; i++) {
    *(volatile uint64_t *)(range + i * STRIDE) = process + i;
    compute(1);
  }
  for (uint64_t i = 0; i < PAGES; i++)
    if (*(volatile uint64_t *)(range + i * STRIDE) != process + i) refuse("the stored number", "another one");
}

int main(int argc, char **argv) {
  uint64_t processes = argc > 1 ? number_of(argv[1]) : 8;
  for (uint64_t process = 1; process <= processes; process++) {
    if (checked("clone", system_call(SYS_clone, SIGCHLD, 0, 0, 0, 0, 0)) == 0) {
      touch_pages(process);
      return 0;
    }
    int status = -1;
    checked("wait4", system_call(SYS_wait4, -1, (long)&status, 0, 0, 0, 0));
    if (status != 0) refuse("a process that succeeds", "one that has failed");
    print("scatter: process ");
    print_number(process);
    print(" has ended");
    print_line();
  }
  return 0;
}
