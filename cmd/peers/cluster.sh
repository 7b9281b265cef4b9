#!/usr/bin/env bash
# Compares a cluster of three nodes with one of etcd, built from its Go module, and prints Markdown
# tables. Both write each step to disk before they answer. See README.md.
#
# With the argument "sharing", it measures only readers and writers, and observers. With "http", only the HTTP API.
#
#   BENCH_ROUNDS      number of measurements of each workload; 0 skips them (5)
#   BENCH_SECONDS     length of a measurement in seconds, such as 1.5 (2)
#   BENCH_PAIRS       number of pairs in the workload without a fixed length (40000)
#   BENCH_REST        length in seconds of the measurement without clients; 0 skips it (20)
#   BENCH_KILLS       number of leader kills (50)
#   BENCH_ETCD_KILLS  the same for etcd (BENCH_KILLS)
#   BENCH_RESTARTS    number of measured restarts (3)
#   BENCH_KEYS        number of held keys during a restart (58000)
#   BENCH_LOG         seconds of load that the nodes replay from their logs after a restart (25)
#   BENCH_ETCD        0: don't measure etcd (1)
#   BENCH_DIR         data directory of the nodes; must be on a disk, because memory has no fsync (build)
set -euo pipefail
cd "$(dirname "$0")/../.."

only=${1:-}
if [[ $only == sharing || $only == http ]]; then
  BENCH_REST=0 BENCH_KILLS=0 BENCH_ETCD_KILLS=0 BENCH_RESTARTS=0
elif [[ -n $only ]]; then
  echo "usage: $0 [sharing|http]" >&2
  exit 2
fi
rounds=${BENCH_ROUNDS:-5}
seconds=${BENCH_SECONDS:-2}
pairs=${BENCH_PAIRS:-40000}
rest_seconds=${BENCH_REST:-20}
kills=${BENCH_KILLS:-50}
etcd_kills=${BENCH_ETCD_KILLS:-$kills}
restarts=${BENCH_RESTARTS:-3}
held_keys=${BENCH_KEYS:-58000}
log_seconds=${BENCH_LOG:-25}
etcd=${BENCH_ETCD:-1}
scratch=${BENCH_DIR:-build}
mkdir -p "$scratch"
scratch=$(realpath "$scratch")
# shellcheck source=cmd/peers/measure.sh
source cmd/peers/measure.sh

# The name of a node's process consists of the system and this number, such as etcd-1.
nodes=(1 2 3)

# node N FLAGS: start a node of Ticketing with its existing data.
node() {
  local n=$1
  shift
  launch "ticketing-$n" "$ticketing" serve --listen "${client[$n]}" --admin-listen "${admin[$n]}" \
    --cluster-node-id "n$n" --cluster-data-dir "$data/n$n" --cluster-listen "${raft[$n]}" \
    --http-listen "${http[$n]}" --cluster-members "$members" "$@"
}

# start FLAGS: start all nodes of Ticketing and wait until a client can acquire a lock.
start() {
  local n
  for n in "${nodes[@]}"; do
    node "$n" "$@"
  done
  for n in "${nodes[@]}"; do
    await_port "ticketing-$n" "${client[$n]}"
  done
  bounded "$peers" ready "$all"
}

etcd_node() {
  local n=$1
  launch "etcd-$n" "$work/etcd-server" --name "e$n" --data-dir "$data/e$n" --log-level error \
    --listen-client-urls "http://${etcd_client[$n]}" --advertise-client-urls "http://${etcd_client[$n]}" \
    --listen-peer-urls "http://${etcd_peer[$n]}" --initial-advertise-peer-urls "http://${etcd_peer[$n]}" \
    --initial-cluster "$etcd_members"
}

# follower LEADER: print the number of a follower. LEADER is the leader's client address.
follower() {
  local n
  for n in "${nodes[@]}"; do
    if [[ ${client[$n]} != "$1" ]]; then
      echo "$n"
      return
    fi
  done
}

# ticks PID: print the CPU time of a process in hundredths of a second.
ticks() { awk '{ print $14 + $15 }' "/proc/$1/stat"; }

# rest SYSTEM FIGURE: record the CPU time and the memory of a cluster without clients. Each figure is that
# of the node that uses most.
rest() {
  local n pid used most=0 memory largest=0
  local -A before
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
  # A tick is a hundredth of a second, so ticks per second are percent of a core.
  figure "$2-cpu" "$(awk -v t="$most" -v s="$rest_seconds" 'BEGIN { print t / s }')"
  figure "$2-memory" "$(awk -v k="$largest" 'BEGIN { print k / 1024 }')"
}

rest_all() {
  ((rest_seconds > 0)) || return 0
  say "at rest"
  rest ticketing "rest$1"
  [[ $etcd != 1 ]] || rest etcd "etcd3-rest$1"
}

# both WORKLOAD WORKERS FLAGS: measure the loop with Ticketing and then with etcd.
both() {
  loop "cluster-$1" ticketing "$all" "${@:2}"
  [[ $etcd != 1 ]] || loop "etcd3-$1" etcd "$etcd_all" "${@:2}"
}

# without_a_follower: measure the loop with all nodes, with a stopped follower, and with a killed one. The
# clients get only the leader's address, because a connection to a stopped node takes seconds to time out.
without_a_follower() {
  local leader n
  leader=$("$peers" leader "$all")
  n=$(follower "$leader")
  loop cluster-64-up ticketing "$leader" 64
  kill -STOP "${pids[ticketing-$n]}"
  loop cluster-64-slow ticketing "$leader" 64
  kill -CONT "${pids[ticketing-$n]}"
  sleep 1 # to catch up
  leader=$("$peers" leader "$all")
  n=$(follower "$leader")
  stop KILL "ticketing-$n"
  loop cluster-64-down ticketing "$leader" 64
  node "$n"
  await_port "ticketing-$n" "${client[$n]}"
  sleep 1
}

