# How the programs, the unit tests and the fuzz targets are built. The Makefile includes this file.
ifeq ($(SAN),1)
BUILD := build/san
SANFLAGS := -fsanitize=address,undefined -fno-omit-frame-pointer -fno-sanitize-recover=undefined
OPT := -O0 -g1 # builds in half the time, and tests run for a moment
else ifeq ($(SAN),undefined)
BUILD := build/ubsan
SANFLAGS := -fsanitize=undefined,float-cast-overflow # a program goes on after a report, so that one run finds them all
OPT := -O0 -g1
$(BUILD)/obj/common/json/%.o $(BUILD)/obj/common/base/%.o: private OPT := -O2 -g1 -Wno-format-truncation
else ifeq ($(SAN),thread)
BUILD := build/tsan
SANFLAGS := -fsanitize=thread -fno-omit-frame-pointer
OPT := -O1 -g1
else ifeq ($(SAN),fuzz)
BUILD := build/fuzz
SANFLAGS := -fsanitize=fuzzer-no-link,address,undefined -fno-omit-frame-pointer -fno-sanitize-recover=undefined \
	-fprofile-instr-generate -fcoverage-mapping -D__SANITIZE_ADDRESS__
OPT := -O1 -g1
CC := clang
else ifeq ($(SAN),coverage)
include tests/tools/coverage/flags.mk
else
BUILD := build
include common/optimization.mk common/hardening.mk
endif

ifneq ($(SAN),fuzz)
CC := gcc
# The compiler need not be Debian's, and then no package gives test machines the sanitizers' libraries.
override LDFLAGS += $(if $(filter -fsanitize=%,$(SANFLAGS)),-static-libasan -static-libubsan -static-libtsan -static-libgcc)
endif
# V=1 shows the commands.
ifneq ($(V),1)
Q = @echo "  $(if $(filter %.o %.gch,$@),CC,LD)  $@";
endif
MAKE_FOLDER = $(if $(wildcard $(@D)),,@mkdir -p $(@D))
# Libraries besides common, and who uses them.
LIBRARIES      := cel cri-client
USES_apiserver := cel
USES_scheduler := cel
USES_kubelet   := cri-client
USES_crictl    := cri-client

PKGS_common             := libcjson gnutls yaml-0.1 zlib libnghttp2 libseccomp
PKGS_cel                := libpcre2-8
PKGS_cri-client         := grpc_unsecure libprotobuf-c
PKGS_etcd-lite          := libuv libisal
PKGS_apiserver          := libpcre2-8 libprotobuf-c libsodium libisal
PKGS_scheduler          := libpcre2-8
PKGS_controller-manager :=
PKGS_kubelet            := grpc_unsecure libprotobuf-c libmnl
PKGS_crictl             := grpc_unsecure libprotobuf-c libpcre2-8
PKGS_kube-proxy         := libnftables libmnl libnetfilter_conntrack
PKGS_cni                := libmnl
PKGS_skiff              := libmnl
PKGS_dns                := ldns libpcre2-8
PKGS_ingress-controller := libpcre2-8
PKGS_containerd-shim    := libprotobuf-c
LLHTTP                  := $(wildcard /usr/lib/*/libllhttp.so build/packages/usr/lib/*/libllhttp.so)
LIBS_common             := -lm $(if $(LLHTTP),-lllhttp,-lhttp_parser) -lmicrohttpd
# Debian's releases have libraft under different names: the program carries it, and runs on all of them.
LIBS_etcd-lite          := -l:libraft.a -luv -llz4

PKG_CONFIG ?= pkg-config
# deploy/install unpacks packages here that conflict with installed ones. A cross build has its own.
UNPACKED := $(if $(PKG_CONFIG_SYSROOT_DIR),,$(wildcard $(CURDIR)/build/packages/usr))
ifneq ($(UNPACKED),)
TRIPLET := $(shell gcc -print-multiarch 2>/dev/null)
override CPPFLAGS += -idirafter $(UNPACKED)/include -idirafter $(UNPACKED)/include/$(TRIPLET)
override LDFLAGS += -L$(UNPACKED)/lib/$(TRIPLET)
PKG_CONFIG := PKG_CONFIG_PATH=$$PKG_CONFIG_PATH:$(UNPACKED)/lib/$(TRIPLET)/pkgconfig $(PKG_CONFIG)
export PATH := $(PATH):$(UNPACKED)/sbin:$(UNPACKED)/bin
endif

