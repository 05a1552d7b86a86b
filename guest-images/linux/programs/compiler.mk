# Compiles static riscv64 Linux programs without a C library. SHARED names this folder.

CROSS ?= riscv64-unknown-elf-
CC := $(CROSS)gcc

# Builds are reproducible: programs contain no paths, times or build ids.
ARCH := -march=rv64gc -mabi=lp64d -mcmodel=medany
CFLAGS := $(ARCH) -std=gnu11 -O2 -Wall -Wextra -Werror -Wmissing-prototypes -Wstrict-prototypes \
  -ffreestanding -fno-builtin -fno-common -fno-pic -fno-stack-protector \
  -fno-asynchronous-unwind-tables -ffile-prefix-map=$(CURDIR)=.
LDFLAGS := $(ARCH) -nostdlib -nostartfiles -static -no-pie -T $(SHARED)/link.ld -Wl,--build-id=none -Wl,-z,max-page-size=4096
