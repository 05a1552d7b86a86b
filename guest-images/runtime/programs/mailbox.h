// Frames between the guest and the mailbox of its live replica; see docs/internals/WIRE.md.
#pragma once

#include "system.h"

extern const uint8_t MAILBOX[6];

struct __attribute__((packed)) header {
  uint8_t to[6], from[6];
  uint16_t type;
  uint64_t id; // 0 for a report
  uint16_t length;
  uint8_t more;
};

// Returns a socket on the network card, or an error.
int open_card(bool receives);
void send_mail(int card, uint64_t id, const char *bytes, size_t length);
