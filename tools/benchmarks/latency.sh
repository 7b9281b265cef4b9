#!/usr/bin/env bash
# Measures how long an acquire takes with three nodes at a light load, beside etcd, and prints Markdown tables. It injects
# network and disk delays. It needs python3, and strace with the right to attach to a process. See README.md.
#
# The arguments select cases: nearby, distant, first-lock, slow-disk and failover. The default is all but failover.
#
#   BENCH_ROUNDS      number of measurements of each row (9)
#   BENCH_DISTANCE    round trip between the nodes in milliseconds, for distant and failover (50)
#   BENCH_PAUSE       seconds without a request before an occasional acquire (1.1)
set -euo pipefail
cd "$(dirname "$0")/../.."

rounds=${BENCH_ROUNDS:-9}
distance=${BENCH_DISTANCE:-50}
client_distance=200 # in milliseconds; so long that CPU time adds little to a count of round trips
# shellcheck source=tools/benchmarks/measure.sh
source tools/benchmarks/measure.sh
# shellcheck source=tools/benchmarks/bundle.sh
source tools/benchmarks/bundle.sh
# shellcheck source=tools/benchmarks/clusters.sh
source tools/benchmarks/clusters.sh

# start_clusters [nodes|clients MILLISECONDS]: replace both clusters with new ones. The arguments add a round-trip time
# between their nodes, or for their clients.
start_clusters() {
  local n
  stop KILL "${!pids[@]}" 2>/dev/null # bash would report their ends
  render_bundle "${nodes[@]}"
  plan_etcd
  case ${1:-} in
    nodes) relayed=("${raft[@]}" "${etcd_peer[@]}") ;;
    clients) relayed=("${client[@]}" "${http[@]}" "${etcd_client[@]}") ;;
    *) relayed=() ;;
  esac
  (($# == 0)) || serve relay "${relayed[0]}" "$benchmarks" relay "$2ms" "${relayed[@]}"
  for n in "${nodes[@]}"; do
    start_relayed_node "$n"
  done
  start_etcd
  etcd_leader=$(<"$work/out")
  bounded "$benchmarks" ready "$(addresses)"
}

start_relayed_node() {
  start_node "$1" --listen "$(behind "${client[$1]}")" --http-listen "$(behind "${http[$1]}")" --cluster-listen "$(behind "${raft[$1]}")"
}

# compare WORKLOAD FLAGS: record one round of "benchmarks latency".
compare() {
  bounded "$benchmarks" latency "$@" -etcd "$etcd_leader"
  cat "$work/err" >&2
  cat "$work/out" >>"$results"
}

case_nearby() {
  ((round > 1)) || start_clusters
  compare arrivals -name nearby -rate 200 -time 5s # long enough that one stall doesn't decide the p99
}

case_distant() {
  ((round > 1)) || start_clusters nodes "$distance"
  figure distance "$distance"
  compare quiet -time "${BENCH_PAUSE:-1.1}s"
  compare arrivals -name distant -rate 60 -time 1.5s
}

# count_round_trips NAME COMMAND...: record the milliseconds that a command prints as a number of round trips.
count_round_trips() {
  bounded "${@:2}"
  figure "$1" "$(divide "$(<"$work/out")" "$client_distance")"
}

case_first-lock() {
  ((round > 1)) || start_clusters clients "$client_distance"
  count_round_trips first-go "$benchmarks" first hold "$(addresses)"
  count_round_trips first-etcd "$benchmarks" first etcd "$etcd_leader"
  count_round_trips first-python env PYTHONPATH=clients/python/src python3 -B -c '
import time
from ticketing_locks import Locks
began = time.monotonic()
with Locks().hold("first"):
    print(1000 * (time.monotonic() - began))'
}

# slow_down NAME: add 400 ms to each sync of a server. strace ends when the server does.
slow_down() {
  local i
  strace -f -qq -o /dev/null -e trace=fsync,fdatasync -e inject=fsync,fdatasync:delay_exit=400ms -p "${pids[$1]}" 2>"$work/strace.log" &
  for ((i = 0; i < start_tenths; i++)); do
    grep -q '^TracerPid:\s*[1-9]' "/proc/${pids[$1]}/status" && return
    sleep 0.1
  done
  say "strace can't attach to $1; run this script as root: $(<"$work/strace.log")"
  exit 1
}

# Each round has new clusters, because a cluster remembers its last hand-over.
case_slow-disk() {
  local leader
  rm -f "$work"/ticketing-*.log
  start_clusters
  slow_down "etcd-$(node_at "$etcd_leader")"
  leader=ticketing-$(node_at "$("$benchmarks" leader "$(addresses)")")
  slow_down "$leader"
  compare slow-disk -time 40s
  if ! grep -q 'transfers the leadership to a faster member' "$work/$leader.log"; then
    echo "In round $round, the slow leader didn't hand over. If acquires became fast, an ordinary election was the reason."
  fi
}

case_failover() {
  ((round > 1)) || start_clusters nodes "$distance"
  kill_leaders start_relayed_node
}

(($# > 0)) || set -- nearby distant first-lock slow-disk
for name in "$@"; do
  if ! declare -F "case_$name" >/dev/null; then
    say "unknown case $name; the top of $0 lists the cases"
    exit 2
  fi
done

build .
build_etcd
echo "$(machine), etcd $(etcd_version), $(python3 --version); medians of $rounds rounds."
for name in "$@"; do
  for ((round = 1; round <= rounds; round++)); do
    say "$name, round $round of $rounds"
    "case_$name"
  done
  "$benchmarks" table "$results"
  : >"$results"
done
stop KILL "${!pids[@]}" 2>/dev/null
