#!/usr/bin/env bash
# Compares a default bundle of three nodes with three nodes of etcd, built from its Go module, and prints Markdown
# tables. Both use TLS and sync to disk. It needs python3 with pip. See README.md.
#
#   BENCH_ROUNDS      number of measurements of each row with a library; 0 skips them (7)
#   BENCH_HTTP        number of measurements of each row with minimal HTTP clients; 0 skips them (9)
#   BENCH_SECONDS     length of a measurement in seconds (1.5)
#   BENCH_WARM_UP     seconds in which each driver runs before its first measurement (2)
#   BENCH_REST        length in seconds of the measurement without clients; 0 skips it (20)
#   BENCH_KILLS       number of leader kills in each system (21)
#   BENCH_KEYS        number of held keys during the restart; 0 skips it (58000)
#   BENCH_LOG         seconds of load that the nodes replay from their logs after the restart (25)
set -euo pipefail
cd "$(dirname "$0")/../.."

rounds=${BENCH_ROUNDS:-7}
seconds=${BENCH_SECONDS:-1.5}
http_rounds=${BENCH_HTTP:-9}
rest_seconds=${BENCH_REST:-20}
kills=${BENCH_KILLS:-21}
held_keys=${BENCH_KEYS:-58000}
log_seconds=${BENCH_LOG:-25}
# shellcheck source=tools/benchmarks/measure.sh
source tools/benchmarks/measure.sh
# shellcheck source=tools/benchmarks/bundle.sh
source tools/benchmarks/bundle.sh
# shellcheck source=tools/benchmarks/clusters.sh
source tools/benchmarks/clusters.sh
limit=$((limit * (rounds + 1)))

pids_of() { echo "${pids[$1-1]},${pids[$1-2]},${pids[$1-3]}"; }

# start_nodes FLAGS: start all nodes of the bundle, and wait until a client can acquire a lock. $work/out has the seconds of that wait.
start_nodes() {
  local n
  for n in "${nodes[@]}"; do
    start_node "$n" "$@"
  done
  bounded "$benchmarks" ready "$(addresses)"
}

# ticks PID: print the CPU time of a process in hundredths of a second.
ticks() { awk '{ print $14 + $15 }' "/proc/$1/stat"; }

# rest SYSTEM: record the CPU time and the memory of a cluster without clients. Each figure is that of the node that uses most.
rest() {
  local n pid used most=0 memory largest=0
  local -A before
  say "$1 at rest"
  for n in "${nodes[@]}"; do
    before[$n]=$(ticks "${pids[$1-$n]}")
  done
  sleep "$rest_seconds"
  for n in "${nodes[@]}"; do
    pid=${pids[$1-$n]}
    used=$(($(ticks "$pid") - before[$n]))
    memory=$(awk '/^VmRSS/ { print $2 }' "/proc/$pid/status")
    ((used <= most)) || most=$used
    ((memory <= largest)) || largest=$memory
  done
  figure "$1-idle-cpu" "$(divide "$most" "$rest_seconds")" # ticks per second are percent of a core
  figure "$1-idle-memory" "$(divide "$largest" 1024)"
}

# compare_libraries CALLERS: print the rows of the libraries for Go and Python. They share etcd's rounds.
compare_libraries() {
  say "libraries with $1 callers${BENCH_KEY:+ on one key}"
  bounded "$work/libraries" -callers "$1" -rounds "$rounds" -time "${seconds}s" -warm-up "${BENCH_WARM_UP:-2}s" \
    -servers "$(pids_of ticketing)" -peer-servers "$(pids_of etcd)" \
    Go "$work/godriver" ticketing -- \
    Python "${python[@]}" clients/python/bench_driver.py ticketing -- \
    etcd "$work/godriver" etcd
  cat "$work/err" >&2
  cat "$work/out"
}

# compare_http: measure 16 minimal HTTP clients at the leader, and spread over all nodes, beside 16 clients of etcd's leader.
compare_http() {
  local n leader workload
  local -A addr=([spread]="${http[1]},${http[2]},${http[3]}")
  leader=$("$benchmarks" leader "$(addresses)")
  for n in "${nodes[@]}"; do
    [[ $leader != "${client[$n]}" ]] || addr[leader]=${http[$n]}
  done
  addr[etcd]=$("$benchmarks" etcd-leader "$ETCD_ADDRS")
  for workload in $(shuf -e leader spread etcd); do
    if [[ $workload == etcd ]]; then
      loop cluster-etcd etcd "${addr[etcd]}" 16
    else
      loop "cluster-$workload" http "${addr[$workload]}" 16
    fi
  done
}

# restart: measure a restart of a new cluster with held_keys keys in its snapshot, and the log of log_seconds
# of load after it.
restart() {
  say "restart with $held_keys keys"
  render_bundle "${nodes[@]}"
  start_nodes --cluster-snapshot-threshold 64 --cluster-snapshot-interval 1s
  bounded "$benchmarks" hold "$(addresses)" "$held_keys"
  bounded "$benchmarks" run -peer ticketing -addr "$(addresses)" -workers 1 -time 3s # enough entries to trigger a snapshot
  stop TERM "${!pids[@]}"
  start_nodes --cluster-snapshot-threshold 100000 --cluster-snapshot-interval 10m
  bounded "$benchmarks" run -peer ticketing -addr "$(addresses)" -workers 16 -time "${log_seconds}s"
  stop KILL "${!pids[@]}" 2>/dev/null # bash would report their ends
  start_nodes
  figure restart "$(<"$work/out")"
  figure restart-keys "$held_keys"
  figure restart-log "$log_seconds"
}

build . ./libraries ./godriver
build_etcd
install_redis_py "$work/python" # the driver imports it
use_redis_py "$work/python"
render_bundle "${nodes[@]}"
start_nodes
plan_etcd
start_etcd

if ((rest_seconds > 0)); then
  sleep 5 # for the work of the start to end
  rest ticketing
  rest etcd
fi

echo "$(machine), etcd $(etcd_version), $(python3 --version); medians of $rounds rounds of $seconds s."
if ((rounds > 0)); then
  echo
  "$work/libraries" -heading
  compare_libraries 1,32
  BENCH_KEY=busy compare_libraries 32
fi

for ((round = 1; round <= http_rounds; round++)); do
  say "minimal HTTP clients, round $round of $http_rounds"
  compare_http
done

for ((round = 1; round <= kills; round++)); do
  kill_leaders start_node
done
stop KILL "${!pids[@]}" 2>/dev/null
((held_keys == 0)) || restart
"$benchmarks" table "$results"
