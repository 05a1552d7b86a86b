// Files, for the programs that change the volume. A file is a name in an open folder, so no link of a service leads elsewhere.
#pragma once

#include "system.h"

enum {
  SYS_fsetxattr = BY_ARCHITECTURE(7, 190),
  SYS_fgetxattr = BY_ARCHITECTURE(10, 193),
  SYS_mkdirat = BY_ARCHITECTURE(34, 258),
  SYS_symlinkat = BY_ARCHITECTURE(36, 266),
  SYS_fchmodat = BY_ARCHITECTURE(53, 268),
  SYS_fchownat = BY_ARCHITECTURE(54, 260),
  SYS_getdents64 = BY_ARCHITECTURE(61, 217),
  SYS_readlinkat = BY_ARCHITECTURE(78, 267),
  SYS_utimensat = BY_ARCHITECTURE(88, 280),
  SYS_syncfs = BY_ARCHITECTURE(267, 306),
  SYS_statx = BY_ARCHITECTURE(291, 332),
};
enum { ENOENT = 2, ENOTEMPTY = 39, EOPNOTSUPP = 95, O_EXCL = 0200, O_NOFOLLOW = 0400000, AT_SYMLINK_NOFOLLOW = 0x100, AT_REMOVEDIR = 0x200 };
enum { NO_FOLDER = -1 };

struct entry {
  int folder; // or NO_FOLDER
  const char *name;
  enum { MISSING, FOLDER, PLAIN, LINK, SPECIAL, UNREADABLE } kind;
  uint32_t mode, user, group;
  uint64_t bytes;
  long modified;
  bool has_fraction; // whether that time is no whole second, as those of a release are
};

// Makes a system call that changes the volume. It is alone in change.c, so that a test can let each call fail.
long change(long number, long a, long b, long c, long d, long e);

bool sync_to_disk(int file);
// Writes a line to stderr.
void tell_error(const char *line);

struct entry look_at(int folder, const char *name);
// Returns NO_FOLDER unless it is one.
int enter(const struct entry *entry);
// Two missing entries have the same content, and so have two folders. An unreadable one is like no other.
bool have_same_content(const struct entry *one, const struct entry *other);
bool have_same_rights(const struct entry *one, const struct entry *other);

// The mark says that a service has written a plain file's content. It stays until the file is replaced.
bool has_mark(const struct entry *entry);
bool set_mark(const struct entry *entry);

// Gives a new name a copy of a file or link, or an empty folder. A failure leaves a part of it.
bool make_copy(const struct entry *entry, const struct entry *source, const struct entry *rights);

// These return false after a failure. Each changes its entry at once or not at all, except for the rights.
bool take_rights(const struct entry *entry, const struct entry *like);
// Replaces what is no folder by a copy of a file or link, or by an empty folder.
bool put(const struct entry *entry, const struct entry *source, const struct entry *rights);
bool delete_file(const struct entry *entry);
// A folder that is not empty stays, which is no failure.
bool delete_if_empty(const struct entry *entry);

// Starts as zeros, except for the folder.
struct listing {
  int folder;
  long at, end; // the end is negative after a failure
  _Alignas(8) char records[2048];
};

// Returns NULL after the last name.
const char *next_name(struct listing *listing);
