# Each target is one script in hack/make/. What a machine needs is set up on the way.
.DEFAULT_GOAL := help
.PHONY: docs release picture outages judge coverage help demo demo-model demo-fleet test test-all compat models partners neighbours programs apps dashboard check unit simulate fuzz mutants attack soak twin conformance nodes matrix gitops generate fmt fmt-shell images cli cluster cluster-down bench

help: ## this list
	@echo 'Fleet Reload: a ConfigMap edit reaches a fleet in canary waves, and a bad one stops at the canary.'
	@echo
	@awk -F':.*## ' '/^[a-z-]+:.*## / {printf "  make %-13s %s\n", $$1, $$2}' Makefile
	@echo
	@echo 'Debian as root, Node 20 with npm, and micromamba, conda or Go 1.25; all else is fetched. KUBE_BIN=dir uses Kubernetes binaries that are there.'

demo: ## ten nginx pods, good and bad edits, on a real Kubernetes made for it (KEEP=1 keeps it); REGISTRY=… plays it on yours
	@hack/make/demo.sh

demo-model: ## a model on Triton servers in pods: a good version, and three bad ones that never serve (KEEP=1 keeps it)
	@hack/make/demo-model.sh

demo-fleet: ## one Git repository, three real clusters, Flux and Argo CD: a bad commit stops at one pod of the first; needs Go
	@hack/make/demo-fleet.sh

outages: ## eight large outages that config caused, each played on twenty pods in memory: which ones would have been stopped
	@hack/make/npm.sh node test/outages/main.ts

judge: ## how often the gate `errors` is right, on recordings of nginx, CoreDNS, Celery and other real programs; RECORDS=name makes new ones
	@hack/make/npm.sh node test/judge/main.ts $(RECORDS)

test: ## unit tests, then a story for each promise on a real Kubernetes (KEEP=1 keeps it)
	@hack/make/test.sh

test-all: ## the same, and the slow and disruptive tests; needs Go. CONTRIBUTING.md says what it leaves out
	@hack/make/test.sh --all

compat: ## the API tests and the demo on another Kubernetes, built once: VERSION=1.33.4
	@hack/make/compat.sh

models: ## the steps of handle.model on a real Triton and MLServer, while clients ask without a pause
	@hack/make/models.sh

partners: ## ExternalConfigs with real servers, such as Consul and ZooKeeper, and with one that plays AWS
	@hack/make/partners.sh

programs: ## nginx, PostgreSQL, Envoy and others, as their official images run them, on a real Kubernetes; ONLY=envoy picks one
	@hack/make/programs.sh

apps: ## is a real program better or worse off with the label than its twin without? Needs Go and conda; ONLY="vault nginx-3" picks rows
	@hack/make/apps.sh

dashboard: ## the page of `kubectl reload dashboard` in Chromium, on made-up fleets and on a real Kubernetes
	@hack/make/dashboard.sh

check: ## what CI runs: generated files, types, lint, format, audit, and `make test`
	@hack/make/check.sh

unit: ## the quick tests: no cluster, and no root but for a few of them
	@hack/make/unit.sh

simulate: ## random rollouts in memory, with new seeds each time; ONLY=restarts picks one simulation, SEED=… replays one seed
	@hack/make/simulate.sh

fuzz: ## a million frames that are nearly right, of sidecars and of operators; FRAMES=… SEED=… replays one
	@FRAMES=$${FRAMES:-1000000} SEED=$${SEED:-$$(date +%s)} hack/make/npm.sh node --test --test-concurrency=2 'test/fuzz/*.test.ts'

mutants: ## does a test notice each small change of operator/plan? ONLY=order for one file of it
	@ONLY='$(ONLY)' hack/make/npm.sh npx --yes @stryker-mutator/core@10.1.1 run test/mutants/stryker.config.mjs

coverage: ## how many pods of real charts a policy can manage; PODS=file has other shapes
	@hack/make/npm.sh node test/coverage/main.ts $(PODS)

bench: ## sizes, counts, times and memory that docs/operations/limits.md promises; ONLY=plan picks one
	@hack/make/bench.sh

attack: ## what tenants, apps and strangers try against the operator, on a real Kubernetes; ONLY=windows picks one
	@hack/make/attack.sh

matrix: ## does a bad change stop at one pod, however it arrives? 60 cells on a real Kubernetes; ONLY="kustomize crashes" picks some
	@hack/make/matrix.sh

neighbours: ## the label beside a real cert-manager, External Secrets, Reloader and enforced NetworkPolicies; needs Go; ONLY=Reloader picks stories
	@hack/make/neighbours.sh

gitops: ## good commits, bad commits and reverts through a real Argo CD and a real Flux; needs Go; ONLY=commits picks one file
	@hack/make/gitops.sh

twin: ## random days of a workload beside a twin without us, on a real Kubernetes; ONLY=… replays seeds or a story
	@hack/make/twin.sh

nodes: ## nodes that are full, die, reboot and are drained, each beside a twin without us; ONLY=drained picks a story
	@hack/make/nodes.sh

conformance: ## Kubernetes' own tests of workloads, without us and with us, on three nodes; needs Go; ONLY=deployment picks some
	@hack/make/conformance.sh

soak: ## fifty apps that read one ConfigMap, fifty harmless edits, and ten random minutes, on a real Kubernetes; ONLY=ten-minutes picks one, SEED=… repeats it
	@hack/make/soak.sh

generate: ## the CRDs and docs/reference from the types in crds/ and the metrics, the chart's README from its values, two pictures
	@hack/make/npm.sh node hack/generate/crds.ts
	@hack/make/npm.sh node hack/generate/profiles.ts
	@hack/make/npm.sh node hack/generate/charts.ts
	@hack/make/npm.sh node hack/generate/reference-pages.ts
	@hack/make/npm.sh node hack/demo/picture.ts

docs: ## the documentation as a site with search, in dist/site; a broken link fails it
	@hack/make/docs.sh

picture: ## two screenshots of `kubectl reload dashboard` in docs/pictures; installs Chromium and pngquant
	@hack/make/chromium.sh pngquant=pngquant
	@hack/make/npm.sh node hack/demo/dashboard-picture.ts

fmt: ## format the code
	@hack/make/npm.sh biome format --write

fmt-shell: ## format the shell scripts; installs shfmt
	@hack/make/shell.sh --write

images: ## the operator's and the sidecar's images as archives, in dist/images/whole
	@hack/make/images.sh

release: ## images for amd64 and arm64, chart, install.yaml and plugin, with SBOMs and provenance, in dist/release; REGISTRY=… is where the images will be
	@hack/make/release.sh

cli: ## the kubectl plugin as one file, dist/kubectl-reload
	@hack/make/npm.sh node hack/release/packages.ts

cluster: ## a Kubernetes with our images to develop on (NODES=3: with three nodes); again: the new images
	@hack/make/cluster-up.sh

cluster-down: ## ends it
	@hack/make/cluster-down.sh
