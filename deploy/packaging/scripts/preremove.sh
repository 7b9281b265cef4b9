#!/bin/sh
# Stops the service before a removal. The argument is "remove" for Debian packages and 0 for RPM packages.
# An upgrade doesn't stop the service.
set -eu

case $1 in
  remove | 0) ;;
  *) exit 0 ;;
esac
if [ -d /run/systemd/system ]; then
  # The timer is there if install.sh of a generated bundle has installed it.
  if [ -e /etc/systemd/system/ticketing-backup.timer ]; then
    systemctl disable --now --quiet ticketing-backup.timer
  fi
  systemctl disable --now --quiet ticketing
fi
