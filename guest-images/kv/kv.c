/* A key-value store on the network: 10.0.2.15, UDP port 7000. See PROTOCOL.md. */
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "board.h"
#include "clint.h"
#include "csr.h"
#include "inet.h"
#include "memory.h"
#include "print.h"
#include "random.h"
#include "virtio_net.h"

/* --- Wire format, see PROTOCOL.md --- */

#define KV_MAGIC 0x0031564bu /* "KV1\0" */
enum { KV_PORT = 7000 };
enum kv_operation { KV_GET = 1, KV_PUT, KV_ADD, KV_CAS, KV_TOKEN, KV_TIME };
enum kv_status { KV_OK, KV_NOT_FOUND, KV_CAS_FAILED, KV_BAD_REQUEST, KV_FULL, KV_STALE };

struct kv_request {
  uint32_t magic;
  uint64_t client;
  uint64_t sequence;
  uint8_t operation;
  uint64_t key;
  uint64_t value;
  uint64_t expected;
} __attribute__((packed));

struct kv_response {
  uint32_t magic;
  uint64_t client;
  uint64_t sequence;
  uint8_t status;
  uint64_t value;
  uint64_t previous;
} __attribute__((packed));

_Static_assert(sizeof(struct kv_request) == 45, "request as in PROTOCOL.md");
_Static_assert(sizeof(struct kv_response) == 37, "response as in PROTOCOL.md");

#ifndef TICK_RATE
#define TICK_RATE 100
#endif

enum {
  CLIENT_MEMORY_TICKS = 60 * TICK_RATE, /* promised in PROTOCOL.md */
};

/* --- Keys and values: a hash table with open addressing. Keys are never removed. --- */

enum { STORE_KEYS_MAX = 65536 };

/* Twice as many slots as keys: searches stay short and always end at an empty slot. */
enum { SLOTS = 2 * STORE_KEYS_MAX };

struct slot {
  uint64_t key;
  uint64_t value;
};

static struct slot slots[SLOTS];
static bool occupied[SLOTS];
static uint32_t keys;

/* Returns the slot of the key, or the empty slot for it. */
static uint32_t find(uint64_t key) {
  uint32_t at = (uint32_t)(key * 0x9e3779b97f4a7c15u >> 40) % SLOTS;
  while (occupied[at] && slots[at].key != key) {
    at = (at + 1) % SLOTS;
  }
  return at;
}

/* Returns false if the key does not exist. */
static bool store_get(uint64_t key, uint64_t *value) {
  uint32_t at = find(key);
  if (!occupied[at]) {
    return false;
  }
  *value = slots[at].value;
  return true;
}

/* Returns false if the key is new and the table is full. */
static bool store_put(uint64_t key, uint64_t value) {
  uint32_t at = find(key);
  if (!occupied[at]) {
    if (keys == STORE_KEYS_MAX) {
      return false;
    }
    occupied[at] = true;
    slots[at].key = key;
    keys++;
  }
  slots[at].value = value;
  return true;
}

static uint32_t store_keys(void) {
  return keys;
}

/* --- Clients: the last response to each, so that retries are answered without applying the request again. --- */

enum { CLIENTS_MAX = 1024 };

struct client {
  uint64_t id;
  uint64_t last_tick; /* time of the last request */
  struct kv_response last; /* valid after the first response */
  uint16_t next_in_bucket; /* client number + 1; 0 ends the chain */
};

enum { BUCKETS = 1024 };
static struct client clients[CLIENTS_MAX];
static uint32_t count;

/* First client of each chain, as number + 1; 0 for none. */
static uint16_t buckets[BUCKETS];

static uint16_t *bucket_of(uint64_t id) {
  return &buckets[(id * 0x9e3779b97f4a7c15u >> 32) % BUCKETS];
}

