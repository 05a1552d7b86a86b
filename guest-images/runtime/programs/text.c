#include "text.h"

#include <stdarg.h>

static const char *decimal(unsigned number, char *end) {
  *--end = 0;
  do *--end = '0' + number % 10;
  while (number /= 10);
  return end;
}

size_t format(char *into, size_t capacity, const char *pattern, ...) {
  size_t length = 0;
  va_list values;
  va_start(values, pattern);
  for (; *pattern && length + 1 < capacity; pattern++) {
    if (*pattern != '%') {
      into[length++] = *pattern;
      continue;
    }
    char digits[12];
    const char *value = *++pattern == 's' ? va_arg(values, const char *) : decimal(va_arg(values, int), digits + sizeof digits);
    while (*value && length + 1 < capacity) into[length++] = *value++;
  }
  va_end(values);
  into[length] = 0;
  return length;
}

size_t length_of(const char *text) {
  size_t length = 0;
  while (text[length]) length++;
  return length;
}

const char *after(const char *text, const char *prefix) {
  while (*prefix) {
    if (*text++ != *prefix++) return NULL;
  }
  return text;
}

bool equal(const char *one, const char *other) {
  const char *rest = after(one, other);
  return rest && !*rest;
}

long leading_number(const char *text) {
  unsigned long number = 0;
  while (*text == ' ') text++;
  while (*text >= '0' && *text <= '9') number = number * 10 + (*text++ - '0');
  return number;
}

long number_at(const char *lines, const char *key) {
  while (*lines) {
    const char *value = after(lines, key);
    if (value) return leading_number(value);
    while (*lines && *lines++ != '\n') continue;
  }
  return 0;
}

void copy(void *to, const void *from, size_t bytes) {
  for (size_t i = 0; i < bytes; i++) ((char *)to)[i] = ((const char *)from)[i];
}