# kill_leader SYSTEM PEER ADDRS LEADER START: measure the stall of a busy key. Then the function START starts
# the killed node again.
kill_leader() {
  local n
  for n in "${nodes[@]}"; do
    [[ $4 == "${client[$n]}" || $4 == "${etcd_client[$n]}" ]] || continue
    disown "${pids[$1-$n]}" # or bash would report its end
    bounded "$peers" stall "$2" "$3" "${pids[$1-$n]}"
    say "$1, kill $round: $(cat "$work/out") s"
    figure "stall-$1" "$(cat "$work/out")"
    "$5" "$n"
    await_port "$1-$n" "$4"
    sleep 1 # to catch up
  done
}

# observers: measure how soon observers know a new holder. They need a cluster that allows more connections.
observers() {
  local ms
  say "observers"
  data=$work/observers
  start --max-connections 8192
  bounded "$peers" observe "$all" 1000
  while read -r ms; do
    figure observed "$ms"
  done <"$work/out"
  stop KILL ticketing-1 ticketing-2 ticketing-3
}

# restart: measure a restart of a new cluster with held_keys keys in its snapshot, and the log of log_seconds
# of load after it.
restart() {
  local n
  say "restart $round of $restarts with $held_keys keys"
  data=$work/restart-$round
  start --cluster-snapshot-threshold 64 --cluster-snapshot-interval 1s
  bounded "$peers" hold "$all" "$held_keys"
  bounded "$peers" run -peer ticketing -addr "$all" -workers 1 -time 3s # enough entries to trigger a snapshot
  stop TERM ticketing-1 ticketing-2 ticketing-3
  start --cluster-snapshot-threshold 100000 --cluster-snapshot-interval 10m
  bounded "$peers" run -peer ticketing -addr "$all" -workers 16 -time "${log_seconds}s"
  stop KILL ticketing-1 ticketing-2 ticketing-3
  for n in "${nodes[@]}"; do
    node "$n"
  done
  bounded "$peers" ready "$all"
  figure restart "$(cat "$work/out")"
  stop KILL ticketing-1 ticketing-2 ticketing-3
  rm -rf "$data"
}

build
ulimit -n "$(ulimit -Hn)"
data=$work/data
mkdir "$data"

mapfile -t addrs < <("$peers" ports 18)
declare -A client raft admin http etcd_client etcd_peer
members='' all='' etcd_members='' etcd_all=''
for n in "${nodes[@]}"; do
  client[$n]=${addrs[5 * n - 5]} raft[$n]=${addrs[5 * n - 4]} admin[$n]=${addrs[5 * n - 3]}
  etcd_client[$n]=${addrs[5 * n - 2]} etcd_peer[$n]=${addrs[5 * n - 1]} http[$n]=${addrs[14 + n]}
  members+=,n$n=${raft[$n]}=${client[$n]}
  all+=,${client[$n]}
  etcd_members+=,e$n=http://${etcd_peer[$n]}
  etcd_all+=,${etcd_client[$n]}
done
members=${members#,} all=${all#,} etcd_members=${etcd_members#,} etcd_all=${etcd_all#,}

if [[ $etcd == 1 ]]; then
  say "building etcd"
  (cd cmd/peers/etcd && go build -o "$work/etcd-server" .)
  for n in "${nodes[@]}"; do
    etcd_node "$n"
  done
  for n in "${nodes[@]}"; do
    await_port "etcd-$n" "${etcd_client[$n]}"
  done
fi
start
rest_all ""

for ((round = 1; round <= rounds; round++)); do
  say "round $round of $rounds"
  if [[ $only != sharing ]]; then
    both 16 16
    loop cluster-http-16 http "${http[1]},${http[2]},${http[3]}" 16
    leader=$("$peers" leader "$all")
    for n in "${nodes[@]}"; do
      [[ ${client[$n]} != "$leader" ]] || loop cluster-http-leader-16 http "${http[$n]}" 16
    done
  fi
  [[ $only != http ]] || continue
  for workers in 16 64; do
    loop "cluster-rw-$workers" hold "$all" "$workers" -keys 1 -reads 90
    [[ $etcd != 1 ]] || loop "etcd3-rw-$workers" etcd-rw "$etcd_all" "$workers" -keys 1 -reads 90
  done
  [[ $only != sharing ]] || continue
  both 1 1
  both 64 64
  both 256 256
  both 16-on-4 16 -keys 4
  measure cluster-broker-64-on-32 env TICKETING_ADDR="$all" "$ticketing" bench --connections 1 --json \
    --workers 64 --keys 32 --count "$pairs"
  [[ $etcd != 1 ]] || loop etcd3-64-on-32 etcd "$etcd_all" 64 -keys 32
  without_a_follower
done

rest_all "-after"
for ((round = 1; round <= kills; round++)); do
  leader=$("$peers" leader "$all")
  kill_leader ticketing hold "$all" "$leader" node
done
for ((round = 1; etcd == 1 && round <= etcd_kills; round++)); do
  leader=$("$peers" etcd-leader "$etcd_all")
  kill_leader etcd etcd "$etcd_all" "$leader" etcd_node
done
stop TERM "${!pids[@]}"
((rounds == 0)) || [[ $only == http ]] || observers
for ((round = 1; round <= restarts; round++)); do
  restart
done

echo "$(machine), etcd $(etcd_version);" \
  "medians of $rounds rounds of $seconds s, ratios taken inside each round."
echo
"$peers" table "$results"
