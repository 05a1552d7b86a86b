// What the programs share that run in an initrd before its own /init.
#pragma once

#include "io.h"

enum { SYS_fork = 57, SYS_execve = 59, SYS_mkdir = 83, SYS_setsid = 112, SYS_mount = 165, SYS_umount2 = 166 };
enum { MNT_DETACH = 2 };

// The folder may be new. An initrd creates its own only if they are missing, or ignores the error.
static inline void mount_at(const char *folder, const char *type) {
  system_call(SYS_mkdir, (long)folder, 0755, 0, 0, 0, 0);
  system_call(SYS_mount, (long)type, (long)folder, (long)type, 0, 0, 0);
}

// Open files stay usable.
static inline void unmount(const char *folder) {
  system_call(SYS_umount2, (long)folder, MNT_DETACH, 0, 0, 0, 0);
}

// Hands the arguments and the environment of this process on. Returns only after a failure.
static inline long become(char *program, int argc, char **argv) {
  argv[0] = program;
  return system_call(SYS_execve, (long)program, (long)argv, (long)(argv + argc + 1), 0, 0, 0);
}
