// A web server with a thread for each client: GET /notes/NOTE adds a note, and every request lists them.
#include <fcntl.h>
#include <netinet/in.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <sys/sendfile.h>
#include <unistd.h>

static int notes;

static void *serve(void *socket) {
  int client = (int)(long)socket;
  char request[4096] = "", note[101];
  if (read(client, request, sizeof request - 1) > 0) {
    int is_stored = sscanf(request, "GET /notes/%100[a-z0-9-]", note) != 1 || (dprintf(notes, "%s\n", note) > 0 && fsync(notes) == 0);
    dprintf(client, "HTTP/1.0 %s\r\n\r\n", is_stored ? "200 OK" : "507 Insufficient Storage");
    for (off_t at = 0; sendfile(client, notes, &at, 1 << 20) > 0;) continue;
  }
  close(client);
  return NULL;
}

int main(void) {
  struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(8000)};
  int server = socket(AF_INET, SOCK_STREAM, 0);
  notes = open("/data/notes", O_RDWR | O_CREAT | O_APPEND, 0600);
  if (notes < 0 || bind(server, (struct sockaddr *)&address, sizeof address) != 0 || listen(server, 100) != 0) {
    perror("notes");
    return 1;
  }
  signal(SIGPIPE, SIG_IGN);
  for (;;) {
    pthread_t thread;
    long client = accept(server, NULL, NULL);
    if (client < 0) continue;
    if (pthread_create(&thread, NULL, serve, (void *)client) == 0) pthread_detach(thread);
    else close((int)client);
  }
}
