/*
 * Processes that strain the host's MMU. Machine mode is their kernel. It reads one letter from the console for each
 * job (see main), and needs 16 MiB. Many pages share a frame.
 */
#include "memory.h"
#include "print.h"
#include "run.h"
#include "space.h"
#include "uart.h"

enum { ENTRIES = 512, FRAMES = 512, REG_A5 = 15 };

/* Rounds of two instructions: a slice of the engine, and enough slices to earn a window. */
#define SLICE 32768UL
#define TRIAL (1100 * SLICE)

#define RAM 0x80000000UL
#define FIRST_TABLE (RAM + 2 * MEGAPAGE_BYTES)
#define FIRST_FRAME (RAM + 4 * MEGAPAGE_BYTES)
#define DATA (PTE_RW | PTE_U | PTE_AD)
#define ECALL 0x73

/*
 * Adds a4 to a word in each of a1 pages, from a0 on and a2 bytes apart; sums in a5. Computes a3 rounds for each.
 * It has a page of its own.
 */
__asm__(".pushsection .text.snippets,\"ax\"\n.balign 4096\n.popsection");
SNIPPET(toucher,
        ".option push\n.option norvc\n"
        "1: mv t1, a3\n"
        "2: addi t1, t1, -1\n bgtz t1, 2b\n"
        "ld t0, 64(a0)\n add t0, t0, a4\n add a5, a5, t0\n beqz a4, 3f\n sd t0, 64(a0)\n"
        "3: add a0, a0, a2\n addi a1, a1, -1\n bnez a1, 1b\n ecall\n"
        ".option pop\n.balign 4096");

static uintptr_t next_table = FIRST_TABLE;
static struct space *current;
static uint64_t faults;
static uint64_t random_state;

static uint64_t *new_table(void) {
  next_table += PAGE_BYTES;
  return memset((void *)(next_table - PAGE_BYTES), 0, PAGE_BYTES);
}

static uint64_t *entry(uint64_t address, int level) {
  uint64_t *table = current->root;
  for (int at = 2;; at--) {
    uint64_t *found = &table[address >> (12 + 9 * at) & (ENTRIES - 1)];
    if (at == level) {
      return found;
    }
    if (*found == 0) {
      *found = pte_to((uintptr_t)new_table(), 0);
    }
    table = (uint64_t *)(*found >> 10 << 12);
  }
}

static uint64_t page(uint64_t number) {
  return WINDOW + number * PAGE_BYTES;
}

static uintptr_t frame(uint64_t number) {
  return FIRST_FRAME + number % FRAMES * PAGE_BYTES;
}

static void enter(struct space *process, uint64_t asid) {
  current = process;
  if (process->root == 0) {
    *process = (struct space){new_table(), asid};
    *entry(USER_VIEW(RAM), 2) = pte_to(RAM, PTE_RX | PTE_U | PTE_AD);
  }
  CSR_WRITE(satp, space_satp(process));
}

/* Skips the accesses that fault. */
static uint64_t touch(uint64_t first, uint64_t pages, uint64_t stride, uint64_t rounds, uint64_t added) {
  struct run run = {.pc = USER_VIEW(toucher)};
  run.x[REG_A0] = page(first);
  run.x[REG_A1] = pages;
  run.x[REG_A2] = stride * PAGE_BYTES;
  run.x[REG_A3] = rounds;
  run.x[REG_A4] = added;
  for (run_in(&run, MODE_U, 0); run.trap.cause != CAUSE_ECALL_U; run_in(&run, MODE_U, 0)) {
    faults++;
    run.pc = run.trap.epc + 4;
  }
  return run.x[REG_A5];
}

/* Starts a process that has run for long enough to get a window. */
static void start(void) {
  static struct space process;
  process.root = 0;
  enter(&process, process.asid + 1);
  *entry(page(0), 0) = pte_to(frame(0), DATA);
  touch(0, 1, 1, TRIAL, 0);
}

/* As Linux does it: the process never runs again. */
static void end(void) {
  *entry(WINDOW, 2) = 0;
  fence_space(current->asid);
}

static void map(uint64_t pages, uint64_t stride) {
  for (uint64_t i = 0; i < pages; i++) {
    *entry(page(i * stride), 0) = pte_to(frame(i), DATA);
  }
  fence_space(current->asid);
}

/* Adds 1 to each page, and checks that the frames have got it. */
static void count_in(uint64_t pages, uint64_t stride, uint64_t rounds) {
  touch(0, pages, stride, rounds, 1);
  uint64_t found = 0;
  for (int i = 0; i < FRAMES; i++) {
    found += __atomic_exchange_n((uint64_t *)(frame(i) + 64), 0, __ATOMIC_RELAXED);
  }
  if (found != pages || faults != 0) {
    panic("expected %lu stores, found %lu and %lu faults", pages, found, faults);
  }
}

