#!/usr/bin/env bash
# Compares a single server with an echo server (the floor) and with Redis, if it is installed, and prints
# Markdown tables. See README.md.
#
# With the argument "durable", it measures only the durable server.
#
#   BENCH_ROUNDS      number of measurements of each workload (8)
#   BENCH_SECONDS     length of a measurement in seconds (1.5)
#   BENCH_PAIRS       number of pairs in the workloads without a fixed length (40000)
#   BENCH_GO          1: also run the Go benchmarks (1)
#   BENCH_TELEMETRY   1: also run telemetry.sh and consoles.sh (1)
#   BENCH_ETCD        1: also measure etcd, built from its Go module (0)
#   BENCH_ZOOKEEPER   1: also measure ZooKeeper; requires Debian's package (0)
#   BENCH_DIR         data directory of the durable servers; must be on a disk, because memory has no fsync (build)
set -euo pipefail
cd "$(dirname "$0")/../.."

only=${1:-}
if [[ $only == durable ]]; then
  BENCH_GO=0 BENCH_TELEMETRY=0 BENCH_ETCD=0 BENCH_ZOOKEEPER=0
elif [[ -n $only ]]; then
  echo "usage: $0 [durable]" >&2
  exit 2
fi
rounds=${BENCH_ROUNDS:-8}
seconds=${BENCH_SECONDS:-1.5}
pairs=${BENCH_PAIRS:-40000}
scratch=${BENCH_DIR:-build}
mkdir -p "$scratch"
scratch=$(realpath "$scratch")

# shellcheck source=cmd/peers/measure.sh
source cmd/peers/measure.sh

# broker WORKLOAD FLAGS: measure the client library. All workers share one broker.
broker() {
  measure "$1" "$ticketing" bench --addr "$ticketing_addr" --connections 1 --json "${@:2}"
}

# go_benchmark PACKAGE PATTERN [FLAGS]: run and record the benchmarks of a Go package.
go_benchmark() {
  say "benchmarks of $1"
  go test -c -o "$work/go.test" "./$1"
  bounded env -C "$1" "$work/go.test" -test.run '^$' -test.bench "$2" -test.benchmem "${@:3}"
  cat "$work/out" >>"$results"
}

# durable WORKERS: measure the two servers that sync before they answer, in random order.
durable() {
  local server
  for server in $(shuf -e durable ${redis:+redis-always}); do
    if [[ $server == durable ]]; then
      loop "durable-$1" ticketing "$durable_addr" "$1" -server "${pids[durable]}" -admin "${addrs[9]}"
    else
      loop "redis-always-$1" redis "$redis_always_addr" "$1" -server "${pids[redis-always]}"
    fi
  done
}

build
rust=
if [[ -n $only ]]; then
  say "only the rows for $only"
elif command -v cargo >/dev/null; then
  (cd clients/rust && cargo build --quiet --locked --release --example bench)
  rust=$(realpath "${CARGO_TARGET_DIR:-clients/rust/target}")/release/examples/bench
else
  say "cargo is not installed: the row of the Rust library is left out"
fi

# Some benchmarks have both ends of thousands of connections in one process.
ulimit -n "$(ulimit -Hn)"

mapfile -t addrs < <("$peers" ports 10)
echo_addr=${addrs[0]} ticketing_addr=${addrs[1]} redis_addr=${addrs[2]}
etcd_addr=${addrs[3]} etcd_peer_addr=${addrs[4]} zookeeper_addr=${addrs[5]}
durable_addr=${addrs[6]} redis_always_addr=${addrs[7]}
serve echo "$echo_addr" "$peers" echo "$echo_addr"
serve ticketing "$ticketing_addr" "$ticketing" serve --listen "$ticketing_addr" --admin-listen "${addrs[8]}"
serve durable "$durable_addr" "$ticketing" serve --listen "$durable_addr" --admin-listen "${addrs[9]}" --data-dir "$work/durable"
redis=
if command -v redis-server >/dev/null; then
  redis=$(redis_version)
  serve redis "$redis_addr" redis-server --bind 127.0.0.1 --port "${redis_addr#*:}" \
    --save '' --appendonly no --dir "$work"
  serve redis-always "$redis_always_addr" redis-server --bind 127.0.0.1 --port "${redis_always_addr#*:}" \
    --save '' --appendonly yes --appendfsync always --dir "$work"
