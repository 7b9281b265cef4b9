#!/usr/bin/env bash
# Compares this version with another commit, and prints a Markdown table: rates, and processor time and allocations
# per pair. Each version runs its own server and its own Go library. See README.md.
#
# The budget for new features is counted from commit 3585f029.
#
#   BENCH_RELEASE     the commit to compare with, such as HEAD or main~3 (8513bb10, which is 0.11.0)
#   BENCH_SETUPS      "single cluster", or some of those and "disk", which is a single server that syncs
#   BENCH_CLIENTS     "ticketing acquire hold", or some of them: 16 connections without the library, and
#                     64 goroutines on one broker with Acquire or with Hold. "acquire256" has 256 goroutines, and
#                     "lone" is one connection
#   BENCH_ROUNDS      number of measurements of each workload (5)
#   BENCH_SECONDS     length of a measurement in seconds (2)
set -euo pipefail
cd "$(dirname "$0")/../.."

release=${BENCH_RELEASE:-8513bb10}
rounds=${BENCH_ROUNDS:-5}
seconds=${BENCH_SECONDS:-2}
# shellcheck source=tools/benchmarks/measure.sh
source tools/benchmarks/measure.sh

# build_release: build the released server, and today's benchmarks with the released library.
build_release() {
  mkdir "$work/old" "$work/source"
  git archive "$release" | tar -x -C "$work/source" --exclude tools/benchmarks --exclude internal/test/distant
  cp -r --parents tools/benchmarks internal/test/distant "$work/source"
  CGO_ENABLED=0 go build -C "$work/source" -buildvcs=false -o "$work/old" ./cmd/ticketing
  go build -C "$work/source/tools/benchmarks" -buildvcs=false -mod=mod -o "$work/old" .
}

declare -A programs=([old]=$work/old [new]=$work) addrs
declare -A pid_at admin_at # of each server, by its client address

# start SETUP VERSION: start a single server or a cluster.
start() {
  local n ports members='' program=${programs[$2]}/ticketing
  mapfile -t ports < <("$benchmarks" ports 9)
  if [[ $1 != cluster ]]; then
    local storage=TICKETING_IN_MEMORY=true # a released program may lack the flag --in-memory
    [[ $1 == single ]] || storage=TICKETING_DATA_DIR=$work/data-$2
    launch "$2" env "$storage" "$program" serve --listen "${ports[0]}" --admin-listen "${ports[1]}"
    addrs[$2]=${ports[0]}
    pid_at[${ports[0]}]=${pids[$2]} admin_at[${ports[0]}]=${ports[1]}
  else
    for n in 0 1 2; do
      members+=,n$n=${ports[n + 3]}=${ports[n]}
    done
    for n in 0 1 2; do
      launch "$2-$n" "$program" serve --listen "${ports[n]}" --admin-listen "${ports[n + 6]}" --cluster-node-id "n$n" \
        --cluster-data-dir "$work/data-$2-$n" --cluster-listen "${ports[n + 3]}" --cluster-members "${members#,}"
      pid_at[${ports[n]}]=${pids[$2-$n]} admin_at[${ports[n]}]=${ports[n + 6]}
    done
    addrs[$2]=${ports[0]},${ports[1]},${ports[2]}
  fi
  bounded "$benchmarks" ready "${addrs[$2]}"
}

# run SETUP CLIENT VERSION: measure a workload. In a cluster, the server's figures are those of the leader.
run() {
  local server flags
  case $2 in
    ticketing) flags=(-peer ticketing -workers 16) ;;
    lone) flags=(-peer ticketing -workers 1) ;;
    acquire256) flags=(-peer acquire -workers 256 -shared) ;;
    *) flags=(-peer "$2" -workers 64 -shared) ;;
  esac
  server=$("$benchmarks" leader "${addrs[$3]}")
  measure "$3-$1-$2" "${programs[$3]}/benchmarks" run "${flags[@]}" -addr "${addrs[$3]}" -time "${seconds}s" \
    -server "${pid_at[$server]}" -admin "${admin_at[$server]}"
}

build .
build_release
for setup in ${BENCH_SETUPS:-single cluster}; do
  start "$setup" old
  start "$setup" new
  for ((round = 1; round <= rounds; round++)); do
    say "round $round of $rounds, $setup"
    for client in ${BENCH_CLIENTS:-ticketing acquire hold}; do
      for version in $(shuf -e old new); do
        run "$setup" "$client" "$version"
      done
    done
  done
  stop KILL "${!pids[@]}"
done

echo "$(machine); compared with $release, medians of $rounds rounds of $seconds s."
"$benchmarks" table "$results"
