// The guest's end of the mailbox: runs commands for 'vmft exec' and 'vmft stop'. docs/internals/WIRE.md has the messages. Every request may
// be repeated, so a takeover loses nothing.

#include "mailbox.h"

enum { TIOCSCTTY = 0x540e, TIOCSWINSZ = 0x5414, TIOCSPTLCK = 0x40045431, TIOCGPTPEER = 0x5441 };

enum { START = 1, WRITE, READ, CLOSE };
enum { UNANSWERED = 2 }; // the id of each part of a large write, except the last one
enum { SOL_SOCKET = 1, SO_RCVBUFFORCE = 33, SYS_setsockopt = BY_ARCHITECTURE(208, 54) };
enum { DONE, UNKNOWN_COMMAND, BUSY };
enum { STDOUT = 1, STDERR, EXIT };

enum {
  MAX_DATA_BYTES = 16 << 10,
  OUTPUT_BYTES = 60 << 10,
  RECORD_HEADER_BYTES = 3,
  WINDOW_BYTES = 1 << 20, // of input that may be under way; the answer to START tells the host
  MAX_COMMANDS = 16,
  MAX_ARGUMENTS = 4096,
  // A read without output is answered after a while. A client that has died has its command ended.
  ANSWER_MILLIS = 1000,
  ABANDONED_MILLIS = 120000,
};

struct __attribute__((packed)) message {
  uint8_t kind; // or the result, in an answer
  uint64_t command;
  uint64_t offset;
  char data[OUTPUT_BYTES];
};

enum { MESSAGE_HEADER_BYTES = offsetof(struct message, data) };

// Descriptors are 0 when they are closed.
static struct command {
  uint64_t id; // 0 for a free slot
  long process, heard_at;
  int input, outputs[2], ended; // 'ended' becomes readable when the process has exited
  int is_terminal, has_exited, status, is_complete;
  uint64_t input_end, output_start, reader; // 'reader' is the request that waits for output
  size_t output_bytes;
  char output[OUTPUT_BYTES];
} commands[MAX_COMMANDS];

static int card;

static void answer(uint64_t id, int result, uint64_t offset, const char *data, size_t length) {
  static struct message message;
  message.kind = result;
  message.offset = offset;
  copy(message.data, data, length);
  send_mail(card, id, (char *)&message, MESSAGE_HEADER_BYTES + length);
}

// Creates the command's three streams, and returns their other ends in 'theirs'.
static int open_streams(struct command *command, const uint16_t size[4], int theirs[3]) {
  int unlocked = 0, ends[2];
  command->is_terminal = size[0] != 0;
  if (command->is_terminal) {
    command->input = call(SYS_openat, AT_FDCWD, (long)"/dev/ptmx", O_RDWR | O_NOCTTY | O_CLOEXEC | O_NONBLOCK);
    call(SYS_ioctl, command->input, TIOCSPTLCK, (long)&unlocked);
    call(SYS_ioctl, command->input, TIOCSWINSZ, (long)size);
    command->outputs[0] = call(SYS_fcntl, command->input, F_DUPFD_CLOEXEC, 3);
    for (int i = 0; i < 3; i++) theirs[i] = call(SYS_ioctl, command->input, TIOCGPTPEER, O_RDWR | O_NOCTTY | O_CLOEXEC);
    return theirs[2] > 0;
  }
  for (int i = 0; i < 3; i++) {
    int *ours = i == 0 ? &command->input : &command->outputs[i - 1];
    if (call(SYS_pipe2, (long)ends, O_CLOEXEC, 0) < 0) return 0;
    *ours = ends[i == 0];
    theirs[i] = ends[i != 0];
    call(SYS_fcntl, *ours, F_SETFL, O_NONBLOCK);
    if (i == 0) call(SYS_fcntl, *ours, F_SETPIPE_SZ, 2 * WINDOW_BYTES);
  }
  return 1;
}

