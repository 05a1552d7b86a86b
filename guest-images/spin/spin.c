/* Measures pure computing, without devices, interrupts or clocks. The Makefile sets SCALE, the amount of work. */
#include <stdint.h>

#include "mixer.h"
#include "print.h"

/* --- Dependent shifts in a small hot loop --- */

static uint64_t spin_xorshift(uint64_t repeats) {
  uint64_t state = 1;
  uint64_t sum = 0;
  for (uint64_t i = 0; i < repeats; i++) {
    sum += prng_next(&state) >> 7;
  }
  return hash_mix(sum, state);
}

/* --- SHA-256 (FIPS 180-4) of its own output: long blocks of logic and additions without branches --- */

static const uint32_t round_constants[64] = {
    0x428a2f98, 0x71374491, 0xb5c0fbcf, 0xe9b5dba5, 0x3956c25b, 0x59f111f1, 0x923f82a4, 0xab1c5ed5,
    0xd807aa98, 0x12835b01, 0x243185be, 0x550c7dc3, 0x72be5d74, 0x80deb1fe, 0x9bdc06a7, 0xc19bf174,
    0xe49b69c1, 0xefbe4786, 0x0fc19dc6, 0x240ca1cc, 0x2de92c6f, 0x4a7484aa, 0x5cb0a9dc, 0x76f988da,
    0x983e5152, 0xa831c66d, 0xb00327c8, 0xbf597fc7, 0xc6e00bf3, 0xd5a79147, 0x06ca6351, 0x14292967,
    0x27b70a85, 0x2e1b2138, 0x4d2c6dfc, 0x53380d13, 0x650a7354, 0x766a0abb, 0x81c2c92e, 0x92722c85,
    0xa2bfe8a1, 0xa81a664b, 0xc24b8b70, 0xc76c51a3, 0xd192e819, 0xd6990624, 0xf40e3585, 0x106aa070,
    0x19a4c116, 0x1e376c08, 0x2748774c, 0x34b0bcb5, 0x391c0cb3, 0x4ed8aa4a, 0x5b9cca4f, 0x682e6ff3,
    0x748f82ee, 0x78a5636f, 0x84c87814, 0x8cc70208, 0x90befffa, 0xa4506ceb, 0xbef9a3f7, 0xc67178f2,
};

static inline uint32_t rotate_right(uint32_t x, int by) {
  return x >> by | x << (32 - by);
}

static void expand(uint32_t schedule[64]) {
  for (int i = 16; i < 64; i++) {
    uint32_t early = schedule[i - 15];
    uint32_t late = schedule[i - 2];
    uint32_t sigma0 = rotate_right(early, 7) ^ rotate_right(early, 18) ^ early >> 3;
    uint32_t sigma1 = rotate_right(late, 17) ^ rotate_right(late, 19) ^ late >> 10;
    schedule[i] = schedule[i - 16] + sigma0 + schedule[i - 7] + sigma1;
  }
}

static void compress(uint32_t state[8], const uint32_t schedule[64]) {
  uint32_t a = state[0], b = state[1], c = state[2], d = state[3];
  uint32_t e = state[4], f = state[5], g = state[6], h = state[7];
  for (int i = 0; i < 64; i++) {
    uint32_t sum1 = rotate_right(e, 6) ^ rotate_right(e, 11) ^ rotate_right(e, 25);
    uint32_t choice = (e & f) ^ (~e & g);
    uint32_t temporary1 = h + sum1 + choice + round_constants[i] + schedule[i];
    uint32_t sum0 = rotate_right(a, 2) ^ rotate_right(a, 13) ^ rotate_right(a, 22);
    uint32_t majority = (a & b) ^ (a & c) ^ (b & c);
    h = g, g = f, f = e, e = d + temporary1;
    d = c, c = b, b = a, a = temporary1 + sum0 + majority;
  }
  state[0] += a, state[1] += b, state[2] += c, state[3] += d;
  state[4] += e, state[5] += f, state[6] += g, state[7] += h;
}

static uint64_t spin_sha256(uint64_t repeats) {
  uint32_t state[8] = {0x6a09e667, 0xbb67ae85, 0x3c6ef372, 0xa54ff53a,
                       0x510e527f, 0x9b05688c, 0x1f83d9ab, 0x5be0cd19};
  uint32_t schedule[64];
  for (uint64_t i = 0; i < repeats; i++) {
    for (int j = 0; j < 16; j++) {
      schedule[j] = state[j & 7] + (uint32_t)i;
    }
    expand(schedule);
    compress(state, schedule);
  }
  return (uint64_t)state[0] << 32 | state[1];
}

