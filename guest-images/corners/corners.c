/* Measures what translators of machine code find hard. The Makefile sets SCALE, the amount of work. */
#include <stdint.h>

#include "mixer.h"
#include "print.h"

/* Interval arithmetic: each step sets the rounding mode, or names one, and looks at the exception flags. */
static uint64_t flags(uint64_t repeats) {
  uint64_t hash = 0;
  double x = 0.4;
  for (uint64_t i = 0; i < repeats; i++) {
    uint64_t raised;
    int64_t floor;
    __asm__ volatile("fsrm %0" ::"r"(i % 4));
    __asm__ volatile("fmul.d %0, %1, %2" : "=f"(x) : "f"(3.99 * x), "f"(1 - x));
    __asm__ volatile("fcvt.l.d %0, %1, rdn" : "=r"(floor) : "f"(x * 1000));
    __asm__ volatile("fsflags %0, zero" : "=r"(raised));
    hash = hash_mix(hash, raised + (uint64_t)floor);
  }
  return hash;
}

/* Counts in a variable in the page of the loop. */
static uint64_t own_page(uint64_t repeats) {
  uint64_t count, address;
  __asm__ volatile(
      "   lla %1, 1f\n"
      "   j 2f\n"
      "   .balign 64\n"
      "1: .dword 0\n"
      "2: ld %0, 0(%1)\n"
      "   addi %0, %0, 1\n"
      "   sd %0, 0(%1)\n"
      "   bne %0, %2, 2b\n"
      : "=&r"(count), "=&r"(address)
      : "r"(repeats)
      : "memory");
  return count;
}

int main(void) {
  print("corners: scale %d\n", SCALE);
  print("corners: flags %016lx\n", flags(SCALE * 100000));
  print("corners: own-page %lu\n", own_page(SCALE * 100000));
  /* The benchmark reads its clocks meanwhile. */
  print("corners: checksum %016lx\n", flags(SCALE * 20000));
  return 0;
}
