// Linux's driver takes an interrupt for every 16 bytes, which costs over a thousand instructions and a log entry for each byte.
// The board's transmitter is always ready (docs/MACHINE.md), so this file stores the bytes there itself.

#include "console.h"

#include "system.h"

enum { UART_ADDRESS = 0x10000000, PAGE_BYTES = 4096, STDOUT = 1 };

// NULL if --append has replaced the kernel argument iomem=relaxed.
static volatile char *transmitter;

void open_console(void) {
  int memory = open_path("/dev/mem", O_RDWR);
  long page = system_call(SYS_mmap, 0, PAGE_BYTES, PROT_READ | PROT_WRITE, MAP_SHARED, memory, UART_ADDRESS);
  if (page > 0) transmitter = (volatile char *)page;
  close_if_open(&memory);
}

void write_console(const char *bytes, size_t length) {
  if (!transmitter) {
    call(SYS_write, STDOUT, (long)bytes, length);
    return;
  }
  for (size_t i = 0; i < length; i++) {
    if (bytes[i] == '\n') *transmitter = '\r'; // as a terminal's driver does
    *transmitter = bytes[i];
  }
}
