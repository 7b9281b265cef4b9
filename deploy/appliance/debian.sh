#!/usr/bin/env bash
# Installs Debian's current packages in the new directory ROOT, and puts the kernel, the initrd and the boot loader into PARTS.
#
#   debian.sh ROOT PARTS
#
# APT_SOURCES names the file with the Debian package sources, by default those of this machine.
set -euo pipefail
root=$1 parts=$2
here=$(dirname "$0")
sources=/etc/apt/sources.list.d/debian.sources # in Debian's cloud and container images
[[ -e $sources ]] || sources=/etc/apt/sources.list
sources=${APT_SOURCES:-$sources}

packages=(
  systemd systemd-sysv systemd-resolved systemd-timesyncd systemd-boot udev dbus nftables rsyslog ca-certificates
  linux-image-amd64 initramfs-tools zstd kmod e2fsprogs fdisk qemu-guest-agent
)

# Virtual machines need none of these drivers, which are most of the kernel's size.
unused_drivers=(
  sound net/{bluetooth,wireless,mac80211}
  drivers/{gpu,media,net/wireless,bluetooth,infiniband,staging,iio,usb/serial,isdn,comedi}
)

if ! grep -q '^[^#]*bookworm-security' "$sources"; then
  echo "the image would lack Debian's security updates: add the suite bookworm-security to $sources, or set APT_SOURCES" >&2
  exit 1
fi

dpkg_options=(force-unsafe-io 'path-exclude=/usr/share/'{doc,man,locale}'/*' 'path-include=/usr/share/doc/*/copyright')
for drivers in "${unused_drivers[@]}"; do
  dpkg_options+=("path-exclude=/lib/modules/*/kernel/$drivers/*")
done

# INITRD=No keeps the packages from generating the initrd, which they would do several times.
# Without the hook merged-usr, Debian would install Perl just to merge /usr.
# shellcheck disable=SC2016 # the hook's shell expands its command
INITRD=No mmdebstrap --quiet --variant=essential --include="${packages[*]}" "${dpkg_options[@]/#/--dpkgopt=}" \
  --hook-dir=/usr/share/mmdebstrap/hooks/merged-usr \
  --customize-hook="copy-in '$here/initramfs-tools' /etc" \
  --customize-hook='chroot "$1" mkinitramfs -o /boot/initrd "$(ls "$1/lib/modules")"' \
  bookworm "$root" - < "$sources"

mv "$root"/boot/vmlinuz-* "$parts/kernel"
mv "$root/boot/initrd" "$parts/initrd"
cp "$root/usr/lib/systemd/boot/efi/linuxx64.efi.stub" "$parts/stub.efi"
cp "$root/usr/lib/systemd/boot/efi/systemd-bootx64.efi" "$parts/loader.efi"
rm -rf "${root:?}"/boot/* "$root"/vmlinuz* "$root"/initrd.img* "$root"/var/cache/* "$root"/var/lib/apt "$root"/var/log/* \
  "$root"/usr/share/man "$root"/usr/share/locale
