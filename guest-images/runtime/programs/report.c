#include "report.h"

#include "describe.h"
#include "mailbox.h"

enum { WARNING_BYTES = 2000 };

static struct report {
  uint64_t bytes, free_bytes;
  char lines[DESCRIPTION_BYTES + WARNING_BYTES];
} report;

static size_t length;
static char warnings[WARNING_BYTES];
static int card, error_counter;
static long errors_at_boot;

bool open_reports(void) {
  error_counter = open_path("/sys/fs/ext4/vda/errors_count", O_RDONLY);
  errors_at_boot = read_number(error_counter);
  card = open_card(false);
  return card >= 0;
}

bool has_volume_failed(void) {
  return read_number(error_counter) > errors_at_boot;
}

void read_warnings(void) {
  FORMAT(warnings, "%s", read_text("/run/warnings"));
}

bool update_report(const struct machine *machine) {
  static char lines[sizeof report.lines];
  length = describe(machine, lines);
  length += format(lines + length, sizeof lines - length, "%s", warnings);
  if (equal(lines, report.lines)) return false;
  copy(report.lines, lines, length + 1);
  return true;
}

void send_report(void) {
  static struct {
    uint64_t type, block_bytes, blocks, free_blocks, available_blocks, files, free_files, rest[8];
  } volume;
  if (call(SYS_statfs, (long)"/volume", (long)&volume, 0) == 0) {
    report.bytes = volume.blocks * volume.block_bytes;
    report.free_bytes = volume.free_files == 0 ? 0 : volume.available_blocks * volume.block_bytes;
  }
  send_mail(card, 0, (char *)&report, offsetof(struct report, lines) + length);
}
