# Static riscv64 Linux programs without a C library. 'make install TO=FOLDER' copies them to a folder.

CROSS ?= riscv64-unknown-elf-
CC := $(CROSS)gcc
BUILD ?= ../../build/linux-programs

# Builds are reproducible: programs contain no paths, times or build ids.
ARCH := -march=rv64gc -mabi=lp64d -mcmodel=medany
CFLAGS := $(ARCH) -std=gnu11 -O2 -Wall -Wextra -Werror -Wmissing-prototypes -Wstrict-prototypes \
  -ffreestanding -fno-builtin -fno-common -fno-pic -fno-stack-protector \
  -fno-asynchronous-unwind-tables -ffile-prefix-map=$(CURDIR)=.
LDFLAGS := $(ARCH) -nostdlib -nostartfiles -static -no-pie -T link.ld -Wl,--build-id=none -Wl,-z,max-page-size=4096

.PHONY: all install
.DELETE_ON_ERROR:
PROGRAMS := jit counters records churn blocks mail scatter follow-clock
all: $(PROGRAMS:%=$(BUILD)/%)

shared := $(BUILD)/start.o $(BUILD)/io.o

$(PROGRAMS:%=$(BUILD)/%): $(BUILD)/%: $(BUILD)/%.o $(shared) link.ld
	$(CC) $(LDFLAGS) $(filter %.o,$^) -lgcc -o $@

$(BUILD)/%.o: %.c io.h Makefile
	@mkdir -p $(@D)
	$(CC) $(CFLAGS) -c $< -o $@

$(BUILD)/%.o: %.S Makefile
	@mkdir -p $(@D)
	$(CC) $(ARCH) -c $< -o $@

install: all
	install -m 755 $(PROGRAMS:%=$(BUILD)/%) $(TO)/
