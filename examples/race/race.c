// A service with a race: it reloads its settings while a worker uses them. docs/tutorials/FIND_A_BUG.md finds the cause of its crash.
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct settings {
  char greeting[64];
};

static struct settings *settings;
static unsigned long served;

static struct settings *load(void) {
  struct settings *fresh = malloc(sizeof *fresh);
  snprintf(fresh->greeting, sizeof fresh->greeting, "hello after %lu bytes", served);
  return fresh;
}

static void *reload(void *unused) {
  for (;;) {
    struct settings *old = settings;
    settings = NULL;
    free(old);
    settings = load();
  }
  return unused;
}

static void serve(void) {
  served += strlen(settings->greeting);
}

int main(void) {
  pthread_t reloader;
  settings = load();
  puts("serving");
  fflush(stdout);
  pthread_create(&reloader, NULL, reload, NULL);
  for (;;) serve();
}
