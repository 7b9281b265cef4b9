#!/bin/sh
# Keeps other pipelines off the staging environment. Each of these lines can run on a different machine:
#
#     FENCE=$(./pipeline.sh reserve) && export FENCE
#     ./pipeline.sh step echo deploying
#     ./pipeline.sh step echo testing
#     ./pipeline.sh release
set -eu

case "${1-}" in
reserve) # prints the fencing token, which the later steps need in FENCE
  ticketing acquire staging --for 30m --wait 3h --note "${CI_PIPELINE_URL:-started by hand}"
  ;;
step) # runs a command, but only if this pipeline still has the lock
  shift
  ticketing renew staging "$FENCE" --for 30m >&2 || exit
  exec "$@"
  ;;
release) # must also run after a failure or a cancellation
  ticketing release staging "$FENCE"
  ;;
*)
  echo "usage: $0 reserve | step COMMAND... | release" >&2
  exit 2
  ;;
esac
