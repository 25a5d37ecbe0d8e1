# Each target is one script in hack/make/. What a machine needs is set up on the way.
.DEFAULT_GOAL := help
.PHONY: install docs release picture outages judge coverage help demo demo-model demo-fleet test test-all compat models partners neighbours programs apps dashboard check unit simulate fuzz mutants attack soak twin conformance nodes matrix gitops generate fmt fmt-shell images cli cluster cluster-down bench

##@ Get started

install: ## Build the images, and install the chart in the current context (REGISTRY=…)
	@hack/make/npm.sh node hack/install/install.ts

demo: ## Show good and bad edits on a new cluster, or on yours (REGISTRY=…)
	@hack/make/demo.sh

cli: ## Build the kubectl plugin, dist/kubectl-reload
	@hack/make/npm.sh node hack/release/packages.ts

test: ## Run the main tests that this machine can run, and list the others
	@hack/make/test.sh

help: ## Show this list
	@echo 'Fleet Reload: a ConfigMap edit reaches pods in canary waves, and a bad one stops at the canary.'
	@awk -F':.*## ' '/^##@ / {printf "\n%s\n", substr($$0, 5)} /^[a-z-]+:.*## / {printf "  make %-13s %s\n", $$1, $$2}' Makefile
	@echo
	@echo 'All targets need Node.js 20 or newer, with npm. KEEP=1 keeps the cluster of a demo or a test.'

##@ Develop

unit: ## Run the tests that need no cluster
	@hack/make/unit.sh

generate: ## Update the CRDs, the reference pages and the other generated files
	@hack/make/npm.sh node hack/generate/crds.ts
	@hack/make/npm.sh node hack/generate/profiles.ts
	@hack/make/npm.sh node hack/generate/charts.ts
	@hack/make/npm.sh node hack/generate/dockerfile.ts
	@hack/make/npm.sh node hack/generate/reference-pages.ts
	@hack/make/npm.sh node hack/demo/picture.ts

fmt: ## Format the code
	@hack/make/npm.sh biome format --write

images: ## Build the images into dist/images/whole, or push them (REGISTRY=…)
	@hack/make/npm.sh node hack/install/images.ts

docs: ## Build the documentation site into dist/site
	@hack/make/docs.sh

##@ More tests without a cluster

simulate: ## Simulate rollouts with new seeds (ONLY=restarts, SEED=…)
	@hack/make/simulate.sh

fuzz: ## Fuzz the protocol between sidecar and operator (FRAMES=…, SEED=…)
	@FRAMES=$${FRAMES:-1000000} SEED=$${SEED:-$$(date +%s)} hack/make/npm.sh node --test --test-concurrency=2 'test/node-only/fuzz/*.test.ts'

mutants: ## Check that the tests notice small changes of the planner (ONLY=order)
	@ONLY='$(ONLY)' hack/make/npm.sh hack/locked-tool.sh test/node-only/mutants stryker run test/node-only/mutants/stryker.config.mjs

outages: ## Simulate eight large outages that config caused
	@hack/make/npm.sh node test/node-only/outages/main.ts

judge: ## Score the gate `errors` on recordings of real programs (RECORDS=name)
	@hack/make/npm.sh node test/third-party/judge/main.ts $(RECORDS)

coverage: ## Count the pods of real charts that a policy can manage (PODS=file)
	@hack/make/npm.sh node test/node-only/coverage/main.ts $(PODS)

##@ Develop on Debian, as root

cluster: ## Start the embedded cluster, or load new images into it (NODES=3)
	@hack/make/cluster-up.sh

cluster-down: ## Remove that cluster
	@hack/make/cluster-down.sh

check: ## Run what CI runs: the static checks, and `make test` with nothing left out
	@hack/make/check.sh

fmt-shell: ## Format the shell scripts
	@hack/make/shell.sh --write

picture: ## Take the screenshots of the dashboard
	@hack/make/chromium.sh pngquant=pngquant
	@hack/make/npm.sh node hack/demo/dashboard-picture.ts

release: ## Build all files of a release into dist/release (REGISTRY=…)
	@hack/make/release.sh

##@ More demos, on Debian as root

demo-model: ## Show good and bad versions of a model on Triton
	@hack/make/demo-model.sh

demo-fleet: ## Show a bad commit on three clusters with Flux and Argo CD (needs Go)
	@hack/make/demo-fleet.sh

##@ Long tests, on Debian as root

test-all: ## Run `make test`, and the slow and disruptive tests (needs Go)
	@hack/make/test.sh --all

matrix: ## Deliver good and bad changes in every way (ONLY="kustomize crashes")
	@hack/make/matrix.sh

twin: ## Compare random days of a workload with an unprotected twin (ONLY=seed)
	@hack/make/twin.sh

nodes: ## Fill, kill, reboot and drain nodes (ONLY=drained)
	@hack/make/nodes.sh

attack: ## Attack the operator as a tenant, an app and a stranger (ONLY=windows)
	@hack/make/attack.sh

soak: ## Run many apps and many edits (ONLY=ten-minutes, SEED=…)
	@hack/make/soak.sh

bench: ## Measure the figures of docs/operations/limits.md (ONLY=plan)
	@hack/make/bench.sh

dashboard: ## Test the dashboard in Chromium
	@hack/make/dashboard.sh

##@ Tests with other software, on Debian as root

compat: ## Run the API tests and the demo on another Kubernetes (VERSION=1.33.4, needs Go)
	@hack/make/compat.sh

conformance: ## Run Kubernetes' own tests of workloads (ONLY=deployment, needs Go)
	@hack/make/conformance.sh

programs: ## Reload nginx, PostgreSQL, Envoy and others (ONLY=envoy)
	@hack/make/programs.sh

apps: ## Compare real programs with and without the label (ONLY=vault, needs Go)
	@hack/make/apps.sh

neighbours: ## Run beside cert-manager, Reloader and others (ONLY=Reloader, needs Go)
	@hack/make/neighbours.sh

gitops: ## Deliver commits through Argo CD and Flux (ONLY=commits, needs Go)
	@hack/make/gitops.sh

partners: ## Read ExternalConfigs from Consul, ZooKeeper and others
	@hack/make/partners.sh

models: ## Swap models on Triton and MLServer under load
	@hack/make/models.sh
