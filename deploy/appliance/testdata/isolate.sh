#!/bin/sh
# Runs a command in a network of its own, where it knows the names of the test cluster's nodes.
set -eu
# shellcheck disable=SC2016 # the inner shell expands them
exec unshare --net --mount sh -ec 'ip link set lo up; mount --bind "$0" /etc/hosts; exec "$@"' "$(dirname "$0")/hosts" "$@"
