// Copies, renames and deletes the folders in which containers write outside their volumes; ../changes describes them.
// A folder is deleted only after a whole search has found no file of a service in it. A step may fail or be cut off anywhere.
//
// Usage: folders VOLUME OPERATION FOLDER MOUNTS
//   written   Print one file that a service has written there, changed or deleted
//   aside     Delete it, or give it a name of its own if it has such a file
//   copy      Make FOLDER+next from it. It is read-only, and has no such file
//   accept    Rename it to FOLDER+old, and FOLDER+next to FOLDER
//   prune     Delete the folders beside it that have no such file
//   recover   At a boot, undo half an accept, and set aside what is left of an update. FOLDER is the one with such folders
//   MOUNTS    the list of a bundle, for which crun makes empty files

#include "files.h"

enum { PATH_BYTES = 4096, NAME_BYTES = 256, EEXIST = 17, RENAME_NOREPLACE = 1 };

static char mounts[1 << 20];
static char parent_path[PATH_BYTES];
static bool are_roots; // whether the folders belong to the roots of containers

static char path[PATH_BYTES]; // of the search, inside its folder

static void tell(const char *text) {
  call(SYS_write, 1, (long)text, length_of(text));
}

static bool contains(const char *text, const char *part) {
  while (*text && !after(text, part)) text++;
  return *text;
}

static bool ends_with(const char *text, const char *end) {
  return length_of(text) >= length_of(end) && equal(text + length_of(text) - length_of(end), end);
}

static bool is_mount_point(const struct entry *file) {
  char words[NAME_BYTES + 16];
  FORMAT(words, "/%s\", \"type\"", file->name);
  return file->kind == PLAIN && file->bytes == 0 && contains(mounts, words);
}

// Whether the runtime or Python can make what is at the path again.
static bool is_dispensable(const struct entry *entry) {
  if (equal(path, "/work") || equal(path, "/version") || equal(path, "/base") || equal(path, "/files/usr/lib/vmft/adopted")) return true;
  if (are_roots && (after(path, "/files/run/") || after(path, "/files/var/run/"))) return true;
  return entry->kind != FOLDER && ((contains(path, "/__pycache__/") && ends_with(path, ".pyc")) || is_mount_point(entry));
}

// Leaves the file in the path. What cannot be read counts as written.
static bool search(const struct entry *folder) {
  struct listing listing = {.folder = enter(folder)};
  size_t length = length_of(path);
  bool is_found = listing.folder < 0;
  for (const char *name; !is_found && (name = next_name(&listing));) {
    struct entry entry = look_at(listing.folder, name);
    bool fits = length + format(path + length, PATH_BYTES - length, "/%s", name) + 1 < PATH_BYTES;
    is_found = !fits || (entry.kind != MISSING && !is_dispensable(&entry) && (entry.kind != FOLDER || search(&entry)));
    if (!is_found) path[length] = 0;
  }
  close_if_open(&listing.folder);
  return is_found || listing.end < 0;
}

static bool has_written(const struct entry *folder) {
  path[0] = 0;
  return folder->kind != MISSING && search(folder);
}

static bool delete_tree(const struct entry *entry) {
  if (entry->kind != FOLDER) return entry->kind == MISSING || delete_file(entry);
  struct listing listing = {.folder = enter(entry)};
  bool is_empty = true;
  for (const char *name; is_empty && (name = next_name(&listing));) {
    struct entry inner = look_at(listing.folder, name);
    is_empty = delete_tree(&inner);
  }
  close_if_open(&listing.folder);
  return is_empty && change(SYS_unlinkat, entry->folder, (long)entry->name, AT_REMOVEDIR, 0, 0) == 0;
}

// Sockets and pipes are only in /run, where no container expects those of another one.
static bool copy_tree(const struct entry *entry, const struct entry *source) {
  if (source->kind == SPECIAL) return true;
  if (source->kind == UNREADABLE || !make_copy(entry, source, source)) return false;
  if (source->kind != FOLDER) return true;
  struct listing listing = {.folder = enter(source)};
  int into = enter(&(struct entry){.folder = entry->folder, .name = entry->name, .kind = FOLDER});
  bool is_whole = listing.folder >= 0 && into >= 0;
  for (const char *name; is_whole && (name = next_name(&listing));) {
    struct entry inner = look_at(listing.folder, name);
    is_whole = copy_tree(&(struct entry){.folder = into, .name = name}, &inner);
  }
  close_if_open(&listing.folder);
  close_if_open(&into);
  return is_whole && listing.end == 0;
}

