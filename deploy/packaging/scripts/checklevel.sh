#!/bin/sh
# Fails if a version of the package can't open the server's data. It runs before an installation, for this version.
# Releases before 0.5.0 lack it, so the package that they would replace runs it with "replace-by VERSION".
# That can only warn: dpkg ignores the failure of the installed script if that of the other package succeeds.
set -eu
root=${DPKG_ROOT:-}

case "$1 ${2:-}" in
  'replace-by 0.1.'*) supported=1 ;;
  'replace-by 0.2.'*) supported=5 ;;
  'replace-by 0.3.'*) supported=7 ;;
  'replace-by 0.4.'*) supported=9 ;;
  replace-by* | abort-*) exit 0 ;;
  *) supported=@LEVEL@ ;;
esac
# The node of a bundle can have a program of its own.
if grep -qs '^ExecStart=/usr/local/' "$root/etc/systemd/system/ticketing.service"; then
  exit 0
fi

data=$(sed -n "s/^data_dir *= *[\"']\(.*\)[\"'].*/\1/p" "$root/etc/ticketing/ticketing.toml" 2> /dev/null || true)
data=$root${data:-/var/lib/ticketing}
needed=$(cat "$data/.level" 2> /dev/null || echo 1)
case $needed in '' | *[!0-9]*) needed=@LEVEL@ ;; esac
if ! [ -e "$data/node.json" ] || [ "$needed" -le "$supported" ]; then
  exit 0
fi

problem="can't open the data in $data, which has feature level $needed"
if [ "$1" = replace-by ]; then
  echo "ticketing: WARNING: version $2 $problem. The server fails until you install the newer package again, and restart it" >&2
else
  echo "ticketing: this version $problem: nothing was changed. Install the version that wrote the data, or a later one" >&2
  exit 1
fi