static void scatter(uint64_t pages) {
  start();
  map(pages, 2);
  count_in(pages, 2, SLICE);
}

static void end_processes(void) {
  for (int i = 1; i <= 8; i++) {
    scatter(6000);
    print("process %d\n", i);
    end();
  }
}

static void unmap_every_other_page(void) {
  enum { PAGES = 70000 };
  start();
  map(PAGES, 1);
  count_in(PAGES, 1, SLICE / 8);
  count_in(PAGES, 1, SLICE / 8);
  for (uint64_t i = 1; i < PAGES; i += 2) {
    *entry(page(i), 0) = 0;
    fence_page(page(i));
  }
  count_in(PAGES / 2, 2, SLICE / 8);
}

static void map_one_megapage_again_and_again(void) {
  enum { MEGAPAGES = 40000 };
  start();
  for (uint64_t i = 0; i < MEGAPAGES; i++) {
    *entry(page(i * ENTRIES), 1) = pte_to(frame(0), DATA);
  }
  fence_all();
  touch(0, MEGAPAGES, ENTRIES, SLICE, 0);
}

static void run_frame(uint64_t number, uint32_t instruction) {
  struct run run;
  *(volatile uint32_t *)frame(number) = instruction;
  *(volatile uint32_t *)(frame(number) + 4) = ECALL;
  __asm__ volatile("fence.i");
  run_code(&run, MODE_U, (void *)USER_VIEW(frame(number)), 0, 0);
}

/* Each kind of instruction costs the host far more than usual. */
static _Noreturn void loop(uint8_t kind) {
  start();
  print("looping\n");
  for (uint64_t i = 0;; i++) {
    if (kind == 'f') {
      *entry(page(i % 60 * ENTRIES), 0) = pte_to(frame(i / 60), DATA);
      fence_all();
      touch(i % 60 * ENTRIES, 1, 1, 1, 0);
    } else if (kind == 'c') {
      run_frame(0, 0x513 | i % 1024 << 20); /* li a0, N */
    } else {
      touch(1, 1, 1, 1, 0);
    }
  }
}

static uint64_t below(uint64_t end) {
  random_state = random_state * 6364136223846793005UL + 1442695040888963407UL;
  return (random_state >> 33) % end;
}

/* Maps, unmaps or protects a few pages. Some fences are missing, because a guest may leave them out. */
static void change(uint64_t first, uint64_t pages, uint64_t stride) {
  uint64_t kind = below(5);
  uint64_t target = below(2) ? first : below(FRAMES);
  for (uint64_t i = 0; i < pages * stride; i += stride) {
    uint64_t *leaf = entry(page(first + i), 0);
    *leaf = kind == 0 ? 0 : kind == 1 ? *leaf & ~PTE_W : pte_to(frame(target + i), DATA);
    if (below(16) != 0) {
      fence_page(page(first + i));
    }
  }
}

/* For an engine with short slices. It has more processes than a hart remembers. */
static void act_at_random(uint64_t seed) {
  enum { PROCESSES = 20, PAGES = 160, STEPS = 600 };
  static struct space processes[PROCESSES];
  uint64_t sum = 0;
  random_state = seed;
  for (int step = 0; step < STEPS; step++) {
    uint64_t number = below(below(4) ? 3 : PROCESSES);
    enter(&processes[number], number + 1);
    change(below(PAGES), 1 + below(60), 1 + below(3));
    sum = sum * 31 + touch(below(PAGES), 1 + below(40), 1 + below(2), 60, below(3));
    if (below(8) == 0) {
      uint64_t code = below(PAGES);
      run_frame(code, ECALL);
      sum += touch(below(PAGES), 40, 1, 60, 1);
      /* An access that has met code avoids the window until its own code is written again. */
      *(volatile uint32_t *)frame(code) = 0;
      *(volatile uint32_t *)toucher = *(const uint32_t *)toucher;
    }
    if (below(40) == 0) {
      end();
      current->root = 0;
    }
  }
  print("sum %016lx, faults %lu\n", sum, faults);
}

static uint8_t letter(void) {
  uint8_t typed;
  while (!uart_get(&typed)) {
  }
  return typed;
}

int main(void) {
  run_start();
  for (;;) {
    uint8_t job = letter();
    switch (job) {
      case 's': scatter(64); break;
      case 'e': end_processes(); break;
      case 'u': unmap_every_other_page(); break;
      case 'm': map_one_megapage_again_and_again(); break;
      case 'r': act_at_random(letter()); break;
      case 'f': /* fences */
      case 'c': /* code that changes */
      case 'p': /* page faults */ loop(job);
      default: return 0;
    }
    print("done\n");
  }
}