# Packages are asked for once, and only when something is compiled: a variable takes its value when it is first read.
pkg_missing = $(shell for name in $(1); do $(PKG_CONFIG) --exists $$name || echo $$name; done)
missing_library = $(error Missing libraries: $(strip $(1)). `sudo deploy/install` installs them)
pkg_cflags = $(shell $(PKG_CONFIG) --cflags $(1) 2>/dev/null)$(if $(filter-out 0,$(.SHELLSTATUS)),$(call missing_library,$(call pkg_missing,$(1))))
# Libraries that are not linked by pkg-config's flags, each as NAME:HEADER.
HEADERS_common    = libmicrohttpd:microhttpd.h libcurl:curl/curl.h $(if $(LLHTTP),llhttp:llhttp.h,http-parser:http_parser.h)
HEADERS_etcd-lite = libraft:raft.h liblz4:lz4.h
headers_missing = $(shell for each in $(1); do $(CC) $(CFLAGS_all) -M -include $${each/*:} -xc /dev/null &>/dev/null || echo $${each/:*}; done)
require_headers = $(if $(call headers_missing,$(1)),$(call missing_library,$(call headers_missing,$(1))))
pkg_libs   = $(shell $(PKG_CONFIG) --libs $(1) 2>/dev/null | sed 's/-Wl,--no-undefined//')
define package_flags
CFLAGS_$(1) = $$(eval CFLAGS_$(1) := $$$$(call pkg_cflags,$$(PKGS_common) $$(PKGS_$(1))))$$(call require_headers,$$(HEADERS_$(1)))$$(CFLAGS_$(1))
LDLIBS_$(1) = $$(eval LDLIBS_$(1) := $$$$(call pkg_libs,$$(PKGS_$(1)) $$(PKGS_common)))$$(LDLIBS_$(1))
LDLIBS_tests_$(1) = $$(eval LDLIBS_tests_$(1) := $$$$(call pkg_libs,$$(PKGS_tests) $$(PKGS_$(1)) $$(PKGS_common)))$$(LDLIBS_tests_$(1))
endef
$(foreach c,common $(LIBRARIES) $(COMPONENTS),$(eval $(call package_flags,$(c))))

# A newer compiler's warning must not stop a user's build. The tests and the linters set WERROR.
WARN   := -Wall -Wextra $(if $(WERROR),-Werror)
# char is signed on amd64, where the tests run, and unsigned on arm64 unless the compiler is told otherwise.
SIGNED_CHAR := $(if $(filter x86_64-%,$(shell $(CC) -dumpmachine 2>/dev/null)),,-fsigned-char)
# Compiles the tools that the build itself runs; a cross build sets it.
NATIVE_CC = $(CC)
CFLAGS_all = -std=c2x -D_GNU_SOURCE $(OPT) $(HARDENING) $(WARN) $(SIGNED_CHAR) $(SANFLAGS) -fPIE -fstack-protector-strong -fvisibility=hidden -pthread \
	-I. -I$(BUILD)/gen $(if $(LLHTTP),-DHAVE_LLHTTP) $(CPPFLAGS) $(CFLAGS)
LDFLAGS_all = -pie -Wl,-z,relro,-z,now,-z,noexecstack -Wl,--as-needed,--no-copy-dt-needed-entries $(SANFLAGS) -pthread $(LDFLAGS)

.SECONDARY:
.PHONY: all
all: $(addprefix $(BUILD)/bin/,$(COMPONENTS))

# --- how a component is built -------------------------------------------------------------
# The directory of a program or library has its name, and is at the top level or in one of the groups.
directory = $(foreach name,$(1),$(firstword $(wildcard $(addsuffix /$(name),runtime addons tools common)) $(name)))
# All .c files of that directory (three levels), archived without main.c so that unit tests link them.
sources = $(filter-out $(1)/tools/% $(foreach library,$(LIBRARIES),$(1)/$(library)/%),$(sort $(wildcard $(1)/*.c $(1)/*/*.c $(1)/*/*/*.c)))
objects = $(patsubst %.c,$(BUILD)/obj/%.o,$(filter-out %/main.c,$(call sources,$(call directory,$(1))))) $(GENOBJ_$(1))

# Generated code: a component's own rules stand in <component>/build.mk; it may add to GENOBJ_<component>
# (objects) and GENHDR_<component> (headers that must exist before its sources are compiled).
-include $(wildcard $(addsuffix /build.mk,$(call directory,common $(LIBRARIES) $(COMPONENTS))))
include common/system_headers.mk common/version.mk
$(BUILD)/gen/%.pb-c.h: %.proto
	@mkdir -p $(BUILD)/gen
	@protoc --proto_path=. --c_out=$(BUILD)/gen $<
$(BUILD)/obj/gen/%.pb-c.o: $(BUILD)/gen/%.pb-c.h
	$(MAKE_FOLDER)
	$(Q)$(CC) $(CFLAGS_all) -c $(<:.h=.c) -o $@

define component_rules
$(BUILD)/obj/$(call directory,$(1))/%.o: $(call directory,$(1))/%.c common/rules.mk $$(GENHDR_$(1)) $(PRECOMPILED) | $(VERSION_HEADER)
	$$(MAKE_FOLDER)
	$$(Q)$$(CC) $$(CFLAGS_all) $$(CFLAGS_$(1)) $$(USE_PRECOMPILED) -pipe -MMD -MP -MT $$@ -MF $$(@:.o=.d) -c $$< -o $$@.$$$$$$$$ && mv -f $$@.$$$$$$$$ $$@
