# `make SAN=coverage`: programs and unit tests that count in a file which they share (counters.c).
BUILD := build/coverage
OPT := -O0
# In strict ISO C, GCC does not replace fork() and exec by versions that reset the counters.
SANFLAGS := --coverage -fprofile-update=atomic -fdata-sections
GENOBJ_common += $(BUILD)/obj/tests/tools/coverage/counters.o
COVERAGE_LDFLAGS := -Wl,--build-id=sha1,-T,tests/tools/coverage/counters.ld,--undefined=share_counters,--wrap=__gcov_exit
$(BUILD)/bin/% $(BUILD)/tests/%: private LDFLAGS_all += $(COVERAGE_LDFLAGS)

$(BUILD)/obj/tests/tools/coverage/counters.o: tests/tools/coverage/counters.c
	@mkdir -p $(@D)
	$(Q)$(CC) $(filter-out $(SANFLAGS),$(CFLAGS_all)) -DCOUNTERS_DIRECTORY='"$(abspath $(BUILD))/counters"' -c $< -o $@
