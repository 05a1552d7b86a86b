// Writes to the machine's console.
#pragma once

#include <stddef.h>

void open_console(void);
void write_console(const char *bytes, size_t length);
