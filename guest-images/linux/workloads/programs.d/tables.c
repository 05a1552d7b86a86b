/* The input of gcc: the hash tables and growing arrays of the library stb, and a program that uses them. */
#include <stdio.h>
#define STB_DS_IMPLEMENTATION
#include <stb/stb_ds.h>

int main(void) {
  struct { char *key; int value; } *counts = NULL;
  sh_new_arena(counts);
  for (int i = 0; i < 1000; i++) {
    char word[16];
    snprintf(word, sizeof word, "%x", i * i % 251);
    int count = shget(counts, word);
    shput(counts, word, count + 1);
  }
  for (int i = 0; i < shlen(counts); i++) printf("%s %d\n", counts[i].key, counts[i].value);
  return 0;
}