/* --- Heapsort of random numbers: short blocks and unpredictable branches --- */

enum { NUMBERS = 4096 };
static uint32_t numbers[NUMBERS];

static void sift_down(uint32_t root, uint32_t end) {
  uint32_t value = numbers[root];
  for (uint32_t child; (child = 2 * root + 1) < end; root = child) {
    if (child + 1 < end && numbers[child + 1] > numbers[child]) {
      child++;
    }
    if (numbers[child] <= value) {
      break;
    }
    numbers[root] = numbers[child];
  }
  numbers[root] = value;
}

static void heapsort(void) {
  for (uint32_t i = NUMBERS / 2; i-- > 0;) {
    sift_down(i, NUMBERS);
  }
  for (uint32_t end = NUMBERS - 1; end > 0; end--) {
    uint32_t largest = numbers[0];
    numbers[0] = numbers[end];
    numbers[end] = largest;
    sift_down(0, end);
  }
}

static uint64_t spin_sort(uint64_t repeats) {
  uint64_t state = 2;
  uint64_t hash = 0;
  for (uint64_t i = 0; i < repeats; i++) {
    for (int j = 0; j < NUMBERS; j++) {
      numbers[j] = (uint32_t)prng_next(&state);
    }
    heapsort();
    for (int j = 0; j < NUMBERS; j += 64) {
      hash = hash_mix(hash, numbers[j]);
    }
  }
  return hash;
}

/* --- Matrix products: floating point and nested loops --- */

enum { SIZE = 48 };
static double left[SIZE][SIZE], right[SIZE][SIZE], product[SIZE][SIZE];

static void fill(double matrix[SIZE][SIZE], uint64_t *state) {
  for (int i = 0; i < SIZE; i++) {
    for (int j = 0; j < SIZE; j++) {
      matrix[i][j] = (double)(int32_t)prng_next(state) / 65536.0;
    }
  }
}

static void multiply(void) {
  for (int i = 0; i < SIZE; i++) {
    for (int j = 0; j < SIZE; j++) {
      double sum = 0;
      for (int k = 0; k < SIZE; k++) {
        sum += left[i][k] * right[k][j];
      }
      product[i][j] = sum;
    }
  }
}

static uint64_t spin_matrix(uint64_t repeats) {
  uint64_t state = 3;
  uint64_t hash = 0;
  for (uint64_t i = 0; i < repeats; i++) {
    fill(left, &state);
    fill(right, &state);
    multiply();
    for (int j = 0; j < SIZE; j++) {
      hash = hash_mix(hash, (uint64_t)(int64_t)product[j][SIZE - 1 - j]);
    }
  }
  return hash;
}

/* --- The 3n+1 sequence: a function call per step, and an irregular branch --- */

static __attribute__((noinline)) uint64_t step(uint64_t n) {
  if (n % 2 == 0) {
    return n / 2;
  }
  return 3 * n + 1;
}

static uint64_t spin_collatz(uint64_t repeats) {
  uint64_t hash = 0;
  for (uint64_t start = 1; start <= repeats; start++) {
    uint64_t steps = 0;
    for (uint64_t n = start; n != 1; n = step(n)) {
      steps++;
    }
    hash = hash_mix(hash, steps);
  }
  return hash;
}

struct phase {
  const char *name;
  uint64_t (*run)(uint64_t repeats);
  uint64_t repeats; /* for SCALE = 1: about a million instructions */
};

static const struct phase phases[] = {
    {"xorshift", spin_xorshift, 100000}, {"sha256", spin_sha256, 200}, {"sort", spin_sort, 1},
    {"matrix", spin_matrix, 1},          {"collatz", spin_collatz, 1300},
};

int main(void) {
  uint64_t hash = 0;
  print("spin: scale %d\n", SCALE);
  for (unsigned i = 0; i < sizeof phases / sizeof phases[0]; i++) {
    uint64_t checksum = phases[i].run(phases[i].repeats * SCALE);
    print("spin: %s %016lx\n", phases[i].name, checksum);
    hash = hash_mix(hash, checksum);
  }
  print("spin: checksum %016lx\n", hash);
  /* The benchmark reads its clocks meanwhile. */
  return spin_collatz(1300 * SCALE) == 0;
}