$(BUILD)/lib/$(1).a: $(call objects,$(1))
	$$(MAKE_FOLDER)
	$$(Q)$$(AR) rcs $$@.$$$$$$$$ $$^ && mv -f $$@.$$$$$$$$ $$@
endef
$(foreach c,common $(LIBRARIES) $(COMPONENTS),$(eval $(call component_rules,$(c))))

STARTUP := $(BUILD)/obj/common/program/startup.o $(if $(SANFLAGS),$(BUILD)/obj/tests/tools/sanitizers/hooks.o)
$(eval $(call component_rules,tests/tools/sanitizers))
define binary_rules
$(BUILD)/bin/$(1): $(BUILD)/obj/$(call directory,$(1))/main.o $(STARTUP) $(BUILD)/lib/$(1).a $(USES_$(1):%=$(BUILD)/lib/%.a) $(BUILD)/lib/common.a
	$$(MAKE_FOLDER)
	$$(Q)$$(CC) $$(LDFLAGS_all) -o $$@.$$$$$$$$ $$^ $$(LDLIBS_$(1)) $(LIBS_common) $$(LIBS_$(1)) && mv -f $$@.$$$$$$$$ $$@
.PHONY: $(1)
$(1): $(BUILD)/bin/$(1)
endef
$(foreach c,$(COMPONENTS),$(eval $(call binary_rules,$(c))))

# --- unit tests -------------------------------------------------------------------------------
# tests/unit/<component>/test_<thing>.c is one Check program, linked with that component's objects. libcurl: the HTTP server
# is tested by a client that is not ours.
PKGS_tests := check libcurl
# The tests' own code runs for a moment: optimizing it takes longer than it saves. lld links in a third of the time.
CFLAGS_tests := -O0 -g1 -U_FORTIFY_SOURCE $(if $(wildcard /usr/bin/ld.lld),-fuse-ld=lld)
UNIT_DIRECTORY := *
UNIT_SOURCES := $(wildcard tests/unit/$(UNIT_DIRECTORY)/test_*.c)
UNIT_BINS := $(patsubst tests/unit/%.c,$(BUILD)/tests/unit/%,$(UNIT_SOURCES))
define unit_rules
$(BUILD)/tests/unit/$(1)/%: tests/unit/$(1)/%.c $(if $(filter common,$(1)),,$(BUILD)/lib/$(1).a) $(USES_$(1):%=$(BUILD)/lib/%.a) $(BUILD)/lib/common.a $(PRECOMPILED_tests)
	$$(MAKE_FOLDER)
	$$(Q)$$(CC) $$(CFLAGS_all) $$(CFLAGS_tests) $$(CFLAGS_$(1)) $(USE_PRECOMPILED_tests) -pipe -MMD -MP -MT $$@ -MF $$@.d $$(LDFLAGS_all) -o $$@ $$< $$(filter %.a,$$^) $$(LDLIBS_tests_$(1)) $(LIBS_common) $$(LIBS_$(1))
endef
$(foreach c,common $(LIBRARIES) $(COMPONENTS),$(eval $(call unit_rules,$(c))))

.PHONY: unit-tests unit
unit-tests: $(UNIT_BINS)
unit: unit-tests
	@tests/unit/run $(UNIT_BINS)

# Programs of other tests.
-include $(wildcard tests/bench/build.mk tests/chaos/*/build.mk tests/conformance/*/build.mk tests/integration/*/*/build.mk)

# --- fuzzing: tests/fuzz/<component>_<thing>.c is one libFuzzer target ----------------------------
define fuzz_rules
$(BUILD)/bin/$(1)_%: tests/fuzz/$(1)_%.c $(if $(filter common,$(1)),,$(BUILD)/lib/$(1).a) $(USES_$(1):%=$(BUILD)/lib/%.a) $(BUILD)/lib/common.a
	$$(MAKE_FOLDER)
	$$(Q)$$(CC) $$(CFLAGS_all) $$(CFLAGS_$(1)) -fsanitize=fuzzer $$(filter -fuse-ld=%,$$(CFLAGS_tests)) $$(LDFLAGS_all) -o $$@ $$< $$(filter %.a,$$^) $(call pkg_libs,$(PKGS_$(1)) $(PKGS_common)) $(LIBS_common) $$(LIBS_$(1))
endef
ifeq ($(SAN),fuzz)
$(foreach c,common $(LIBRARIES) $(COMPONENTS),$(eval $(call fuzz_rules,$(c))))
endif

-include $(shell find $(BUILD)/obj $(BUILD)/tests -name '*.d' 2>/dev/null)
