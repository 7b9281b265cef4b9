#!/usr/bin/env bash
# The watched jobs of a fleet beside locked jobs, on three nodes with TLS. It takes about 13 minutes, and fails if a goal is
# not reached. README.md explains the table.
#
#   BENCH_MACHINES  machines with 20 watched jobs each; at least 50 (1000)
#   BENCH_LOCKED    records of locked jobs (9900)
#   BENCH_IDLE      seconds of two further measurements of the idle nodes; 0 skips them (0). Use 120, because Go collects
#                   garbage that often. That adds 17 minutes
set -euo pipefail
cd "$(dirname "$0")/../.."
# shellcheck source=tools/benchmarks/measure.sh
source tools/benchmarks/measure.sh

build ./fleet
machine
echo
stores=$(mktemp -d -p /dev/shm)
trap 'end_all; rm -rf "$stores"' EXIT
ulimit -n "$(ulimit -Hn)"
"$work/fleet" -dir "$work" -stores "$stores" -program "$ticketing" -idle "${BENCH_IDLE:-0}s" \
  -machines "${BENCH_MACHINES:-1000}" -locked "${BENCH_LOCKED:-9900}" &
running=$!
wait "$running"
