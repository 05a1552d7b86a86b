// Keeps the history of releases in a file. The caller holds the lock of the containers.
//
// Usage: history FILE OPERATION...    Applies an operation of releases.h, and prints the history.
//        history FILE choose WISH STAGED-WISH BUILT-DIGEST    Prints the choice of a boot.
//
// The file has two slots, which are overwritten in turn. So a change needs no room on a full volume, and a torn one leaves the last
// history. A slot is the line "1 SEQUENCE CHECKSUM", the text of write_history, and zeros.

#include "files.h"
#include "releases.h"

enum { SLOT_BYTES = 4096 };

static char slots[2][SLOT_BYTES];
static struct history history;

// FNV-1a, cut to what 'format' prints.
static int checksum(const char *text, long sequence) {
  uint32_t sum = 2166136261u ^ sequence;
  while (*text) sum = (sum ^ (unsigned char)*text++) * 16777619u;
  return sum >> 1;
}

static const char *text_of(const char *slot) {
  while (*slot && *slot++ != '\n') continue;
  return slot;
}

static void fill(char slot[SLOT_BYTES], long sequence, const char *text) {
  size_t length = format(slot, SLOT_BYTES, "1 %d %d\n%s", (int)sequence, checksum(text, sequence), text);
  while (length < SLOT_BYTES) slot[length++] = 0;
}

// Returns 0 for a slot that is empty or torn.
static long sequence_of(char slot[SLOT_BYTES]) {
  static char whole[SLOT_BYTES];
  slot[SLOT_BYTES - 1] = 0;
  long sequence = leading_number(slot + 2);
  fill(whole, sequence, text_of(slot));
  return equal(whole, slot) ? sequence : 0;
}

// The file gets its name once it is whole.
static bool create(const char *path) {
  char unfinished[256];
  FORMAT(unfinished, "%s.new", path);
  int file = change(SYS_openat, AT_FDCWD, (long)unfinished, O_WRONLY | O_CREAT | O_TRUNC, 0600, 0);
  return file >= 0 && change(SYS_write, file, (long)slots, sizeof slots, 0, 0) == sizeof slots && sync_to_disk(file) &&
         change(SYS_renameat2, AT_FDCWD, (long)unfinished, AT_FDCWD, (long)path, 0) == 0 && change(SYS_syncfs, file, 0, 0, 0, 0) == 0;
}

static int fail(const char *why) {
  tell_error(why);
  return 1;
}

int main(int argc, char **argv) {
  static char before[HISTORY_BYTES], text[HISTORY_BYTES];
  if (argc < 3) return fail("usage: history FILE OPERATION...");
  int file = open_path(argv[1], O_RDONLY);
  long sequence = 0;
  history = EMPTY_HISTORY;
  if (file != -ENOENT) {
    call(SYS_read, file, (long)slots, sizeof slots);
    long even = sequence_of(slots[0]), odd = sequence_of(slots[1]);
    sequence = even > odd ? even : odd;
    if (!sequence || !read_history(&history, text_of(slots[sequence % 2]))) return fail("the history of its releases is damaged");
  }
  if (argc == 6 && equal(argv[2], "choose")) {
    const char *choice = choose(&history, argv[3], argv[4], argv[5]);
    return call(SYS_write, 1, (long)choice, length_of(choice)) < 0;
  }
  write_history(&history, before);
  if (!apply(&history, (const char *const *)argv + 2)) return fail("the history has no such operation");
  size_t length = write_history(&history, text);
  if (!equal(text, before)) {
    char *slot = slots[++sequence % 2];
    fill(slot, sequence, text);
    if (file >= 0) file = open_path(argv[1], O_WRONLY);
    bool is_written = sequence == 1 ? create(argv[1])
                                    : change(SYS_pwrite64, file, (long)slot, SLOT_BYTES, slot - slots[0], 0) == SLOT_BYTES && sync_to_disk(file);
    if (!is_written) return fail("cannot write the history of its releases; its volume is full or has failed");
  }
  return call(SYS_write, 1, (long)text, length) != (long)length;
}
