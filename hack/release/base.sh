#!/bin/bash
# base.sh ARCHITECTURE FOLDER: the base of a release's images, for amd64 or arm64, on any Debian machine: the libraries that Node.js loads.
# FOLDER gets layer.tar, and packages.tsv: the name, version and sha256 of each package.
set -euo pipefail
arch=$1 out=$2
case $arch in
  amd64) triplet=x86_64-linux-gnu loader=/lib64/ld-linux-x86-64.so.2 ;;
  arm64) triplet=aarch64-linux-gnu loader=/lib/ld-linux-aarch64.so.1 ;;
  *)
    echo "no such architecture: $arch" >&2
    exit 1
    ;;
esac
rm -rf "$out"
mkdir -p "$out"/{root,debian,unpacked,apt/{state/lists,cache/archives}/partial}
cd "$out"

# An apt of its own: it knows that architecture and nothing that is installed here, and needs no root.
apt() { apt-get -qq -o "APT::Architecture=$arch" -o "APT::Architectures=$arch" -o "Dir::State=$out/apt/state" -o "Dir::Cache=$out/apt/cache" -o Dir::State::status=/dev/null -o APT::Sandbox::User= "$@"; }
echo "Debian's packages for $arch"
apt update
cd debian
apt download libc6 libgcc-s1 libstdc++6 ca-certificates
apt download "$(dpkg-deb -f libgcc-s1_*.deb Depends | grep -o 'gcc-[0-9]*-base')" # has the licence of two of them
cd ..

r=root
mkdir -p $r/{app,etc/ssl/certs,usr/bin,var/lib/dpkg/status.d,tmp,proc,sys,dev,run} "$r$(dirname $loader)" "$r/lib/$triplet"
chmod 1777 $r/tmp
for deb in debian/*.deb; do
  name=$(dpkg-deb -f "$deb" Package)
  dpkg-deb -x "$deb" unpacked
  dpkg-deb -f "$deb" >"$r/var/lib/dpkg/status.d/$name" # where scanners look for what an image without dpkg has
  install -Dm 644 "unpacked/usr/share/doc/$name/copyright" "$r/usr/share/doc/$name/copyright"
  printf '%s\t%s\t%s\n' "$name" "$(dpkg-deb -f "$deb" Version)" "$(sha256sum "$deb" | cut -d' ' -f1)"
done >packages.tsv

# Debian 12 has most of these in /lib, and Debian 13 has all of them in /usr/lib.
for l in c.so.6 m.so.6 dl.so.2 pthread.so.0 resolv.so.2 nss_dns.so.2 nss_files.so.2 gcc_s.so.1 stdc++.so.6; do
  cp -L "$(find unpacked -path "*/lib/$triplet/lib$l")" "$r/lib/$triplet/"
done
cp -L "$(find unpacked -path "*/lib/$triplet/ld-linux-*")" "$r$loader"
cat unpacked/usr/share/ca-certificates/mozilla/*.crt >$r/etc/ssl/certs/ca-certificates.crt
grep -E '^(ID|VERSION_ID|PRETTY_NAME)=' /etc/os-release >$r/etc/os-release
echo 'hosts: files dns' >$r/etc/nsswitch.conf

tar --sort=name --mtime=@0 --owner=0 --group=0 --numeric-owner -C root -cf layer.tar .
rm -rf apt debian unpacked root