static void become(const struct command *command, const int streams[3], char *words, const char *end) {
  static char *arguments[MAX_ARGUMENTS + 2], *environment[1];
  int count = 0;
  arguments[count++] = "/usr/lib/vmft/request";
  while (words < end && count <= MAX_ARGUMENTS) {
    arguments[count++] = words;
    while (*words++) continue;
  }
  if (words < end) exit_with(126);
  call(SYS_setsid, 0, 0, 0);
  for (int i = 0; i < 3; i++) call(SYS_dup3, streams[i], i, 0);
  if (command->is_terminal) call(SYS_ioctl, 0, TIOCSCTTY, 0);
  block_signals(0);
  call(SYS_execve, (long)arguments[0], (long)arguments, (long)environment);
  exit_with(126);
}

static void forget(struct command *command) {
  if (command->process > 0 && !command->has_exited) call(SYS_kill, -command->process, SIGHUP, 0);
  close_if_open(&command->input);
  close_if_open(&command->outputs[0]);
  close_if_open(&command->outputs[1]);
  close_if_open(&command->ended);
  for (size_t i = 0; i < offsetof(struct command, output); i++) ((volatile char *)command)[i] = 0;
}

static struct command *find(uint64_t id) {
  for (int i = 0; i < MAX_COMMANDS; i++) {
    if (commands[i].id == id) return &commands[i];
  }
  return NULL;
}

// The data has the rows and columns of a terminal, or zeros for pipes, and then the arguments.
static struct command *start(struct message *request, size_t length) {
  static uint16_t size[4];
  int theirs[3] = {0, 0, 0};
  struct command *command = find(0);
  if (!command) return NULL;
  copy(size, request->data, 4);
  request->data[length] = 0;
  if (open_streams(command, size, theirs)) {
    command->process = call(SYS_clone, SIGCHLD, 0, 0);
    if (command->process == 0) become(command, theirs, request->data + 4, request->data + length);
  }
  for (int i = 0; i < 3; i++) close_if_open(&theirs[i]);
  if (command->process <= 0) {
    forget(command);
    return NULL;
  }
  command->ended = call(SYS_pidfd_open, command->process, 0, 0);
  command->id = request->command;
  return command;
}

// An empty write ends the input. Input is discarded once the command has closed its end.
static void write_input(struct command *command, const struct message *request, size_t length) {
  if (request->offset != command->input_end) return;
  if (length == 0) {
    close_if_open(&command->input);
    return;
  }
  long written = command->input ? call(SYS_write, command->input, (long)request->data, length) : -1;
  if (written != -EAGAIN) command->input_end += written < 0 ? length : (size_t)written;
}

static long room_of(const struct command *command) {
  return OUTPUT_BYTES - RECORD_HEADER_BYTES - (long)command->output_bytes;
}

static void add_record(struct command *command, int stream, size_t length) {
  char *record = command->output + command->output_bytes;
  record[0] = stream;
  record[1] = length;
  record[2] = length >> 8;
  command->output_bytes += RECORD_HEADER_BYTES + length;
}

// Programs that the command has left running do not delay its end.
static void collect_output(struct command *command) {
  for (int i = 0; i < 2; i++) {
    while (command->outputs[i] && room_of(command) > 0) {
      char *into = command->output + command->output_bytes + RECORD_HEADER_BYTES;
      long length = call(SYS_read, command->outputs[i], (long)into, room_of(command));
      if (length == -EAGAIN && !command->has_exited) break;
      if (length > 0) add_record(command, STDOUT + i, length);
      else close_if_open(&command->outputs[i]);
    }
  }
  if (command->has_exited && !command->is_complete && room_of(command) > 0) {
    command->output[command->output_bytes + RECORD_HEADER_BYTES] = command->status;
    add_record(command, EXIT, 1);
    command->is_complete = 1;
  }
}

