.PHONY: test lint

test: ## Run all tests; those in containers need Docker
	@.ci/test $(TESTFLAGS)

lint: ## Run golangci-lint on the Go files added since the last release; DIRS narrows it
	@.ci/lint $(DIRS)
