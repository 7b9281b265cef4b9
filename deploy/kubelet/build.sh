#!/usr/bin/env bash
# Builds what cluster.sh starts, in DIRECTORY: the programs of Kubernetes from conda-forge, and the guest's kernel and disk.
#
#   build.sh DIRECTORY
#
# APT_SOURCES names the file with the Debian package sources, by default those of this machine.
set -euo pipefail
mkdir -p "$1"
out=$(cd "$1" && pwd)
cd "$(dirname "$0")"

kubernetes=1.34.3
packages=(
  linux-image-cloud-amd64 initramfs-tools zstd kmod mount iproute2 iptables conntrack openssh-server
  containerd runc containernetworking-plugins busybox-static
)

root=$(mktemp -d)
trap 'rm -rf --one-file-system "$root"' EXIT
chmod 755 "$root"

[[ -x $out/conda/bin/kubelet ]] || micromamba create --quiet --yes --prefix "$out/conda" --override-channels --channel conda-forge \
  kubernetes-{server,node,client}=$kubernetes etcd coredns

mmdebstrap --quiet --variant=essential --include="$(IFS=, && echo "${packages[*]}")" \
  --dpkgopt='path-exclude=/usr/share/doc/*' --dpkgopt='path-exclude=/usr/share/locale/*' --dpkgopt=force-unsafe-io \
  bookworm "$root" < "${APT_SOURCES:-/etc/apt/sources.list.d/debian.sources}"
cp -r files/. "$root/"
cp "$out"/conda/bin/{kubelet,kube-proxy,coredns} "$root/usr/local/bin/"
chroot "$root" passwd --quiet --delete root # only the serial port leads to sshd

mv "$root"/boot/vmlinuz-* "$out/kernel"
mv "$root"/boot/initrd.img-* "$out/initrd"
rm -f "$out/disk.new"
mkfs.ext4 -q -d "$root" "$out/disk.new" 8G
mv "$out/disk.new" "$out/disk.raw"
