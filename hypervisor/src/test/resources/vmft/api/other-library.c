/* Another native library in the same JVM. Its handlers of SIGSEGV keep the JVM working, as is usual. */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <signal.h>
#include <sys/mman.h>

static struct sigaction before;

static void pass_on(int number, siginfo_t *info, void *context) {
  before.sa_sigaction(number, info, context);
}

static void ask_jvm(int number, siginfo_t *info, void *context) {
  int (*jvm)(int, siginfo_t *, void *, int) = dlsym(RTLD_DEFAULT, "JVM_handle_linux_signal");
  jvm(number, info, context, 1);
}

static void install(void (*handler)(int, siginfo_t *, void *)) {
  struct sigaction action = {.sa_sigaction = handler, .sa_flags = SA_SIGINFO | SA_RESTART};
  sigaction(SIGSEGV, &action, &before);
}

void chain(void) {
  install(pass_on);
}

void bypass(void) {
  install(ask_jvm);
}

void restore(void) {
  sigaction(SIGSEGV, &before, 0);
}

/* Shared memory never merges with its neighbours. */
void hog(int mappings) {
  while (mappings-- > 0) {
    mmap(0, 4096, PROT_NONE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  }
}
