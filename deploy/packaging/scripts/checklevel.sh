#!/bin/sh
# Fails if this version of the package can't open the server's data, or can't replace a cluster node that is running.
# It runs before an installation.
set -eu
root=${DPKG_ROOT:-}
supported=@LEVEL@

case $1 in abort-*) exit 0 ;; esac
# The node of a bundle can have a program of its own.
if grep -qs '^ExecStart=/usr/local/' "$root/etc/systemd/system/ticketing.service"; then
  exit 0
fi

data=$(sed -n "s/^data_dir *= *[\"']\(.*\)[\"'].*/\1/p" "$root/etc/ticketing/ticketing.toml" 2> /dev/null || true)
data=$root${data:-/var/lib/ticketing}
needed=$(cat "$data/.level" 2> /dev/null || echo 1)
case $needed in '' | *[!0-9]*) needed=$supported ;; esac
[ -e "$data/node.json" ] || exit 0

if [ "$needed" -gt "$supported" ]; then
  echo "ticketing: this version can't open the data in $data, which has feature level $needed: nothing was changed." \
    "Install the version that wrote the data, or a later one" >&2
  exit 1
fi

if grep -q '"node_id": *"single server"' "$data/node.json" ||
  ! [ -d "$root/run/systemd/system" ] || ! systemctl is-active --quiet ticketing; then
  exit 0
fi

refuse() {
  echo "ticketing: $1: nothing was changed. $2." \
    'Or stop all nodes with "systemctl stop ticketing", and then upgrade and start each one' >&2
  exit 1
}

installed=$("$root/usr/bin/ticketing" version 2> /dev/null | sed -n '1s/^ticketing  *\([0-9][0-9.]*\).*/\1/p')
case $installed in
  0.[0-9].* | 0.10.*)
    refuse "the node runs Ticketing $installed, which is too old for a rolling upgrade" \
      "Upgrade all nodes to 0.11.0 first"
    ;;
  0.11.*) # later versions grant no locks below level 11
    if [ "$needed" -lt 11 ] && [ -e "$data/.granted" ] && grep -q '"began"' "$data/node.json"; then
      refuse "the cluster has not finished its upgrade to 0.11.0" \
        'Start or remove its missing members, and wait until "ticketing status" shows no upgrade in progress'
    fi
    ;;
esac
