// Tells the live replica about the services and the volume.
#pragma once

#include "decide.h"

// Returns whether the machine has a network card for them.
bool open_reports(void);
// Adds the lines of /run/warnings to the reports; 'warn' in ../container writes them.
void read_warnings(void);
// Takes the state for the next reports. Returns whether it has changed.
bool update_report(const struct machine *machine);
void send_report(void);
// After an error, ext4 refuses writes until the next boot, and a service may run on without noticing.
bool has_volume_failed(void);
