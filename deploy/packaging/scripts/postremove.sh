#!/bin/sh
# Runs after a removal, which keeps the configuration and the data. Only "apt purge" deletes them.
set -eu

if [ "$1" = purge ]; then
  rm -rf /etc/ticketing /var/lib/ticketing
fi
if [ -d /run/systemd/system ]; then
  systemctl daemon-reload
fi