/* Returns NULL for an unknown client. */
static struct client *clients_find(uint64_t id) {
  for (uint16_t number = *bucket_of(id); number != 0; number = clients[number - 1].next_in_bucket) {
    if (clients[number - 1].id == id) {
      return &clients[number - 1];
    }
  }
  return NULL;
}

static uint32_t least_recent(void) {
  uint32_t oldest = 0;
  for (uint32_t i = 1; i < CLIENTS_MAX; i++) {
    if (clients[i].last_tick < clients[oldest].last_tick) {
      oldest = i;
    }
  }
  return oldest;
}

static void unlink_from_bucket(const struct client *client) {
  uint16_t *link = bucket_of(client->id);
  while (&clients[*link - 1] != client) {
    link = &clients[*link - 1].next_in_bucket;
  }
  *link = client->next_in_bucket;
}

/* Returns a free entry, or evicts the client that was silent longest. NULL if all clients were active recently. */
static struct client *make_room(uint64_t now_tick) {
  if (count < CLIENTS_MAX) {
    return &clients[count++];
  }
  struct client *oldest = &clients[least_recent()];
  if (now_tick - oldest->last_tick < CLIENT_MEMORY_TICKS) {
    return NULL;
  }
  unlink_from_bucket(oldest);
  return oldest;
}

/* Adds an unknown client. Returns NULL if all entries belong to clients active within 60 seconds. */
static struct client *clients_add(uint64_t id, uint64_t now_tick) {
  struct client *client = make_room(now_tick);
  if (!client) {
    return NULL;
  }
  uint16_t *bucket = bucket_of(id);
  *client = (struct client){.id = id, .last_tick = now_tick, .next_in_bucket = *bucket};
  *bucket = (uint16_t)(client - clients + 1);
  return client;
}

static uint32_t clients_count(void) {
  return count;
}

/* --- Operations --- */

static bool operation_known(uint8_t operation) {
  return operation >= KV_GET && operation <= KV_TIME;
}

static void answer(struct kv_response *response, uint8_t status, uint64_t value, uint64_t previous) {
  response->status = status;
  response->value = value;
  response->previous = previous;
}

static void get(const struct kv_request *request, struct kv_response *response) {
  uint64_t value = 0;
  bool found = store_get(request->key, &value);
  answer(response, found ? KV_OK : KV_NOT_FOUND, value, value);
}

static void set(const struct kv_request *request, struct kv_response *response, uint64_t value, uint64_t previous) {
  if (store_put(request->key, value)) {
    answer(response, KV_OK, value, previous);
  } else {
    answer(response, KV_FULL, 0, 0);
  }
}

static void compare_and_set(const struct kv_request *request, struct kv_response *response) {
  uint64_t value = 0;
  if (!store_get(request->key, &value)) {
    answer(response, KV_NOT_FOUND, 0, 0);
  } else if (value != request->expected) {
    answer(response, KV_CAS_FAILED, value, value);
  } else {
    set(request, response, request->value, value);
  }
}

/* Applies a valid operation and sets status, value and previous of the response. */
static void operation_apply(const struct kv_request *request, struct kv_response *response) {
  uint64_t previous = 0;
  store_get(request->key, &previous);
  switch (request->operation) {
    case KV_GET:
      get(request, response);
      break;
    case KV_PUT:
      set(request, response, request->value, previous);
      break;
    case KV_ADD:
      set(request, response, previous + request->value, previous);
      break;
    case KV_CAS:
      compare_and_set(request, response);
      break;
    case KV_TOKEN:
      set(request, response, random_next(), previous);
      break;
    case KV_TIME:
      answer(response, KV_OK, rdtime() * NANOSECONDS_PER_TICK, 0);
      break;
  }
}

/* --- Service: one datagram in, one datagram out --- */

struct service_counts {
  uint64_t applied;
  uint64_t repeated; /* retries, answered from memory */
  uint64_t refused;  /* BAD_REQUEST, STALE, and FULL if there is no room for the client */
};

