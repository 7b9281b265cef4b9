# shellcheck shell=bash
# Functions for the other scripts, which source this file. It starts servers, records measurements, and stops
# everything at the end. The scripts can set $seconds before. These settings apply to all scripts:
#
#   BENCH_PROGRAM     the program ticketing to measure; size.sh and the libraries always use this tree (built from this tree)
#   BENCH_DIR         data directory of the servers; must be on a disk, because memory has no fsync (build)
#
# Relative paths start at the root of the repository.

seconds=${seconds:-2} # length of a measurement
round=1               # current round
limit=120             # timeout of a measurement or a benchmark in seconds
start_tenths=100      # timeout for a server to open its port, in tenths of a second
stop_tenths=150       # timeout for all servers to stop, in tenths of a second

# The caller's own settings must not affect the measurements.
unset "${!TICKETING_@}" "${!OTEL_@}" "${!TRACE_@}" BENCH_KEY BENCH_NEW_KEYS BENCH_PAUSE_MS BENCH_KEYS_PER_CALL
unset BENCH_RANDOM_MS BENCH_COLD

mkdir -p "${BENCH_DIR:-build}"
work=$(mktemp -d -p "$(realpath "${BENCH_DIR:-build}")")
results=$work/results
: >"$results"
declare -A pids # of the running servers, by name
running=        # PID of the current measurement
benchmarks=$work/benchmarks
ticketing=$work/ticketing

end_all() {
  trap - EXIT
  for pid in "${pids[@]}" $running; do
    kill "$pid" 2>/dev/null || true
    kill -CONT "$pid" 2>/dev/null || true
  done
  for ((i = 0; i < stop_tenths; i++)); do
    any_alive || break
    sleep 0.1
  done
  for pid in "${pids[@]}" $running; do
    kill -KILL "$pid" 2>/dev/null || true
  done
  wait
  rm -rf "$work"
}

any_alive() {
  for pid in "${pids[@]}" $running; do
    kill -0 "$pid" 2>/dev/null && return 0 # in a trap, a plain return uses the status from before the trap
  done
  return 1
}

trap end_all EXIT
trap 'exit 130' INT
trap 'exit 143' TERM

say() { echo "bench: $*" >&2; }

# launch NAME COMMAND...: start a server. Its output is appended to the log NAME.log.
launch() {
  local name=$1
  shift
  "$@" >>"$work/$name.log" 2>&1 &
  pids[$name]=$!
}

# await_port NAME ADDR: wait until a server accepts connections.
await_port() {
  local name=$1 addr=$2
  for ((i = 0; i < start_tenths; i++)); do
    if (exec 3<>"/dev/tcp/${addr%:*}/${addr#*:}") 2>/dev/null; then
      return
    fi
    kill -0 "${pids[$name]}" 2>/dev/null || break
    sleep 0.1
  done
  say "$name does not serve on $addr:"
  cat "$work/$name.log" >&2
  exit 1
}

# serve NAME ADDR COMMAND...: start a server and wait until it accepts connections.
serve() {
  launch "$1" "${@:3}"
  await_port "$1" "$2"
}

# stop SIGNAL NAME...: send a signal to servers and wait for their end.
stop() {
  local signal=$1 name
  shift
  for name in "$@"; do
    kill "-$signal" "${pids[$name]}"
  done
  for name in "$@"; do
    wait "${pids[$name]}" 2>/dev/null || true
    unset "pids[$name]"
  done
}

# bounded COMMAND...: run a command with a timeout. Its output is in $work/out. It runs in the background, so
# that a signal to the script takes effect at once.
bounded() {
  timeout --kill-after=10 "$limit" "$@" >"$work/out" 2>"$work/err" &
  running=$!
  local code=0
  wait "$running" || code=$?
  running=
  if ((code != 0)); then
    say "exit code $code of: $*"
    cat "$work/err" "$work/out" >&2
    exit 1
  fi
}

# measure WORKLOAD COMMAND...: run a command and record the measurement that it prints.
measure() {
  local workload=$1
  shift
  bounded "$@"
  printf '{"workload":"%s","round":%d,"result":%s}\n' \
    "$workload" "$round" "$(tr -d '\n' <"$work/out")" >>"$results"
}

# figure NAME VALUE: record a figure other than a rate.
figure() { printf '{"figure":"%s","round":%d,"value":%s}\n' "$1" "$round" "$2" >>"$results"; }

# loop WORKLOAD PEER ADDR WORKERS [FLAGS]: measure the loop of "benchmarks run" with a system.
loop() {
  measure "$1" "$benchmarks" run -peer "$2" -addr "$3" -workers "$4" -time "${seconds}s" "${@:5}"
}

# divide A B: print the quotient.
divide() { awk -v a="$1" -v b="$2" 'BEGIN { print a / b }'; }

# build PACKAGE...: build ticketing and some programs of tools/benchmarks into $work. Like a release, ticketing has no cgo.
build() {
  say "building"
  go -C tools/benchmarks build -o "$work" "$@"
  if [[ -n ${BENCH_PROGRAM:-} ]]; then
    cp "$BENCH_PROGRAM" "$ticketing"
  else
    CGO_ENABLED=0 go build -o "$ticketing" ./cmd/ticketing
  fi
}

# install_redis_py DIRECTORY: install redis-py into a new directory.
install_redis_py() { python3 -m pip install --quiet --target "$1" "$(grep '^redis==' clients/python/requirements-test.txt)" >&2; }

# use_redis_py DIRECTORY: set $python to a command that finds redis-py and this tree's library.
# shellcheck disable=SC2034
use_redis_py() { python=(env "PYTHONPATH=$PWD/clients/python/src:$1" PYTHONDONTWRITEBYTECODE=1 python3); }

redis_version() { redis-server --version | sed 's/.* v=\([^ ]*\).*/\1/'; }

etcd_version() { go -C tools/benchmarks/etcd list -m -f '{{.Version}}' go.etcd.io/etcd/server/v3; }

# machine: print the processor and the Go version.
machine() {
  local cpu
  cpu=$(sed -n 's/^model name[^:]*: *//p' /proc/cpuinfo | head -n 1)
  echo "$(nproc) cores (${cpu:-unknown}), $(go env GOVERSION)"
}
