// Brings the files of a new release into a folder that a service may have changed, as dpkg does with its conffiles.
// A file follows the release unless the service has changed its content. If both have changed it, the service's version stays, and
// the program prints its path. It can be repeated after a failure or a power cut.
//
// Usage: merge check|apply|return plain|upper OLD NEW OWN
//   check     changes nothing. It also prints each file that would be deleted from a plain folder, after a -
//   return    applies an earlier release. What a service has written stays, although a later release has brought the same
//   OLD, NEW  the folders that the last release and the new one have brought. Their tables FOLDER.vmft-sums, which
//             vmft.service.image.FileSums writes, save a look at what is the same in both
//   OWN       plain: a whole folder. upper: the upper layer of an overlay on OLD, which is not mounted

#include "files.h"

enum { PATH_BYTES = 4096, MAX_SUMS = 1 << 20 };

// One name in all three folders.
struct versions {
  struct entry old, new, own;
};

static bool applies, returns, has_failed;
static char path[PATH_BYTES];

static struct sums {
  long count;
  struct sum {
    int64_t path, content;
  } sorted[MAX_SUMS];
} old_sums, new_sums;

// A folder without a table has no sums.
static void read_sums(struct sums *sums, const char *folder) {
  char name[PATH_BYTES];
  FORMAT(name, "%s.vmft-sums", folder);
  int file = open_path(name, O_RDONLY);
  long bytes = call(SYS_read, file, (long)sums->sorted, sizeof sums->sorted);
  sums->count = bytes < 0 ? 0 : bytes / sizeof(struct sum);
  close_if_open(&file);
}

static const struct sum *find_sum(const struct sums *sums, int64_t hash) {
  for (long low = 0, high = sums->count; low < high;) {
    const struct sum *middle = &sums->sorted[(low + high) / 2];
    if (middle->path == hash) return middle;
    if (middle->path < hash) low = middle - sums->sorted + 1;
    else high = middle - sums->sorted;
  }
  return NULL;
}

// Whether both releases have the same at the path and below it.
static bool is_unchanged(void) {
  uint64_t hash = 0xcbf29ce484222325; // FNV-1a
  for (const char *at = path; *at; at++) hash = (hash ^ (unsigned char)*at) * 0x100000001b3;
  const struct sum *old = find_sum(&old_sums, hash), *new = find_sum(&new_sums, hash);
  return old && new && old->content == new->content;
}

static void tell(const char *mark) {
  call(SYS_write, 1, (long)mark, length_of(mark));
  call(SYS_write, 1, (long)path, length_of(path));
  call(SYS_write, 1, (long)"\n", 1);
}

#define APPLY(step) (has_failed |= applies && !(step))

static void merge_folders(int old, int new, int own, bool is_upper);

// Whether the own entry is only what the last release has brought.
static bool follows_release(const struct versions *is) {
  return have_same_content(&is->own, &is->old) && !(returns && has_mark(&is->own));
}

// An operator has given the release a file of the service. An attempt that was cut off leaves an equal file, too, with the new time.
static void mark_if_written(const struct versions *is) {
  if (is->own.kind == PLAIN && (is->own.has_fraction || is->own.modified != is->new.modified)) APPLY(set_mark(&is->own));
}

// An overlay shows nothing below a folder that a service has deleted and made again.
static bool is_opaque(int folder) {
  char value = 0;
  return system_call(SYS_fgetxattr, folder, (long)"trusted.overlay.opaque", (long)&value, 1, 0, 0) == 1 && value == 'y';
}

static void descend(const struct versions *is, bool is_upper) {
  int folders[] = {enter(&is->old), enter(&is->new), enter(&is->own)};
  if (folders[0] < NO_FOLDER || folders[1] < NO_FOLDER || folders[2] < NO_FOLDER) has_failed = true;
  else merge_folders(folders[0], folders[1], folders[2], is_upper && !is_opaque(folders[2]));
  for (int i = 0; i < 3; i++) close_if_open(&folders[i]);
}

