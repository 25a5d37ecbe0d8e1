#!/bin/bash
# engine.sh [kind]: prints the first container engine that works, or says how to get one. ENGINE chooses one.
# It needs no npm package, so `make` runs it before any download.
set -u
engines='docker podman buildah'
# kind runs its nodes in containers, and Buildah only builds images.
[ "${1:-}" != kind ] || engines='docker podman'

works() { "$@" >/dev/null 2>&1; }
stop() {
  printf '%s\n' "$@" >&2
  exit 2
}

[[ -z ${ENGINE:-} || " $engines " == *" $ENGINE "* ]] || stop "ENGINE is $ENGINE. Use one of: ${engines// /, }."
engines=${ENGINE:-$engines}
for engine in $engines; do
  works "$engine" info || continue
  [ "$engine" != docker ] || works docker buildx version || continue
  echo "$engine"
  exit
done

if [ "$(uname -s)" = Darwin ]; then
  get_podman='brew install podman && podman machine init --memory 4096 --now'
  # Docker does not look into Homebrew's folders.
  get_buildx="brew install docker-buildx && mkdir -p ~/.docker/cli-plugins && ln -sf \"\$(command -v docker-buildx)\" ~/.docker/cli-plugins/"
else
  if works dnf --version; then manager=dnf; else manager=apt-get; fi
  get_podman="sudo $manager install podman"
  get_buildx="sudo $manager install docker-buildx # with Docker CE: docker-buildx-plugin"
fi
in_container='No engine runs inside an unprivileged container. If this is one, run this command on its host.'
for engine in $engines; do
  works "$engine" --version || continue
  works "$engine" info || stop "This machine needs a running $engine. Start it, and check that you may use it:" "    $engine info" "$in_container"
  stop "This machine needs Docker's plugin buildx:" "    $get_buildx"
done
stop "This machine needs a container engine (${engines// /, }), for example:" "    $get_podman" \
  'For kind, Podman without root needs cgroup delegation: https://kind.sigs.k8s.io/docs/user/rootless/' "$in_container"
