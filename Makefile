# kubectl-etcd_backup: build, checks, tests, demo.  One makefile, not recursive.
#
#   make          build/kubectl-etcd_backup
#   make deps     install build packages by name (root, or sudo)
#   make install  the program, man pages and completion, under DESTDIR and PREFIX (/usr/local); make uninstall
#   make check    formatting, warnings, analysers, include rule
#   make test     the unit tests and fault matrices, tests with real etcd, sshd and S3, and one journey on kind.
#                 It says what it installs.  T=NAME: only e2e/NAME.bats or that unit test; T='NAME:words': one test
#   make test-unit only tests that need neither a cluster nor a server
#   make test-medium what .ci/run adds to `make test`: make check, the fuzzers, more servers, more tests on kind
#   make test-all everything, also the long tests; it continues where it was stopped.  PART=1/4: a quarter of it
#   make robustness SEEDS=N  point-in-time recovery under random faults, with the seeds 1 to N (300);
#                 SEED=N: only that one
#   make chaos SEED=N ROUNDS=N  random disasters on the real cluster (50 rounds); ROUNDS=7-7: only that one;
#                 e2e/chaos/run has more settings
#   make fuzz     every fuzzer for FUZZ_SECONDS (60), as many at a time as there are processors;
#                 crashing inputs are kept in build/optimised/fuzz
#   make coverage line coverage of the code that changes nodes, from the unit tests and fault matrices
#   make release  a self-contained binary for each of PLATFORMS, in build/release; krew/release lists the files
#   make test-release  SSH logins, an empty root and a restore with this machine's release; part of test-all
#   make demo     a real cluster, a snapshot, a disaster, a restore
#   make reference docs/commands.md: the help of every command; run it after you change a flag or a help text
#   make recording docs/recover.svg: recover on that cluster after it has lost its quorum, as a terminal shows it
#   make packages `make release`, plus Debian packages, the krew manifest and a container image
#   make image    a container image of the program, as an OCI archive in build/; IMAGE=name:tag
#   make drill    SNAPSHOT=...: that snapshot's cluster rebuilt on blank kind nodes
#   make bench    time restore against commit BASE and a manual restore; measure save's time and peak memory

SHELL   := /bin/bash
CC      ?= gcc
BUILD   ?= build
PREFIX  ?= /usr/local
CACHE   := $(or $(XDG_CACHE_HOME),$(HOME)/.cache)/kubectl-etcd-backup

# All clones share one ccache, so debug info uses relative source paths.
export CCACHE_DIR ?= $(CACHE)/ccache
CCACHE := $(shell mkdir -p $(CCACHE_DIR) 2>/dev/null && [ -w $(CCACHE_DIR) ] && command -v ccache)
export CCACHE_BASEDIR = $(CURDIR)
export CCACHE_NOHASHDIR = 1
# Without this, ccache runs the preprocessor a second time for each file that it does not have.
export CCACHE_DEPEND = 1
HERE := -fdebug-prefix-map=$(CURDIR)=.

PKGS     := libssh2 libuv libcurl jansson yaml-0.1 libcrypto libzstd zlib expat
WARN     := -Wall -Wextra -Wpedantic -Wshadow -Wstrict-prototypes -Wmissing-prototypes \
            -Wpointer-arith -Wwrite-strings -Wvla -Wformat=2 -Wundef -Wcast-qual \
            -Wno-variadic-macros
HARDEN   := -fstack-protector-strong -D_FORTIFY_SOURCE=2 -fPIE
CPPFLAGS += -D_GNU_SOURCE -Iorchestrator -I.
CFLAGS   ?= -O2 -g
LDHARD   := -pie -Wl,-z,relro,-z,now

