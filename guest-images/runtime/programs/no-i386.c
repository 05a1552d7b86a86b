// Linux starts this in place of a program for i386, with that program's path. A shell would only say "Exec format error".

#include "system.h"

enum { STDOUT = 1, STDERR = 2, CANNOT_EXECUTE = 126 };

int main(int count, char **words) {
  call(SYS_dup3, STDERR, STDOUT, 0);
  print("vmft: ");
  print(count > 1 ? words[1] : "it");
  print(" is a 32-bit program for i386, which no machine runs; get its 64-bit build");
  print_line();
  return CANNOT_EXECUTE;
}
