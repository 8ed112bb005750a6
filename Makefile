# `make` builds into bin/. `make help` lists the targets.

PREFIX ?= /usr/local
DESTDIR ?=
BIN ?= bin
DIST ?= dist
PLATFORMS ?= linux/amd64 linux/arm64 linux/arm darwin/amd64 darwin/arm64 windows/amd64

# What --version says. A build from an archive of the source can be told its commit.
RELEASE ?= $(shell sed -n 's/^var Number = "\(.*\)"$$/\1/p' peer/internal/release/release.go)
COMMIT ?= $(shell sh .ci/commit)

# grpcnotrace leaves out gRPC's debugging pages, which neither program serves, and the HTML templates behind them.
GO_TAGS ?= grpcnotrace

stamp = -X hearsay/peer/internal/release.Number=$(RELEASE) -X hearsay/peer/cli.commit=$(COMMIT)
go_build = CGO_ENABLED=0 go build -tags '$(GO_TAGS)' -trimpath -buildvcs=false -ldflags '-s -w $(stamp)'
exe = $(shell go env GOEXE)
package = RELEASE='$(RELEASE)' COMMIT='$(COMMIT)' .ci/package '$(DIST)'

# Some shells leave the tilde of PREFIX=~/.local to the program.
root = $(DESTDIR)$(if $(filter ~/%,$(firstword $(PREFIX))),$(HOME)$(patsubst ~%,%,$(PREFIX)),$(PREFIX))
bash_completions = $(root)/share/bash-completion/completions
zsh_completions = $(root)/share/zsh/site-functions
fish_completions = $(root)/share/fish/vendor_completions.d

.PHONY: all build install uninstall deb dist images test race cost speed search explore mutants nemesis lint lint-scripts cross compat install-check check nightly clean help need-go

all: build

build: need-go ## Build bin/hearsay and bin/hearsay-lab
	$(go_build) -o '$(BIN)/hearsay$(exe)' ./peer
	$(go_build) -o '$(BIN)/hearsay-lab$(exe)' ./lab

# sudo often has no go in its PATH: then `make && sudo make install` installs what was built.
install: $(if $(shell command -v go || ! test -x '$(BIN)/hearsay-lab' && echo yes),build) ## Install both programs and their shell completions under PREFIX
	install -d '$(root)/bin' '$(bash_completions)' '$(zsh_completions)' '$(fish_completions)'
	install -m 755 '$(BIN)/hearsay' '$(BIN)/hearsay-lab' '$(root)/bin'
	install -m 644 peer/deploy/package/completion.bash '$(bash_completions)/hearsay'
	install -m 644 peer/deploy/package/completion.bash '$(bash_completions)/hearsay-lab'
	install -m 644 peer/deploy/package/completion.zsh '$(zsh_completions)/_hearsay'
	install -m 644 peer/deploy/package/completion.fish '$(fish_completions)/hearsay.fish'
	install -m 644 peer/deploy/package/completion.fish '$(fish_completions)/hearsay-lab.fish'

uninstall: ## Remove what `make install` put under PREFIX
	rm -f '$(root)/bin/hearsay' '$(root)/bin/hearsay-lab' '$(zsh_completions)/_hearsay'
	rm -f '$(bash_completions)/hearsay' '$(bash_completions)/hearsay-lab'
	rm -f '$(fish_completions)/hearsay.fish' '$(fish_completions)/hearsay-lab.fish'

deb: need-go ## Build the Debian package for this machine's processor into dist/
	@$(package) deb linux/$$(go env GOARCH)

dist: need-go ## Build all archives and packages into dist/, with SHA256SUMS
	@$(package) all $(PLATFORMS)

images: ## Build the images hearsay-peer and hearsay-lab
	@COMMIT='$(COMMIT)' .ci/images

test: ## Test every package, also in Docker; SLOW=1 adds the slow tests, and SUDO=1 those that need root
	@.ci/test $(TESTFLAGS)

race: ## Run the tests of the packages where goroutines meet under the race detector
	@.ci/race $(TESTFLAGS)

cost: ## Hold a delivery to its budget of instructions and allocations
	@.ci/cost

speed: ## Compare the speed of the working tree with the last release; ROUNDS is the number of runs of each
	@.ci/speed $(ROUNDS)

search: ## Run the property tests with fresh seeds; CHECKS is the number of cases for each
	@.ci/search $(CHECKS)

explore: ## Look for unknown faults with fresh schedules, Docker commands and all fuzz targets, for half an hour or as long as FOR says
	@.ci/explore

mutants: ## List the small changes to the pure packages that no test catches; SEED, COUNT and ONLY choose the sample
	@.ci/mutants

nemesis: ## Run the test from outside for an hour, or as long as FOR says; SEED repeats a run's faults
	CGO_ENABLED=0 go test -trimpath -count=1 -timeout 0 -v -run RandomFaults ./integration/nemesis -nemesis.for $(or $(FOR),1h) -nemesis.seed $(or $(SEED),0)

lint: ## Run golangci-lint on the Go files added since release 0.2; DIRS narrows it
	@.ci/lint $(DIRS)

lint-scripts: ## Run shellcheck and tsc on the shell scripts and the page's JavaScript added since that release
	@.ci/lint-scripts

cross: ## Vet for macOS and Windows, build for 32-bit arm, and build lab/rivals
	@.ci/cross

compat: ## Check that the programs, peers and files of earlier releases keep working
	@.ci/apidiff
	HEARSAY_NIGHTLY=1 CGO_ENABLED=0 go test -trimpath -count=1 ./integration/compat

install-check: ## Install from a clone, as a module and from the package; the last needs Docker and root
	@.ci/install/clone
	@.ci/install/module
	@.ci/install/deb

check: ## Run the checks that decide a landing; ONLY names some of their groups
	@bash .ci/run $(ONLY)

nightly: ## Run those and all other checks; SEED repeats the fresh seeds of the ordinary search
	@HEARSAY_NIGHTLY=1 CI_KEEP_GOING=1 bash .ci/run $(ONLY)

clean: ## Remove bin/ and dist/
	rm -rf bin dist

help: ## List the targets
	@awk -F ':.*## ' '/^[a-z-]+:.*## / { printf "  %-14s %s\n", $$1, $$2 }' Makefile

need-go:
	@command -v go >/dev/null || { echo 'make: there is no go command: install Go 1.26 or later (https://go.dev/dl)' >&2; exit 1; }
