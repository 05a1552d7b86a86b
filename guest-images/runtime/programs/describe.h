// The state of the services in words, as vmft.mail.ServicesReport reads them.
#pragma once

#include "decide.h"

enum { DESCRIPTION_BYTES = MAX_SERVICES * 1200 };

// Writes a line for each service: its name, its state, and what people should know. One that has been restarted also gets
// "#restarts NAME COUNT". Lines with "#image", "#version" and "#update" follow. Returns the length.
size_t describe(const struct machine *machine, char lines[DESCRIPTION_BYTES]);