LIB_SRC    := $(shell find orchestrator -name "*.c" -not -path "*/test/*" -not -path "*/fuzz/*" | sort)
PLUGIN_SRC := $(shell find plugin -name "*.c" -not -path "*/test/*" -not -path "*/fuzz/*" | sort)
TEST_SRC   := $(wildcard orchestrator/*/test/test_*.c plugin/*/test/test_*.c)
E2E_SRC    := $(wildcard $(patsubst %,e2e/programs/%/*.c,sshd s3 azure age report kubeconfig archive salvage run))
PLAY_TESTS := $(wildcard orchestrator/play/test/test_*.c orchestrator/steps/test/test_*.c)
FAKES      := $(filter-out $(PLAY_TESTS),$(wildcard orchestrator/play/test/*.c))
FAKE_TIME  := $(foreach f,now_ms deadline_in deadline_sooner ms_until now_unix probe_pause fleet_each fleet_run \
              journal_add _exit grpc_unary database_file_info,-Wl,--wrap=$(f))
NODE_SCRIPTS := $(wildcard orchestrator/node/scripts/*.sh)
PLAYBOOKS  := $(wildcard playbooks/*.yaml)

MISSING    = $(shell for p in $(PKGS); do pkg-config --exists $$p || echo $$p; done)
PKG_CFLAGS = $(shell pkg-config --silence-errors --cflags $(PKGS))$(if $(filter-out 0,$(.SHELLSTATUS)), \
             $(error pkg-config does not find: $(MISSING).  Install these libraries with their headers; \
               with apt, `make deps` does))
PKG_LIBS   = $(shell pkg-config --libs $(PKGS))

comma := ,
space := $() $()
# About a hundred test programs are linked, and gold does that in a third of the time.
FAST_LD := $(shell command -v ld.gold >/dev/null && echo -fuse-ld=gold)
# One set of objects per flavour: plain, and with sanitizers for the tests.
SAN_asan := -g1 -fsanitize=address,undefined -fno-sanitize-recover=undefined -fno-omit-frame-pointer -Og
SAN_tsan := -g1 -fsanitize=thread -fno-omit-frame-pointer -O0

.PHONY: all install uninstall image packages coverage deps deps-test deps-check deps-unit deps-named \
        print-check-packages check check-format check-layers check-c check-cppcheck check-shell check-workflows \
        publish test test-unit test-medium test-all test-release test-archive \
        robustness chaos fuzz release demo reference recording drill bench clean format
.DELETE_ON_ERROR:
.SECONDARY:
.SUFFIXES:

all: $(BUILD)/kubectl-etcd_backup

$(BUILD)/gen/playbooks.c: $(PLAYBOOKS) Makefile
	@mkdir -p $(@D)
	@{ echo '#include "play/playbook.h"'; \
	   for f in $(PLAYBOOKS); do n=$$(basename $$f .yaml | tr - _); \
	     echo "static const char text_$$n[] = {"; od -An -v -tx1 $$f | sed 's/ \(..\)/0x\1,/g'; echo '0};'; done; \
	   echo 'const struct playbook_text playbook_texts[] = {'; \
	   for f in $(PLAYBOOKS); do n=$$(basename $$f .yaml); \
	     echo "{ \"$$n\", text_$$(echo $$n | tr - _), sizeof(text_$$(echo $$n | tr - _)) - 1 },"; done; \
	   echo '{ 0, 0, 0 } };'; } > $@

# the pages that `help PAGE` prints: commands indented, no markup
$(BUILD)/gen/%.txt: docs/%.md Makefile
	@mkdir -p $(@D)
	@sed -E -e '/^```/,/^```/{' -e '/^```/d' -e 's/^/    /' -e b -e '}' -e 's/\*\*//g' \
	   -e 's/\[([^]]*)\]\((disaster|replace-node)\.md[^)]*\)/\1 (`kubectl etcd-backup help \2`)/g' \
	   -e 's/\[([^]]*)\]\([^)]*\)/\1/g' $< > $@

# files that the program writes or fills in: cronjob.yaml is text_cronjob_yaml[]
TEXTS := plugin/cli/kit.txt plugin/run/report/report.css plugin/schedule/cronjob.yaml plugin/schedule/drill.yaml \
         plugin/schedule/archive.yaml \
         $(BUILD)/gen/disaster.txt $(BUILD)/gen/replace-node.txt $(BUILD)/gen/profile.txt \
         plugin/schedule/store-ca.yaml \
         $(addprefix krew/systemd/,env etcd-backup-save.service etcd-backup-save.timer etcd-backup-archive.service \
           etcd-backup-recipients.path etcd-backup-recipients.service etcd-backup-.service.d/common.conf)
$(BUILD)/gen/texts.c: $(TEXTS) $(NODE_SCRIPTS) Makefile
	@mkdir -p $(@D)
	@for f in $(TEXTS); do \
	   echo "const char text_$$(basename $$f | tr -c 'a-z\n' _)[] = {"; \
	   od -An -v -tx1 $$f | sed 's/ \(..\)/0x\1,/g'; echo '0};'; done > $@
	@for f in $(NODE_SCRIPTS); do \
	   echo "const char script_$$(basename $$f .sh)[] = {"; \
	   printf %s "$$(sed -E '/^\s*#/d; s/^\s+//' $$f)" | od -An -v -tx1 | sed 's/ \(..\)/0x\1,/g'; \
	   echo '0};'; done >> $@

