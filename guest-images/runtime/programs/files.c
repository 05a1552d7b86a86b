#include "files.h"

// The name of a copy until it is whole. The next attempt deletes what a power cut has left.
#define UNFINISHED ".vmft-unfinished"

#define MARK "user.vmft.written"

enum { STATX_BASIC_STATS = 0x7ff, CHUNK_BYTES = 64 << 10 };

static char chunks[2][CHUNK_BYTES];

bool sync_to_disk(int file) {
  return change(SYS_fsync, file, 0, 0, 0, 0) == 0;
}

void tell_error(const char *line) {
  call(SYS_write, 2, (long)line, length_of(line));
  call(SYS_write, 2, (long)"\n", 1);
}

struct entry look_at(int folder, const char *name) {
  static struct {
    uint32_t mask, block_bytes;
    uint64_t attributes;
    uint32_t links, user, group;
    uint16_t mode;
    uint64_t inode, bytes, blocks, known_attributes;
    long times[4][2], rest[16];
  } status;
  struct entry entry = {.folder = folder, .name = name, .kind = MISSING};
  long result = folder == NO_FOLDER ? -ENOENT : system_call(SYS_statx, folder, (long)name, AT_SYMLINK_NOFOLLOW, STATX_BASIC_STATS, (long)&status, 0);
  if (result < 0) {
    entry.kind = result == -ENOENT ? MISSING : UNREADABLE;
    return entry;
  }
  int type = status.mode >> 12;
  entry.kind = type == 004 ? FOLDER : type == 010 ? PLAIN : type == 012 ? LINK : SPECIAL;
  entry.mode = status.mode & 07777;
  entry.user = status.user;
  entry.group = status.group;
  entry.bytes = status.bytes;
  entry.modified = status.times[3][0];
  entry.has_fraction = status.times[3][1] != 0;
  return entry;
}

// A service may replace the file by a pipe meanwhile.
static int open_entry(const struct entry *entry, int flags) {
  return call(SYS_openat, entry->folder, (long)entry->name, flags | O_NOFOLLOW | O_NONBLOCK);
}

int enter(const struct entry *entry) {
  return entry->kind == FOLDER ? open_entry(entry, O_DIRECTORY) : NO_FOLDER;
}

static long read_link(const struct entry *link, char into[CHUNK_BYTES]) {
  long length = system_call(SYS_readlinkat, link->folder, (long)link->name, (long)into, CHUNK_BYTES - 1, 0, 0);
  into[length < 0 ? 0 : length] = 0;
  return length;
}

static bool have_same_bytes(int one, int other) {
  for (;;) {
    long length = call(SYS_read, one, (long)chunks[0], CHUNK_BYTES);
    if (length < 0 || call(SYS_read, other, (long)chunks[1], CHUNK_BYTES) != length) return false;
    if (length == 0) return true;
    for (long i = 0; i < length; i++) {
      if (chunks[0][i] != chunks[1][i]) return false;
    }
  }
}

bool have_same_content(const struct entry *one, const struct entry *other) {
  if (one->kind != other->kind || one->kind >= SPECIAL) return false;
  if (one->kind == MISSING || one->kind == FOLDER) return true;
  if (one->bytes != other->bytes) return false;
  if (one->kind == LINK) return read_link(one, chunks[0]) >= 0 && read_link(other, chunks[1]) >= 0 && equal(chunks[0], chunks[1]);
  int files[] = {open_entry(one, O_RDONLY), open_entry(other, O_RDONLY)};
  bool are_same = have_same_bytes(files[0], files[1]);
  close_if_open(&files[0]);
  close_if_open(&files[1]);
  return are_same;
}

bool have_same_rights(const struct entry *one, const struct entry *other) {
  return one->mode == other->mode && one->user == other->user && one->group == other->group;
}

bool has_mark(const struct entry *entry) {
  if (entry->kind != PLAIN) return false;
  int file = open_entry(entry, O_RDONLY);
  bool has = system_call(SYS_fgetxattr, file, (long)MARK, 0, 0, 0, 0) >= 0;
  close_if_open(&file);
  return has;
}

