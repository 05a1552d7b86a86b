// Reads or writes blocks of a disk one after another, past the kernel's cache, so that each block is one request.
//
// Usage: blocks read|write|commit sequential|random DEVICE BYTES COUNT [SEED]
// BYTES is the size of a block, a multiple of 4096. The random order depends only on SEED. Written data is
// incompressible. "write" syncs once, at the end; "commit" syncs after each block.

#include "io.h"

enum { MOST_BYTES = 1 << 20, PAGE = 4096 };

static _Alignas(PAGE) uint64_t buffer[MOST_BYTES / sizeof(uint64_t)];

// xorshift64 (Marsaglia, 2003). The state must not be 0.
static uint64_t next_of(uint64_t number) {
  number ^= number << 13;
  number ^= number >> 7;
  return number ^ number << 17;
}

static int is(const char *word, const char *wanted) {
  while (*word && *word == *wanted) word++, wanted++;
  return *word == *wanted;
}

static int chosen(const char *word, const char *one, const char *other) {
  if (!is(word, one) && !is(word, other)) refuse(one, word);
  return is(word, one);
}

static uint64_t blocks_of(int disk, uint64_t bytes) {
  enum { END = 2 };
  uint64_t size = (uint64_t)checked("lseek", system_call(SYS_lseek, disk, 0, END, 0, 0, 0));
  if (size < bytes) refuse("a disk of a block at least", "a smaller one");
  return size / bytes;
}

static void transfer(long call, int disk, uint64_t bytes, uint64_t block) {
  long done = checked("transfer", system_call(call, disk, (long)buffer, (long)bytes, (long)(block * bytes), 0, 0));
  if ((uint64_t)done != bytes) refuse("a whole block", "a part of one");
}

int main(int argc, char **argv) {
  if (argc < 6) refuse("five arguments", "fewer");
  int committing = is(argv[1], "commit");
  int reading = !committing && chosen(argv[1], "read", "write");
  int random = chosen(argv[2], "random", "sequential");
  uint64_t bytes = number_of(argv[4]), count = number_of(argv[5]);
  if (bytes == 0 || bytes > MOST_BYTES || bytes % PAGE != 0) refuse("blocks of 4096 bytes to 1 MiB, in steps of 4096", argv[4]);
  int disk = open_file(AT_FDCWD, argv[3], (reading ? O_RDONLY : O_WRONLY) | O_DIRECT);
  uint64_t blocks = blocks_of(disk, bytes), noise = 88172645463325252u + (argc > 6 ? number_of(argv[6]) : 0);
  for (uint64_t i = 0; i < count; i++) {
    for (uint64_t at = 0; !reading && at < bytes / sizeof *buffer; at++) buffer[at] = noise = next_of(noise);
    noise = next_of(noise);
    transfer(reading ? SYS_pread64 : SYS_pwrite64, disk, bytes, (random ? noise : i) % blocks);
    if (committing) sync_file(disk);
  }
  if (!reading) sync_file(disk);
  return 0;
}
