#!/usr/bin/env bash
# Writes the disk of a new appliance to NAME.FORMAT, from the files that update.sh has left in DIRECTORY.
#
#   disks.sh PARTS DIRECTORY NAME FORMAT...
#
# The formats are qcow2, vhdx and ova.
set -euo pipefail
here=$(realpath "$(dirname "$0")")
# shellcheck source=deploy/appliance/layout.sh
. "$here/layout.sh"

parts=$(realpath "$1")
name=$(realpath "$3")
cd "$2"
shift 3
build=$(cat ticketing-build)
trap 'rm -f boot.raw disk.raw' EXIT

boot_partition() {
  truncate -s "${boot}M" boot.raw
  mkfs.vfat -F 32 -n BOOT boot.raw > /dev/null
  printf 'timeout 0\neditor no\n' > loader.conf
  mmd -i boot.raw ::EFI ::EFI/BOOT ::EFI/Linux ::loader
  mcopy -i boot.raw "$parts/loader.efi" ::EFI/BOOT/BOOTX64.EFI
  mcopy -i boot.raw loader.conf ::loader/loader.conf
  mcopy -i boot.raw kernel.efi "::EFI/Linux/ticketing-$build.efi"
}

# put FILE OFFSET copies a file into the disk. The offset is in MiB.
put() { dd if="$1" of=disk.raw bs=1M seek="$2" conv=notrunc,sparse status=none; }

# raw_disk writes the boot partition, two slots for the root file system, and the data partition.
raw_disk() {
  truncate -s "$((boot + 2 * slot + data + 2))M" disk.raw
  sfdisk --quiet --no-tell-kernel disk.raw << END
label: gpt
size=${boot}MiB, type=uefi, name=ticketing-boot
size=${slot}MiB, type=4f68bce3-e8cd-4db1-96e7-fbcaf984b709, name=ticketing-a, uuid=$(partition_id root.squashfs)
size=${slot}MiB, type=4f68bce3-e8cd-4db1-96e7-fbcaf984b709, name=ticketing-b
size=${data}MiB, type=4d21b016-b534-45c2-a9fb-5c16e091fd2d, name=ticketing-data
END
  mkfs.ext4 -q -F -L ticketing-data -E "offset=$(((1 + boot + 2 * slot) << 20))" disk.raw "${data}M"
  put boot.raw 1
  put root.squashfs $((1 + boot))
}

write_qcow2() { qemu-img convert -f raw -O qcow2 disk.raw "$name.qcow2"; }

# Larger blocks would inflate the file, because ext4 spreads its metadata over the disk.
write_vhdx() { qemu-img convert -f raw -O vhdx -o subformat=dynamic,block_size=1M disk.raw "$name.vhdx"; }

# The OVF standard prescribes the format of the archive, and that the descriptor comes first.
write_ova() {
  qemu-img convert -f raw -O vmdk -o subformat=streamOptimized,adapter_type=lsilogic disk.raw ticketing.vmdk
  sed -e "s/@BUILD@/$build/" -e "s/@FILE_SIZE@/$(stat -c %s ticketing.vmdk)/" -e "s/@CAPACITY@/$(stat -c %s disk.raw)/" \
    "$here/ticketing.ovf" > ticketing.ovf
  for file in ticketing.ovf ticketing.vmdk; do
    echo "SHA256($file)= $(sha256 "$file")"
  done > ticketing.mf
  tar --format=ustar -cf "$name.ova" ticketing.ovf ticketing.mf ticketing.vmdk
}

boot_partition
raw_disk
for format in "$@"; do
  "write_$format"
done
