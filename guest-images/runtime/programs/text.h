// Strings, for programs without a C library.
#pragma once

#include <stdbool.h>
#include <stddef.h>

// Like snprintf, with %s and with %d for numbers from 0. Returns the length of what has fitted.
size_t format(char *into, size_t capacity, const char *pattern, ...) __attribute__((format(printf, 3, 4)));
#define FORMAT(array, ...) format(array, sizeof(array), __VA_ARGS__)

size_t length_of(const char *text);
bool equal(const char *one, const char *other);
// The rest of a text that begins with the prefix, or else NULL.
const char *after(const char *text, const char *prefix);
// The number after any spaces, or 0.
long leading_number(const char *text);
// The number in the line that begins with the key, as in /proc/meminfo, or 0.
long number_at(const char *lines, const char *key);
// Copies forwards, so the ranges may overlap if 'to' comes first.
void copy(void *to, const void *from, size_t bytes);