define flavour
$(BUILD)/$(1)/%.o: %.c
	@mkdir -p $$(@D)
	$$(CCACHE) $$(CC) $(HERE) -std=gnu17 $$(CPPFLAGS) $$(PKG_CFLAGS) $$(WARN) $$(CFLAGS) $(2) -MMD -MP -c -o $$@ $$<

$(BUILD)/$(1)/gen/%.o: $(BUILD)/gen/%.c
	@mkdir -p $$(@D)
	$$(CCACHE) $$(CC) $(HERE) -std=gnu17 $$(CPPFLAGS) $$(PKG_CFLAGS) $$(CFLAGS) $(2) -c -o $$@ $$<

$(BUILD)/$(1)/lib.a: $(LIB_SRC:%.c=$(BUILD)/$(1)/%.o) $(BUILD)/$(1)/gen/playbooks.o $(BUILD)/$(1)/gen/texts.o
	@rm -f $$@
	$$(AR) qcs $$@ $$^

$(BUILD)/$(1)/plugin.a: $(patsubst %.c,$(BUILD)/$(1)/%.o,$(filter-out plugin/main.c,$(PLUGIN_SRC)))
	@rm -f $$@
	$$(AR) qcs $$@ $$^

$(patsubst %.c,$(BUILD)/$(1)/test/%,$(filter-out $(PLAY_TESTS),$(TEST_SRC) $(E2E_SRC))): $(BUILD)/$(1)/test/%: \
		$(BUILD)/$(1)/%.o $(BUILD)/$(1)/orchestrator/node/test/node_dir.o $(BUILD)/$(1)/plugin.a $(BUILD)/$(1)/lib.a
	@mkdir -p $$(@D)
	$$(CC) $(2) $(FAST_LD) -o $$@ -Wl,--start-group $$^ -Wl,--end-group $$(PKG_LIBS) -lpthread

# Playbooks run on fake nodes: fake_etcd.c stands in for etcd_api.c and kube_client.c, fake_clock.c for time,
# fake_journal.c for the journal's disk.
# muldefs: if a function is defined twice, the fake wins.
$(patsubst %.c,$(BUILD)/$(1)/test/%,$(PLAY_TESTS) e2e/programs/power/steps.c): $(BUILD)/$(1)/test/%: \
		$(BUILD)/$(1)/%.o $(FAKES:%.c=$(BUILD)/$(1)/%.o) $(BUILD)/$(1)/orchestrator/node/test/node_dir.o \
		$(BUILD)/$(1)/plugin.a $(BUILD)/$(1)/lib.a
	@mkdir -p $$(@D)
	$$(CC) $(2) $(FAST_LD) $(FAKE_TIME) -Wl,-z,muldefs -o $$@ \
		-Wl,--start-group $$^ -Wl,--end-group $$(PKG_LIBS) -lpthread
endef
$(eval $(call flavour,plain,$(HARDEN)))
$(eval $(call flavour,asan,$(SAN_asan)))
$(eval $(call flavour,tsan,$(SAN_tsan)))
$(eval $(call flavour,cov,--coverage -fprofile-update=atomic -O0 -Wl$(comma)-u$(comma)__gcov_dump))

$(BUILD)/kubectl-etcd_backup: $(BUILD)/plain/plugin/main.o $(BUILD)/plain/plugin.a $(BUILD)/plain/lib.a
	$(CC) $(LDHARD) -o $@ $^ $(BUILD)/plain/lib.a $(PKG_LIBS) -lpthread

# The same program with ASan and UBSan, for the end-to-end tests.
$(BUILD)/asan/kubectl-etcd_backup: $(BUILD)/asan/plugin/main.o $(BUILD)/asan/plugin.a $(BUILD)/asan/lib.a
	$(CC) $(SAN_asan) -o $@ $^ $(BUILD)/asan/lib.a $(PKG_LIBS) -lpthread

