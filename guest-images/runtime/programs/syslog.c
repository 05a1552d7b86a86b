#include "syslog.h"

#include "output.h"

enum { SYS_umask = BY_ARCHITECTURE(166, 95), SYS_shutdown = BY_ARCHITECTURE(210, 48) };
enum { AF_UNIX = 1, SOCK_DGRAM = 2, SHUT_RD = 0 };
// Linux queues 11 messages, each of less than 208 KiB, unless its settings are changed.
enum { PORTION_MESSAGES = 16, MESSAGE_BYTES = 256 << 10 };

int open_syslog(const char *service) {
  static struct {
    uint16_t family;
    char path[108];
  } address;
  address.family = AF_UNIX;
  FORMAT(address.path, "%s", in_bundle(service, "syslog/socket"));
  call(SYS_unlinkat, AT_FDCWD, (long)address.path, 0);
  int socket = call(SYS_socket, AF_UNIX, SOCK_DGRAM | O_NONBLOCK | O_CLOEXEC, 0);
  long mask = call(SYS_umask, 0111, 0, 0); // every user may log
  if (call(SYS_bind, socket, (long)&address, sizeof address) < 0) close_if_open(&socket);
  call(SYS_umask, mask, 0, 0);
  return socket;
}

// Skips a beginning of this form, in which 9 is a digit and ? any character.
static const char *skip(const char *text, const char *form) {
  const char *at = text;
  for (; *form; form++, at++) {
    if (*form == '9' ? *at < '0' || *at > '9' : *form == '?' ? !*at : *at != *form) return text;
  }
  return at;
}

// "<30>Jan  3 01:25:57 named[7]: text" becomes "named[7]: text".
static bool show_next(int socket, const char *label) {
  static char message[MESSAGE_BYTES + 1];
  long length = call(SYS_read, socket, (long)message, MESSAGE_BYTES);
  if (length < 0) return false;
  message[length] = 0;
  show_lines(label, skip(skip(skip(skip(message, "<9>"), "<99>"), "<999>"), "??? ?9 99:99:99 "));
  return true;
}

void show_syslog(int socket, const char *label) {
  for (int i = 0; i < PORTION_MESSAGES && show_next(socket, label);) i++;
}

void close_syslog(int *socket, const char *label) {
  if (!*socket) return;
  call(SYS_shutdown, *socket, SHUT_RD, 0); // a process may have outlived its container
  while (show_next(*socket, label)) continue;
  close_if_open(socket);
}
