#!/bin/sh
# Fails if the service's environment would keep this version from starting. Before an installation, the program isn't
# unpacked yet, so it checks only the names. With the argument "settings", it asks the installed program.
set -eu
root=${DPKG_ROOT:-}
export LC_ALL=C

# unit_property prints a property of the service, or nothing without systemd.
unit_property() {
  [ ! -d "$root/run/systemd/system" ] || systemctl show --property "$1" --value ticketing
}

# service_environment prints the variables of the service's next start as NAME=VALUE. The last value of a name counts.
service_environment() {
  {
    [ ! -d "$root/run/systemd/system" ] || systemctl show-environment
    unit_property Environment | grep -oE '"([^"\\]|\\.)*"|[^ ]+' | sed 's/^"\(.*\)"$/\1/'
    files=$(unit_property EnvironmentFiles | sed 's/ (ignore_errors=.*//')
    [ -n "$files" ] || files=$(printf '%s\n' /etc/ticketing/ticketing.env /etc/ticketing/local.env)
    echo "$files" | while read -r file; do
      cat "$root$file" 2> /dev/null || true
      echo
    done
    unit_property UnsetEnvironment | tr ' ' '\n' | sed -n '/=/!s/$/=/p'
  } | sed -nE "s/[[:space:]]+$//; s/^[[:blank:]]*([A-Za-z_][A-Za-z0-9_]*)[[:blank:]]*=[[:blank:]]*/\1=/p" |
    sed -E "s/^([^=]*)=(\"(.*)\"|'(.*)')$/\1=\3\4/"
}

is_set() {
  printf '%s\n' "$environment" | grep "^$1=" | tail -n 1 | grep -q "^$1=."
}

# check_names fails if a variable is set whose new name is not.
check_names() {
  result=0 pairs='@VARIABLES@' # each is OLD=NEW
  for pair in $pairs; do
    old=${pair%=*} new=${pair#*=}
    if is_set "$old" && ! is_set "$new"; then
      echo "ticketing: this version doesn't start while the service has the variable $old. Rename it to $new, or unset it" >&2
      result=1
    fi
  done
  return $result
}

# check_settings fails if the server needs the variable INSECURE, which it ignores.
check_settings() {
  is_set INSECURE || return 0
  # The values go through a pipe, because arguments would show them to every user.
  # shellcheck disable=SC2016 # the inner shell expands them
  printf '%s\n' "$environment" | grep '^TICKETING_' |
    env -i sh -c 'while read -r v; do export "$v"; done; exec "$0" check-config "$1" --env' \
      "$root/usr/bin/ticketing" "$root/etc/ticketing/ticketing.toml" > /dev/null 2>&1 && return 0
  echo "ticketing: this version would not start: it ignores the variable INSECURE. Rename it to TICKETING_INSECURE" >&2
  return 1
}

case $1 in abort-*) exit 0 ;; esac
# The node of a bundle can have a program of its own.
if grep -qs '^ExecStart=/usr/local/' "$root/etc/systemd/system/ticketing.service"; then
  exit 0
fi
environment=$(service_environment)
if [ "$1" = settings ]; then
  check_settings
elif ! check_names; then
  echo 'ticketing: nothing was changed. "systemctl cat ticketing" shows which files set the variables' >&2
  exit 1
fi