# Tests against real etcd members.  found.c stands in for the discovery.
$(BUILD)/asan/test/e2e/programs/etcd/%: $(addprefix $(BUILD)/asan/, \
		$(addprefix e2e/programs/etcd/,%.o lab.o tcp_node.o found.o) plugin.a lib.a)
	@mkdir -p $(@D)
	$(CC) $(SAN_asan) $(FAST_LD) -Wl,--wrap=discover,--wrap=discovery_release -o $@ $^ $(PKG_LIBS) -lpthread

# --- install what is needed, by name

DEB_BUILD := gcc make pkg-config libssh2-1-dev libuv1-dev libcurl4-openssl-dev libjansson-dev \
             libyaml-dev libssl-dev libzstd-dev zlib1g-dev libexpat1-dev libc6-dev
DEB_CHECK := clang clang-format clang-tidy cppcheck shellcheck
# for the random disasters and the robustness test; each of the other tests names its own, see e2e/run-tests
DEB_TEST  := openssh-server openssh-client openssl jq python3 curl procps age zstd iproute2 nftables e2fsprogs
SUDO      := $(shell [ "$$(id -u)" = 0 ] || echo sudo)

# announces and installs any listed packages that are missing
define install
	@command -v apt-get >/dev/null || \
		{ echo "there is no apt, so nothing is installed.  On Debian this needs: $(1)"; exit 0; }; \
	missing=$$(for p in $(1); do \
		dpkg-query -W -f '$${Status}' $$p 2>/dev/null | grep -q 'ok installed' || echo $$p; done); \
	if [ -n "$$missing" ]; then echo "installing:" $$missing; \
		$(SUDO) apt-get update -qq && \
		DEBIAN_FRONTEND=noninteractive $(SUDO) apt-get install -y -qq --no-install-recommends \
			-o DPkg::Lock::Timeout=600 $$missing >/dev/null; fi
endef

deps:
	$(call install,$(DEB_BUILD))

deps-test: deps
	$(call install,$(DEB_TEST))

deps-check: deps
	$(call install,$(DEB_CHECK))

deps-named:
	$(call install,$(PACKAGES))

print-check-packages:
	@echo $(DEB_CHECK)

# --- packages

install: all
	krew/install "$(DESTDIR)$(PREFIX)" $(BUILD)/kubectl-etcd_backup

uninstall:
	rm -f "$(DESTDIR)$(PREFIX)"/{bin/kubectl{,_complete}-etcd_backup,share/man/man1/kubectl-etcd_backup{,-*}.1} \
		"$(DESTDIR)$(PREFIX)"/share/bash-completion/completions/kubectl-etcd_backup \
		"$(DESTDIR)$(PREFIX)"/share/fish/vendor_completions.d/kubectl-etcd_backup.fish

VERSION := $(shell sed -n 's/^\#define VERSION "\(.*\)"/\1/p' plugin/cli/version.h)
# With a localhost name, a cluster that lacks the image fails instead of pulling someone else's.
IMAGE   ?= localhost/etcd-backup:$(VERSION)

packages: release
	@krew/packages $(BUILD)/release $(IMAGE)

publish:
	@krew/publish $(BUILD)/release "$$TAG"

image: all
	krew/image $(BUILD)/etcd-backup-image.tar $(IMAGE) amd64=$(BUILD)/kubectl-etcd_backup

# --- checks

C_FILES := $(wildcard orchestrator/*/*.[ch] orchestrator/*/*/*.[ch] plugin/*.[ch] plugin/*/*.[ch] plugin/*/*/*.[ch] \
           e2e/programs/*/*.[ch])
SCRIPTS := .ci/run $(wildcard e2e/*.bats e2e/*/*.bash) \
           $(shell grep -lE '^\#!/bin/(ba)?sh' $(wildcard kind/* krew/* e2e/* e2e/*/*) 2>/dev/null)
# Scripts in any language.  The bats files have a narrower limit of their own.
ALL_SCRIPTS = $(sort $(NODE_SCRIPTS) $(filter-out %.bats %.bash e2e/recorded/%, \
              $(shell grep -rIl '^\#!/' .ci e2e findings kind krew; \
                find e2e findings kind krew -name '*.sh' -o -name '*.py' -o -name '*.js')))

# $(call fits,COLUMNS,TAB_WIDTH,FILES): prints the lines that are wider than COLUMNS, and fails if there are any
fits = for f in $(3); do \
       expand -t $(2) $$f | LC_ALL=C.UTF-8 grep -nE '^.{$(1)}.' | sed "s|^|$$f: over $(1) columns: |"; \
       done | { ! grep .; }

