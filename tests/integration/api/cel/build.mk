# Runs cases of the Common Expression Language.
$(BUILD)/bin/tests/cel-cases: tests/integration/api/cel/cases.c $(BUILD)/lib/cel.a $(BUILD)/lib/common.a
	@mkdir -p $(@D)
	$(Q)$(CC) $(CFLAGS_all) $(CFLAGS_cel) -MMD -MP -MT $@ -MF $@.d $(LDFLAGS_all) -o $@ $< $(filter %.a,$^) $(LDLIBS_cel) $(LIBS_common)
