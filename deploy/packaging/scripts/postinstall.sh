#!/bin/sh
# Runs after an installation or an upgrade. The arguments are "configure OLD-VERSION" for Debian packages,
# and the number of installed versions for RPM packages.
set -eu
root=${DPKG_ROOT:-}
etc=$root/etc/ticketing

# runs_from_package fails if the service has another program, such as that of a bundle in /usr/local/bin.
runs_from_package() {
  systemctl show --property ExecStart ticketing | grep -q '/usr/bin/ticketing ' ||
    readlink "/proc/$(systemctl show --property MainPID --value ticketing)/exe" | grep -q '^/usr/bin/ticketing'
}

# create_client_token writes a random client token for the server, and a client file with it that only root can read.
create_client_token() {
  token=$(od -An -N32 -tx1 /dev/urandom | tr -d ' \n')
  [ ${#token} = 64 ]
  install -m 600 /dev/null "$etc/local-client.json"
  install -g ticketing -m 640 /dev/null "$etc/local-tokens"
  cat > "$etc/local-client.json" << END
{
  "format": 1,
  "name": "local",
  "addresses": ["127.0.0.1:5225"],
  "urls": ["http://127.0.0.1:5227"],
  "token": "$token"
}
END
  echo "local $token" > "$etc/local-tokens"
  sync "$etc/local-client.json" "$etc/local-tokens"
  echo "ticketing: clients need the client token in /etc/ticketing/local-client.json, which only root can read"
}

# list_unnamed_servers prints the crontab entries that this version refuses to connect, each with its fix.
list_unnamed_servers() {
  for file in "$root"/etc/crontab "$root"/etc/cron.d/* \
    "$root"/var/spool/cron/* "$root"/var/spool/cron/crontabs/* "$root"/var/spool/cron/tabs/*; do
    if [ -f "$file" ] && grep -qs ticketing "$file"; then
      found=$(timeout 30 "$root/usr/bin/ticketing" crontab check "$file" 2> /dev/null |
        grep -a -A 1 --no-group-separator '^line .*the entry names no server') || continue
      printf 'ticketing: WARNING: change these entries in %s:\n%s\n' "${file#"$root"}" "$found"
    fi
  done
}

case $1 in
  configure) upgrade=${2:-} ;;
  1) upgrade= ;;
  [2-9]) upgrade=yes ;;
  *) exit 0 ;;
esac

systemd-sysusers ticketing.conf
if ! [ -e "$etc/ticketing.toml" ]; then
  install -d -g ticketing -m 750 "$etc"
  # Only a first installation turns on the HTTP API, so that an upgrade opens no port.
  if [ -z "$upgrade" ]; then
    (umask 022 && echo 127.0.0.1:5227 > "$etc/ticketing.http-listen")
  fi
  if ! [ -s "$etc/local-tokens" ]; then
    create_client_token
  fi
  install -m 644 "$root/usr/share/ticketing/ticketing.toml" "$etc/ticketing.toml"
fi
# The server notes here that it has served. If it loses its data, it then waits for its earlier locks to expire.
if ! [ -e "$etc/has-served" ]; then
  install -g ticketing -m 660 /dev/null "$etc/has-served"
fi
# A node lists here the tokens that must stay revoked if it loses its data.
if ! [ -e "$etc/revoked" ]; then
  cp --attributes-only --preserve=mode,ownership "$etc/has-served" "$etc/revoked"
fi
list_unnamed_servers >&2
[ -d "$root/run/systemd/system" ] || exit 0

if [ -n "$upgrade" ]; then
  "$root/usr/bin/ticketing" check-config "$etc/ticketing.toml" 2>&1 | grep 'expect a grace period' >&2 || true
fi
systemctl daemon-reload
if ! runs_from_package; then
  echo "ticketing: the service doesn't run the program of this package, and stays as it is"
elif [ -z "$upgrade" ]; then
  echo "ticketing: to start the server: systemctl enable --now ticketing"
elif systemctl is-active --quiet ticketing; then
  # Waits for the other members of a cluster, so that only one of them restarts at a time.
  if "$root/usr/share/ticketing/check-variables" settings &&
    /usr/bin/ticketing drain --in-turn --config /etc/ticketing/ticketing.toml --reason "package upgrade"; then
    systemctl restart ticketing || echo "ticketing: the new version did not start. Its log: journalctl -u ticketing" >&2
  else
    echo "ticketing: a restart is due: the old version is still running, for the reason above" >&2
  fi
fi
