#!/usr/bin/env bash
# Measures the main ratios that have a goal, and the counts that explain them, and prints Markdown tables. The machine
# must be quiet. It needs redis-server, taskset, flock and two processors. See README.md.
#
# The arguments select rows. Without any, it measures all five:
#
#   durable   a durable server to Redis with fsync, and the durable floor
#   pinned    the same with each server on one processor, and the clients on another
#   cluster   three nodes to etcd
#   idle      the processor time of three idle nodes, to etcd
#   run       the time of "run KEY -- true", to "flock FILE true"
#
#   BENCH_PROGRAM     the program ticketing to measure (built from this tree)
#   BENCH_OTHER       a second program ticketing, to measure in the same rounds (none)
#   BENCH_ROUNDS      number of measurements of each workload (9)
#   BENCH_SECONDS     length of a measurement with clients in seconds (1)
#   BENCH_REST        length of a measurement without clients in seconds (4)
#   BENCH_RUNS        number of runs of a command in a measurement (30)
#   BENCH_DIR         data directory of the servers; must be on a disk (build)
set -euo pipefail
program=${BENCH_PROGRAM:+$(realpath -e "$BENCH_PROGRAM")}
other=${BENCH_OTHER:+$(realpath -e "$BENCH_OTHER")}
cd "$(dirname "$0")/../.."

rows=("$@")
(($# > 0)) || rows=(durable pinned cluster idle run)
for row in "${rows[@]}"; do
  if [[ ! $row =~ ^(durable|pinned|cluster|idle|run)$ ]]; then
    echo "usage: $0 [durable] [pinned] [cluster] [idle] [run]" >&2
    exit 2
  fi
  if [[ $row =~ ^(durable|pinned)$ ]] && ! command -v redis-server >/dev/null; then
    echo "bench: redis-server is not installed, but the row $row needs it" >&2
    exit 1
  fi
done
rounds=${BENCH_ROUNDS:-9}
seconds=${BENCH_SECONDS:-1}
rest_seconds=${BENCH_REST:-4}
runs=${BENCH_RUNS:-30}
scratch=${BENCH_DIR:-build}
mkdir -p "$scratch"
scratch=$(realpath "$scratch")
# shellcheck source=cmd/peers/measure.sh
source cmd/peers/measure.sh

# A system is "this" or "other" for a build of Ticketing, or the name of a peer.
builds=(this ${other:+other})
declare -A programs prefix=([this]="" [other]=other-) # of each build: its file, and the prefix of its workloads
declare -A addrs                                      # of each system, separated by commas
declare -A pid_at admin_at                            # of each server, by its client address
data=$work/data
versions=

# each_round SYSTEMS FUNCTION ARGUMENTS...: in each round, call "FUNCTION SYSTEM ARGUMENT" with each argument and
# each system. The systems take their turns in random order.
each_round() {
  local systems argument system
  read -ra systems <<<"$1"
  for ((round = 1; round <= rounds; round++)); do
    say "$row: round $round of $rounds"
    for argument in "${@:3}"; do
      for system in $(shuf -e "${systems[@]}"); do
        "$2" "$system" "$argument"
      done
    done
  done
}

# start_server NAME ADDR COMMAND...: start a server that is alone or a node.
start_server() {
  launch "$1" "${on_server[@]}" "${@:3}"
  pid_at[$2]=${pids[$1]}
}

# start_single BUILD FLAGS: start a single server of Ticketing.
start_single() {
  local ports
  mapfile -t ports < <("$peers" ports 2)
  addrs[$1]=${ports[0]} admin_at[${ports[0]}]=${ports[1]}
  start_server "$1" "${ports[0]}" "${programs[$1]}" serve --listen "${ports[0]}" --admin-listen "${ports[1]}" "${@:2}"
  bounded "$peers" ready "${ports[0]}"
}

start_durable_servers() {
  local build
  for build in "${builds[@]}"; do
    start_single "$build" --data-dir "$data/$build"
  done
  addrs[redis]=$("$peers" ports 1)
  start_server redis "${addrs[redis]}" redis-server --bind 127.0.0.1 --port "${addrs[redis]#*:}" \
    --save '' --appendonly yes --appendfsync always --dir "$data"
  await_port redis "${addrs[redis]}"
  addrs[floor]=$("$peers" ports 1)
  start_server floor "${addrs[floor]}" "$peers" floor "${addrs[floor]}" "$data/floor"
  await_port floor "${addrs[floor]}"
}

# start_cluster BUILD: start three nodes of Ticketing.
start_cluster() {
  local n ports members=''
  mapfile -t ports < <("$peers" ports 9)
  for n in 0 1 2; do
    members+=,n$n=${ports[n + 3]}=${ports[n]}
  done
  for n in 0 1 2; do
    admin_at[${ports[n]}]=${ports[n + 6]}
    start_server "$1-$n" "${ports[n]}" "${programs[$1]}" serve --listen "${ports[n]}" --admin-listen "${ports[n + 6]}" \
      --cluster-node-id "n$n" --cluster-data-dir "$data/$1-$n" --cluster-listen "${ports[n + 3]}" \
      --cluster-members "${members#,}"
  done
  addrs[$1]=${ports[0]},${ports[1]},${ports[2]}
  bounded "$peers" ready "${addrs[$1]}"
}

start_etcd() {
  local n ports members=''
  [[ -e $work/etcd-server ]] || go build -C cmd/peers/etcd -o "$work/etcd-server" .
  mapfile -t ports < <("$peers" ports 6)
  for n in 0 1 2; do
    members+=,e$n=http://${ports[n + 3]}
  done
  for n in 0 1 2; do
    start_server "etcd-$n" "${ports[n]}" "$work/etcd-server" --name "e$n" --data-dir "$data/etcd-$n" --log-level error \
      --listen-client-urls "http://${ports[n]}" --advertise-client-urls "http://${ports[n]}" \
      --listen-peer-urls "http://${ports[n + 3]}" --initial-advertise-peer-urls "http://${ports[n + 3]}" \
      --initial-cluster "${members#,}"
  done
  addrs[etcd]=${ports[0]},${ports[1]},${ports[2]}
  bounded "$peers" etcd-leader "${addrs[etcd]}"
}

start_clusters() {
  local build
  start_etcd
  for build in "${builds[@]}"; do
    start_cluster "$build"
  done
}

# counted_loop WORKLOAD PEER ADDRS WORKERS SERVER: measure the loop, with the counts of the server at the address SERVER.
counted_loop() {
  measure "$1" "${on_client[@]}" "$peers" run -peer "$2" -addr "$3" -workers "$4" -time "${seconds}s" \
    -server "${pid_at[$5]}" -admin "${admin_at[$5]:-}"
}

# measure_durable SYSTEM WORKERS
measure_durable() {
  local addr=${addrs[$1]} suffix=$2
  [[ $row != pinned ]] || suffix=pinned-$2
  case $1 in
    redis) counted_loop "redis-always-$suffix" redis "$addr" "$2" "$addr" ;;
    floor) counted_loop "floor-$suffix" echo "$addr" "$2" "$addr" ;;
    *) counted_loop "${prefix[$1]}durable-$suffix" ticketing "$addr" "$2" "$addr" ;;
  esac
}

