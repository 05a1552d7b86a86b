# The programs of the runtime. 'make install TO=FOLDER' copies them to a folder.

BUILD ?= ../../build/runtime-programs
SHARED := ../../linux/programs
include $(SHARED)/compiler.mk
vpath %.c $(SHARED) ../../lib
vpath %.S $(SHARED)

.PHONY: all install
.DELETE_ON_ERROR:
PROGRAMS := $(BUILD)/supervisor $(BUILD)/mail $(BUILD)/lock $(BUILD)/no-i386 $(BUILD)/history $(BUILD)/merge $(BUILD)/folders
all: $(PROGRAMS)

objects = $(patsubst %,$(BUILD)/%.o,$(1))

$(BUILD)/supervisor: $(call objects,plan decide update health describe thrashing conntrack console container job output pressure report syslog)
$(BUILD)/history: $(call objects,releases files change)
$(BUILD)/merge $(BUILD)/folders: $(call objects,files change)

$(PROGRAMS): %: %.o $(call objects,start io memory system text mailbox) $(SHARED)/link.ld
	$(CC) $(LDFLAGS) $(filter %.o,$^) -lgcc -o $@

$(BUILD)/%.o: %.c $(wildcard *.h) $(SHARED)/io.h $(SHARED)/compiler.mk
	@mkdir -p $(@D)
	$(CC) $(CFLAGS) -I$(SHARED) -c $< -o $@

$(BUILD)/%.o: %.S $(SHARED)/compiler.mk
	@mkdir -p $(@D)
	$(CC) $(ARCH) -c $< -o $@

install: all
	install -m 755 $(PROGRAMS) "$(TO)/"
