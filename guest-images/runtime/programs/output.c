#include "output.h"

#include "console.h"

// A pipe takes memory only for what it holds. The console shows a portion within milliseconds.
enum { PIPE_BYTES = 1 << 20, PORTION_BYTES = 4096, REST_MILLIS = 20 };
enum { FIONREAD = 0x541b };

static char pending[2 * PORTION_BYTES];
static size_t pending_bytes;
// The output whose line is unfinished on the console, or NULL.
static const struct output *unfinished;

static void flush(void) {
  write_console(pending, pending_bytes);
  pending_bytes = 0;
}

static void put(const char *bytes, size_t length) {
  for (size_t i = 0; i < length; i++) {
    if (pending_bytes == sizeof pending) flush();
    pending[pending_bytes++] = bytes[i];
  }
}

static void put_text(const char *text) {
  put(text, length_of(text));
}

static void finish_line(void) {
  if (unfinished) put_text("\n");
  unfinished = NULL;
}

static void begin_line(const char *label) {
  finish_line();
  if (!label) return;
  put_text(label);
  put_text(" | ");
}

// A very long line comes in parts, which stay together unless another line comes between them.
static void put_held(struct output *output) {
  if (output->held == 0) return;
  if (unfinished != output) begin_line(output->label);
  put(output->line, output->held);
  unfinished = output->line[output->held - 1] == '\n' ? NULL : output;
  output->held = 0;
}

static void close_output(struct output *output) {
  put_held(output);
  flush();
  close_if_open(&output->pipe);
}

int open_output(struct output *output, const char *label) {
  int ends[2] = {0, 0};
  long result = call(SYS_pipe2, (long)ends, O_CLOEXEC, 0);
  if (result < 0) return result;
  call(SYS_fcntl, ends[0], F_SETFL, O_NONBLOCK);
  call(SYS_fcntl, ends[0], F_SETPIPE_SZ, PIPE_BYTES);
  output->pipe = ends[0];
  output->label = label;
  output->left = __LONG_MAX__;
  return ends[1];
}

void show_output(struct output *output, long now) {
  static char portion[PORTION_BYTES];
  long length = call(SYS_read, output->pipe, (long)portion, sizeof portion);
  if (length == -EAGAIN) return;
  for (long i = 0; i < length; i++) {
    output->line[output->held++] = output->last[output->total++ % sizeof output->last] = portion[i];
    if (portion[i] == '\n' || output->held == sizeof output->line) put_held(output);
  }
  if (!output->label) put_held(output);
  flush();
  if (length < PORTION_BYTES) output->rests_until = now + REST_MILLIS;
  if (length <= 0 || (output->left -= length) <= 0) close_output(output);
}

void end_output(struct output *output) {
  int bytes = 0;
  if (output->pipe) call(SYS_ioctl, output->pipe, FIONREAD, (long)&bytes);
  output->left = bytes;
  if (bytes == 0) close_output(output);
}

void save_last_output(const struct output *output, const char *path) {
  size_t end = output->total % sizeof output->last;
  int file = system_call(SYS_openat, AT_FDCWD, (long)path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600, 0, 0);
  if (output->total > end) call(SYS_write, file, (long)output->last + end, sizeof output->last - end);
  call(SYS_write, file, (long)output->last, end);
  close_if_open(&file);
}

void show_lines(const char *label, const char *text) {
  while (*text) {
    begin_line(label);
    while (*text && *text != '\n') put(text++, 1);
    put_text("\n");
    if (*text) text++;
  }
  flush();
}

void say(const char *text) {
  finish_line();
  put_text("vmft: ");
  put_text(text);
  put_text("\n");
  flush();
}

void say_about(const char *service, const char *text) {
  char line[512];
  if (equal(service, "main")) FORMAT(line, "the service %s", text);
  else FORMAT(line, "service %s %s", service, text);
  say(line);
}
