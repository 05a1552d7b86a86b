/*
 * Drives the device of docs/reference/LIBRARY.md, which turns a text in RAM into upper case and then raises its interrupt.
 * It runs only on a machine to which a Java program has added that device.
 */
#include "board.h"
#include "csr.h"
#include "print.h"
#include "trap.h"

#define DEVICE 0x04000000UL
#define BYTES DEVICE        /* read: how many it has converted */
#define ADDRESS DEVICE      /* write: where the text is */
#define LENGTH (DEVICE + 4) /* write: starts the work, or with 0 lowers the interrupt */

/* Context 0 of the PLIC. lib/plic.c handles only the first 32 interrupts. */
enum { IRQ = 64 };
#define PRIORITY (PLIC_BASE + 4UL * IRQ)
#define ENABLE (PLIC_BASE + 0x2000 + IRQ / 32 * 4)
#define CLAIM (PLIC_BASE + 0x200004)

static volatile unsigned interrupts;

static void on_external(const struct trap_frame *frame) {
  (void)frame;
  uint32_t irq = mmio_read32(CLAIM);
  mmio_write32(LENGTH, 0);
  interrupts += irq == IRQ;
  mmio_write32(CLAIM, irq);
}

static void convert(char *text, uint32_t length) {
  unsigned before = interrupts;
  mmio_write32(ADDRESS, (uint32_t)(uintptr_t)text);
  interrupts_off();
  mmio_write32(LENGTH, length);
  while (interrupts == before) {
    wait_for_interrupt();
    interrupts_on();
    interrupts_off();
  }
  print("device: %s, interrupts %u, bytes %u\n", text, interrupts, mmio_read32(BYTES));
}

int main(void) {
  static char first[] = "hello", second[] = "world";
  mmio_write32(PRIORITY, 1);
  mmio_write32(ENABLE, 1u << IRQ % 32);
  trap_on_external(on_external);
  convert(first, sizeof first - 1);
  convert(second, sizeof second - 1);
  return 0;
}
