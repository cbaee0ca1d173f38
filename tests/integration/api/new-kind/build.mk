# An apiserver in which one file and one schema have the lines of one more kind.
NEW_KIND := $(BUILD)/gen/new-kind
$(BUILD)/bin/tests/apiserver-with-batons: $(BUILD)/bin/apiserver $(wildcard tests/integration/api/new-kind/baton.*)
	@mkdir -p $(@D) $(NEW_KIND)
	@sed 's|.*kinds_coordination.*{|#include "tests/integration/api/new-kind/baton.inc"\n&\&resource_batons, |' apiserver/kinds/coordination.c >$(NEW_KIND)/kinds.c
	@cat apiserver/schema/coordination*.schema tests/integration/api/new-kind/baton.schema >$(NEW_KIND)/types.schema
	@$(BUILD)/tools/mkschema $(NEW_KIND)/types.c $(NEW_KIND)/types.schema $(filter-out apiserver/schema/coordination%,$(SCHEMA_FILES))
	$(Q)$(CC) $(CFLAGS_all) $(CFLAGS_tests) $(CFLAGS_apiserver) $(LDFLAGS_all) -o $@ $(NEW_KIND)/{kinds,types}.c $(BUILD)/obj/apiserver/main.o \
	  $(BUILD)/lib/{apiserver,cel,common}.a $(LDLIBS_apiserver) $(LIBS_common) $(LIBS_apiserver)
