# What the ingress controller makes of Ingresses, without a cluster.
$(BUILD)/bin/tests/ingress-documents: tests/integration/network/ingress/documents.c $(BUILD)/lib/ingress-controller.a $(BUILD)/lib/common.a
	@mkdir -p $(@D)
	$(Q)$(CC) $(CFLAGS_all) $(CFLAGS_ingress-controller) -MMD -MP -MT $@ -MF $@.d $(LDFLAGS_all) -o $@ $< $(filter %.a,$^) $(call pkg_libs,$(PKGS_ingress-controller) $(PKGS_common)) $(LIBS_common)
