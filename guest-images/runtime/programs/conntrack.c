#include "conntrack.h"

#include "system.h"

#define SETTING "/proc/sys/net/netfilter/nf_conntrack_"

enum { FEWEST_BUCKETS = 512 }; // a page of them

void grow_connection_table(void) {
  static int counter; // an error unless the machine routes
  if (counter == 0) counter = open_path(SETTING "count", O_RDONLY);
  long connections = read_number(counter);
  if (connections <= FEWEST_BUCKETS || connections <= leading_number(read_text(SETTING "buckets"))) return;
  char buckets[12];
  FORMAT(buckets, "%d", (int)(2 * connections));
  write_text(SETTING "buckets", buckets);
}
