// The socket behind a container's /dev/log. Its messages join the container's output. A sender waits while the queue is full.
#pragma once

// Returns a new socket in the service's bundle, or 0 after an error.
int open_syslog(const char *service);
// Shows one portion of the waiting messages. See output for the label.
void show_syslog(int socket, const char *label);
// Shows all that are left, because the last ones say why a daemon has ended.
void close_syslog(int *socket, const char *label);
