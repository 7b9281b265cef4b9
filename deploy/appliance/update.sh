#!/usr/bin/env bash
# Numbers and signs a build. It writes DIRECTORY/update for "ticketing appliance update", and leaves the files in it for disks.sh.
#
#   update.sh PARTS KEY BUILD DIRECTORY
#
# BUILD is a version and a build number, such as 0.10.0.20270115093000. KERNEL_OPTIONS is appended to the kernel's command line.
set -euo pipefail
umask 022
# shellcheck source=deploy/appliance/layout.sh
. "$(dirname "$0")/layout.sh"

parts=$(realpath "$1")
key=$(realpath "$2")
build=$3
mkdir -p "$4"
cd "$4"

# root_image adds the build number to the system. Appending a file to a squashfs doesn't compress the rest again.
root_image() {
  echo "$build" > ticketing-build
  cp "$parts/system.squashfs" root.squashfs
  mksquashfs ticketing-build root.squashfs -quiet -no-progress -no-recovery -all-root -root-mode 755 > /dev/null
  local size
  size=$(stat -c %s root.squashfs)
  if ((size > slot << 20)); then
    echo "the root file system has $size bytes, so it doesn't fit the $slot MiB slot of installed appliances" >&2
    exit 1
  fi
}

# kernel_image writes one EFI program with the kernel, the initrd and the command line.
kernel_image() {
  local id level
  id=$(partition_id root.squashfs)
  level=$(cat "$parts/level")
  echo "root=PARTUUID=$id rootfstype=squashfs ro quiet panic=10 systemd.gpt_auto=0 console=tty0 console=ttyS0,115200" \
    "${KERNEL_OPTIONS:-}" > cmdline
  # systemd-boot sorts by ID, and then by VERSION_ID. The level is for files/usr/lib/appliance/fallback.
  cat > os-release << END
ID=ticketing
NAME=Ticketing
PRETTY_NAME="Ticketing $build"
VERSION_ID=$build
TICKETING_LEVEL=$level
END
  objcopy \
    --add-section .osrel=os-release --change-section-vma .osrel=0x20000 \
    --add-section .cmdline=cmdline --change-section-vma .cmdline=0x30000 \
    --add-section .linux="$parts/kernel" --change-section-vma .linux=0x2000000 \
    --add-section .initrd="$parts/initrd" --change-section-vma .initrd=0x4000000 \
    "$parts/stub.efi" kernel.efi
}

# archive writes the signed manifest and the update.
archive() {
  cat > manifest << END
version $build
kernel.efi $(sha256 kernel.efi)
root.squashfs $(sha256 root.squashfs)
END
  openssl pkeyutl -sign -inkey "$key" -rawin -in manifest -out manifest.sig
  tar --format=ustar -cf update manifest.sig manifest kernel.efi root.squashfs
}

root_image
kernel_image
archive
