# The programs of the loader. 'make FOR=amd64 install TO=FOLDER' copies them to a folder.

BUILD ?= ../../build/loader-programs
SHARED := ../../linux/programs
include $(SHARED)/compiler.mk

.PHONY: install
.DELETE_ON_ERROR:

install: $(BUILD)/hand-over $(BUILD)/keep-date $(BUILD)/order-disks
	install -m 755 $^ "$(TO)/"

$(BUILD)/%: %.c first-process.h $(addprefix $(SHARED)/,start.S io.c io.h real-time-clock.h link.ld compiler.mk)
	@mkdir -p $(@D)
	$(CC) $(CFLAGS) -I$(SHARED) $(LDFLAGS) $(filter %.c %.S,$^) -lgcc -o $@
