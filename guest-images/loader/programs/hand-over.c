// hand-over ARGUMENTS KERNEL [INITRD]...: gives the board a kernel, which it starts in place of this system.
// vmft.amd64.Handover describes the device. It reads physical pages, so nothing may move them: init turns compaction of locked pages off.
#include "io.h"

enum { SYS_ioperm = 173, MAP_NORESERVE = 0x4000, SYS_mlock = 149 };
enum { PORT = 0x604, PAGE = 4096, WORDS = PAGE / 4, SIZES = 3, MAX_BYTES = 512 << 20 };

int main(int count, char **words);

static uint32_t root[WORDS] __attribute__((aligned(PAGE)));
static uint32_t indexes[MAX_BYTES / PAGE] __attribute__((aligned(PAGE)));

static size_t round_up(size_t bytes, size_t unit) {
  return (bytes + unit - 1) / unit * unit;
}

// The number of a page in RAM (Documentation/admin-guide/mm/pagemap.rst).
static uint32_t physical_page(int map, const void *page) {
  uint64_t entry = 0;
  checked("pagemap", system_call(SYS_pread64, map, (long)&entry, sizeof entry, (long)((uintptr_t)page / PAGE * sizeof entry), 0, 0));
  return (uint32_t)entry;
}

// Returns the bytes that the files take. Linux expects each archive of an initrd at a multiple of four.
static size_t read_files(char **paths, int count, char *into, size_t room) {
  size_t bytes = 0;
  for (int i = 0; i < count; i++) {
    bytes = round_up(bytes, 4);
    bytes += read_all(open_file(AT_FDCWD, paths[i], O_RDONLY), into + bytes, room - bytes);
    if (bytes == room) refuse("at most 512 MiB of kernel and initrd", paths[i]);
  }
  return bytes;
}

int main(int count, char **words) {
  if (count < 3) refuse("ARGUMENTS KERNEL [INITRD]...", "fewer words");
  char *parts = (char *)checked("mmap", system_call(SYS_mmap, 0, MAX_BYTES, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0));
  for (; words[1][root[0]] != 0; root[0]++) parts[root[0]] = words[1][root[0]];
  size_t end = round_up(root[0], PAGE);
  root[1] = (uint32_t)read_files(words + 2, 1, parts + end, MAX_BYTES - end);
  end += round_up(root[1], PAGE);
  root[2] = (uint32_t)read_files(words + 3, count - 3, parts + end, MAX_BYTES - end);
  end += round_up(root[2], PAGE);

  checked("mlock", system_call(SYS_mlock, (long)parts, (long)end, 0, 0, 0, 0));
  checked("mlock", system_call(SYS_mlock, (long)indexes, sizeof indexes, 0, 0, 0, 0));
  checked("mlock", system_call(SYS_mlock, (long)root, sizeof root, 0, 0, 0, 0));
  int map = open_file(AT_FDCWD, "/proc/self/pagemap", O_RDONLY);
  for (size_t page = 0; page < end / PAGE; page++) {
    indexes[page] = physical_page(map, parts + page * PAGE);
    if (page % WORDS == 0) root[SIZES + page / WORDS] = physical_page(map, indexes + page);
  }
  checked("ioperm", system_call(SYS_ioperm, PORT, 4, 1, 0, 0, 0));
  __asm__ volatile("outl %0, %w1" : : "a"(physical_page(map, root)), "Nd"(PORT) : "memory");
  return 1; // the board has refused them
}