static void answer_reader(struct command *command) {
  if (command->reader) answer(command->reader, DONE, command->output_start, command->output, command->output_bytes);
  command->reader = 0;
}

// The client has everything before the offset.
static void await_output(struct command *command, uint64_t id, uint64_t offset) {
  uint64_t received = offset - command->output_start;
  if (received > command->output_bytes) return;
  command->output_bytes -= received;
  command->output_start = offset;
  copy(command->output, command->output + received, command->output_bytes);
  command->reader = id;
}

static void serve(uint64_t id, struct message *request, size_t length) {
  struct command *command = find(request->command);
  if (!command && request->kind == START && length >= 4) command = start(request, length);
  if (!command) {
    answer(id, request->kind == START ? BUSY : UNKNOWN_COMMAND, 0, NULL, 0);
    return;
  }
  command->heard_at = now_millis();
  if (request->kind == READ) {
    await_output(command, id, request->offset);
    return;
  }
  if (request->kind == WRITE) write_input(command, request, length);
  uint32_t window = WINDOW_BYTES;
  if (id != UNANSWERED) answer(id, DONE, command->input_end, (char *)&window, request->kind == START ? sizeof window : 0);
  if (request->kind == CLOSE) forget(command);
}

// The replica lets no frame from the network have the mailbox's address.
static void receive(void) {
  static struct __attribute__((packed)) {
    struct header header;
    struct message request;
  } frame;
  long length = call(SYS_read, card, (long)&frame, sizeof frame.header + MESSAGE_HEADER_BYTES + MAX_DATA_BYTES);
  if (length < (long)sizeof frame.header + frame.header.length || frame.header.length < MESSAGE_HEADER_BYTES) return;
  for (size_t i = 0; i < sizeof MAILBOX; i++) {
    if (frame.header.from[i] != MAILBOX[i]) return;
  }
  if (frame.request.command != 0) serve(frame.header.id, &frame.request, frame.header.length - MESSAGE_HEADER_BYTES);
}

static void reap(void) {
  int status;
  for (long process; (process = reap_child(&status)) > 0;) {
    for (struct command *command = commands; command < commands + MAX_COMMANDS; command++) {
      if (command->process != process || command->has_exited) continue;
      command->has_exited = 1;
      command->status = status;
      close_if_open(&command->ended);
    }
  }
}

// Returns whether a frame has arrived.
static int wait_for_work(long deadline) {
  static struct awaited files[1 + 3 * MAX_COMMANDS];
  int count = 0;
  files[count++].file = card;
  for (struct command *command = commands; command < commands + MAX_COMMANDS; command++) {
    if (command->ended > 0) files[count++].file = command->ended;
    for (int i = 0; i < 2; i++) {
      if (command->outputs[i] && room_of(command) > 0) files[count++].file = command->outputs[i];
    }
  }
  for (int i = 0; i < count; i++) files[i].events = POLLIN;
  await_files(files, count, deadline);
  return files[0].found;
}

int main(void) {
  block_signals(SIGNAL_BIT(SIGPIPE));
  card = checked("eth0", open_card(true));
  int queue_bytes = 2 * WINDOW_BYTES;
  system_call(SYS_setsockopt, card, SOL_SOCKET, SO_RCVBUFFORCE, (long)&queue_bytes, sizeof queue_bytes, 0);
  for (long answer_at = 0;;) {
    long now = now_millis(), deadline = NEVER;
    int is_due = now >= answer_at;
    if (is_due) answer_at = now + ANSWER_MILLIS;
    reap();
    for (struct command *command = commands; command < commands + MAX_COMMANDS; command++) {
      if (command->id == 0) continue;
      deadline = answer_at;
      collect_output(command);
      if (is_due || command->output_bytes > 0) answer_reader(command);
      if (now - command->heard_at > ABANDONED_MILLIS) forget(command);
    }
    if (wait_for_work(deadline)) receive();
  }
}
