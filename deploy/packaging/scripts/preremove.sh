#!/bin/sh
# Stops the service before a removal. The argument is "remove" for Debian packages and 0 for RPM packages.
# An upgrade doesn't stop the service.
set -eu

# runs_from_package fails if the service has another program, such as that of a bundle in /usr/local/bin.
runs_from_package() {
  systemctl show --property ExecStart ticketing | grep -q '/usr/bin/ticketing ' ||
    readlink "/proc/$(systemctl show --property MainPID --value ticketing)/exe" | grep -q '^/usr/bin/ticketing'
}

case $1 in
  remove | 0) ;;
  upgrade) exec "${DPKG_ROOT:-}/usr/share/ticketing/check-level" replace-by "$2" ;;
  *) exit 0 ;;
esac
grep -rls '^[^#]*/usr/bin/ticketing ' /etc/crontab /etc/cron.d /var/spool/cron | while read -r crontab; do
  echo "ticketing: WARNING: jobs in $crontab need /usr/bin/ticketing, and will no longer run. Edit their lines" >&2
done
if [ -d /run/systemd/system ] && runs_from_package; then
  # The timer is there if install.sh of a generated bundle has installed it.
  if [ -e /etc/systemd/system/ticketing-backup.timer ]; then
    systemctl disable --now --quiet ticketing-backup.timer
  fi
  systemctl disable --now --quiet ticketing
fi
