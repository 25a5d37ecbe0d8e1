#!/bin/bash
# tools.sh: gets crane, Debian's registry and an emulator for arm64, once. Its last line is a folder with the first two.
# crane comes from conda-forge, or else from its makers' release file.
. "$(dirname "$0")/../../cluster/lib.sh"
VERSION=0.21.6
prefix=$CACHE/registry-tools-$VERSION
need qemu-aarch64=qemu-user openssl=openssl perl=perl-base
exec 7>>"$prefix.lock"
flock 7
if [ ! -e "$prefix/.complete" ]; then
  (conda_create "$prefix" "crane=$VERSION") || {
    crane=$("$HERE/../../hack/make/npm.sh" node hack/install/download.ts crane 7>&- | tail -n 1)
    install -D "$crane" "$prefix/bin/crane"
  }
  cd "$prefix"
  # An installed package would start its service.
  download=(apt-get -qq -o APT::Sandbox::User=root download docker-registry)
  "${download[@]}" || { apt-get update -qq && "${download[@]}"; }
  dpkg -x docker-registry_*.deb debian
  mv debian/usr/bin/docker-registry bin/
  touch .complete
fi
echo "$prefix/bin"