check: check-format check-layers check-c check-cppcheck check-shell

check-format check-c check-cppcheck check-shell format: deps-check

check-format:
	@clang-format --dry-run -Werror $(C_FILES)
	@$(call fits,100,8,$(C_FILES))

check-layers:
	e2e/check-layers

check-cppcheck:
	@mkdir -p $(CACHE)/cppcheck
	cppcheck --cppcheck-build-dir=$(CACHE)/cppcheck --quiet --error-exitcode=1 --std=c11 --inline-suppr -j 2 \
		--enable=warning,portability \
		--suppress=missingIncludeSystem --suppress=varFuncNullUB --suppress=ctuuninitvar \
		-D_GNU_SOURCE -Iorchestrator -I. orchestrator plugin

# The analyser cannot see that err_set() returns -1, so its warnings about uninitialized values are false positives.
TIDY_CHECKS := clang-analyzer-core.* -clang-analyzer-core.CallAndMessage -clang-analyzer-core.uninitialized.* \
               -clang-analyzer-core.UndefinedBinaryOperatorResult clang-analyzer-unix.* clang-analyzer-deadcode.* \
               bugprone-* -bugprone-easily-swappable-parameters -bugprone-reserved-identifier \
               -bugprone-narrowing-conversions -bugprone-assignment-in-if-condition \
               -bugprone-implicit-widening-of-multiplication-result -bugprone-branch-clone \
               -bugprone-suspicious-missing-comma -bugprone-not-null-terminated-result
TIDY := $(subst $(space),$(comma),$(TIDY_CHECKS))
# The analyser's budget per function.  Its default, 225000, takes four times as long.
check-c: ANALYSE ?= 50000
check-c:
	@printf '%s\n' $(filter %.c,$(C_FILES)) | xargs -P 2 -n 8 \
		sh -c 'e2e/check-c "$(TIDY)" $(ANALYSE) "$$@" -- -std=gnu17 $(WARN) $(CPPFLAGS) $(PKG_CFLAGS)' check-c

check-shell:
	@$(call fits,120,4,Makefile $(ALL_SCRIPTS))
	@printf '%s\n' $(SCRIPTS) | xargs -P 2 -n 8 e2e/check-shell
	@shellcheck $(NODE_SCRIPTS)
	@for f in $(wildcard e2e/*.bats e2e/*/*.bash); do \
		expand -t 4 $$f | grep -nE '.{101}|\beval\b' | sed "s#^#$$f: too long, or eval: #"; done | { ! grep .; }

check-workflows:
	go run github.com/rhysd/actionlint/cmd/actionlint@v1.7.12

# --- tests

FUZZERS   := $(patsubst %.c,$(BUILD)/optimised/fuzz/%, \
             $(wildcard orchestrator/*/fuzz/fuzz_*.c plugin/*/fuzz/fuzz_*.c))
fuzz: FUZZ_SECONDS ?= 60
FUZZ_SECONDS ?= 2

# For the few seconds of `.ci/run`, the optimiser would cost far more time than it saves.
FUZZ_OPTIMISE ?= -O0
SAN_fuzz := -fsanitize=address,undefined -g1 $(FUZZ_OPTIMISE)
$(BUILD)/fuzz-obj/%.o: %.c
	@mkdir -p $(@D)
	$(CCACHE) clang $(HERE) -std=gnu17 $(CPPFLAGS) $(PKG_CFLAGS) $(SAN_fuzz) -fsanitize=fuzzer-no-link \
		-MMD -MP -c -o $@ $<

$(BUILD)/fuzz-obj/gen/%.o: $(BUILD)/gen/%.c
	@mkdir -p $(@D)
	$(CCACHE) clang $(HERE) -std=gnu17 $(CPPFLAGS) $(SAN_fuzz) -fsanitize=fuzzer-no-link -c -o $@ $<

$(BUILD)/fuzz-obj/lib.a: $(patsubst %.c,$(BUILD)/fuzz-obj/%.o,$(LIB_SRC) $(filter-out plugin/main.c,$(PLUGIN_SRC))) \
		$(BUILD)/fuzz-obj/gen/playbooks.o $(BUILD)/fuzz-obj/gen/texts.o
	@rm -f $@
	$(AR) qcs $@ $^

