// What the programs of the runtime need of Linux, beyond io.h. Errors are negative results, and end no program.
#pragma once

#include "deadline.h"
#include "io.h"
#include "text.h"

enum {
  SYS_dup3 = BY_ARCHITECTURE(24, 292),
  SYS_fcntl = BY_ARCHITECTURE(25, 72),
  SYS_ioctl = BY_ARCHITECTURE(29, 16),
  SYS_statfs = BY_ARCHITECTURE(43, 137),
  SYS_pipe2 = BY_ARCHITECTURE(59, 293),
  SYS_ppoll = BY_ARCHITECTURE(73, 271),
  SYS_signalfd4 = BY_ARCHITECTURE(74, 289),
  SYS_kill = BY_ARCHITECTURE(129, 62),
  SYS_rt_sigprocmask = BY_ARCHITECTURE(135, 14),
  SYS_setsid = BY_ARCHITECTURE(157, 112),
  SYS_socket = BY_ARCHITECTURE(198, 41),
  SYS_bind = BY_ARCHITECTURE(200, 49),
  SYS_execve = BY_ARCHITECTURE(221, 59),
  SYS_pidfd_open = 434,
};
enum { O_NOCTTY = 0400, O_NONBLOCK = 04000, O_CLOEXEC = 02000000, F_SETFL = 4, F_DUPFD_CLOEXEC = 1030, F_SETPIPE_SZ = 1031 };
enum { SIGHUP = 1, SIGKILL = 9, SIGUSR1 = 10, SIGUSR2 = 12, SIGPIPE = 13, EAGAIN = 11, POLLIN = 1, POLLPRI = 2, POLLERR = 8, POLLHUP = 16 };

#define SIGNAL_BIT(signal) (1ul << ((signal) - 1))

// As in ppoll, which skips a negative file.
struct awaited {
  int file;
  short events, found;
};

static inline long call(long number, long a, long b, long c) {
  return system_call(number, a, b, c, 0, 0, 0);
}

long now_millis(void);
void await_files(struct awaited *files, int count, long deadline);
void block_signals(uint64_t set);
// Returns a child that has ended, and its status as a shell shows it. Returns 0 if there is none.
long reap_child(int *status);

int open_path(const char *path, int flags);
// For descriptors that are 0 when they are closed.
void close_if_open(int *file);
// The beginning of a file, valid until the next call. It is empty after an error.
char *read_text(const char *path);
// The present value of one of the kernel's counters, or 0.
long read_number(int file);
bool write_text(const char *path, const char *text);

// Paths of a service's files, valid until the next call.
const char *in_bundle(const char *service, const char *file);
const char *in_cgroup(const char *service, const char *file);
