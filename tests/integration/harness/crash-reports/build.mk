# A program that crashes on request, linked like the components.
$(BUILD)/bin/tests/crasher: tests/integration/harness/crash-reports/crasher.c $(STARTUP) $(BUILD)/lib/common.a
	@mkdir -p $(@D)
	$(Q)$(CC) $(CFLAGS_all) $(CFLAGS_common) $(LDFLAGS_all) $(CRASH_LDFLAGS) -o $@ $^ $(LDLIBS_common) $(LIBS_common)