static struct service_counts service_counts;

/* Shortest request that can be answered: it contains client and sequence. */
enum { IDENTITY_BYTES = 20 };

static struct kv_response answer_to(const struct kv_request *request, uint8_t status) {
  return (struct kv_response){
      .magic = KV_MAGIC,
      .client = request->client,
      .sequence = request->sequence,
      .status = status,
  };
}

static struct kv_response refuse(const struct kv_request *request, uint8_t status) {
  service_counts.refused++;
  return answer_to(request, status);
}

/* Applies a new request and stores the response for retries. */
static struct kv_response apply(const struct kv_request *request, struct client *client) {
  struct kv_response response = answer_to(request, KV_OK);
  operation_apply(request, &response);
  client->last = response;
  service_counts.applied++;
  return response;
}

static struct kv_response serve_known(const struct kv_request *request, struct client *client) {
  client->last_tick = ticks();
  if (request->sequence > client->last.sequence) {
    return apply(request, client);
  }
  if (request->sequence < client->last.sequence) {
    return refuse(request, KV_STALE);
  }
  service_counts.repeated++;
  return client->last;
}

static struct kv_response serve(const struct kv_request *request) {
  struct client *client = clients_find(request->client);
  if (client) {
    return serve_known(request, client);
  }
  client = clients_add(request->client, ticks());
  return client ? apply(request, client) : refuse(request, KV_FULL);
}

/* Answers a request, see PROTOCOL.md. Returns 0 for anything else. */
static size_t service_answer(const uint8_t *bytes, size_t length, uint8_t *out) {
  struct kv_request request = {0};
  memcpy(&request, bytes, length < sizeof request ? length : sizeof request);
  if (length < IDENTITY_BYTES || request.magic != KV_MAGIC) {
    return 0;
  }
  bool good = length == sizeof request && operation_known(request.operation);
  struct kv_response response = good ? serve(&request) : refuse(&request, KV_BAD_REQUEST);
  memcpy(out, &response, sizeof response);
  return sizeof response;
}

/* --- Main loop: serves 10.0.2.15, UDP port 7000 --- */

enum { ADDRESS = 0x0a00020f };

/* Requests between two lines of statistics. */
enum { REQUESTS_PER_LINE = 1000 };

/* Responses are sent at least every so many frames, even if more requests are waiting. */
enum { FRAMES_PER_FLUSH = 32 };

static uint64_t requests(void) {
  return service_counts.applied + service_counts.repeated + service_counts.refused;
}

static void print_statistics(void) {
  static uint64_t next = REQUESTS_PER_LINE;
  if (requests() < next) {
    return;
  }
  next += REQUESTS_PER_LINE;
  print("~kv: %lu requests, %lu repeated, %lu refused; %u keys, %u clients\n", requests(), service_counts.repeated,
        service_counts.refused, store_keys(), clients_count());
}

static void sleep_until_frame(void) {
  interrupts_off();
  while (!net_has_received()) {
    wait_for_interrupt();
    interrupts_on(); /* the interrupt is taken here */
    interrupts_off();
  }
  interrupts_on();
}

static void serve_waiting_frames(void) {
  struct frame frame;
  for (int i = 0; i < FRAMES_PER_FLUSH && net_receive(&frame); i++) {
    inet_handle(&frame);
    net_release(&frame);
  }
  net_flush();
}

int main(void) {
  uint8_t mac[MAC_BYTES];
  if (!net_start(mac)) {
    panic("kv: expected a virtio-net device, found none");
  }
  print("~kv: tokens from %s\n", random_start());
  ticks_start(TICK_RATE);
  interrupts_on();
  inet_start(mac, ADDRESS, KV_PORT, service_answer);
  print("kv: 10.0.2.15:%d ready\n", KV_PORT);
  for (;;) {
    sleep_until_frame();
    serve_waiting_frames();
    print_statistics();
  }
}
