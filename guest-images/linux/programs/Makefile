# Static Linux programs without a C library. 'make install TO=FOLDER' copies them to a folder. FOR=amd64 builds them for amd64.

BUILD ?= ../../build/linux-programs
SHARED := .
include compiler.mk

.PHONY: all install
.DELETE_ON_ERROR:
PROGRAMS := jit records churn blocks scatter follow-clock $(if $(filter amd64,$(FOR)),,counters)
all: $(PROGRAMS:%=$(BUILD)/%)

shared := $(BUILD)/start.o $(BUILD)/io.o

$(PROGRAMS:%=$(BUILD)/%): $(BUILD)/%: $(BUILD)/%.o $(shared) link.ld
	$(CC) $(LDFLAGS) $(filter %.o,$^) -lgcc -o $@

$(BUILD)/%.o: %.c io.h real-time-clock.h Makefile compiler.mk
	@mkdir -p $(@D)
	$(CC) $(CFLAGS) -c $< -o $@

$(BUILD)/%.o: %.S Makefile
	@mkdir -p $(@D)
	$(CC) $(ARCH) -c $< -o $@

install: all
	install -m 755 $(PROGRAMS:%=$(BUILD)/%) "$(TO)/"
