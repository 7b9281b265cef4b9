#!/usr/bin/env bash
# Measures one server with minimal clients beside Redis, and "run" beside flock, and prints Markdown tables.
# It needs redis-server and flock. See README.md.
#
#   BENCH_ROUNDS      number of measurements of each workload (25)
#   BENCH_SECONDS     length of a measurement in seconds (0.25)
#   BENCH_RUNS        number of runs of a command in a measurement (10)
set -euo pipefail
cd "$(dirname "$0")/../.."

rounds=${BENCH_ROUNDS:-25}
seconds=${BENCH_SECONDS:-0.25}
runs=${BENCH_RUNS:-10}
# shellcheck source=tools/benchmarks/measure.sh
source tools/benchmarks/measure.sh
# shellcheck source=tools/benchmarks/bundle.sh
source tools/benchmarks/bundle.sh

# rate WORKLOAD: measure a workload, whose name ends with the number of connections.
rate() {
  local workers=${1##*-}
  case $1 in
    bundle-*) loop "$1" ticketing "${client[1]}" "$workers" -server "${pids[ticketing-1]}" ;;
    http-*) loop "$1" http "${http[1]}" "$workers" -server "${pids[ticketing-1]}" ;;
    redis-always-*) loop "$1" redis "$redis_addr" "$workers" -server "${pids[redis]}" ;;
    memory-http-*) TICKETING_CLIENT_FILE='' loop "$1" http "${plain[3]}" "$workers" ;;
    memory-*) TICKETING_CLIENT_FILE='' loop "$1" ticketing "${plain[0]}" "$workers" ;;
    redis-memory-*) TICKETING_CLIENT_FILE='' loop "$1" redis "${plain[1]}" "$workers" ;;
  esac
}

time_commands() {
  local run flock
  bounded "$benchmarks" repeat "$runs" "$ticketing" run bench -- true
  run=$(<"$work/out")
  bounded "$benchmarks" repeat "$runs" flock "$work/lock" true
  flock=$(<"$work/out")
  figure run "$run"
  figure run-to-flock "$(divide "$run" "$flock")"
}

build .
mapfile -t plain < <("$benchmarks" ports 4)
serve memory "${plain[0]}" "$ticketing" serve --in-memory --listen "${plain[0]}" --admin-listen "${plain[2]}" --http-listen "${plain[3]}"
serve redis-memory "${plain[1]}" redis-server --bind 127.0.0.1 --port "${plain[1]#*:}" --save '' --appendonly no --dir "$work"
start_single_and_redis

for ((round = 1; round <= rounds; round++)); do
  say "round $round of $rounds"
  for connections in 1 16 64; do
    for workload in $(shuf -e {bundle,http,redis-always}-"$connections"); do
      rate "$workload"
    done
  done
  for workload in $(shuf -e {memory,memory-http,redis-memory}-16); do
    rate "$workload"
  done
  time_commands
done

echo "$(machine), Redis $(redis_version); medians of $rounds rounds of $seconds s."
"$benchmarks" table "$results"
