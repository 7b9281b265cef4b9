#!/bin/bash
# boot.sh NAME TOOLS STATE is the first process of a simulated host, in new mount and UTS namespaces.
# It gives the host its own system directories, prints "ready", and runs until its input ends.
set -euo pipefail
name=$1 tools=$2 state=$3

# The copied mounts would keep the disks of other tests in use.
findmnt --raw --noheadings --output SOURCE,TARGET |
  awk -v below="${TMPDIR:-/tmp}/" '$1 ~ "^/dev/loop" && index($2, below) == 1 { print $2 }' |
  xargs --no-run-if-empty umount --lazy || true

# Only the temporary directories are shared. Commands can't change any other file of the real machine.
for dir in /tmp "${TMPDIR:-/tmp}"; do
  mount --rbind "$dir" "$dir"
done
mount -o remount,bind,ro /

mount -t tmpfs none "$state"
mkdir "$state/upper" "$state/scratch"
cp -r "$tools" "$state/tools"
mount -t overlay -o "lowerdir=/etc,upperdir=$state/upper,workdir=$state/scratch" none /etc
rm -rf /etc/ticketing /etc/ticketing-client /etc/systemd/system/ticketing* /etc/cron.d /etc/crontab /etc/resolv.conf
for dir in /run /dev/shm /opt /usr/local /var/lib /var/log /var/spool; do
  mount -t tmpfs -o mode=755 none "$dir"
done
if [[ $state != /var/tmp/* ]]; then
  mount -t tmpfs none /var/tmp # for the results of watched runs, which would otherwise go to the shared /tmp
fi
if [ $$ = 1 ]; then
  mount -t proc none /proc
fi
mkdir -p /usr/local/bin /usr/local/sbin /etc/cron.d /etc/pam.d /var/spool/cron /run/user/0
mkdir -m 1730 /var/spool/cron/crontabs
printf '%s required pam_permit.so\n' auth account session >/etc/pam.d/cron
cp "$state/tools"/* /usr/local/sbin/
printf %s "$name" >/proc/sys/kernel/hostname

echo ready
cat >/dev/null # meanwhile, this shell reaps orphans
exit
