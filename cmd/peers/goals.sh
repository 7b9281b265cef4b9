#!/usr/bin/env bash
# Measures the main ratios that have a goal, and the counts that explain them, and prints Markdown tables. The machine
# must be quiet. It needs redis-server, openssl, taskset, flock and two processors. See README.md.
#
# The arguments select rows. Without any, it measures all seven:
#
#   durable   a durable server to Redis with fsync, and the durable floor
#   pinned    the same with each server on one processor, and the clients on another
#   tls       a durable server to Redis with fsync, both with TLS; also over HTTP
#   cluster   three nodes to etcd
#   http      three nodes over HTTP to etcd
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
(($# > 0)) || rows=(durable pinned tls cluster http idle run)
for row in "${rows[@]}"; do
  if [[ ! $row =~ ^(durable|pinned|tls|cluster|http|idle|run)$ ]]; then
    echo "usage: $0 [durable] [pinned] [tls] [cluster] [http] [idle] [run]" >&2
    exit 2
  fi
  if [[ $row =~ ^(durable|pinned|tls)$ ]] && ! command -v redis-server >/dev/null; then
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
declare -A pid_at admin_at http_at                    # of each server, by its client address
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

# start_redis FLAGS: start a Redis that syncs each write. The flags say where it listens.
start_redis() {
  start_server redis "${addrs[redis]}" redis-server --bind 127.0.0.1 "$@" \
    --save '' --appendonly yes --appendfsync always --dir "$data"
  await_port redis "${addrs[redis]}"
}

start_durable_servers() {
  local build
  for build in "${builds[@]}"; do
    start_single "$build" --data-dir "$data/$build"
  done
  addrs[redis]=$("$peers" ports 1)
  start_redis --port "${addrs[redis]#*:}"
  addrs[floor]=$("$peers" ports 1)
  start_server floor "${addrs[floor]}" "$peers" floor "${addrs[floor]}" "$data/floor"
  await_port floor "${addrs[floor]}"
}

# start_tls_servers: start durable servers with one certificate. Ticketing's clients need a client token, as with a bundle.
start_tls_servers() {
  local build ports token
  bounded openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout "$data/key" -out "$data/cert" \
    -subj /CN=bench -addext subjectAltName=IP:127.0.0.1
  token=$(openssl rand -hex 32)
  (umask 077 && echo "$token" >"$data/tokens")
  export TICKETING_TOKEN=$token
  for build in "${builds[@]}"; do
    mapfile -t ports < <("$peers" ports 3)
    addrs[$build]=${ports[0]} admin_at[${ports[0]}]=${ports[1]} http_at[${ports[0]}]=${ports[2]}
    start_server "$build" "${ports[0]}" env -u TICKETING_TOKEN "${programs[$build]}" serve --listen "${ports[0]}" \
      --admin-listen "${ports[1]}" --http-listen "${ports[2]}" --data-dir "$data/$build" \
      --tls-cert "$data/cert" --tls-key "$data/key" --client-tokens-file "$data/tokens"
    await_port "$build" "${ports[0]}"
    bounded "$peers" run -ca "$data/cert" -addr "${ports[0]}" -workers 1 -time 100ms # waits until it serves
  done
  addrs[redis]=$("$peers" ports 1)
  start_redis --port 0 --tls-port "${addrs[redis]#*:}" --tls-cert-file "$data/cert" --tls-key-file "$data/key" --tls-auth-clients no
}

# start_cluster BUILD: start three nodes of Ticketing.
start_cluster() {
  local n ports members=''
  mapfile -t ports < <("$peers" ports 12)
  for n in 0 1 2; do
    members+=,n$n=${ports[n + 3]}=${ports[n]}
  done
  for n in 0 1 2; do
    admin_at[${ports[n]}]=${ports[n + 6]} http_at[${ports[n]}]=${ports[n + 9]}
    start_server "$1-$n" "${ports[n]}" "${programs[$1]}" serve --listen "${ports[n]}" --admin-listen "${ports[n + 6]}" \
      --cluster-node-id "n$n" --cluster-data-dir "$data/$1-$n" --cluster-listen "${ports[n + 3]}" \
      --http-listen "${ports[n + 9]}" --cluster-members "${members#,}"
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

# counted_loop WORKLOAD PEER ADDRS WORKERS SERVER FLAGS: measure the loop, with the counts of the server at the address SERVER.
counted_loop() {
  measure "$1" "${on_client[@]}" "$peers" run -peer "$2" -addr "$3" -workers "$4" -time "${seconds}s" \
    -server "${pid_at[$5]}" -admin "${admin_at[$5]:-}" "${@:6}"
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

# measure_tls SYSTEM WORKERS
measure_tls() {
  local addr=${addrs[$1]}
  if [[ $1 == redis ]]; then
    counted_loop "redis-always-tls-$2" redis "$addr" "$2" "$addr" -ca "$data/cert"
  else
    counted_loop "${prefix[$1]}durable-tls-$2" ticketing "$addr" "$2" "$addr" -ca "$data/cert"
    counted_loop "${prefix[$1]}durable-https-$2" http "${http_at[$addr]}" "$2" "$addr" -ca "$data/cert"
  fi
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

# measure_http SYSTEM WORKERS: the clients are spread over all nodes, and then all at the leader. The counts are the leader's.
measure_http() {
  local leader node all=''
  if [[ $1 == etcd ]]; then
    measure_cluster "$@"
    return
  fi
  leader=$("$peers" leader "${addrs[$1]}")
  for node in ${addrs[$1]//,/ }; do
    all+=,${http_at[$node]}
  done
  counted_loop "${prefix[$1]}cluster-http-$2" http "${all#,}" "$2" "$leader"
  counted_loop "${prefix[$1]}cluster-http-leader-$2" http "${http_at[$leader]}" "$2" "$leader"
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
    tls)
      start_tls_servers
      each_round "${builds[*]} redis" measure_tls 16 64
      unset TICKETING_TOKEN
      ;;
    http)
      start_clusters
      each_round "${builds[*]} etcd" measure_http 16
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
