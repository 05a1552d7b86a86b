# The program of the loader. 'make FOR=amd64 install TO=FOLDER' copies it to a folder.

BUILD ?= ../../build/loader-programs
SHARED := ../../linux/programs
include $(SHARED)/compiler.mk

.PHONY: install
.DELETE_ON_ERROR:

$(BUILD)/hand-over: hand-over.c $(addprefix $(SHARED)/,start.S io.c io.h link.ld compiler.mk)
	@mkdir -p $(@D)
	$(CC) $(CFLAGS) -I$(SHARED) $(LDFLAGS) $(filter %.c %.S,$^) -lgcc -o $@

install: $(BUILD)/hand-over
	install -m 755 $< "$(TO)/"
