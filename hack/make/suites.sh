# suites.sh: the long suites, which suite.sh runs. Sourced.
# To add a part, add a row to the table, and a function part_NAME. A suite has the name of its first part.
# The third column is an argument of needs.sh. A part fails if a command fails, or if it sets `failed`. KEEP=1 keeps its last cluster.
# shellcheck disable=SC2034 # suite.sh reads SUITES and `failed`

SUITES='
extended   extended     go        Run the tests of `make check`, and all parts below
extended   e2e          go        Run the other stories that share one operator (ONLY="e2e gitops")
extended   matrix       cluster   Deliver good and bad changes in every way (ONLY="matrix kustomize crashes")
extended   slow         go        Run the slow tests that need no cluster
extended   integration  cluster   Test single components on a cluster (ONLY="integration account")
extended   disruptive   cluster   Change or kill the operator and the API server (ONLY="disruptive killed chart")
twin       twin         packages  Compare random days of a workload with an unprotected twin (ONLY=seed)
nodes      nodes        cluster   Fill, kill, reboot and drain nodes (ONLY=drained)
platforms  platforms    go        Imitate the rules of OpenShift, AKS and others (ONLY=registry)
platforms  compat       go        Run the main tests on another Kubernetes (VERSION=1.37.3)
platforms  conformance  go        Run the workload tests of Kubernetes (ONLY="conformance deployment")
platforms  cgroups      cluster   Swap large revisions under cgroup v2, in an emulator (LIMIT_MIB=104, SWAPS=50)
upgrade    upgrade      cluster   Upgrade the operator, and roll it back, during rollouts (OLDER=v0.1.0, ONLY=helm)
package    package      cluster   Install from `npm pack`, from a Git URL, and from the files of a release (ONLY=release)
attack     attack       cluster   Attack the operator as a tenant, an app and a stranger (ONLY=windows)
soak       soak         cluster   Run many apps and many edits (ONLY=ten-minutes, MINUTES=…, SEED=…)
bench      bench        packages  Measure the figures of docs/operations/measurements.md (ONLY=plan)
dashboard  dashboard    cluster   Test the dashboard in Chromium
apps       apps         go        Compare real programs with and without the label (ONLY=vault)
apps       programs     cluster   Reload nginx, PostgreSQL, Envoy and others (ONLY="programs envoy")
gitops     gitops       go        Deliver commits through Argo CD and Flux (ONLY=commits)
gitops     neighbours   go        Run beside cert-manager, Reloader and others (ONLY="neighbours Reloader")
partners   partners     packages  Run with Consul, SeaweedFS, Jaeger and others. Needs Go and Java
partners   models       packages  Swap models on Triton and MLServer under load
simulate   simulate     packages  Simulate rollouts with new seeds (ONLY=restarts, SEED=…)
simulate   fuzz         packages  Fuzz the protocol between sidecar and operator (FRAMES=…, SEED=…)
simulate   outages      packages  Simulate eight large outages that config caused
simulate   real-charts  packages  Count the pods of real charts that a policy can manage (PODS=file)
simulate   judge        packages  Score the gate `errors` on recordings of real programs (RECORDS=name)
mutants    mutants      packages  Check that the tests notice small changes of the planner (ONLY=order)
'

install_operator() { progress 'installing the operator' node test/support/install-shared.ts; }

