// Preloaded by "vmft soak blackout --without-sync": the thread that writes a store's log believes that it has synced.
#define _GNU_SOURCE
#include <string.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

int fdatasync(int file) {
  char thread[16] = "";
  prctl(PR_GET_NAME, thread);
  return strncmp(thread, "store-log", strlen("store-log")) == 0 ? 0 : (int)syscall(SYS_fdatasync, file);
}

// Syncs the whole file system, so that a checkpoint takes the log with it. A host would notice one that lies beyond its log's end, before any client could.
int fsync(int file) {
  return syncfs(file);
}
