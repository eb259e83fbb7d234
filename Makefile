# `make help` lists the targets. CI uses the same targets.
SHELL := /bin/bash
MAKEFLAGS += --no-print-directory
.NOTPARALLEL:
.PHONY: $(shell sed -n 's/^\([a-z-]*\): .*/\1/p' Makefile)

SCRIPTS := internal/tools/scripts

# Build, lint and test use the same flags, so that they share Go's build cache. Debug information
# accounts for a quarter of the build time, so it is omitted unless DEBUG=1.
NO_DEBUG := -gcflags=all=-dwarf=false -ldflags=-s
# The store does not use zstd. This tag keeps Pebble from compiling a large C library for it.
TAGS := pebblegozstd
export GOFLAGS := $(shell go env GOFLAGS) -tags=$(TAGS) -trimpath '-toolexec=env GOGC=400' $(if $(filter 1,$(DEBUG)),,$(NO_DEBUG))

# A build contains the mutants only with this overlay, which WRITE_OVERLAY generates from test/mutant/patches.
export MUTANT_OVERLAY := $(CURDIR)/bin/.mutants/overlay.json
WRITE_OVERLAY := go -C '$(CURDIR)' run ./test/mutant/overlay '$(MUTANT_OVERLAY)'
# Vet is off here because `make lint` runs it. Outside CI, `make test` skips packages that have not changed.
export TEST_FLAGS := -vet off -parallel 6 $(if $(CI),-count 1)
GO_TEST := $(if $(MUTANTS),$(WRITE_OVERLAY) &&) go test $(TEST_FLAGS) -count 1 $(if $(MUTANTS),-overlay '$(MUTANT_OVERLAY)')

help: ## list the targets
	@grep -hE '^[a-z-]+: .*##' Makefile | sed 's/:.*##/\t/' | expand -t 15

run: server ## start a server with demo data, stored in ./data
	@exec bin/kith dev --keep

cluster: server ## start the demo on three nodes that you can kill and restart; GATEWAYS=2 adds gateways, SETS=2 a replica set
ifeq ($(filter-out 1,$(SETS)),)
	@exec bin/kith dev --nodes 3 $(if $(GATEWAYS),--gateways $(GATEWAYS))
else
	@echo "Preparing a local S3 server. Its first build takes a few minutes."
	@s3=$$($(SCRIPTS)/s3) && exec bin/kith dev --nodes 3 --sets $(SETS) --gateways $(or $(GATEWAYS),2) --s3-server "$$s3"
endif

build: ## build bin/kith and the load generator bin/kith-load; DEBUG=1 keeps debug information
	@$(SCRIPTS)/build kith kith-load

server: ## build only bin/kith
	@$(SCRIPTS)/build kith

package: ## build an archive and a Debian package for this machine in bin/release; VERSION=1.0.0
	@$(SCRIPTS)/release packages

release: ## build archives, packages and images in bin/release; VERSION=1.0.0, ARCHS="amd64 arm64"
	@$(SCRIPTS)/release all

rename: ## set the address under which Kith is published: MODULE=github.com/ORG/kith
	@$(SCRIPTS)/rename

generate: ## regenerate code and the API reference from the .proto files
	cd internal/tools && go run ./generate -root ../..

web: ## rebuild web/dist from web/src
	@$(SCRIPTS)/web

app: ## generate the Android and iOS projects in web/app from app.config.json; needs Node.js 26
	@$(SCRIPTS)/app

sdk-typescript: ## pack the TypeScript SDK as bin/kith-sdk.tgz
	sdk/typescript/pack 0.1.0 bin
	mv bin/kith_0.1.0_sdk_typescript.tgz bin/kith-sdk.tgz

check: lint check-generated ## run the linters and check the generated code

lint: ## run golangci-lint
	@$(SCRIPTS)/lint . internal/tools sdk/go sdk/engine test/clients

lint-new: ## run ShellCheck, ruff and ktlint on new files
	@$(SCRIPTS)/lint-new shell python kotlin

lint-exempt: ## update the list of older files that those linters and errcheck skip; run it after moving files
	@$(SCRIPTS)/lint-exempt

check-generated: ## fail if generated code is out of date
	cd internal/tools && go run ./generate -root ../.. -check

feature: generate ## test one feature: ONLY=polls
	$(GO_TEST) ./test/features -run '(?i)^Test(Scripts|AllFeatures_|$(ONLY)_)' -feature '$(ONLY)'
	$(GO_TEST) -short ./actors ./actors/pb ./internal/{config,docsite,export,legal}

test: ## run the checks and the fast tests; do this before each commit
	@$(SCRIPTS)/test fast

test-slow: ## run the tests that the last `make test` skipped
	@$(SCRIPTS)/test slow

test-all: ## run everything that CI runs: test, then test-slow
	@$(MAKE) --keep-going test test-slow

nightly: ## run all browser tests, all Go tests under the race detector, long simulations, cluster faults, fuzzing and the soak test
	@$(MAKE) --keep-going browsers race sim cluster-sim cluster-faults fuzz soak retention broadcast endurance pairs MUTANTS=1 FOR=$(or $(FOR),1h) FUZZTIME=$(or $(FUZZTIME),5m)

broadcast: ## kill a server while it sends a notice to USERS=100000 users
	cd test/clients && $(GO_TEST) -v -count 1 -timeout 1h -run TestServiceMessages_SurviveKill . -notice-users $(or $(USERS),100000)

unit: ## run Go tests: PKG=./storage ONLY=TestPurge; MUTANTS=1 includes the tests that need mutants
	$(GO_TEST) -timeout 30m -run '$(value ONLY)' $(or $(PKG),./...)

