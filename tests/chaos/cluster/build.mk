# The library that gives each host of the cluster's chaos test a clock of its own.
$(BUILD)/lib/chaos-clock.so: tests/chaos/cluster/clock.c
	@mkdir -p $(@D)
	$(Q)$(CC) -std=c2x -D_GNU_SOURCE -O2 $(WARN) -shared -fPIC -o $@.$$$$ $< && mv -f $@.$$$$ $@
