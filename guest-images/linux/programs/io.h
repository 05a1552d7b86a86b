// Linux system calls on riscv64, numbered as in include/uapi/asm-generic/unistd.h. A negative result is an error
// code.
#pragma once

#include <stddef.h>
#include <stdint.h>

enum {
  SYS_unlinkat = 35,
  SYS_ftruncate = 46,
  SYS_openat = 56,
  SYS_close = 57,
  SYS_lseek = 62,
  SYS_read = 63,
  SYS_write = 64,
  SYS_pread64 = 67,
  SYS_pwrite64 = 68,
  SYS_fsync = 82,
  SYS_exit_group = 94,
  SYS_rt_sigaction = 134,
  SYS_munmap = 215,
  SYS_clone = 220,
  SYS_mmap = 222,
  SYS_fadvise64 = 223,
  SYS_mprotect = 226,
  SYS_madvise = 233,
  SYS_riscv_flush_icache = 259,
  SYS_wait4 = 260,
  SYS_renameat2 = 276,
  SYS_memfd_create = 279,
};

enum { PROT_READ = 1, PROT_WRITE = 2, PROT_EXEC = 4 };
enum { MAP_SHARED = 1, MAP_PRIVATE = 2, MAP_FIXED = 0x10, MAP_ANONYMOUS = 0x20 };
enum { SIGILL = 4, SIGCHLD = 17 };

static inline long system_call(long number, long a, long b, long c, long d, long e, long f) {
  register long a0 __asm__("a0") = a;
  register long a1 __asm__("a1") = b;
  register long a2 __asm__("a2") = c;
  register long a3 __asm__("a3") = d;
  register long a4 __asm__("a4") = e;
  register long a5 __asm__("a5") = f;
  register long a7 __asm__("a7") = number;
  __asm__ volatile("ecall" : "+r"(a0) : "r"(a1), "r"(a2), "r"(a3), "r"(a4), "r"(a5), "r"(a7) : "memory");
  return a0;
}

__attribute__((noreturn)) static inline void exit_with(int status) {
  system_call(SYS_exit_group, status, 0, 0, 0, 0, 0);
  __builtin_unreachable();
}

// Buffered text on standard output, one system call per line.

void print(const char *text);
void print_number(uint64_t number);
void print_hex(uint64_t number);
// Ends the line and writes it.
void print_line(void);
// Reports a failed system call on standard error and exits with status 2.
void give_up(const char *what, long result) __attribute__((noreturn));
// Reports on standard error what was expected and what was found, and exits with status 2.
void refuse(const char *expected, const char *found) __attribute__((noreturn));
// Parses a decimal number. Returns 0 if there is none.
uint64_t number_of(const char *text);

// File access. Every error ends the program with a message.

// Flags of openat on riscv64 (include/uapi/asm-generic/fcntl.h).
enum {
  O_RDONLY = 0,
  O_WRONLY = 1,
  O_RDWR = 2,
  O_CREAT = 0100,
  O_TRUNC = 01000,
  O_APPEND = 02000,
  O_DIRECT = 040000,
  O_DIRECTORY = 0200000,
};

// Folder argument for paths relative to the current folder.
enum { AT_FDCWD = -100 };

// Returns the result unless it is an error.
long checked(const char *what, long result);
// The path is relative to an open folder.
int open_file(int folder, const char *path, int flags);
void close_file(int file);
void write_all(int file, const char *bytes, size_t length);
// Returns the number of bytes read, less than requested only at the end of the file.
size_t read_all(int file, char *bytes, size_t capacity);
// Writes a file, or the entries of a folder, to the disk.
void sync_file(int file);