race: ## run Go tests with the race detector; accepts PKG and ONLY
	$(GO_TEST) -race -timeout 4h -run '$(value ONLY)' $(or $(PKG),./...)

clients: build ## test with unmodified third-party clients
	@$(SCRIPTS)/test clients

conformance: build ## test the SDKs through a faulty proxy; SDKS="go swift", ONLY=outbox/offline
	@$(SCRIPTS)/conformance -run '$(value ONLY)' $(FLAGS)

pairs: build ## exchange encrypted messages between every two SDKs, including the browser
	@$(SCRIPTS)/conformance -v -run '^pairs/' -all-pairs $(FLAGS)

endurance: build ## send 10,000 messages with the SDKs, through 200 cuts and 20 kills; SEED=n
	@$(SCRIPTS)/conformance -v -run '^endurance$$' -messages 10000 -seed $(or $(SEED),$$(date +%s)) $(FLAGS)

interop: build ## install real models and other large tools, and test against them; ONLY=llama
	@$(SCRIPTS)/interop $(ONLY)

browsers: build ## run the browser tests; ONLY="quote" selects by name
	@$(SCRIPTS)/test browsers $(if $(ONLY),--test-name-pattern="$(ONLY)")

docs: build ## test the code examples in the guides and the API reference
	@$(SCRIPTS)/test guides

screenshots: build ## take a screenshot of every screen; ONLY="poll" selects by name
	@$(SCRIPTS)/npm-install web
	@ONLY="$(ONLY)" node web/test/screenshots.mjs

seeds: ## replace the stored simulation seeds that a change has invalidated
	$(WRITE_OVERLAY)
	$(GO_TEST) -overlay '$(MUTANT_OVERLAY)' -timeout 1h ./test/features ./actors/cluster/replica ./actors/cluster/raft -run 'TestMutants|TestSimulation_' -update-seeds

sim: ## run the crash simulation with new seeds; FOR=10m, FIRST=seed
	$(GO_TEST) ./test/features -run 'TestCrash$$' -timeout 0 -for $(or $(FOR),2m) -first $(or $(FIRST),$$(date +%s)000) -v

cluster-sim: ## simulate clusters with faults; FOR=10m, FIRST=seed
	$(GO_TEST) ./actors/cluster/raft ./actors/cluster/replica -run TestSimulated -timeout 0 -for $(or $(FOR),1m) -first $(or $(FIRST),$$(date +%s)000) -v

cluster-faults: build ## inject faults into real nodes under load; needs root; FAULTS=n, ONLY=kill,pause, SEED=n, GATEWAYS=n, SETS=n, SPLIT_KILLS=n, MUTANT=name
	$(if $(MUTANT),$(WRITE_OVERLAY) && go build -overlay '$(MUTANT_OVERLAY)' -o bin/kith-mutants ./cmd/kith)
	go build -o bin/kith-faults ./loadtest/faults
	bin/kith-faults -kith bin/kith$(if $(MUTANT),-mutants) -mutant '$(MUTANT)' -gateways $(or $(GATEWAYS),0) \
		-sets $(or $(SETS),1) -split-kills $(or $(SPLIT_KILLS),0) -faults $(or $(FAULTS),1000) -only '$(ONLY)' -seed $(or $(SEED),0)

restore-drill: build ## destroy a data directory under load, and restore it; ROUNDS=50, S3=1, SETS=2 (needs S3=1)
	@$(if $(S3),S3_SERVER=$$($(SCRIPTS)/s3)) node web/test/restore-drill.mjs

soak: ## simulate four months of steady load; PERDAY=n sets the calls per day
	$(GO_TEST) ./test/features -run 'TestSoak$$' -timeout 0 -perday $(or $(PERDAY),1000) -v

retention: ## simulate three years under each privacy policy, and check when rows are deleted
	$(GO_TEST) ./test/features -run TestClaims_Retention -timeout 0 -retention-days 1096

attack: ## simulate attacks on location privacy, and write the results to geo/ATTACK.md
	@$(WRITE_OVERLAY)
	@$(SCRIPTS)/attack

fuzz: ## run each fuzz target for 30 seconds; FUZZTIME=10m
	@$(SCRIPTS)/fuzz $(or $(FUZZTIME),30s)

bench: build ## run the benchmarks
	go test ./bench -run '^$$' -bench 'Message|Stages|Decode|NewCall|SocketWrite|Consumers' -benchmem -benchtime 400000x
	go test ./bench -run '^$$' -bench 'Login|People|May|Nearby|Encounter' -benchtime 200x
	go test ./bench ./test/server -run '^$$' -bench 'Dialogs|Invite|Open|Refresh|Passwords' -benchtime 10x
	go test ./test/server -run '^$$' -bench Crowd -benchtime 20x
	go test ./actors/cluster/replica -run '^$$' -bench Entry
	bin/kith load direct --spawn --inflight 8
	bin/kith load direct --spawn --inflight 1 --echo
	node web/test/bench.mjs
	node web/test/bench-history.mjs
	go test ./gateway/... ./internal/... ./actors/... ./storage/... ./test/features -run '^$$' -bench . -benchmem

compare: build ## compare Kith with other servers (bench/peers); FLAGS="--servers kith,nats"
	cd bench/peers && go build -o ../../bin/kith-compare .
	bin/kith load compare --out bin/compare $(FLAGS)

clean: ## remove binaries, test results and npm packages
	rm -rf bin {web,web/app,web/app/native,sdk/ui,test/clients,test/docs}/node_modules sdk/kotlin/*/target sdk/swift/.build
