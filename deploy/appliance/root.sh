#!/bin/sh
# Turns the Debian system that debian.sh has installed into the appliance's root file system.
#
#   root.sh ROOT
#
# BUILD names the directory with the program, its systemd unit and its notices.
set -eu
root=$1
here=$(dirname "$0")

# units runs the image's own systemctl, because a container in which the image is built may not have one.
units() { chroot "$root" systemctl --root=/ --quiet "$@"; }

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
for network in 10-bundle 20-screen; do # names resolve in the same way, whichever file sets the address
  cp -rT "$root/usr/lib/systemd/network/80-dhcp.network.d" "$root/usr/lib/systemd/network/$network.network.d"
done
: > "$root/etc/machine-id" # systemd writes a new one on first start

units enable appliance-setup appliance-screen appliance-configure.socket appliance-update.path appliance-restart.path \
  appliance-fallback.timer ticketing nftables systemd-networkd systemd-resolved systemd-timesyncd
# A new version is confirmed when the server has started. systemd knows that from its readiness.
mkdir -p "$root/usr/lib/systemd/system/boot-complete.target.requires"
ln -s ../ticketing.service "$root/usr/lib/systemd/system/boot-complete.target.requires/"
# appliance-syslog replaces this unit, which would copy the journal to files that nothing rotates.
units disable rsyslog.service
units mask rsyslog.service
# The disk has no LVM volume that these could check.
units mask e2scrub_reap.service e2scrub_all.timer
# Nobody can log in.
units mask getty@.service serial-getty@.service console-getty.service debug-shell.service
chroot "$root" passwd --quiet --lock root

agent=$root/usr/lib/systemd/system/qemu-guest-agent.service.d
mkdir -p "$agent"
chroot "$root" qemu-ga --block-rpcs=help | "$here/agent.sh" > "$agent/appliance.conf"

"$here/notices.sh" "$root" > "$BUILD/DEBIAN-PACKAGES"
install -D -m 644 -t "$root/usr/share/licenses/ticketing" "$BUILD/NOTICES" "$BUILD/DEBIAN-PACKAGES"