$(BUILD)/fuzz/%: $(BUILD)/fuzz-obj/%.o $(BUILD)/fuzz-obj/lib.a
	@mkdir -p $(@D)
	clang $(SAN_fuzz) $(FUZZ_WRAP) -fsanitize=fuzzer -o $@ $^ $(PKG_LIBS) -lpthread

# This fuzzer simulates the nodes, etcd and the clock from its input.
$(BUILD)/fuzz/plugin/run/fuzz/fuzz_answers: FUZZ_WRAP := \
	$(foreach f,now_ms deadline_in ms_until probe_pause fleet_each http_do http_do_all,-Wl$(comma)--wrap=$(f))

# every fork copies the page tables of the quarantine, which is 256 MB by default
export ASAN_OPTIONS = detect_leaks=1:abort_on_error=0:quarantine_size_mb=16
# tests must not fetch credentials from the host's metadata service
export AWS_EC2_METADATA_DISABLED = true
export LSAN_OPTIONS = suppressions=$(CURDIR)/e2e/lsan.supp:print_suppressions=0

# the etcd version that tests use, and the oldest supported minor version
ETCD     := $(CACHE)/etcd-3.7.5
OLD_ETCD := $(CACHE)/etcd-3.5.37
# $(call build,DIR): the command that builds one of these directories
build     = kind/program $(subst -, ,$(notdir $(1)))

export BUILD CACHE FUZZ_SECONDS

# Without ccache, every clone would compile everything again.  A few unit tests run the other programs.  Whoever may
# not install them can still run the rest.
deps-unit: deps
	@$(MAKE) -s --no-print-directory deps-named PACKAGES="ccache openssl openssh-client procps zstd" || true

test: deps-unit
	@[ -n "$$T" ] || printf '%s\n' \
		"This runs the unit tests and fault matrices, tests with real etcd, sshd and S3, and a journey on kind." \
		"It names the Debian packages that it installs, and keeps what is slow to build in $(CACHE)." \
		"On two cores it takes about 15 minutes the first time, and 9 after that."
	@e2e/run-tests $${T:+"$$T"}

test-medium: deps-unit
	@e2e/run-tests --sizes medium

test-all: deps-unit
	@[ -n "$$T" ] || echo "This takes over three hours on two cores.  You can stop it, and continue later."
	@e2e/run-tests --sizes short,medium,long --continue --part $(or $(PART),1/1) $${T:+"$$T"}

# krew/release always builds this machine's program.  `make packages test-release` builds all, once, and tests that one.
test-release: PLATFORMS =
test-release: deps release
	@$(MAKE) --no-print-directory test-archive
	@PLUGIN=$(BUILD)/release/linux-$$(dpkg --print-architecture)/kubectl-etcd_backup \
		e2e/run-tests ssh-login empty-root restore

# builds nothing, so that it runs on a Mac
test-archive:
	@e2e/archive $(BUILD)/release $(VERSION)

SEEDS ?= 300
robustness: deps-test all
	@[ -d $(ETCD) ] || $(call build,$(ETCD))
	@ETCD=$(ETCD) PLUGIN=$(abspath $(BUILD))/kubectl-etcd_backup e2e/robustness/run $(or $(SEED),1-$(SEEDS))

ROUNDS ?= 50
chaos: deps-test all
	@PLUGIN=$(BUILD)/kubectl-etcd_backup e2e/chaos/run --results $(BUILD)/chaos --seed $(or $(SEED),1) \
		$(if $(FAILURES),--failures $(FAILURES)) $(if $(TWIST),--twist $(TWIST)) \
		$(if $(KEEP),--keep $(KEEP)) $(ROUNDS)

test-unit: deps-unit
	@e2e/run-tests $$(e2e/run-tests --list | grep ^test_)

# the code that changes nodes: the playbook runner, journal, steps, and manifest and member parsing
COVERED     := $(sort $(wildcard orchestrator/play/play.c orchestrator/play/play_step.c \
               orchestrator/play/play_commit.c orchestrator/service/manifests.c orchestrator/service/park_manifest.c \
               orchestrator/play/journal*.c orchestrator/steps/step*.c \
               orchestrator/kube/static_pod*.c orchestrator/etcd/cluster*.c))
COVER_TESTS := $(patsubst %.c,$(BUILD)/cov/test/%,$(PLAY_TESTS) $(wildcard orchestrator/kube/test/test_static_pod*.c \
               orchestrator/etcd/test/test_cluster*.c))
