#include "mailbox.h"

enum { AF_PACKET = 17, SOCK_RAW = 3, SIOCGIFINDEX = 0x8933 };
enum { ETHER_TYPE = 0xb588 /* 0x88b5 in network order */, PART_BYTES = 1400 };

const uint8_t MAILBOX[6] = {0x02, 'v', 'm', 'f', 't', 0};

int open_card(bool receives) {
  static struct {
    char name[16];
    int index, rest[5];
  } interface = {.name = "eth0"};
  static struct {
    uint16_t family, type;
    int index, rest[3];
  } address = {.family = AF_PACKET};
  int card = call(SYS_socket, AF_PACKET, SOCK_RAW | O_CLOEXEC | (receives ? 0 : O_NONBLOCK), 0);
  long result = call(SYS_ioctl, card, SIOCGIFINDEX, (long)&interface);
  address.type = receives ? ETHER_TYPE : 0;
  address.index = interface.index;
  if (result == 0) result = call(SYS_bind, card, (long)&address, sizeof address);
  if (result < 0) close_if_open(&card);
  return result < 0 ? result : card;
}

void send_mail(int card, uint64_t id, const char *bytes, size_t length) {
  static struct __attribute__((packed)) {
    struct header header;
    char part[PART_BYTES];
  } frame;
  copy(frame.header.to, MAILBOX, sizeof MAILBOX);
  frame.header.type = ETHER_TYPE;
  frame.header.id = id;
  do {
    size_t part = length < PART_BYTES ? length : PART_BYTES;
    frame.header.length = part;
    frame.header.more = part < length;
    copy(frame.part, bytes, part);
    // The rest would have a gap. The client repeats a request without a complete answer.
    if (call(SYS_write, card, (long)&frame, sizeof frame.header + part) < 0) return;
    bytes += part;
    length -= part;
  } while (length > 0);
}