# measure_cluster SYSTEM WORKERS: the counts are those of the leader.
measure_cluster() {
  local leader
  if [[ $1 == etcd ]]; then
    leader=$("$peers" etcd-leader "${addrs[$1]}")
    counted_loop "etcd3-$2" etcd "${addrs[$1]}" "$2" "$leader"
  else
    leader=$("$peers" leader "${addrs[$1]}")
    counted_loop "${prefix[$1]}cluster-$2" ticketing "${addrs[$1]}" "$2" "$leader"
  fi
}

# measure_idle SYSTEM SECONDS
measure_idle() {
  local workload=etcd3-idle
  [[ $1 == etcd ]] || workload=${prefix[$1]}cluster-idle
  measure "$workload" "$peers" idle "$2s" "${pids[$1-0]},${pids[$1-1]},${pids[$1-2]}"
}

# measure_run SYSTEM RUNS
measure_run() {
  if [[ $1 == flock ]]; then
    measure flock "$peers" repeat "$2" flock "$data/lock" true
  else
    measure "${prefix[$1]}run" "$peers" repeat "$2" "${programs[$1]}" run --addr "${addrs[$1]}" bench -- true
  fi
}

ticketing=$program
build
programs=([this]=$ticketing [other]=$other)
[[ -e /sys/kernel/tracing/events/raw_syscalls ]] ||
  say "system calls and syncs will be missing: they need root, and \"mount -t tracefs tracefs /sys/kernel/tracing\""

for row in "${rows[@]}"; do
  mkdir "$data"
  on_server=() on_client=() admin_at=()
  [[ $row != pinned ]] || on_server=(taskset -c 0) on_client=(taskset -c 1)
  case $row in
    durable | pinned)
      start_durable_servers
      each_round "${builds[*]} redis floor" measure_durable 16 64
      ;;
    cluster)
      start_clusters
      each_round "${builds[*]} etcd" measure_cluster 16 64
      ;;
    idle)
      start_clusters
      sleep "$rest_seconds" # for the work of the start to end
      each_round "${builds[*]} etcd" measure_idle "$rest_seconds"
      ;;
    run)
      for build in "${builds[@]}"; do
        start_single "$build"
      done
      each_round "${builds[*]} flock" measure_run "$runs"
      ;;
  esac
  stop KILL "${!pids[@]}" 2>/dev/null # bash would report their ends
  rm -rf "$data"
done

[[ -z ${addrs[redis]:-} ]] || versions+=", Redis $(redis_version)"
[[ -z ${addrs[etcd]:-} ]] || versions+=", etcd $(etcd_version)"
echo "$(machine), ${program:-$(git describe --always --dirty)}${other:+ beside $other}$versions;" \
  "medians of $rounds rounds, ratios taken inside each round." \
  "A measurement is $seconds s with clients, $rest_seconds s without, or $runs runs. The data is on $(findmnt -n -o FSTYPE -T "$scratch")."
echo
"$peers" table "$results"