coverage: deps
	@mkdir -p $(BUILD)
	@$(MAKE) --no-print-directory -j2 $(COVER_TESTS) \
		> $(BUILD)/build.log 2>&1 || { tail -n 40 $(BUILD)/build.log; exit 1; }
	@e2e/coverage $(BUILD) $(COVERED) -- $(COVER_TESTS)

fuzz: deps
	$(call install,clang libclang-rt-14-dev)
	@mkdir -p $(BUILD)
	@$(MAKE) --no-print-directory -j2 BUILD=$(BUILD)/optimised FUZZ_OPTIMISE=-O1 $(FUZZERS) \
		> $(BUILD)/build.log 2>&1 || { tail -n 40 $(BUILD)/build.log; exit 1; }
	@e2e/fuzz $(FUZZ_SECONDS) $(BUILD)/optimised/fuzz $(FUZZERS)

PLATFORMS ?= linux/amd64 linux/arm64 darwin/amd64 darwin/arm64
release:
	$(call install,cmake perl dpkg-dev llvm xz-utils jq $(shell python3 -m pip -V >/dev/null 2>&1 || echo python3-pip))
	@krew/release $(BUILD)/release $(PLATFORMS)

demo: deps
	$(call install,jq curl procps)
	@mkdir -p $(BUILD)
	@$(MAKE) --no-print-directory -j2 all > $(BUILD)/build.log 2>&1 || { tail -n 40 $(BUILD)/build.log; exit 1; }
	@PLUGIN=$(BUILD)/kubectl-etcd_backup e2e/demo

reference: all
	@krew/reference $(BUILD)/kubectl-etcd_backup > docs/commands.md

recording: all
	@e2e/record $(BUILD)/kubectl-etcd_backup docs/recover.svg

# SNAPSHOT=file or URL, FLAGS="--identity key.txt"; REPORT=page.html (in build/ by default)
drill: deps all
	$(call install,jq curl procps)
	@PLUGIN=$(BUILD)/kubectl-etcd_backup e2e/kind-drill "$(SNAPSHOT)" $(FLAGS)

# the baseline: before hosts had roles, and before anything was compressed on a node
BASE ?= ccf77bc
# the release binary is benchmarked too, if it exists
RELEASED := $(wildcard $(BUILD)/release/linux-amd64/kubectl-etcd_backup)
bench: deps all
	$(call install,jq curl procps bc age zstd iproute2 openssh-server python3 awscli rclone)
	$(call build,$(ETCD))
	e2e/bench/against $(BUILD)/kubectl-etcd_backup $(BASE) $(RELEASED)
	e2e/bench/syncs $(BUILD)/kubectl-etcd_backup 35351187
	e2e/bench/disaster $(BUILD)/kubectl-etcd_backup 6b84f822
	e2e/bench/quorum $(BUILD)/kubectl-etcd_backup f763618d
	e2e/bench/diagnosis $(BUILD)/kubectl-etcd_backup
	e2e/bench/slow-link $(BUILD)/kubectl-etcd_backup $(BASE)
	e2e/bench/run $(BUILD)/kubectl-etcd_backup
	e2e/bench/members $(BUILD)/kubectl-etcd_backup
	e2e/bench/rebuild $(BUILD)/kubectl-etcd_backup
	e2e/bench/replace $(BUILD)/kubectl-etcd_backup
	e2e/bench/undelete $(BUILD)/kubectl-etcd_backup
	e2e/bench/save $(BUILD)/kubectl-etcd_backup $(ETCD) $(RELEASED)
	e2e/bench/memory $(BUILD)/kubectl-etcd_backup $(ETCD)
	e2e/bench/archive $(BUILD)/kubectl-etcd_backup
	e2e/bench/archive-size $(BUILD)/kubectl-etcd_backup $(ETCD)
	e2e/bench/plan $(BUILD)/kubectl-etcd_backup $(ETCD) f763618d
	e2e/bench/salvage $(BUILD)/kubectl-etcd_backup $(ETCD)
	e2e/bench/pitr $(BUILD)/kubectl-etcd_backup $(ETCD)
	e2e/bench/history $(BUILD)/kubectl-etcd_backup $(ETCD)
	e2e/bench/inspect $(BUILD)/kubectl-etcd_backup $(ETCD) $(RELEASED)

format:
	@clang-format -i $(C_FILES)

clean:
	rm -rf $(BUILD)

%.d: ;
-include $(shell test -d $(BUILD) && find $(BUILD) -name '*.d' 2>/dev/null)