bool set_mark(const struct entry *entry) {
  int file = open_entry(entry, O_RDONLY);
  long result = change(SYS_fsetxattr, file, (long)MARK, (long)"", 0, 0);
  close_if_open(&file);
  return result == 0 || result == -EOPNOTSUPP; // a volume in memory has no rollback
}

bool take_rights(const struct entry *entry, const struct entry *like) {
  return change(SYS_fchownat, entry->folder, (long)entry->name, like->user, like->group, AT_SYMLINK_NOFOLLOW) == 0 &&
         (entry->kind == LINK || change(SYS_fchmodat, entry->folder, (long)entry->name, like->mode, 0, 0) == 0);
}

static bool copy_bytes(const struct entry *entry, const struct entry *source) {
  int from = open_entry(source, O_RDONLY), to = change(SYS_openat, entry->folder, (long)entry->name, O_WRONLY | O_CREAT | O_EXCL, 0600, 0);
  long length = to < 0 ? to : 1;
  while (length > 0) {
    length = call(SYS_read, from, (long)chunks[0], CHUNK_BYTES);
    if (length > 0 && change(SYS_write, to, (long)chunks[0], length, 0, 0) != length) length = -1;
  }
  close_if_open(&from);
  close_if_open(&to);
  return length == 0;
}

static bool make_like(const struct entry *entry, const struct entry *source) {
  if (source->kind == FOLDER) return change(SYS_mkdirat, entry->folder, (long)entry->name, 0700, 0, 0) == 0;
  if (source->kind == PLAIN) return copy_bytes(entry, source);
  return read_link(source, chunks[0]) >= 0 && change(SYS_symlinkat, (long)chunks[0], entry->folder, (long)entry->name, 0, 0) == 0;
}

bool make_copy(const struct entry *entry, const struct entry *source, const struct entry *rights) {
  struct entry made = {.folder = entry->folder, .name = entry->name, .kind = source->kind};
  long times[] = {source->modified, 0, source->modified, 0};
  return make_like(&made, source) && take_rights(&made, rights) &&
         change(SYS_utimensat, made.folder, (long)made.name, (long)times, AT_SYMLINK_NOFOLLOW, 0) == 0;
}

static bool sync_entry(const struct entry *entry) {
  int file = open_entry(entry, O_RDONLY);
  bool is_synced = sync_to_disk(file);
  close_if_open(&file);
  return is_synced;
}

static void delete_unfinished(int folder) {
  struct entry left = look_at(folder, UNFINISHED);
  if (left.kind == FOLDER) delete_if_empty(&left);
  else if (left.kind != MISSING) delete_file(&left);
}

bool put(const struct entry *entry, const struct entry *source, const struct entry *rights) {
  struct entry unfinished = {.folder = entry->folder, .name = UNFINISHED, .kind = source->kind};
  delete_unfinished(entry->folder);
  bool is_put = make_copy(&unfinished, source, rights) && (source->kind != PLAIN || sync_entry(&unfinished)) &&
                (source->kind != FOLDER || entry->kind == MISSING || delete_file(entry)) &&
                change(SYS_renameat2, entry->folder, (long)UNFINISHED, entry->folder, (long)entry->name, 0) == 0;
  if (!is_put) delete_unfinished(entry->folder);
  return is_put;
}

bool delete_file(const struct entry *entry) {
  return change(SYS_unlinkat, entry->folder, (long)entry->name, 0, 0, 0) == 0;
}

bool delete_if_empty(const struct entry *entry) {
  long result = change(SYS_unlinkat, entry->folder, (long)entry->name, AT_REMOVEDIR, 0, 0);
  return result == 0 || result == -ENOTEMPTY;
}

const char *next_name(struct listing *listing) {
  while (listing->folder != NO_FOLDER) {
    if (listing->at == listing->end) {
      listing->at = 0;
      listing->end = call(SYS_getdents64, listing->folder, (long)listing->records, sizeof listing->records);
    }
    if (listing->end <= 0) break;
    const struct {
      uint64_t inode, offset;
      uint16_t bytes;
      char type, name[];
    } *record = (const void *)(listing->records + listing->at);
    listing->at += record->bytes;
    if (!equal(record->name, ".") && !equal(record->name, "..")) return record->name;
  }
  return NULL;
}
