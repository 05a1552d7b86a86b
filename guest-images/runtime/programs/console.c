// Linux's driver takes an interrupt for every 16 bytes, which costs over a thousand instructions and a log entry for each byte.
// The board's transmitter is always ready (docs/internals/MACHINE.md), so this file stores the bytes there itself.

#include "console.h"

#include "system.h"

enum { STDOUT = 1 };

#ifdef __x86_64__

enum { SYS_ioperm = 173, UART_PORT = 0x3f8 };

void open_console(void) {}

// The right ends after each text, because containers would inherit it.
static bool take_transmitter(bool takes) { return call(SYS_ioperm, UART_PORT, 1, takes) == 0; }

static void transmit(char byte) { __asm__ volatile("outb %0, %1" : : "a"(byte), "d"((uint16_t)UART_PORT)); }

#else

enum { UART_ADDRESS = 0x10000000, PAGE_BYTES = 4096 };

// NULL if --append has replaced the kernel argument iomem=relaxed.
static volatile char *transmitter;

void open_console(void) {
  int memory = open_path("/dev/mem", O_RDWR);
  long page = system_call(SYS_mmap, 0, PAGE_BYTES, PROT_READ | PROT_WRITE, MAP_SHARED, memory, UART_ADDRESS);
  if (page > 0) transmitter = (volatile char *)page;
  close_if_open(&memory);
}

static bool take_transmitter(bool takes) { return takes && transmitter; }

static void transmit(char byte) { *transmitter = byte; }

#endif

void write_console(const char *bytes, size_t length) {
  if (!take_transmitter(true)) {
    call(SYS_write, STDOUT, (long)bytes, length);
    return;
  }
  for (size_t i = 0; i < length; i++) {
    if (bytes[i] == '\n') transmit('\r'); // as a terminal's driver does
    transmit(bytes[i]);
  }
  take_transmitter(false);
}
