/* Measures loads and stores, without devices, interrupts or clocks. The Makefile sets SCALE, the amount of work. */
#include <stdint.h>

#include "memory.h"
#include "mixer.h"
#include "print.h"

enum { ARENA_BYTES = 4 << 20 };

static uint8_t arena[ARENA_BYTES] __attribute__((aligned(4096)));

/* Much larger than any cache of the engine. */
static uint8_t second_arena[ARENA_BYTES] __attribute__((aligned(4096)));

/* --- Reads, changes and writes each element, for each size of load and store --- */

#define SEQUENTIAL(name, type, factor)                             \
  static uint64_t name(uint64_t repeats) {                         \
    type *elements = (type *)arena;                                \
    uint64_t sum = 0;                                              \
    for (uint64_t i = 0; i < repeats; i++) {                       \
      for (uint64_t j = 0; j < ARENA_BYTES / sizeof(type); j++) {  \
        type value = (type)(elements[j] * (type)(factor) + j);     \
        elements[j] = value;                                       \
        sum += value;                                              \
      }                                                            \
    }                                                              \
    return sum;                                                    \
  }

SEQUENTIAL(memory_bytes, uint8_t, 5)
SEQUENTIAL(memory_halves, uint16_t, 5)
SEQUENTIAL(memory_words, uint32_t, 5)
SEQUENTIAL(memory_doubles, uint64_t, 5)

static uint64_t memory_copy(uint64_t repeats) {
  for (uint64_t i = 0; i < repeats; i++) {
    memcpy(second_arena, arena, ARENA_BYTES);
    second_arena[i % ARENA_BYTES] ^= 1;
    memcpy(arena, second_arena, ARENA_BYTES);
  }
  uint64_t hash;
  memcpy(&hash, arena, sizeof hash);
  return hash;
}

/* Every access is on another page. */
static uint64_t memory_strides(uint64_t repeats) {
  enum { STRIDE = 4096 + 64, STEPS = 1 << 20 };
  uint64_t hash = 0;
  for (uint64_t i = 0; i < repeats; i++) {
    uint64_t at = i % 64;
    for (int j = 0; j < STEPS; j++) {
      arena[at]++;
      hash += arena[at];
      at = (at + STRIDE) % ARENA_BYTES;
    }
  }
  return hash;
}

/* Each address depends on the value loaded before. */
static uint64_t memory_chase(uint64_t repeats) {
  enum { STEPS = 1 << 20, PLACES = ARENA_BYTES / sizeof(uint64_t) };
  const uint64_t *places = (const uint64_t *)arena;
  uint64_t hash = 0;
  for (uint64_t i = 0; i < repeats * STEPS; i++) {
    hash = hash_mix(hash, places[hash % PLACES]);
  }
  return hash;
}

struct phase {
  const char *name;
  uint64_t (*run)(uint64_t repeats);
  uint64_t repeats; /* for SCALE = 1: 10 to 40 million instructions */
};

static const struct phase phases[] = {
    {"bytes", memory_bytes, 1},     {"halves", memory_halves, 1}, {"words", memory_words, 2},
    {"doubles", memory_doubles, 4}, {"copy", memory_copy, 4},     {"strides", memory_strides, 2},
    {"chase", memory_chase, 2},
};

int main(void) {
  uint64_t hash = 0;
  print("memory: scale %d\n", SCALE);
  for (unsigned i = 0; i < sizeof phases / sizeof phases[0]; i++) {
    uint64_t checksum = phases[i].run(phases[i].repeats * SCALE);
    print("memory: %s %016lx\n", phases[i].name, checksum);
    hash = hash_mix(hash, checksum);
  }
  print("memory: checksum %016lx\n", hash);
  /* The benchmark reads its clocks meanwhile. */
  return memory_chase(SCALE) == 0;
}
