#include "files.h"

long change(long number, long a, long b, long c, long d, long e) {
  return system_call(number, a, b, c, d, e, 0);
}
