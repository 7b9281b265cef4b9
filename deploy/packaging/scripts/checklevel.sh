#!/bin/sh
# Fails if this version of the package can't open the server's data. It runs before an installation.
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
if ! [ -e "$data/node.json" ] || [ "$needed" -le "$supported" ]; then
  exit 0
fi

echo "ticketing: this version can't open the data in $data, which has feature level $needed: nothing was changed." \
  "Install the version that wrote the data, or a later one" >&2
exit 1
