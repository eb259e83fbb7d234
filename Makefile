# One line per target; CI calls the same targets a person does. `make help` lists them.
.PHONY: help run cluster build test check lint feature unit race sim cluster-sim cluster-faults soak attack clients browsers docs pictures fuzz bench compare generate fresh web tools nightly clean
SHELL := /bin/bash
GO ?= go
STATICCHECK := $(GO) run -modfile internal/tools/go.mod honnef.co/go/tools/cmd/staticcheck

help:     ## this list
	@grep -hE '^[a-z-]+: .*##' $(MAKEFILE_LIST) | sed 's/:.*##/\t/' | expand -t 12

run:      ## build, then start a server with a small town in it; its store is in ./data
	@internal/tools/scripts/build
	@exec bin/kith dev --keep

cluster:  ## the same town on three nodes behind one address, with keys that kill them
	@internal/tools/scripts/build
	@exec bin/kith dev --nodes 3

build:    ## build bin/kith
	@internal/tools/scripts/build

test:     ## everything that CI runs; installs node, npm, chromium, khal, aiosmtpd, systemd through apt when it is root
	@internal/tools/scripts/test

check: lint fresh ## what needs no running server: format, vet, staticcheck, generated code

lint:     ## gofmt, vet, staticcheck
	@internal/tools/scripts/lint

feature: generate ## the tests that every feature has to pass; ONLY=polls makes it quick
	$(GO) test ./actors/feature -run 'Test(EveryFeatureAgrees|Scripts|WhoSeesWhat|EachRowElsewhere|StrangersLearnNothing|TwoTenants|NoCallGives|EveryCallSurvives|OtherMethodsTake)|TestWhatOthersNotice/^$(ONLY)'
	$(GO) test ./actors ./actors/pb ./internal/legal ./internal/export ./docs ./internal/config -run 'Test(TheRepository|Numbers|Each|EveryMethod|TheReference|NoQuota|TheTableOfKeys|TheListNames)'

unit:     ## all Go tests of this module
	$(GO) test ./...

race:     ## the same under the race detector
	$(GO) test -race ./...

sim:      ## crash simulation for two minutes; FOR=10m for more, FIRST=n for the seeds from n on
	$(GO) test ./actors/feature -run 'TestCrash$$|TestPlanted' -count 1 -timeout 0 -for $(or $(FOR),2m) $(if $(FIRST),-first $(FIRST)) -v

cluster-sim: ## simulated clusters with faults, each test for a minute; FOR=10m for more, FIRST=n for the seeds from n on
	$(GO) test ./actors/cluster/raft ./actors/cluster -run TestSimulated -count 1 -timeout 0 -for $(or $(FOR),1m) -first $(or $(FIRST),$$(date +%s)000) -v

cluster-faults: build ## three real nodes under load, through a thousand faults; needs root; FAULTS=n, ONLY=kill,pause, SEED=n
	$(GO) build -o bin/kith-faults ./loadtest/faults
	bin/kith-faults -kith bin/kith -faults $(or $(FAULTS),1000) -only '$(ONLY)' -seed $(or $(SEED),0)

soak:     ## a simulated town over four months, with a steady load; PERDAY=n calls a day
	$(GO) test ./actors/feature -run 'TestSoak$$' -count 1 -timeout 0 -perday $(or $(PERDAY),1000) -v

attack:   ## attack people nearby, and write what was achieved to geo/ATTACK.md
	@internal/tools/scripts/attack

nightly:  ## crash simulation for hours
	$(MAKE) sim FOR=8h

clients:  ## real clients against the built binary
	@internal/tools/scripts/clients

browsers: ## people in browsers against the built binary; ONLY="quote" for some of the stories
	@internal/tools/scripts/browsers $(if $(ONLY),--test-name-pattern="$(ONLY)")

docs:     ## the code in the guides and in the API reference, against the built binary
	@internal/tools/scripts/docs

pictures: ## a picture of every screen of the web client, to look at; ONLY="poll" for some of them
	@ONLY="$(ONLY)" node web/test/pictures.mjs

fuzz:     ## every fuzz target for 30 s each; FUZZTIME=10m for more
	@internal/tools/scripts/fuzz $(or $(FUZZTIME),30s)

bench:    ## where each microsecond of a message goes
	$(GO) test ./bench -run '^$$' -bench 'Message|Stages|Decode|NewCall|SocketWrite|Followers' -benchmem -benchtime 400000x
	$(GO) test ./bench -run '^$$' -bench 'Login|People|May|Nearby|Encounter' -benchtime 200x
	$(GO) test ./bench ./test/server -run '^$$' -bench 'Dialogs|Invite|Open|Refresh|Passwords' -benchtime 10x
	$(GO) test ./test/server -run '^$$' -bench Crowd -benchtime 20x
	$(GO) test ./actors/cluster -run '^$$' -bench Entry
	@internal/tools/scripts/build
	bin/kith load direct --spawn --inflight 8
	bin/kith load direct --spawn --inflight 1 --echo
	node web/test/bench.mjs
	$(GO) test ./gateway/... ./actors/... ./storage/... -run '^$$' -bench . -benchmem

compare:  build ## Kith and its peers side by side, in about ten minutes; FLAGS="--servers kith,nats" for less; see bench/peers
	cd bench/peers && $(GO) build -trimpath -o ../../bin/kith-compare .
	bin/kith load compare --out bin/compare $(FLAGS)

generate: ## generated code, from the .proto files; and what /docs says of each method, from its handler
	cd internal/tools && $(GO) run ./generate -root ../..

web:      ## the built web client, from web/src; needs node 20.19 or newer
	@internal/tools/scripts/web

fresh:    ## fail if generated code is not fresh
	cd internal/tools && $(GO) run ./generate -root ../.. -check

clean:    ## what was built
	rm -rf bin test/clients/node_modules web/node_modules