static long move(int parent, const char *from, const char *to) {
  return change(SYS_renameat2, parent, (long)from, parent, (long)to, RENAME_NOREPLACE);
}

// Cuts a name before its last +.
static void stem_of(char stem[NAME_BYTES], const char *name) {
  size_t length = format(stem, NAME_BYTES, "%s", name);
  while (length > 0 && stem[length] != '+') length--;
  if (length > 0) stem[length] = 0;
}

static bool set_aside(int parent, const char *name) {
  struct entry folder = look_at(parent, name);
  if (!has_written(&folder)) return delete_tree(&folder);
  char stem[NAME_BYTES], place[NAME_BYTES + 32];
  stem_of(stem, name);
  long result = -EEXIST;
  for (int number = 1; result == -EEXIST; number++) {
    FORMAT(place, "%s+aside.%d", stem, number);
    result = move(parent, name, place);
  }
  FORMAT(path, "vmft: the files of a container that has ended stay in %s/%s\n", parent_path, place);
  if (result == 0) tell(path);
  return result == 0;
}

static bool copy_for_next(int parent, const char *name, const char *next) {
  if (!set_aside(parent, next) || change(SYS_mkdirat, parent, (long)next, 0755, 0, 0) != 0) return false;
  struct entry original = look_at(parent, name), copy = look_at(parent, next), files = look_at(enter(&original), "files");
  if (files.kind == FOLDER && copy_tree(&(struct entry){.folder = enter(&copy), .name = "files"}, &files) &&
      change(SYS_syncfs, parent, 0, 0, 0, 0) == 0) {
    return true;
  }
  delete_tree(&copy);
  return false;
}

static bool prune(int parent, const char *kept) {
  struct listing listing = {.folder = parent};
  for (const char *name; (name = next_name(&listing));) {
    struct entry folder = look_at(parent, name);
    if (folder.kind != FOLDER || equal(name, kept) || ends_with(name, "+next") || ends_with(name, "+old")) continue;
    if (!has_written(&folder) && !delete_tree(&folder)) return false;
  }
  return true;
}

// A full volume must not keep the machine from booting, so a folder that cannot be set aside stays.
static bool recover(int parent) {
  struct listing listing = {.folder = parent};
  for (const char *name; (name = next_name(&listing));) {
    char stem[NAME_BYTES];
    stem_of(stem, name);
    if (ends_with(name, "+old") && look_at(parent, stem).kind == MISSING) {
      if (move(parent, name, stem) != 0) return false;
    } else if (ends_with(name, "+old") || ends_with(name, "+next")) {
      set_aside(parent, name);
    }
  }
  return listing.end == 0;
}

static bool carry_out(const char *operation, int parent, const char *name) {
  char next[NAME_BYTES + 8], old[NAME_BYTES + 8];
  FORMAT(next, "%s+next", name);
  FORMAT(old, "%s+old", name);
  if (equal(operation, "aside")) return set_aside(parent, name);
  if (equal(operation, "copy")) return copy_for_next(parent, name, next);
  if (equal(operation, "accept")) return set_aside(parent, old) && move(parent, name, old) == 0 && move(parent, next, name) == 0;
  if (equal(operation, "prune")) return prune(parent, name);
  struct entry folder = look_at(parent, name);
  if (has_written(&folder)) tell(after(path, "/files/") ? after(path, "/files") : "/");
  return equal(operation, "written");
}

int main(int argc, char **argv) {
  if (argc != 5 || !after(argv[3], argv[1])) return 2;
  are_roots = after(after(argv[3], argv[1]), "/changes");
  call(SYS_read, open_path(argv[4], O_RDONLY), (long)mounts, sizeof mounts - 1);
  bool recovers = equal(argv[2], "recover");
  char *name = parent_path + FORMAT(parent_path, "%s", argv[3]);
  while (!recovers && name > parent_path && *name != '/') name--;
  *name++ = 0;
  int parent = open_path(parent_path, O_DIRECTORY);
  if (parent < 0) return parent != -ENOENT || equal(argv[2], "copy") || equal(argv[2], "accept");
  return !(recovers ? recover(parent) : carry_out(argv[2], parent, name));
}
