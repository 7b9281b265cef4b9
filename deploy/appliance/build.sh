#!/usr/bin/env bash
# Builds the appliance in DIRECTORY: a disk image for virtual machines, a file that updates running ones, and
# the notices of both. DESIGN.md explains its parts.
#
#   build.sh DIRECTORY
#
# SIGNING_KEY names the key that signs updates. APT_SOURCES names the file with the Debian package sources, by
# default those of this machine.
set -euo pipefail
mkdir -p "$1"
out=$(cd "$1" && pwd)
key=${SIGNING_KEY:+$(realpath "$SIGNING_KEY")}
cd "$(dirname "$0")"

VERSION=$(cat ../../cmd/ticketing/VERSION)
BUILD=$(mktemp -d)
export VERSION BUILD
trap 'rm -rf "$BUILD"' EXIT

# Sizes in MiB. The data partition grows to the end of a larger disk. It has room for a node at its
# limits (docs/reference/limits.md), the journal and an update.
boot=256 slot=256 data=2048

packages=(
  systemd systemd-sysv systemd-resolved systemd-timesyncd systemd-boot udev dbus nftables rsyslog ca-certificates
  linux-image-amd64 initramfs-tools zstd kmod e2fsprogs fdisk
)

# signing_key writes the public key for the image. Without SIGNING_KEY, it creates a key for tests.
signing_key() {
  if [[ -z $key ]]; then
    key=$out/test-signing-key.pem
    [[ -e $key ]] || (umask 077 && openssl genpkey -algorithm ed25519 -out "$key")
    echo "warning: SIGNING_KEY is not set, so this appliance accepts updates that are signed with $key" >&2
  fi
  openssl pkey -in "$key" -pubout -out "$BUILD/update-key.pem"
}

# root writes the root file system to root.squashfs, and the kernel and initrd next to it.
root() {
  CGO_ENABLED=0 GOOS=linux GOARCH=amd64 go build -trimpath -ldflags='-s -w' -o "$BUILD/ticketing" ../../cmd/ticketing
  level=$(go run ./service "$BUILD")
  mmdebstrap --quiet --variant=essential --include="$(IFS=, && echo "${packages[*]}")" \
    --dpkgopt='path-exclude=/usr/share/doc/*' --dpkgopt='path-include=/usr/share/doc/*/copyright' \
    --dpkgopt='path-exclude=/usr/share/man/*' --dpkgopt='path-exclude=/usr/share/locale/*' \
    --essential-hook='copy-in initramfs-tools /etc' --customize-hook=./root.sh bookworm "$BUILD/root.tar" < "${APT_SOURCES:-/etc/apt/sources.list.d/debian.sources}"
  sqfstar -quiet -no-progress -comp zstd "$BUILD/root.squashfs" < "$BUILD/root.tar"
}

# kernel_image writes one EFI program with the kernel, the initrd and the command line. The partition of the
# root file system has an ID that is made from its content, so a kernel never starts with another one.
kernel_image() {
  local hash
  hash=$(sha256sum "$BUILD/root.squashfs")
  id=${hash:0:8}-${hash:8:4}-${hash:12:4}-${hash:16:4}-${hash:20:12}
  echo "root=PARTUUID=$id rootfstype=squashfs ro quiet panic=10 systemd.gpt_auto=0 console=tty0 console=ttyS0,115200" > "$BUILD/cmdline"
  printf 'ID=ticketing\nNAME=Ticketing\nPRETTY_NAME="Ticketing %s"\nVERSION_ID=%s\n' "$VERSION" "$VERSION" > "$BUILD/os-release"
  echo "TICKETING_LEVEL=$level" >> "$BUILD/os-release" # for files/usr/lib/appliance/fallback
  objcopy \
    --add-section .osrel="$BUILD/os-release" --change-section-vma .osrel=0x20000 \
    --add-section .cmdline="$BUILD/cmdline" --change-section-vma .cmdline=0x30000 \
    --add-section .linux="$BUILD/kernel" --change-section-vma .linux=0x2000000 \
    --add-section .initrd="$BUILD/initrd" --change-section-vma .initrd=0x4000000 \
    /usr/lib/systemd/boot/efi/linuxx64.efi.stub "$BUILD/kernel.efi"
}

# disk writes a disk image: boot partition, two slots for the root file system, data.
disk() {
  local image=$BUILD/disk.raw esp=$BUILD/esp.raw
  truncate -s "${boot}M" "$esp"
  mkfs.vfat -F 32 -n BOOT "$esp" > /dev/null
  printf 'timeout 0\neditor no\n' > "$BUILD/loader.conf"
  mmd -i "$esp" ::EFI ::EFI/BOOT ::EFI/Linux ::loader
  mcopy -i "$esp" /usr/lib/systemd/boot/efi/systemd-bootx64.efi ::EFI/BOOT/BOOTX64.EFI
  mcopy -i "$esp" "$BUILD/loader.conf" ::loader/loader.conf
  mcopy -i "$esp" "$BUILD/kernel.efi" "::EFI/Linux/ticketing-$VERSION.efi"

  truncate -s "$((boot + 2 * slot + data + 2))M" "$image"
  sfdisk --quiet "$image" << END
label: gpt
size=${boot}MiB, type=uefi, name=ticketing-boot
size=${slot}MiB, type=4f68bce3-e8cd-4db1-96e7-fbcaf984b709, name=ticketing-a, uuid=$id
size=${slot}MiB, type=4f68bce3-e8cd-4db1-96e7-fbcaf984b709, name=ticketing-b
size=${data}MiB, type=4d21b016-b534-45c2-a9fb-5c16e091fd2d, name=ticketing-data
END
  put() { dd if="$1" of="$image" bs=1M seek="$2" conv=notrunc,sparse status=none; }
  put "$esp" 1
  put "$BUILD/root.squashfs" $((1 + boot))
  truncate -s "${data}M" "$BUILD/data.raw"
  mkfs.ext4 -q -L ticketing-data "$BUILD/data.raw"
  put "$BUILD/data.raw" $((1 + boot + 2 * slot))
  qemu-img convert -c -O qcow2 "$image" "$out/ticketing-$VERSION-appliance.qcow2"
}

# update writes the file for "ticketing appliance update".
update() (
  cd "$BUILD"
  {
    echo "version $VERSION"
    for file in kernel.efi root.squashfs; do
      echo "$file $(sha256sum < "$file" | cut -d ' ' -f 1)"
    done
  } > manifest
  openssl pkeyutl -sign -inkey "$key" -rawin -in manifest -out manifest.sig
  tar --format=ustar -cf "$out/ticketing-$VERSION-appliance.update" manifest.sig manifest kernel.efi root.squashfs
)

# notices writes a copy of the notices in the root file system, because nobody can log in to read them.
notices() {
  cat "$BUILD/DEBIAN-PACKAGES" <(echo) "$BUILD/NOTICES" > "$out/ticketing-$VERSION-appliance-notices.txt"
}

signing_key
root
kernel_image
disk
update
notices
ls -sh "$out"
