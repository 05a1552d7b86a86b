// Linux scans all of its table of connections every minute, and never resizes it. One for the most connections would double the
// work of an idle machine, so the table starts small.
#pragma once

// Call it every few seconds: Linux drops new connections only at about 25 for each bucket.
void grow_connection_table(void);