else
  say "redis-server is not installed: its rows are left out"
fi
if [[ ${BENCH_ETCD:-0} == 1 ]]; then
  (cd cmd/peers/etcd && go build -o "$work/etcd-server" .)
  serve etcd "$etcd_addr" "$work/etcd-server" --data-dir "$work/etcd" --log-level error \
    --listen-client-urls "http://$etcd_addr" --advertise-client-urls "http://$etcd_addr" \
    --listen-peer-urls "http://$etcd_peer_addr" --initial-advertise-peer-urls "http://$etcd_peer_addr" \
    --initial-cluster "default=http://$etcd_peer_addr"
fi
if [[ ${BENCH_ZOOKEEPER:-0} == 1 ]]; then
  mkdir "$work/zookeeper"
  printf '%s\n' tickTime=2000 "dataDir=$work/zookeeper" admin.enableServer=false \
    clientPortAddress=127.0.0.1 "clientPort=${zookeeper_addr#*:}" >"$work/zookeeper.cfg"
  serve zookeeper "$zookeeper_addr" env ZOO_LOG_DIR="$work" \
    /usr/share/zookeeper/bin/zkServer.sh start-foreground "$work/zookeeper.cfg"
fi

for ((round = 1; round <= rounds; round++)); do
  say "round $round of $rounds"
  durable 16
  durable 64
  [[ $only != durable ]] || continue
  loop echo-16 echo "$echo_addr" 16 -server "${pids[echo]}"
  loop ticketing-16 ticketing "$ticketing_addr" 16 -server "${pids[ticketing]}" -admin "${addrs[8]}"
  loop ticketing-16-on-4 ticketing "$ticketing_addr" 16 -server "${pids[ticketing]}" -admin "${addrs[8]}" -keys 4
  [[ -z $redis ]] || loop redis-16 redis "$redis_addr" 16 -server "${pids[redis]}"
  loop echo-64 echo "$echo_addr" 64 -server "${pids[echo]}"
  broker broker-64 --workers 64 --duration "${seconds}s"
  broker broker-64-on-32 --workers 64 --keys 32 --count "$pairs"
  [[ -z $rust ]] || measure rust-64-on-32 env TICKETING_ADDR="$ticketing_addr" "$rust" 64 32 "$pairs"
  loop echo-256 echo "$echo_addr" 256 -server "${pids[echo]}"
  broker broker-256 --workers 256 --duration "${seconds}s"
  loop echo-4 echo "$echo_addr" 4 -server "${pids[echo]}"
  broker broker-4-on-4 --workers 4 --keys 4 --count "$pairs"
  [[ ${BENCH_ETCD:-0} != 1 ]] || loop etcd-16 etcd "$etcd_addr" 16
  [[ ${BENCH_ZOOKEEPER:-0} != 1 ]] || loop zookeeper-16 zookeeper "$zookeeper_addr" 16
done

if [[ ${BENCH_GO:-1} == 1 ]]; then
  go_benchmark core/lock '^BenchmarkGrantRelease$'
  go_benchmark core/node '^Benchmark(HeldKeys|ClaimedKeys|IdleConnections|Waiters|MassExpiry|Renewals)$' -test.benchtime 1x
fi

echo "$(machine), Redis ${redis:-not installed};" \
  "medians of $rounds rounds of $seconds s, ratios taken inside each round."
echo
"$peers" table "$results"

[[ ${BENCH_TELEMETRY:-1} == 1 ]] || exit 0
end_all # stop these servers before the next measurements
echo
cmd/peers/telemetry.sh
echo
exec cmd/peers/consoles.sh