// The overlay shows the new file once the upper layer has none.
static void merge_upper(struct versions *is) {
  if (is->own.kind == FOLDER) {
    descend(is, true);
    if (is->old.kind == FOLDER && is->new.kind != FOLDER) APPLY(delete_if_empty(&is->own));
  } else if (have_same_content(&is->old, &is->new)) {
    return;
  } else if (have_same_content(&is->own, &is->new)) {
    mark_if_written(is);
  } else if (follows_release(is)) {
    APPLY(delete_file(&is->own));
  } else if (is->new.kind != MISSING) {
    tell("");
  }
}

// Gives the own entry the new content. It keeps rights that only the service has changed.
static void replace(struct versions *is) {
  if (!applies && is->new.kind == MISSING) tell("-");
  bool keeps_rights = is->own.kind == is->new.kind && is->old.kind == is->new.kind && have_same_rights(&is->old, &is->new);
  APPLY(is->new.kind == MISSING ? delete_file(&is->own) : put(&is->own, &is->new, keeps_rights ? &is->own : &is->new));
  if (applies) is->own = look_at(is->own.folder, is->own.name);
}

static void merge_plain(struct versions *is) {
  if (is->old.kind == FOLDER && is->own.kind == FOLDER && is->new.kind != FOLDER) {
    descend(is, false);
    APPLY(delete_if_empty(&is->own));
    if (!applies) return;
    is->own = look_at(is->own.folder, is->own.name);
  }
  bool is_new_kind = is->own.kind == MISSING && is->old.kind != is->new.kind; // also where a power cut has followed the deletion
  if (have_same_content(&is->old, &is->new)) {
    if (is->own.kind == is->new.kind && !have_same_rights(&is->old, &is->new)) APPLY(take_rights(&is->own, &is->new));
  } else if (have_same_content(&is->own, &is->new)) {
    mark_if_written(is);
  } else {
    bool has_place = is->own.folder != NO_FOLDER && is->own.kind != FOLDER;
    if (has_place && (is_new_kind || follows_release(is))) replace(is);
    else if (is->new.kind != MISSING) tell("");
  }
  if (is->new.kind == FOLDER && (is->own.kind == FOLDER || is->old.kind == FOLDER)) descend(is, false);
}

static void merge_entry(struct versions is, bool is_upper) {
  if (is.old.kind == UNREADABLE || is.new.kind == UNREADABLE || is.own.kind == UNREADABLE) has_failed = true;
  else if (!is_upper) merge_plain(&is);
  else if (is.old.kind != MISSING || is.new.kind != MISSING) merge_upper(&is);
}

static void merge_name(int old, int new, int own, const char *name, bool is_upper, bool only_if_gone) {
  size_t length = length_of(path);
  if (length + format(path + length, PATH_BYTES - length, "/%s", name) + 1 == PATH_BYTES) {
    has_failed = true;
  } else if (!is_unchanged() && (!only_if_gone || look_at(new, name).kind == MISSING)) {
    merge_entry((struct versions){look_at(old, name), look_at(new, name), look_at(own, name)}, is_upper);
  }
  path[length] = 0;
}

static void merge_folders(int old, int new, int own, bool is_upper) {
  struct listing first = {.folder = is_upper ? own : new}, second = {.folder = is_upper ? NO_FOLDER : old};
  for (const char *name; !has_failed && (name = next_name(&first));) merge_name(old, new, own, name, is_upper, false);
  for (const char *name; !has_failed && (name = next_name(&second));) merge_name(old, new, own, name, is_upper, true);
  has_failed |= first.end < 0 || second.end < 0;
}

int main(int argc, char **argv) {
  int folders[3] = {0};
  has_failed = argc != 6;
  for (int i = 0; i < 3 && !has_failed; i++) has_failed = (folders[i] = open_path(argv[3 + i], O_DIRECTORY)) < 0;
  if (!has_failed) {
    applies = !equal(argv[1], "check");
    returns = equal(argv[1], "return");
    read_sums(&old_sums, argv[3]);
    read_sums(&new_sums, argv[4]);
    merge_folders(folders[0], folders[1], folders[2], equal(argv[2], "upper"));
    APPLY(change(SYS_syncfs, folders[2], 0, 0, 0, 0) == 0);
  }
  if (has_failed) tell_error("cannot bring the files of the release into the volume, which may be full");
  return has_failed;
}
