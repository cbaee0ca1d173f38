$(BUILD)/tests/fixtures: tests/conformance/versions/fixtures.c $(patsubst %,$(BUILD)/lib/%.a,apiserver $(USES_apiserver) common)
	@mkdir -p $(@D)
	$(Q)$(CC) $(CFLAGS_all) $(CFLAGS_apiserver) $(LDFLAGS_all) -o $@ $^ $(LDLIBS_apiserver) $(LIBS_common) $(LIBS_apiserver)
