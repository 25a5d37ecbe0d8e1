# The targets are scripts in hack/make/. What a machine needs is set up on the way.
.DEFAULT_GOAL := help
.PHONY: help demo install cli images unit test coverage suite check generate fmt cluster cluster-down docs release picture fmt-shell demo-model demo-fleet

help:
	@echo 'Fleet Reload: a ConfigMap edit reaches pods in canary waves, and a bad one stops at the canary.'
	@awk -F':.*## ' '/^##@ / {printf "\n%s\n", substr($$0, 5)} /^[a-z-]+:.*## / {printf "  make %-13s %s\n", $$1, $$2}' Makefile
	@echo
	@echo 'All targets need Node.js 20 or newer, with npm. CONTRIBUTING.md lists a few more.'

##@ Get started

demo: ## Show good and bad edits on a new cluster, or on yours (REGISTRY=…)
	@hack/make/demo.sh

install: ## Build the images, and install the chart in the current context (REGISTRY=…)
	@hack/make/install.sh

cli: ## Build the kubectl plugin, dist/kubectl-reload
	@hack/make/npm.sh node hack/images/parts.ts
	@hack/make/npm.sh node hack/release/packages.ts

images: ## Build the images into dist/images/whole, or push them (REGISTRY=…)
	@hack/make/npm.sh node hack/images/parts.ts
	@hack/make/npm.sh node hack/install/images.ts

##@ Test

unit: ## Run the tests that need no cluster
	@hack/make/unit.sh

test: ## Run the unit tests, and the main rollouts on a real Kubernetes
	@hack/make/test.sh

coverage: ## Measure which code the unit tests run (ONLY=lib/text)
	@hack/make/coverage.sh

suite: ## Run a long suite (NAME=twin). Without NAME, list them
	@hack/make/suite.sh

##@ Develop

generate: ## Update the CRDs, the reference pages and the other generated files
	@hack/make/npm.sh node hack/generate/crds.ts
	@hack/make/npm.sh node hack/generate/profiles.ts
	@hack/make/npm.sh node hack/generate/charts.ts
	@hack/make/npm.sh node hack/generate/deploy.ts
	@hack/make/npm.sh node hack/generate/dockerfile.ts
	@hack/make/npm.sh node hack/generate/reference-pages.ts
	@hack/make/npm.sh node hack/generate/labels-page.ts
	@hack/make/npm.sh node hack/demo/picture.ts

fmt: ## Format the code, and sort its imports
	@hack/make/npm.sh biome check --write

check: ## Run what CI runs: the static checks, `make test` and the slow stories (Debian, root)
	@hack/make/check.sh

cluster: ## Start the embedded cluster, or load new images into it (Debian, root)
	@hack/make/cluster-up.sh

cluster-down: ## Remove that cluster
	@hack/make/cluster-down.sh

# The rest is rarely needed, so only CONTRIBUTING.md lists it.

docs:
	@hack/make/docs.sh

release:
	@hack/make/release.sh

picture:
	@hack/make/chromium.sh pngquant=pngquant
	@hack/make/npm.sh node hack/demo/dashboard-picture.ts

fmt-shell:
	@hack/make/shell.sh --write

demo-model:
	@hack/make/demo-model.sh

demo-fleet:
	@hack/make/demo-fleet.sh

# `make twin` is a likely guess.
$(shell awk '$$3 ~ /^(packages|cluster|go)$$/ && /^[a-z]/ { print $$2 }' hack/make/suites.sh):
	@hack/make/suite.sh --hint $@
