# Precompiles system_headers.h. clang builds without it, so the suite `lint` still finds a missing #include.
# GCC reads the copy beside the precompiled header if that one does not fit the compiler or its flags.
ifneq ($(findstring gcc,$(CC)),)
SYSTEM_HEADERS := $(BUILD)/gen/system_headers.h
PRECOMPILED := $(SYSTEM_HEADERS).gch
USE_PRECOMPILED := -include $(SYSTEM_HEADERS)

$(PRECOMPILED): common/system_headers.h Makefile
	@mkdir -p $(@D) && cp $< $(SYSTEM_HEADERS)
	$(Q)$(CC) $(CFLAGS_all) $(CFLAGS_common) -x c-header $< -o $@.$$$$ && mv -f $@.$$$$ $@
endif
