# Start here
#   make up            Install what is missing, build, and start a five-host sandbox with a demo
#   make test          Run the quick tests (SUITE='unit e2e-flow' or FOR=kubelet chooses others, V=1 prints all checks)
#   make down          Remove the sandbox (KEEP_DATA=1 keeps its data)
#   make help          Print this list
# Build (ARCH=arm64 cross-compiles packages and images)
#   make               Build all programs into build/bin; `make apiserver` builds one
#   make node-image    Build the image skiff.invalid/node, for kind and Docker
#   make envtest       Build build/envtest, for controller-runtime's KUBEBUILDER_ASSETS
#   make package       Build three Debian packages; `make archive` is for other distributions
#   make demo-image    Build the demo's image as build/images/demo.tar
#   make release       Build all of these for amd64 and arm64, with checksums and an SBOM
#   make install       Install the packages' files (DESTDIR=... PREFIX=/usr); `make uninstall` removes them
# Develop (WERROR=1 fails on warnings, SAN=1 or SAN=thread adds sanitizers, DEBIAN_ROOT=1 builds in a Debian root)
#   make test-all      Run all suites except the long ones (TIER=ci runs one tier, SHARD=1/6 one part)
#   make suites        List the suites with their tiers (FOR=... and TIER=... choose some)
#   make lint          Run all linters (needs tests/packages-lint.txt); `make format` formats the C files
#   make compile_commands.json   Write the compilation database, for clangd and other tools
#   make docs          Regenerate the references of flags, settings and kernel options
#   make bench         Measure beside the peers (AGAINST=previous adds the previous release)
#   make clean         Remove build/
# Long tests, described in tests/README.md
#   make test-everything   Run what a release needs; it continues after an interruption
#   make conformance | chaos | fuzz | churn | coverage | test-sanitizers
#   make test-kind | test-vm | test-debian | test-ipv6 | test-upgrade | test-release | test-failing-calls | test-extremes
SHELL := /bin/bash
# Trying the built-in rules on thousands of headers would add a second to every call.
MAKEFLAGS += --no-builtin-rules

# These goals enter the Debian root by themselves, or do not need it.
OUTSIDE_GOALS := help up down package archive node-image demo-image envtest release suites test test-all test-everything clean uninstall
ifneq ($(filter-out $(OUTSIDE_GOALS),$(or $(MAKECMDGOALS),all)),)
NEEDS_DEBIAN_ROOT := $(or $(shell DEBIAN_ROOT='$(DEBIAN_ROOT)' deploy/debian-root/run --is-needed),$(error Nothing was built))
endif
ifeq ($(NEEDS_DEBIAN_ROOT),yes)
include deploy/debian-root/forward.mk
else # to the end of this file

COMPONENTS := etcd-lite apiserver scheduler controller-manager kubelet kube-proxy cni containerd-shim crictl dns ingress-controller flow skiff sandbox-relay hollow-nodes local-path-provisioner
include common/rules.mk

FUZZ_SECONDS ?= 30
FUZZ_EXPOSED_SECONDS ?= $(FUZZ_SECONDS)
.PHONY: fuzz lint lint-flags
fuzz:
	@tests/fuzz/run --seconds $(FUZZ_SECONDS) --exposed-seconds $(FUZZ_EXPOSED_SECONDS) $(TARGETS)
CLANG_FLAGS = $(filter-out $(HARDENING_OPTIONAL),$(CFLAGS_all)) $(CFLAGS_common)
lint-flags:
	@echo $(CLANG_FLAGS)
# Some headers are generated, so the programs are built first.
compile_commands.json: all
	@find . \( -name node_modules -o -path ./build \) -prune -o -name '*.c' -printf '%P\n' | sort | \
	  jq -Rn --arg directory '$(CURDIR)' --arg flags '$(CLANG_FLAGS)' '[inputs | {$$directory, file: ., command: "cc \($$flags) -c \(.)"}]' >$@
lint: all
	@tests/lint/run
	tests/lint/cppcheck $(call directory,common $(COMPONENTS))
	@$(MAKE) --no-print-directory BUILD=build/clang CC=clang WERROR=1 all

CHURN_SECONDS ?= 3600
OBJECTS ?= 10000
.PHONY: churn coverage test-sanitizers test-extremes
test-extremes: all
	@tests/chaos/extremes/run $(OBJECTS) $(SEED)
churn: all
	@tests/chaos/churn/run $(CHURN_SECONDS)
coverage:
	@tests/tools/coverage/run $(SUITE)
test-sanitizers:
	@tests/tools/sanitizers/run $(SUITE)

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

.PHONY: help up down package archive node-image demo-image envtest release install uninstall suites test test-all test-everything test-release test-kind test-vm test-debian test-ipv6 test-upgrade test-failing-calls bench conformance clean format
help:
	@sed -n '/^#/!q; s/^# \{0,1\}//p' Makefile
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
	  share/bash-completion/completions/skiff share/zsh/site-functions/_skiff share/zsh/vendor-completions/_skiff \
	  share/fish/vendor_completions.d/skiff.fish,"$(DESTDIR)$(PREFIX)/$(path)")
CHOSEN_SUITES = $(if $(FOR),--for '$(FOR)') $(if $(TIER),--tier '$(TIER)') $(if $(SHARD),--shard '$(SHARD)')
suites:
	@tests/tools/suites $(SUITE) $(CHOSEN_SUITES)
test:
	@tests/run $(SUITE) $(CHOSEN_SUITES)
test-all:
	@tests/run $(or $(SUITE),--all) $(CHOSEN_SUITES)
test-everything:
	@tests/everything
test-ipv6:
	@tests/platform/ipv6/run $(SUITE)
test-debian:
	@deploy/install tests/packages.txt && tests/platform/debian/run
test-kind:
	@tests/platform/kind/run
test-release:
	@tests/integration/install/release/run
test-failing-calls:
	@tests/chaos/failing-calls $(STRIDE)
test-upgrade:
	@tests/e2e/upgrade/run $(FROM)
test-vm:
	@tests/platform/vm/run
bench:
	@tests/bench/run
conformance:
	@FOCUS='$(FOCUS)' tests/conformance/run
clean:
	rm -rf build
format:
	clang-format -i $$(git ls-files '*.c' '*.h' | grep -vxFf tests/lint/older.txt)
endif
