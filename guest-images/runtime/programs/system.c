#include "system.h"

enum { CLOCK_MONOTONIC = 1, SIG_SETMASK = 2, WNOHANG = 1 };

long now_millis(void) {
  long time[2] = {0, 0};
  call(SYS_clock_gettime, CLOCK_MONOTONIC, (long)time, 0);
  return time[0] * 1000 + time[1] / 1000000;
}

void await_files(struct awaited *files, int count, long deadline) {
  long millis = deadline - earlier(deadline, now_millis());
  long time[2] = {millis / 1000, millis % 1000 * 1000000};
  for (int i = 0; i < count; i++) files[i].found = 0;
  call(SYS_ppoll, (long)files, count, deadline == NEVER ? 0 : (long)time);
}

void block_signals(uint64_t set) {
  system_call(SYS_rt_sigprocmask, SIG_SETMASK, (long)&set, 0, sizeof set, 0, 0);
}

long reap_child(int *status) {
  int raw = 0;
  long process = call(SYS_wait4, -1, (long)&raw, WNOHANG);
  *status = raw & 0x7f ? 128 + (raw & 0x7f) : raw >> 8;
  return process > 0 ? process : 0;
}

int open_path(const char *path, int flags) {
  return call(SYS_openat, AT_FDCWD, (long)path, flags | O_CLOEXEC);
}

void close_if_open(int *file) {
  if (*file > 0) call(SYS_close, *file, 0, 0);
  *file = 0;
}

char *read_text(const char *path) {
  static char text[16 << 10];
  int file = open_path(path, O_RDONLY);
  size_t length = 0;
  for (long more; (more = call(SYS_read, file, (long)text + length, sizeof text - 1 - length)) > 0;) length += more;
  close_if_open(&file);
  text[length] = 0;
  return text;
}

long read_number(int file) {
  char text[24] = "";
  call(SYS_pread64, file, (long)text, sizeof text - 1);
  return leading_number(text);
}

bool write_text(const char *path, const char *text) {
  int file = open_path(path, O_WRONLY);
  long written = call(SYS_write, file, (long)text, length_of(text));
  close_if_open(&file);
  return written > 0;
}

const char *in_bundle(const char *service, const char *file) {
  static char path[256];
  FORMAT(path, "/run/services/%s/%s", service, file);
  return path;
}

const char *in_cgroup(const char *service, const char *file) {
  static char path[256];
  FORMAT(path, "/sys/fs/cgroup/service-%s/%s", service, file);
  return path;
}
