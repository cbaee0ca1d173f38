# Skiff: one binary a component. `make` builds all of them into build/bin/.
#   make up / down      start / remove a cluster of five hosts on this machine
#   make package        three Debian packages in build/ (ARCH=arm64 cross-compiles); make archive: a tar archive for other distributions
#   make node-image     the image skiff.invalid/node for kind and Docker (ARCH=arm64 cross-compiles); make test-kind tests it at length
#   make demo-image     the demo's image as build/images/demo.tar
#   make envtest        build/envtest for controller-runtime's KUBEBUILDER_ASSETS, and an archive of it
#   make release        all of these for amd64 and arm64 in build/release, with checksums and an SBOM; make test-release builds it twice
#   make install        the packages' files without a package manager (DESTDIR=... PREFIX=/usr)
#   make test           unit tests, quick linters and the main suites (SUITE='unit e2e-flow' chooses any, V=1 prints all checks); make test-all: all suites
#   make bench          figures beside the peers (AGAINST=previous, or a version or a commit, adds that release)
#   make test-vm        virtual machines: as hosts of the sandbox, with the package on Debian 13, and on arm64 (long without KVM)
#   make test-debian    the README's commands on a bare Debian 12 and 13; unit tests on the other release, and a store of members of both
#   make test-upgrade   upgrades a sandbox of the previous release, built from the git history (FROM=VERSION chooses another)
#   make conformance    Kubernetes' own conformance tests (FOCUS='sig-cli' chooses; E2E_TEST=PATH is a newer suite; takes long)
#   make chaos          half an hour of faults for the store and for a whole cluster
#   make WERROR=1       compiler warnings are errors, as in make test
#   make SAN=1          AddressSanitizer + UBSan build, under build/san/
#   make SAN=thread     ThreadSanitizer build, under build/tsan/
#   make fuzz           runs every fuzz target (clang's libFuzzer) for FUZZ_SECONDS each, and reports line coverage (TARGETS=... chooses)
#   make test-sanitizers   the end-to-end and integration suites under each sanitizer (SUITE=... and SANITIZERS=thread choose)
#   make coverage       line and branch coverage of the product by directory, over all suites (SUITE=... chooses)
#   make churn          looks for leaks while pods, Services, CRDs and exec sessions come and go for CHURN_SECONDS
#   make docs           regenerates docs/flags.md from the programs' own tables
#   make lint           all linters, and cppcheck and clang's warnings on all of the product (needs tests/packages-lint.txt)
#   make DEBIAN_ROOT=1  builds in a Debian root under build/, as on all systems but Debian 12 and 13; 0 uses the system's packages
SHELL := /bin/bash
# Trying the built-in rules on thousands of headers would add a second to every call.
MAKEFLAGS += --no-builtin-rules

# These goals enter the Debian root by themselves, or do not need it.
OUTSIDE_GOALS := up down package archive node-image demo-image envtest release test test-all clean uninstall
ifneq ($(filter-out $(OUTSIDE_GOALS),$(or $(MAKECMDGOALS),all)),)
NEEDS_DEBIAN_ROOT := $(or $(shell DEBIAN_ROOT='$(DEBIAN_ROOT)' deploy/debian-root/run --is-needed),$(error Nothing was built))
endif
ifeq ($(NEEDS_DEBIAN_ROOT),yes)
include deploy/debian-root/forward.mk
else # to the end of this file

COMPONENTS := etcd-lite apiserver scheduler controller-manager kubelet kube-proxy cni containerd-shim crictl dns ingress-controller flow skiff sandbox-relay hollow-nodes local-path-provisioner

ifeq ($(SAN),1)
BUILD := build/san
SANFLAGS := -fsanitize=address,undefined -fno-omit-frame-pointer -fno-sanitize-recover=undefined
OPT := -O0 -g1 # builds in half the time, and tests run for a moment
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
include tests/coverage/flags.mk
else
BUILD := build
include common/optimization.mk common/hardening.mk
endif

