#!/usr/bin/env bash
# Measures the main ratios that have a goal in one run of about seven minutes, and prints Markdown tables. The machine
# must be quiet. It needs redis-server and the git history. See README.md.
#
#   BENCH_ROUNDS      number of measurements of each workload (15)
#   BENCH_SECONDS     length of a measurement in seconds (1)
#   BENCH_DIR         data directory of the servers; must be on a disk (build)
set -euo pipefail
cd "$(dirname "$0")/../.."

# shellcheck source=cmd/peers/measure.sh
source cmd/peers/measure.sh

if ! command -v redis-server >/dev/null; then
  say "redis-server is not installed, but the durable server is compared with it"
  exit 1
fi
export BENCH_ROUNDS=${BENCH_ROUNDS:-15} BENCH_SECONDS=${BENCH_SECONDS:-1} BENCH_RECORD=$results

build
BENCH_RELEASE=35354a9 BENCH_SETUPS=single BENCH_CLIENTS="ticketing acquire acquire256" cmd/peers/release.sh >/dev/null
cmd/peers/bench.sh goals >/dev/null
cmd/peers/cluster.sh http >/dev/null

echo "$(machine), $(git describe --always --dirty), Redis $(redis_version), etcd $(etcd_version);" \
  "medians of $BENCH_ROUNDS rounds of $BENCH_SECONDS s, ratios taken inside each round."
echo
"$peers" table "$results"
