# Only reviewed releases of libraft are accepted. Old headers do not name their release, so pkg-config is asked.
LIBRAFT_VERSION := $(shell $(PKG_CONFIG) --modversion raft 2>/dev/null)
LIBRAFT_STAMP := $(BUILD)/gen/libraft-$(LIBRAFT_VERSION).reviewed
GENHDR_etcd-lite += $(LIBRAFT_STAMP)
LIBRAFT_REVIEWED := 0.15.0 0.22.0 0.22.1
LIBRAFT_REFUSAL = libraft $(LIBRAFT_VERSION) has not been reviewed. etcd-lite works around faults of particular releases \
    ($(LIBRAFT_REVIEWED)), and could lose data with another one. See "Workarounds for libraft" in etcd-lite/README.md

# Because of .SECONDARY, make would skip a missing stamp when the objects exist.
.PHONY: $(if $(wildcard $(LIBRAFT_STAMP)),,$(LIBRAFT_STAMP))
$(LIBRAFT_STAMP):
	$(if $(LIBRAFT_VERSION),,$(call missing_library,libraft))
	$(if $(filter $(LIBRAFT_VERSION),$(LIBRAFT_REVIEWED)),,$(error $(LIBRAFT_REFUSAL)))
	@mkdir -p $(@D) && rm -f $(@D)/libraft-*.reviewed && touch $@

# See base/no_fsync_calls.c. --undefined links a wrapper even if its callers are in a later archive.
STORE_WRAPPED := fsync fdatasync
LIBS_etcd-lite += $(foreach name,$(STORE_WRAPPED),-Wl,--wrap=$(name),--undefined=__wrap_$(name))
