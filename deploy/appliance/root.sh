#!/bin/sh
# Turns a Debian system into the appliance's root file system. mmdebstrap calls it with its directory.
# BUILD names the directory with the program, its systemd unit and its notices.
set -eu
root=$1
here=$(dirname "$0")

cp -r "$here/files/." "$root/"
mkdir -p "$root/efi"
install -m 755 "$BUILD/ticketing" "$root/usr/bin/ticketing"
install -m 644 "$BUILD/ticketing.service" "$root/usr/lib/systemd/system/ticketing.service"
# The same user ID in each version, because the user owns files on the data partition.
sed 's/^u ticketing -/u ticketing 990/' "$BUILD/ticketing.conf" > "$root/usr/lib/sysusers.d/ticketing.conf"
install -D -m 644 "$BUILD/update-key.pem" "$root/usr/share/ticketing/update-key.pem"
chroot "$root" systemd-sysusers ticketing.conf
{
  cat "$root/usr/lib/os-release"
  echo "IMAGE_ID=ticketing"
  echo "IMAGE_VERSION=$VERSION"
} > "$root/usr/lib/os-release.new"
mv "$root/usr/lib/os-release.new" "$root/usr/lib/os-release"
echo ticketing > "$root/etc/hostname"
printf '127.0.0.1 localhost ticketing\n::1 localhost\n' > "$root/etc/hosts"
ln -sf /run/systemd/resolve/stub-resolv.conf "$root/etc/resolv.conf"
: > "$root/etc/machine-id" # systemd writes a new one on first start

systemctl --root="$root" --quiet enable appliance-setup appliance-screen appliance-configure.socket appliance-update.path appliance-fallback.timer ticketing nftables systemd-networkd systemd-resolved systemd-timesyncd
# A new version is confirmed when the server has started. systemd knows that from its readiness.
mkdir -p "$root/usr/lib/systemd/system/boot-complete.target.requires"
ln -s ../ticketing.service "$root/usr/lib/systemd/system/boot-complete.target.requires/"
# appliance-syslog replaces this unit, which would copy the journal to files that nothing rotates.
systemctl --root="$root" --quiet disable rsyslog.service
systemctl --root="$root" --quiet mask rsyslog.service
# The disk has no LVM volume that these could check.
systemctl --root="$root" --quiet mask e2scrub_reap.service e2scrub_all.timer
# Nobody can log in.
systemctl --root="$root" --quiet mask getty@.service serial-getty@.service console-getty.service debug-shell.service
chroot "$root" passwd --quiet --lock root

# Virtual machines need none of these drivers, which are most of the kernel's size.
for modules in "$root"/lib/modules/*/kernel; do
  (cd "$modules" && rm -rf sound net/bluetooth net/wireless net/mac80211 \
    drivers/gpu drivers/media drivers/net/wireless drivers/bluetooth drivers/infiniband drivers/staging drivers/iio \
    drivers/usb/serial drivers/isdn drivers/comedi)
done
kernel=$(basename "$root"/lib/modules/*)
chroot "$root" depmod "$kernel"
mv "$root/boot/vmlinuz-$kernel" "$BUILD/kernel"
mv "$root/boot/initrd.img-$kernel" "$BUILD/initrd"
rm -rf "${root:?}"/boot/* "$root"/vmlinuz* "$root"/initrd.img* "$root"/var/cache/* "$root"/var/lib/apt "$root"/var/log/* \
  "$root"/usr/share/man "$root"/usr/share/locale

# This comes last, so that it notices a license that was deleted above.
"$here/notices.sh" "$root" > "$BUILD/DEBIAN-PACKAGES"
# build.sh takes the boot loader and the kernel's EFI stub from this machine.
# shellcheck disable=SC2016 # dpkg-query expands the fields
dpkg-query --show --showformat='${Package} ${Version} on the boot partition: ${source:Package} (= ${source:Version})\n' \
  systemd-boot-efi >> "$BUILD/DEBIAN-PACKAGES"
install -D -m 644 -t "$root/usr/share/licenses/ticketing" "$BUILD/NOTICES" "$BUILD/DEBIAN-PACKAGES"
