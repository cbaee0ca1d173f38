# Replaces the Makefile's rules on a system whose packages Skiff cannot use: each goal is made in the Debian root, one after the other.
GOALS := $(or $(MAKECMDGOALS),all)
.PHONY: $(GOALS)
.NOTPARALLEL:
ifeq ($(filter install,$(GOALS))$(DESTDIR),install)
$(error Programs that are built in a Debian root need its libraries. To install them on this system, use `make archive`)
endif

$(filter $(OUTSIDE_GOALS),$(GOALS)):
	@$(MAKE) --no-print-directory $@
$(filter-out $(OUTSIDE_GOALS),$(GOALS)):
	@deploy/debian-root/run sh -c 'deploy/install --compiler && make --no-print-directory $@ && deploy/debian-root/export-programs'
