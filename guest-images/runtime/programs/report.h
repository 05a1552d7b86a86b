// Tells the live replica about the services and the volume.
#pragma once

#include "decide.h"

// Returns whether the machine has a network card for them.
bool open_reports(void);
// Takes the state for the next reports. Returns whether it has changed.
bool update_report(const struct machine *machine);
void send_report(void);
// After an error, ext4 refuses writes until the next boot, and a service may run on without noticing.
bool has_volume_failed(void);
