#!/bin/sh
# Runs after a removal, which keeps the configuration and the data. Only "apt purge" deletes them,
# and only those of a single server.
set -eu
etc=${DPKG_ROOT:-}/etc/ticketing
data=${DPKG_ROOT:-}/var/lib/ticketing

# has_node succeeds if either directory has files of a cluster's node, also of a half-installed one.
has_node() {
  grep -qs '^[^#]*node_id *=' "$etc/ticketing.toml" ||
    find "$etc/" "$data/" -name node-key.pem -o -name .installed -o -name .bundle 2> /dev/null | grep -q . ||
    grep -rsL --include node.json '"single server"' "$data/" | grep -q .
}

if [ "$1" = purge ] && has_node; then
  echo "ticketing: kept $etc and $data, which have the keys and data of a cluster's node. See \"Uninstall a node\" in the manual"
elif [ "$1" = purge ]; then
  rm -rf "$etc"
  # Clients may still hold locks. So .granted stays, and a new installation starts with a grace period.
  if [ -e "$data/node.json" ] && [ "$(cat "$data/.level" 2> /dev/null || echo 1)" = 1 ] && ! [ -e "$data/.granted" ]; then
    install -m 644 /dev/null "$data/.granted" # release 35354a9 may have served, and doesn't write it
  fi
  if [ -e "$data/.granted" ]; then
    find "$data/" -mindepth 1 ! -path "$data/.granted" -delete
    echo "ticketing: kept $data/.granted, so that a new server grants no lock that a client still holds"
  else
    rm -rf "$data"
  fi
fi
if [ -d /run/systemd/system ]; then
  systemctl daemon-reload
fi
