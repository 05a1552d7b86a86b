// Takes the place of change.c, for VolumeProgramsTest. The call with the number in the file ./cut fails as on a full volume. With a
// ! after the number, the program dies there instead, and a write is torn.

#include "files.h"

enum { ENOSPC = 28, DIED = 99 };

long change(long number, long a, long b, long c, long d, long e) {
  static long count;
  const char *cut = read_text("cut");
  if (++count == leading_number(cut)) {
    if (cut[length_of(cut) - 1] != '!') return -ENOSPC;
    if (number == SYS_write || number == SYS_pwrite64) system_call(number, a, b, c < 60 ? c / 2 : 30, d, e, 0);
    exit_with(DIED);
  }
  return number == SYS_syncfs ? 0 : system_call(number, a, b, c, d, e, 0); // that would wait for all files of the host
}