ifneq ($(SAN),fuzz)
CC := gcc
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
CFLAGS_all = -std=c11 -D_GNU_SOURCE $(OPT) $(HARDENING) $(WARN) $(SIGNED_CHAR) $(SANFLAGS) -fPIE -fstack-protector-strong -fvisibility=hidden -pthread \
	-I. -I$(BUILD)/gen $(if $(LLHTTP),-DHAVE_LLHTTP) $(CPPFLAGS) $(CFLAGS)
LDFLAGS_all = -pie -Wl,-z,relro,-z,now,-z,noexecstack -Wl,--as-needed,--no-copy-dt-needed-entries $(SANFLAGS) -pthread $(LDFLAGS)

.SECONDARY:
.PHONY: all
all: $(addprefix $(BUILD)/bin/,$(COMPONENTS))

# --- how a component is built -------------------------------------------------------------
# All .c files of its folder (three levels), archived without main.c so that unit tests link them.
sources = $(sort $(wildcard $(1)/*.c $(1)/*/*.c $(1)/*/*/*.c))
objects = $(patsubst %.c,$(BUILD)/obj/%.o,$(filter-out %/main.c $(wildcard $(1)/tools/*.c),$(call sources,$(1)))) $(GENOBJ_$(1))

# Generated code: a component's own rules stand in <component>/build.mk; it may add to GENOBJ_<component>
# (objects) and GENHDR_<component> (headers that must exist before its sources are compiled).
-include $(wildcard $(addsuffix /build.mk,common $(LIBRARIES) $(COMPONENTS)))
include common/system_headers.mk common/version.mk

define component_rules
$(BUILD)/obj/$(1)/%.o: $(1)/%.c Makefile $$(GENHDR_$(1)) $(PRECOMPILED) | $(VERSION_HEADER)
	$$(MAKE_FOLDER)
	$$(Q)$$(CC) $$(CFLAGS_all) $$(CFLAGS_$(1)) $$(USE_PRECOMPILED) -pipe -MMD -MP -MT $$@ -MF $$(@:.o=.d) -c $$< -o $$@.$$$$$$$$ && mv -f $$@.$$$$$$$$ $$@
$(BUILD)/lib/$(1).a: $(call objects,$(1))
	$$(MAKE_FOLDER)
	$$(Q)$$(AR) rcs $$@.$$$$$$$$ $$^ && mv -f $$@.$$$$$$$$ $$@
endef
$(foreach c,common $(LIBRARIES) $(COMPONENTS),$(eval $(call component_rules,$(c))))

STARTUP := $(BUILD)/obj/common/program/startup.o $(if $(SANFLAGS),$(BUILD)/obj/tests/sanitizers/hooks.o)
$(eval $(call component_rules,tests/sanitizers))
define binary_rules
$(BUILD)/bin/$(1): $(BUILD)/obj/$(1)/main.o $(STARTUP) $(BUILD)/lib/$(1).a $(USES_$(1):%=$(BUILD)/lib/%.a) $(BUILD)/lib/common.a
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
UNIT_SOURCES := $(wildcard tests/unit/*/test_*.c)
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
FUZZ_SECONDS ?= 30
FUZZ_EXPOSED_SECONDS ?= $(FUZZ_SECONDS)
define fuzz_rules
$(BUILD)/bin/$(1)_%: tests/fuzz/$(1)_%.c $(if $(filter common,$(1)),,$(BUILD)/lib/$(1).a) $(USES_$(1):%=$(BUILD)/lib/%.a) $(BUILD)/lib/common.a
	$$(MAKE_FOLDER)
	$$(Q)$$(CC) $$(CFLAGS_all) $$(CFLAGS_$(1)) -fsanitize=fuzzer $$(filter -fuse-ld=%,$$(CFLAGS_tests)) $$(LDFLAGS_all) -o $$@ $$< $$(filter %.a,$$^) $(call pkg_libs,$(PKGS_$(1)) $(PKGS_common)) $(LIBS_common) $$(LIBS_$(1))
endef
ifeq ($(SAN),fuzz)
$(foreach c,common $(LIBRARIES) $(COMPONENTS),$(eval $(call fuzz_rules,$(c))))
endif
.PHONY: fuzz lint lint-flags
fuzz:
	@tests/fuzz/run --seconds $(FUZZ_SECONDS) --exposed-seconds $(FUZZ_EXPOSED_SECONDS) $(TARGETS)
lint-flags:
	@echo $(filter-out $(HARDENING_OPTIONAL),$(CFLAGS_all)) $(CFLAGS_common)
lint: all
	@tests/lint/run
	tests/lint/cppcheck common $(LIBRARIES) $(COMPONENTS)
	@$(MAKE) --no-print-directory BUILD=build/clang CC=clang WERROR=1 all

CHURN_SECONDS ?= 3600
.PHONY: churn coverage test-sanitizers
churn: all
	@tests/churn/run $(CHURN_SECONDS)
coverage:
	@tests/coverage/run $(SUITE)
test-sanitizers:
	@tests/sanitizers/run $(SUITE)

.PHONY: docs
docs: all
	@tests/lint/flag_reference.py --write
	@tests/lint/settings_reference.py --write
	@tests/lint/kernel_reference.py --write

# The store and a whole cluster under faults for CHAOS_SECONDS; SEED=N repeats a run.
CHAOS_SECONDS ?= 1800
.PHONY: chaos
chaos:
	@tests/chaos/run $(CHAOS_SECONDS) $(SEED)

.PHONY: up down package archive node-image demo-image envtest release install uninstall test test-all test-release test-kind test-vm test-debian test-upgrade bench conformance clean format
up:
	@deploy/up
down:
	@deploy/down $(if $(KEEP_DATA),--keep-data) $(if $(DRY_RUN),--dry-run)
# Skiff for machines without its sources: programs, scripts, kubectl and images.
PREFIX ?= /usr
package:
	@deploy/package/build
archive:
	@deploy/package/archive
node-image:
	@deploy/node-image/build
demo-image:
	@deploy/package/prepare demo
envtest:
	@deploy/package/envtest
release:
	@deploy/release/build
install:
	@deploy/package/prepare skiff skiff-kubectl skiff-sandbox
	@deploy/package/files "$(DESTDIR)" "$(PREFIX)"
uninstall:
	rm -rf $(foreach path,lib/skiff bin/skiff bin/kubectl-flow share/doc/skiff share/doc/skiff-kubectl share/doc/skiff-sandbox share/man/man8/skiff.8.gz \
	  share/bash-completion/completions/skiff,"$(DESTDIR)$(PREFIX)/$(path)")
test:
	@tests/run $(SUITE)
test-all:
	@tests/run $(or $(SUITE),--all)
test-debian:
	@deploy/install tests/packages.txt && tests/debian/run
test-kind:
	@tests/integration/install/kind.sh tutorial objects settings fields versions docker compose three-nodes three-restarts three-chaos three-interrupted cni restart prepared prepared-docker set-ups
	@KIND=sid tests/integration/install/kind.sh tutorial objects settings fields versions cni prepared && tests/kind/apt && tests/kind/dockerfile
test-release:
	@tests/release/run
test-upgrade:
	@tests/upgrade/run $(FROM)
test-vm:
	@tests/vm/worker.sh && tests/vm/resources.sh && tests/vm/machines.sh && tests/vm/install.sh && tests/vm/used-machine.sh && tests/vm/nfs.sh && tests/vm/nat.sh && tests/vm/advice-nat.sh && tests/vm/arm64.sh
	@tests/vm/kernel.sh && tests/vm/rootless.sh && tests/vm/apparmor.sh
bench:
	@tests/bench/run
conformance:
	@FOCUS='$(FOCUS)' tests/conformance/run
clean:
	rm -rf build
format:
	clang-format -i $$(git ls-files '*.c' '*.h' | grep -vxFf tests/lint/older.txt)

-include $(shell find $(BUILD)/obj $(BUILD)/tests -name '*.d' 2>/dev/null)
endif
