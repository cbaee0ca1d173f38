# Preloaded into an apiserver to measure its heap.
$(BUILD)/lib/heap_peak.so: tests/integration/api/growth/heap_peak.c
	@mkdir -p $(@D)
	$(Q)$(CC) -std=c2x -D_GNU_SOURCE -O2 $(WARN) -shared -fPIC -o $@ $<