# pick_files FOLDER: sets FILES to the folder's tests that ONLY names, or to all of them.
pick_files() {
  local word words
  read -ra words <<<"${ONLY:-}"
  FILES=()
  for word in ${words[@]+"${words[@]}"}; do
    [ -f "$1/$word.test.ts" ] || refuse "There is no $1/$word.test.ts. ONLY takes names of files in that folder, without their ending."
    FILES+=("$1/$word.test.ts")
  done
  [ ${#FILES[@]} -gt 0 ] || FILES=("$1"/*.test.ts)
}

# stories_of_extended TIER: runs the folder of this part on a new cluster, as all-tests.sh --extended does.
stories_of_extended() {
  local tests=("$PART")
  if [ -n "${ONLY:-}" ]; then
    pick_files "test/on-cluster/$PART"
    tests=("${FILES[@]#test/on-cluster/}")
  else
    export HYGIENE=1
  fi
  begin_tiers "$PART"
  trade_memory_for_cpu
  # The name of a cluster has at most ten letters.
  cluster_fresh "${PART:0:10}"
  [ "$1" != shared-operator ] || install_operator
  tier "$1" "${tests[@]%.test.ts}" || failed=1
  [ -n "${ONLY:-}" ] || tier own-cluster hygiene || failed=1
}

part_extended() { exec hack/make/all-tests.sh --extended; }
part_e2e() {
  progress 'building test/cluster/go/gitops' test/cluster/go-tool.sh --build gitops
  stories_of_extended shared-operator
}
part_integration() { stories_of_extended own-cluster; }
part_disruptive() { stories_of_extended own-cluster; }
part_slow() {
  begin_tiers slow
  progress 'building test/cluster/go/oldest' test/cluster/go-tool.sh --build oldest
  tier own-process slow
}

# ONLY picks cells by their words. AT_ONCE=4 runs fewer cells side by side.
part_matrix() {
  cluster_fresh matrix
  install_operator
  OPERATOR=shared node --test --test-reporter=spec test/on-cluster/matrix/matrix.test.ts
}

# test/on-cluster/twin/README.md has the variables. PRINT=1 needs no cluster.
part_twin() {
  [ -z "${PRINT:-}" ] || exec node test/on-cluster/twin/main.ts
  # A mistake in a story shows before the cluster starts.
  PRINT=1 node test/on-cluster/twin/main.ts >/dev/null
  needs cluster
  alone twin
  # Our webhook may hold a controller's worker for seconds, which must not delay the other stories.
  # Deleting a namespace takes hundreds of requests, so only one is deleted at a time.
  export KCM_FLAGS="--concurrent-deployment-syncs=20 --concurrent-replicaset-syncs=20 \
  --concurrent-statefulset-syncs=20 --concurrent-namespace-syncs=1 ${KCM_FLAGS:-}"
  trade_memory_for_cpu
  cluster_fresh twin
  unset OPERATOR
  install_operator
  OWN_CLUSTER=1 node test/on-cluster/twin/main.ts
}

# Three of the four nodes can fail. ONLY picks stories by their titles.
part_nodes() {
  # Kubernetes' own default. Much of what can go wrong happens before it notices a dead node.
  export KCM_FLAGS="--node-monitor-grace-period=50s ${KCM_FLAGS:-}"
  trade_memory_for_cpu
  NODES=4 cluster_fresh nodes
  "$KUBECTL" taint node node-1 node-role.kubernetes.io/control-plane:NoSchedule
  unset OPERATOR
  install_operator
  node --test --test-reporter=spec --test-name-pattern="${ONLY:-.}" test/on-cluster/nodes/nodes.test.ts
}

# Each file installs the chart itself. ONLY is a part of a file's name.
part_platforms() {
  progress 'building kube-router' test/third-party/neighbours/build.sh ./kube-router
  begin_tests
  trade_memory_for_cpu
  # OpenShift has this plugin on. It demands more rights from a client that changes owner references.
  export APISERVER_FLAGS="--enable-admission-plugins=OwnerReferencesPermissionEnforcement ${APISERVER_FLAGS:-}"
  cluster_fresh platforms
  unset OPERATOR
  one_by_one test/on-cluster/platforms/*${ONLY:+$ONLY*}.test.ts
}

# The tests of the API, the matrix and the demo on Kubernetes $VERSION, which is built once.
part_compat() {
  local example='  Do: make suite NAME=platforms ONLY=compat VERSION=1.33.4' minor gates
  export VERSION=${VERSION:-1.37.3}
  [[ $VERSION =~ ^1\.([0-9]+)\.[0-9]+$ ]] || refuse "VERSION=$VERSION is no version of Kubernetes.$example"
  minor=${BASH_REMATCH[1]}
  [ "$minor" -ge 30 ] || refuse "VERSION=$VERSION is too old: Fleet Reload needs Kubernetes 1.30 or newer.$example"
  # kube-proxy 1.30 has nftables behind a gate, which later ones do not know any more.
  [ "$minor" != 30 ] || export PROXY_EXTRA='featureGates: {NFTablesProxyMode: true}'
  begin_tiers compat
  progress "building Kubernetes $VERSION, once on this machine" test/cluster/build-version.sh "$VERSION"
  KUBE_BIN=$(test/cluster/build-version.sh "$VERSION")
  export KUBE_BIN
  if [ "$minor" -ge 37 ]; then
    # These are alpha in 1.37. They only affect objects that use them.
    gates=--feature-gates=StatefulSetRecreateStrategy=true,AtomicWriteVolumeUserFields=true
    export APISERVER_FLAGS="$gates ${APISERVER_FLAGS:-}" KCM_FLAGS="$gates ${KCM_FLAGS:-}"
  fi
  cluster_fresh compat
  tier own-cluster api
  cluster_fresh compat
  install_operator
  [ "$minor" -lt 37 ] || tier shared-operator compat
  tier shared-operator matrix
  cluster_fresh compat
  node hack/demo/main.ts
  echo "Kubernetes $VERSION: the tests of the API, the matrix and the demo pass."
}

part_cgroups() { test/on-cluster/platforms/cgroup-v2/boot.sh; }

# test/third-party/conformance/README.md has the variables.
part_conformance() {
  progress "building Kubernetes' tests" test/cluster/go-tool.sh --build conformance
  export APISERVER_FLAGS="--feature-gates=MutatingAdmissionPolicy=true \
  --runtime-config=admissionregistration.k8s.io/v1beta1=true ${APISERVER_FLAGS:-}"
  trade_memory_for_cpu
  # A new node gets the images of the first one, so the others join after the import.
  NODES=1 cluster_fresh conform
  progress 'the stand-in images' test/cluster/images.sh --name conform conformance-{httpd,httpd-new,agnhost,pause}
  NODES=${NODES:-3} progress 'more nodes' add_nodes conform
  unset OPERATOR
  node test/third-party/conformance/main.ts
}

part_upgrade() {
  git rev-parse --quiet --verify "${OLDER:-}^{commit}" >/dev/null ||
    refuse "OLDER is '${OLDER:-}'. Name the commit to upgrade from: make suite NAME=upgrade OLDER=HEAD~20"
  begin_tests
  images
  local older file
  older=$(mktemp -d)
  on_exit "rm -rf '$older'"
  export OLDER_CHART=$older/charts/fleet-reload
  progress "the images of $OLDER" build_older "$older"
  pick_files test/on-cluster/upgrade
  for file in "${FILES[@]}"; do
    cluster_fresh upgrade
    test/cluster/images.sh --name upgrade "$older"/dist/images/*.tar
    node_test "$file" || failed=1
  done
}
build_older() {
  git archive "$OLDER" | tar -x -C "$1" &&
    sed -i -E 's/^( +tag:).*/\1 older/' "$OLDER_CHART/values.yaml" &&
    "$1/hack/make/npm.sh" node "$1/hack/images/build.ts"
}

# Each way to install gets a new cluster. The ways git and release use the last commit.
part_package() {
  local way ways=${ONLY:-pack git release}
  begin_tests
  [[ $ways != *release* ]] || REGISTRY='' hack/make/release.sh
  for way in $ways; do
    # Stock Debian and Ubuntu lack br_netfilter, and an install needs Services.
    BRIDGE_NETFILTER=0 cluster_fresh package
    WAY=$way tier_own_cluster package || failed=1
  done
}

part_attack() {
  local cluster
  pick_files test/on-cluster/attack
  # Nobody attacks the cluster `control`: it shows how long an edit takes under the same load of the machine.
  cluster_fresh control attack
  for cluster in control attack; do
    cluster_env "$cluster"
    progress "the operator and a neighbour ($cluster)" node test/on-cluster/attack/neighbour.ts
  done
  export CONTROL_KUBECONFIG
  CONTROL_KUBECONFIG=$(kubeconfig control)
  # One file after another, because each checks that the operator is unharmed.
  node --test --test-concurrency=1 --test-timeout=1800000 "${FILES[@]}"
}

part_soak() {
  pick_files test/on-cluster/soak
  cluster_fresh soak
  node --test --test-concurrency=1 "${FILES[@]}"
}

part_bench() { exec hack/bench/run.sh; }

# The stories share the cluster dash. The test with two clusters stops the API server of dasheu.
part_dashboard() {
  local folder=test/third-party/dashboard
  hack/make/chromium.sh
  begin_tests
  trade_memory_for_cpu
  cluster_fresh dash dasheu
  start_job install install_patient_operator dasheu
  (install_patient_operator dash)
  finish_job install
  OTHER_KUBECONFIG=$(kubeconfig dash) KUBECONFIG=$(kubeconfig dasheu) CLUSTER=dasheu \
    start_job others node_test --test-concurrency=2 "$folder/two-clusters.test.ts" "$folder/page*.test.ts"
  OPERATOR=shared side_by_side 4 "$folder"/real-*.test.ts || failed=1
  finish_job others || failed=1
}
install_patient_operator() {
  cluster_env "$1"
  test/cluster/images.sh --name "$1" busybox && node test/support/install-shared.ts --patient
}

# ONLY="vault nginx-3" picks rows. STEPS=good plays only the good change. PROFILES=none leaves each program to its shape.
part_apps() {
  local empty
  cluster_fresh apps
  install_operator
  if [ "${PROFILES:-}" = none ]; then
    # An empty profile of a class replaces the built-in one of its name.
    empty=$(basename -s .yaml profiles/*.yaml | sed 's/.*/{name: &}/' | paste -sd, -)
    "$KUBECTL" patch reloadclass default --type=merge -p "spec: {profiles: [$empty]}"
  fi
  node test/third-party/apps/main.ts || failed=1
  [ -n "${ONLY:-}${STEPS:-}${PROFILES:-}" ] || node test/third-party/apps/on-call.ts || failed=1
}

# Runs the commands on the pages of examples/programs, external-config and use-cases.
# Then tests the profiles, six programs without one, and the table of Auto (ONLY="programs auto").
part_programs() {
  cluster_fresh programs
  node --test test/third-party/programs/main.ts || failed=1
  node --test --test-timeout=900000 test/third-party/programs/profiles.test.ts || failed=1
  node --test test/third-party/programs/commands/programs.test.ts || failed=1
  node --test test/third-party/programs/auto.test.ts || failed=1
}

# The file many-clusters needs three clusters, and the other files share one.
part_gitops() {
  local file on_one=() many=test/third-party/gitops/many-clusters.test.ts
  pick_files test/third-party/gitops
  . test/third-party/gitops/lib.sh
  [ "${ONLY:-}" = rollouts ] || gitops_tools
  ! has_word "${ONLY:-rollouts}" rollouts || rollouts_tools
  begin_tests
  for file in "${FILES[@]}"; do [ "$file" = $many ] || on_one+=("$file"); done
  if [ ${#on_one[@]} -gt 0 ]; then
    cluster_fresh gitops
    one_by_one "${on_one[@]}" || failed=1
    has_word "${FILES[*]}" $many || return 0
    cluster_down gitops
  fi
  three_clusters
  node_test $many
}

# ONLY picks stories by a regular expression.
part_neighbours() {
  local tools
  progress 'building kube-router, Reloader, cert-manager and External Secrets' test/third-party/neighbours/build.sh
  progress "building Istio's injector" test/third-party/neighbours/build-istio.sh
  tools=$(test/third-party/neighbours/build.sh | tail -n 1)
  begin_tests
  trade_memory_for_cpu
  cluster_fresh neighbours
  progress 'starting the neighbours' test/third-party/neighbours/start.sh "$tools"
  install_operator
  OPERATOR=shared node_test --test-concurrency=3 --test-name-pattern="${ONLY:-.}" 'test/third-party/neighbours/*.test.ts'
}

# The servers are built once. That needs Debian, Go, python3, Java, Maven, micromamba or conda, and 4 GB of disk.
part_partners() {
  local server
  for server in consul etcd jaeger kafka keycloak ministack nginx rabbitmq seaweedfs spring-config spring-client zookeeper; do
    progress "$server" test/third-party/partners/install.sh $server
  done
  local_env
  node --test --test-concurrency=1 test/third-party/partners/*.test.ts
}

# The servers are installed once. That needs python3, micromamba or conda, and 3 GB of disk.
part_models() {
  local server
  for server in triton triton-pytorch mlserver; do progress "$server" test/third-party/models/install.sh $server; done
  node --test --test-concurrency=1 test/third-party/models/*.test.ts
}

# ONLY=restarts  picks one simulation: also auto, fleets, leaders, outages, probes, reloads, releases or two-workloads
# STORIES=200    how many seeds each simulation plays
# FROM=…         the first seed, to repeat a run
# SEED=…         replays one seed
# SHRINK=1       the minutes for shrinking each failure of reloads; 0 skips it
part_simulate() {
  local files=(test/node-only/simulation/"${ONLY:-}"*.test.ts) play job first next pid pids=()
  [ -f "${files[0]}" ] ||
    refuse "There is no simulation $ONLY. ONLY takes auto, fleets, leaders, outages, probes, reloads, restarts, releases or two-workloads, or a part that \`make suite\` lists."
  play=(node "${SIMULATION_HEAP[@]}" --test --test-concurrency=1 "${files[@]}")
  [ -z "${SEED:-}" ] || exec "${play[@]}"

  FROM=${FROM:-$((RANDOM * 32768 + RANDOM))} STORIES=${STORIES:-200}
  [[ $FROM =~ ^[0-9]+$ && $STORIES =~ ^[1-9][0-9]*$ ]] || refuse 'FROM and STORIES must be whole numbers, and STORIES at least 1.'
  echo "Each simulation plays the seeds $FROM to $((FROM + STORIES - 1))."
  echo "To repeat this run: ONLY=${ONLY:-simulate} FROM=$FROM STORIES=$STORIES make suite NAME=simulate"
  FAILED_SEEDS=$(mktemp)
  export FAILED_SEEDS
  on_exit 'sort -V "$FAILED_SEEDS"; rm -f "$FAILED_SEEDS"'

  # Each core plays its share of the seeds of every simulation, so that all cores end together.
  for ((job = 0; job < JOBS; job++)); do
    first=$((FROM + STORIES * job / JOBS)) next=$((FROM + STORIES * (job + 1) / JOBS))
    [ $next -gt $first ] || continue
    FROM=$first STORIES=$((next - first)) "${play[@]}" &
    pids+=($!)
  done
  for pid in "${pids[@]}"; do wait "$pid" || failed=1; done
  echo "Failed stories: $(wc -l <"$FAILED_SEEDS")"
}

part_fuzz() { FRAMES=${FRAMES:-1000000} SEED=${SEED:-$(date +%s)} node --test --test-concurrency=2 'test/node-only/fuzz/*.test.ts'; }

part_outages() { node test/node-only/outages/main.ts; }

# shellcheck disable=SC2086 # a list of files
part_real_charts() { node test/node-only/coverage/main.ts ${PODS:-}; }

part_judge() {
  local programs
  # shellcheck disable=SC2086 # a list of names
  node test/third-party/judge/main.ts ${RECORDS:-}
  for programs in first second; do node test/third-party/judge/first-try.ts $programs; done
}

part_mutants() { hack/locked-tool.sh test/node-only/mutants stryker run test/node-only/mutants/stryker.config.mjs; }
