#!/bin/bash
# boot.sh: boots Debian's kernel under software emulation, and runs main.ts in it. It needs no KVM and no cluster.
# LIMIT_MIB is the sidecar's memory limit, by default the lowest that we inject. SWAPS is the number of revisions.
. "$(dirname "$0")/../../../cluster/lib.sh"
[ "$(uname -m)" = x86_64 ] || stop "this test needs an amd64 machine"
need qemu-system-x86_64=qemu-system-x86
"$HERE/images.sh" --make node
scripts=$(realpath "$(dirname "$0")")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

kernel=$(apt-cache depends linux-image-cloud-amd64 | awk '$1 == "Depends:" {print $2}')
apt-get -qq -o APT::Sandbox::User=root download "$kernel" busybox-static
dpkg-deb --fsys-tarfile "$kernel"_*.deb | tar -x --wildcards './boot/vmlinuz-*'
dpkg -x busybox-static_*.deb busybox
mkdir root
tar -xOf "$IMAGES/node.tar" layer.tar | tar -x -C root
cp "$(find busybox -name busybox -type f -perm -u+x -size +100k)" root/bin/busybox
node "$scripts/write-programs.ts" root
cat >root/init <<S
#!/bin/busybox sh
/bin/busybox --install -s /bin
mount -t proc proc /proc
mount -t sysfs sysfs /sys
mount -t devtmpfs dev /dev
mount -t cgroup2 cgroup /sys/fs/cgroup
mount -t tmpfs tmpfs /tmp
ip link set lo up
LIMIT_MIB=${LIMIT_MIB:-} SWAPS=${SWAPS:-50} /usr/bin/node /app/guest.mjs && echo 'guest: passed'
poweroff -f
S
chmod +x root/init
(cd root && find . | bin/busybox cpio -o -H newc >../initrd 2>/dev/null)

# With -icount, the guest's clock counts instructions, so a busy machine lets no timeout expire.
qemu-system-x86_64 -accel tcg -icount shift=0,sleep=off -cpu max -m 1024 -nographic -nic none -no-reboot -kernel boot/vmlinuz-* -initrd initrd \
  -append 'console=ttyS0 quiet loglevel=0 panic=-1 mitigations=off' </dev/null | tee log | grep -a --line-buffered -o 'guest: .*' || true
grep -aq 'guest: passed' log || stop "the sidecar has failed. The end of the console:"$'\n'"$(tail -n 30 log)"
