/* Checks atomic operations, reservations and misaligned accesses. */
#include <stddef.h>

#include "check.h"
#include "clint.h"
#include "memory.h"
#include "run.h"

/* --- Every AMO in both widths, with every ordering, on boundary values --- */

typedef uint64_t (*amo)(uint64_t *cell, uint64_t operand);
typedef uint64_t (*reference)(uint64_t old, uint64_t operand);

#define AMO(name, instruction)                                                             \
  static uint64_t name(uint64_t *cell, uint64_t operand) {                                 \
    uint64_t old;                                                                          \
    __asm__ volatile(instruction " %0, %2, (%1)" : "=&r"(old) : "r"(cell), "r"(operand) : "memory"); \
    return old;                                                                            \
  }

#define AMO_ORDERS(name, instruction)     \
  AMO(name, instruction)                  \
  AMO(name##_aq, instruction ".aq")       \
  AMO(name##_rl, instruction ".rl")       \
  AMO(name##_aqrl, instruction ".aqrl")

#define AMO_WIDTHS(name, instruction)       \
  AMO_ORDERS(name##_w, instruction ".w")    \
  AMO_ORDERS(name##_d, instruction ".d")

AMO_WIDTHS(swap, "amoswap")
AMO_WIDTHS(add, "amoadd")
AMO_WIDTHS(xor, "amoxor")
AMO_WIDTHS(and, "amoand")
AMO_WIDTHS(or, "amoor")
AMO_WIDTHS(min, "amomin")
AMO_WIDTHS(max, "amomax")
AMO_WIDTHS(minu, "amominu")
AMO_WIDTHS(maxu, "amomaxu")

static uint64_t ref_swap(uint64_t old, uint64_t operand) { (void)old; return operand; }
static uint64_t ref_add(uint64_t old, uint64_t operand) { return old + operand; }
static uint64_t ref_xor(uint64_t old, uint64_t operand) { return old ^ operand; }
static uint64_t ref_and(uint64_t old, uint64_t operand) { return old & operand; }
static uint64_t ref_or(uint64_t old, uint64_t operand) { return old | operand; }
static uint64_t ref_min(uint64_t old, uint64_t operand) { return (int64_t)old < (int64_t)operand ? old : operand; }
static uint64_t ref_max(uint64_t old, uint64_t operand) { return (int64_t)old > (int64_t)operand ? old : operand; }
static uint64_t ref_minu(uint64_t old, uint64_t operand) { return old < operand ? old : operand; }
static uint64_t ref_maxu(uint64_t old, uint64_t operand) { return old > operand ? old : operand; }
#define ROW(name) {#name, ref_##name, {name##_w, name##_w_aq, name##_w_rl, name##_w_aqrl}, {name##_d, name##_d_aq, name##_d_rl, name##_d_aqrl}}

static const struct {
  const char *name;
  reference expected;
  amo words[4], doubles[4];
} operations[] = {ROW(swap), ROW(add), ROW(xor), ROW(and), ROW(or), ROW(min), ROW(max), ROW(minu), ROW(maxu)};

static const uint64_t values[] = {0, 1, -1UL, 0x7fffffff, 0x80000000, 0x7fffffffffffffff, 0x8000000000000000, 0x123456789abcdef0};
enum { VALUES = sizeof values / sizeof values[0] };

static uint64_t extended(uint64_t word) {
  return (uint64_t)(int64_t)(int32_t)word;
}

static void check_double(const char *name, amo operation, reference expected, uint64_t old, uint64_t operand) {
  uint64_t cells[3] = {0x1111, old, 0x2222};
  check_case("amo%s.d 0x%lx 0x%lx", name, old, operand);
  check_equal("result", old, operation(&cells[1], operand));
  check_equal("memory", expected(old, operand), cells[1]);
  check_equal("neighbours", 0x1111 + 0x2222, cells[0] + cells[2]);
}

/* The upper half of the operand is ignored, and the adjacent word is unchanged. */
static void check_word(const char *name, amo operation, reference expected, uint64_t old, uint64_t operand) {
  uint64_t cell = 0xabcdef0100000000UL | (old & 0xffffffff);
  check_case("amo%s.w 0x%lx 0x%lx", name, old, operand);
  check_equal("result", extended(old), operation(&cell, operand));
  uint64_t result = expected(extended(old), extended(operand)) & 0xffffffff;
  check_equal("memory", 0xabcdef0100000000UL | result, cell);
}

static void operations_check(void) {
  check_group("atomic operations");
  for (unsigned i = 0; i < sizeof operations / sizeof operations[0]; i++) {
    for (int pair = 0; pair < VALUES * VALUES; pair++) {
      uint64_t old = values[pair / VALUES], operand = values[pair % VALUES];
      int order = pair % 4;
      check_double(operations[i].name, operations[i].doubles[order], operations[i].expected, old, operand);
      check_word(operations[i].name, operations[i].words[order], operations[i].expected, old, operand);
    }
  }
}

/* --- LR and SC: what makes an SC fail. No SC may succeed if a trap or interrupt came after its LR --- */

static uint64_t cells[16] __attribute__((aligned(64)));
static struct run run;

/* a0, a1: addresses of cells; a2: result of SC, 0 for success; a3, a4: loaded values. */
SNIPPET(pair_w, "lr.w a3, (a0)\n li t0, 5\n sc.w a2, t0, (a0)\n ecall\n");

SNIPPET(pair_d, "lr.d.aq a3, (a0)\n addi t0, a3, 5\n sc.d.rl a2, t0, (a0)\n ecall\n");
SNIPPET(without_lr, "li t0, 5\n sc.d a2, t0, (a0)\n sc.d a2, t0, (a0)\n ecall\n");
SNIPPET(twice, "lr.d a3, (a0)\n li t0, 5\n sc.d a2, t0, (a0)\n li t0, 6\n sc.d a4, t0, (a0)\n ecall\n");
SNIPPET(elsewhere, "lr.d a3, (a0)\n li t0, 5\n sc.d a2, t0, (a1)\n ecall\n");
SNIPPET(after_failure, "lr.d a3, (a0)\n li t0, 5\n sc.d a2, t0, (a1)\n sc.d a4, t0, (a0)\n ecall\n");
SNIPPET(changed, "lr.d a3, (a0)\n li t0, 9\n sd t0, 0(a0)\n li t0, 5\n sc.d a2, t0, (a0)\n ecall\n");
SNIPPET(later_lr, "lr.d a3, (a1)\n lr.d a3, (a0)\n li t0, 5\n sc.d a2, t0, (a0)\n ecall\n");

static void start(const char *what, enum mode mode, const char *code) {
  check_case("%s in %s", what, mode_name(mode));
  cells[0] = 100;
  cells[8] = 200;
  run_code(&run, mode, code, (uintptr_t)&cells[0], (uintptr_t)&cells[8]);
}

static void plain(enum mode mode) {
  start("lr.w sc.w", mode, pair_w);
  check_equal("sc", 0, run.x[REG_A2]);
  check_equal("memory", 5, cells[0]);
  start("lr.d sc.d", mode, pair_d);
  check_equal("sc", 0, run.x[REG_A2]);
  check_equal("loaded", 100, run.x[REG_A3]);
  check_equal("memory", 105, cells[0]);
}

static void failures(enum mode mode) {
  start("sc without lr", mode, without_lr);
  check_equal("sc", 1, run.x[REG_A2]);
  check_equal("memory", 100, cells[0]);
  start("second sc", mode, twice);
  check_equal("first", 0, run.x[REG_A2]);
  check_equal("second", 1, run.x[REG_A4]);
  check_equal("memory", 5, cells[0]);
  start("sc elsewhere", mode, elsewhere);
  check_equal("sc", 1, run.x[REG_A2]);
  check_equal("memory", 200, cells[8]);
  start("a failed sc ends the reservation", mode, after_failure);
  check_equal("second", 1, run.x[REG_A4]);
  check_equal("memory", 100, cells[0]);
  start("the value has changed", mode, changed);
  check_equal("sc", 1, run.x[REG_A2]);
  check_equal("memory", 9, cells[0]);
  start("the later lr counts", mode, later_lr);
  check_equal("sc", 0, run.x[REG_A2]);
}

SNIPPET_LABEL(middle);
SNIPPET(trapping, "lr.d a3, (a0)\n ecall\n middle: li t0, 5\n sc.d a2, t0, (a0)\n ecall\n");
SNIPPET(faulting, "lr.d a3, (a0)\n .4byte 0xffffffff\n li t0, 5\n sc.d a2, t0, (a0)\n ecall\n");
SNIPPET(spinning, "lr.d a3, (a0)\n 1: bnez a4, 1b\n li t0, 5\n sc.d a2, t0, (a0)\n ecall\n");

/* A trap may keep the reservation, so trap handlers drop it with an SC to another address. */
static void give_up_reservation(void) {
  static uint64_t nowhere;
  uint64_t failed;
  __asm__ volatile("sc.d %0, zero, (%1)" : "=r"(failed) : "r"(&nowhere) : "memory");
}

static void resume(uint64_t epc, enum mode mode) {
  give_up_reservation();
  run.pc = epc;
  run.x[REG_A4] = 0;
  run_in(&run, mode, 0);
}

static void across_traps(enum mode mode) {
  start("an ecall between", mode, trapping);
  resume((uintptr_t)middle, mode);
  check_equal("sc", 1, run.x[REG_A2]);
  check_equal("memory", 100, cells[0]);
  start("an exception between", mode, faulting);
  resume(run.trap.epc + 4, mode);
  check_equal("sc", 1, run.x[REG_A2]);
  check_equal("memory", 100, cells[0]);
}

/* Runs until an interrupt comes after the LR. If it came earlier, retries with a longer delay. */
static void run_until_interrupted(enum mode mode) {
  uint64_t wait = 200;
  CSR_WRITE(mie, 1UL << INTERRUPT_MTI);
  do {
    cells[0] = 100;
    run.pc = (uintptr_t)spinning;
    run.x[REG_A0] = (uintptr_t)&cells[0];
    run.x[REG_A4] = 1;
    clint_set_deadline(rdtime() + wait);
    run_in(&run, mode, 0);
    clint_set_deadline(-1UL);
    wait *= 2;
  } while (run.trap.epc == (uintptr_t)spinning);
  CSR_WRITE(mie, 0);
}

/* The memory is unchanged when the SC executes, so only the reservation can make it fail. */
static void across_interrupts(enum mode mode) {
  for (int i = 0; i < 20; i++) {
    check_case("interrupt between, in %s", mode_name(mode));
    run_until_interrupted(mode);
    check_equal("cause", CAUSE_INTERRUPT | INTERRUPT_MTI, run.trap.cause);
    resume(run.trap.epc, mode);
    check_equal("sc", 1, run.x[REG_A2]);
    check_equal("memory", 100, cells[0]);
  }
}

/* Increments with LR and SC under frequent timer interrupts. None may be lost or applied twice. */
SNIPPET_LABEL(incrementing_end);

SNIPPET(incrementing, "1: lr.d t0, (a0)\n addi t0, t0, 1\n sc.d t1, t0, (a0)\n bnez t1, 1b\n addi a1, a1, -1\n bnez a1, 1b\n incrementing_end: ecall\n");

static void increments(enum mode mode) {
  enum { COUNT = 20000, GAP = 300 };
  check_case("increments in %s", mode_name(mode));
  cells[0] = 0;
  run.pc = (uintptr_t)incrementing;
  run.x[REG_A0] = (uintptr_t)&cells[0];
  run.x[REG_A1] = COUNT;
  CSR_WRITE(mie, 1UL << INTERRUPT_MTI);
  uint64_t gap = GAP;
  do {
    uint64_t left = run.x[REG_A1];
    clint_set_deadline(rdtime() + gap);
    run_in(&run, mode, 0);
    give_up_reservation();
    run.pc = run.trap.epc;
    /* On a slow host the deadline passes before the loop begins, again and again. */
    gap = run.x[REG_A1] == left ? 2 * gap : GAP;
  } while (run.trap.cause >> 63);
  clint_set_deadline(-1UL);
  CSR_WRITE(mie, 0);
  check_equal("end", (uintptr_t)incrementing_end, run.trap.epc);
  check_equal("count", COUNT, cells[0]);
}

static void reservations_check(void) {
  static const enum mode modes[] = {MODE_M, MODE_S, MODE_U};
  check_group("LR and SC");
  for (int i = 0; i < 3; i++) {
    plain(modes[i]);
    failures(modes[i]);
  }
  check_group("LR and SC across traps");
  for (int i = 0; i < 3; i++) {
    across_traps(modes[i]);
  }
  check_group("LR and SC across interrupts");
  across_interrupts(MODE_S);
  across_interrupts(MODE_U);
  increments(MODE_S);
  increments(MODE_U);
  run_reset();
}

/* --- Misaligned loads and stores of every width, which this hart supports, and misaligned atomics, which it rejects --- */

static uint8_t bytes[2 * 4096] __attribute__((aligned(4096)));
static struct run run;
SNIPPET(load_h, "lh a2, 0(a0)\n ecall\n");
SNIPPET(load_hu, "lhu a2, 0(a0)\n ecall\n");
SNIPPET(load_w, "lw a2, 0(a0)\n ecall\n");
SNIPPET(load_wu, "lwu a2, 0(a0)\n ecall\n");
SNIPPET(load_d, "ld a2, 0(a0)\n ecall\n");
SNIPPET(load_fw, "flw ft0, 0(a0)\n fmv.x.w a2, ft0\n ecall\n");
SNIPPET(load_fd, "fld ft0, 0(a0)\n fmv.x.d a2, ft0\n ecall\n");
SNIPPET(store_h, "sh a1, 0(a0)\n ecall\n");
SNIPPET(store_w, "sw a1, 0(a0)\n ecall\n");
SNIPPET(store_d, "sd a1, 0(a0)\n ecall\n");
SNIPPET(store_fd, "fmv.d.x ft0, a1\n fsd ft0, 0(a0)\n ecall\n");

struct width {
  const char *name, *code;
  int size;
  bool is_signed;
};

static const struct width loads[] = {
  {"lh", load_h, 2, true}, {"lhu", load_hu, 2, false}, {"lw", load_w, 4, true},    {"lwu", load_wu, 4, false},
  {"ld", load_d, 8, true}, {"flw", load_fw, 4, true},  {"fld", load_fd, 8, false},
};

static const struct width stores[] = {{"sh", store_h, 2, false}, {"sw", store_w, 4, false}, {"sd", store_d, 8, false}, {"fsd", store_fd, 8, false}};

static uint64_t expected_load(const uint8_t *at, const struct width *width) {
  uint64_t value = 0;
  for (int i = width->size; i-- > 0;) {
    value = value << 8 | at[i];
  }
  int unused = 64 - 8 * width->size;
  return width->is_signed ? (uint64_t)((int64_t)(value << unused) >> unused) : value;
}

static void run_at(const struct width *width, enum mode mode, const uint8_t *at, uint64_t value) {
  check_case("%s in %s at 0x%lx", width->name, mode_name(mode), (uint64_t)((uintptr_t)at & 4095));
  run_code(&run, mode, width->code, (uintptr_t)at, value);
  check_true("no trap but the ecall", run.trap.cause >= CAUSE_ECALL_U && run.trap.cause <= CAUSE_ECALL_M);
}

static void fill(void) {
  for (unsigned i = 0; i < sizeof bytes; i++) {
    bytes[i] = (uint8_t)(i * 37 + (i >> 8) + 128);
  }
}

static void try_loads(enum mode mode, const uint8_t *at) {
  for (unsigned i = 0; i < sizeof loads / sizeof loads[0]; i++) {
    run_at(&loads[i], mode, at, 0);
    check_equal("value", expected_load(at, &loads[i]), run.x[REG_A2]);
  }
}

static void try_stores(enum mode mode, uint8_t *at) {
  static uint8_t before[32];
  for (unsigned i = 0; i < sizeof stores / sizeof stores[0]; i++) {
    fill();
    memcpy(before, at - 8, sizeof before);
    uint64_t value = 0x1122334455667788;
    memcpy(before + 8, &value, (size_t)stores[i].size);
    run_at(&stores[i], mode, at, value);
    check_equal("memory", 0, (uint64_t)memcmp(before, at - 8, sizeof before));
  }
}

SNIPPET(amo_w, "amoor.w a2, a1, (a0)\n ecall\n");
SNIPPET(amo_d, "amomaxu.d a2, a1, (a0)\n ecall\n");
SNIPPET(reserve_w, "lr.w a2, (a0)\n ecall\n");
SNIPPET(reserve_d, "lr.d a2, (a0)\n ecall\n");
SNIPPET(conditional_w, "sc.w a2, a1, (a0)\n ecall\n");
SNIPPET(conditional_d, "sc.d a2, a1, (a0)\n ecall\n");
static const char amo_as_load[] = "a misaligned AMO raises the load's exception";
static const char sc_fails_first[] = "a misaligned SC without a reservation fails instead of trapping";

static void refuse(const char *name, const char *code, int size, uint64_t cause) {
  for (int offset = 1; offset < size; offset++) {
    uint8_t *at = bytes + 64 + offset;
    uint8_t before = *at;
    check_case("%s at offset %lu", name, (uint64_t)offset);
    run_code(&run, MODE_S, code, (uintptr_t)at, 1);
    bool conditional = code == conditional_w || code == conditional_d;
    bool failed = conditional && run.trap.cause == CAUSE_ECALL_S;
    check_known(conditional ? sc_fails_first : amo_as_load, "cause", cause,
                conditional ? CAUSE_ECALL_S : CAUSE_LOAD_MISALIGNED, run.trap.cause);
    check_equal(failed ? "sc" : "tval", failed ? 1 : (uintptr_t)at, failed ? run.x[REG_A2] : run.trap.value);
    check_equal("memory", before, *at);
  }
}

static void misaligned_check(void) {
  static const enum mode modes[] = {MODE_M, MODE_S, MODE_U};
  check_group("misaligned loads and stores");
  for (int m = 0; m < 3; m++) {
    for (int offset = 0; offset < 9; offset++) {
      fill();
      try_loads(modes[m], bytes + 64 + offset);
      try_loads(modes[m], bytes + 4096 - offset);
      try_stores(modes[m], bytes + 64 + offset);
      try_stores(modes[m], bytes + 4096 - offset);
    }
  }
  check_group("misaligned atomics");
  refuse("amoor.w", amo_w, 4, CAUSE_STORE_MISALIGNED);
  refuse("amomaxu.d", amo_d, 8, CAUSE_STORE_MISALIGNED);
  refuse("lr.w", reserve_w, 4, CAUSE_LOAD_MISALIGNED);
  refuse("lr.d", reserve_d, 8, CAUSE_LOAD_MISALIGNED);
  refuse("sc.w", conditional_w, 4, CAUSE_STORE_MISALIGNED);
  refuse("sc.d", conditional_d, 8, CAUSE_STORE_MISALIGNED);
  run_reset();
}

int main(void) {
  run_start();
  operations_check();
  reservations_check();
  misaligned_check();
  return check_done();
}
