ifeq ($(SAN),fuzz)
$(BUILD)/obj/common/base/buf.o: CFLAGS_all += -DEXACT_BUFFER_BYTES=128
endif

# Packed relocations save the apiserver 0.4 MB of memory. Debian 12's linker has them only for amd64.
accepted_by_linker = $(if $(shell out=$$(mktemp); $(CC) -shared -nostdlib $(1) -xc /dev/null -o $$out 2>&1; rm -f $$out),,$(1))
PACK_RELOCATIONS = $(eval PACK_RELOCATIONS := $(call accepted_by_linker,-z pack-relative-relocs))$(PACK_RELOCATIONS)
$(addprefix $(BUILD)/bin/,$(COMPONENTS)): private LDFLAGS_all += $(PACK_RELOCATIONS)

# For crash reports; see common/program/backtrace.c and signal_stack.c.
CRASH_LDFLAGS := -static-libgcc -Wl,--build-id=sha1,--wrap=pthread_create
$(addprefix $(BUILD)/bin/,$(COMPONENTS)): private LDFLAGS_all += $(CRASH_LDFLAGS)
