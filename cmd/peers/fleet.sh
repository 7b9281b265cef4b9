#!/usr/bin/env bash
# The watched jobs of a fleet beside locked jobs, on three nodes with TLS. It takes about 30 minutes, and fails if a goal is
# not reached. README.md explains the table.
#
#   BENCH_MACHINES  machines with 20 watched jobs each (1000)
#   BENCH_LOCKED    records of locked jobs (9900)
#   BENCH_DIR       data directory of the nodes; must be on a disk (build)
set -euo pipefail
cd "$(dirname "$0")/../.."
scratch=$(realpath -m "${BENCH_DIR:-build}")
mkdir -p "$scratch"
# shellcheck source=cmd/peers/measure.sh
source cmd/peers/measure.sh

say "building"
CGO_ENABLED=0 go build -o "$work/ticketing" ./cmd/ticketing
go -C cmd/peers build -o "$work/fleet" ./fleet
machine
echo
stores=$(mktemp -d -p /dev/shm)
trap 'end_all; rm -rf "$stores"' EXIT
ulimit -n "$(ulimit -Hn)"
"$work/fleet" -dir "$work" -stores "$stores" -program "$work/ticketing" \
  -machines "${BENCH_MACHINES:-1000}" -locked "${BENCH_LOCKED:-9900}" &
running=$!
wait "$running"
