#!/usr/bin/env bash
# Compares the HTTP libraries with those of another commit, in the workloads that batches affect, and prints a Markdown
# table. Each version runs its own server, with TLS and a disk. It needs what libraries.sh needs. See README.md.
#
# The arguments select languages among java, python and node. Without any, it measures all three.
#
#   BENCH_RELEASE          the commit to compare with (8513bb10, which is 0.11.0)
#   BENCH_RELEASE_PROGRAM  its program ticketing (built from that commit)
#   BENCH_DRIVERS          a directory that keeps the drivers for later runs; delete a driver to rebuild it (none)
#   BENCH_ROUNDS           number of measurements of each row; 0 only builds (5)
#   BENCH_SECONDS          length of a measurement in seconds (0.6)
set -euo pipefail
cd "$(dirname "$0")/../.."

(($# > 0)) || set -- python node java
# shellcheck source=tools/benchmarks/drivers.sh
source tools/benchmarks/drivers.sh
release=${BENCH_RELEASE:-8513bb10}
rounds=${BENCH_ROUNDS:-5}
seconds=${BENCH_SECONDS:-0.6}
# shellcheck source=tools/benchmarks/measure.sh
source tools/benchmarks/measure.sh
# shellcheck source=tools/benchmarks/bundle.sh
source tools/benchmarks/bundle.sh
limit=$((limit * (rounds + 1)))

drivers=$(realpath -m "${BENCH_DRIVERS:-$work/drivers}")
declare -A trees=([new]=$PWD [old]=$work/source) client_files
declare -A warm_ups=([python]=1 [node]=2 [java]=8) # seconds

# extract_release: get the other commit's source, with today's drivers, and its program.
extract_release() {
  mkdir "${trees[old]}"
  git archive "$release" | tar -x -C "${trees[old]}"
  cp -r --parents clients/{node,java}/bench clients/python/bench_driver.py "${trees[old]}"
  if [[ -n ${BENCH_RELEASE_PROGRAM:-} ]]; then
    cp "$BENCH_RELEASE_PROGRAM" "$work/old-ticketing"
  else
    CGO_ENABLED=0 go build -C "${trees[old]}" -buildvcs=false -o "$work/old-ticketing" ./cmd/ticketing
  fi
}

# build_driver VERSION: build the current language's driver, unless an earlier run has.
build_driver() {
  local directory=$drivers/$1/$language
  [[ ! -e $directory/built ]] || return 0
  say "building: $language, $1"
  mkdir -p "$directory"
  (cd "${trees[$1]}" && "build_$language" "$directory" >&2)
  touch "$directory/built"
}

# use_driver VERSION: set $driver to the command of the current language's driver, which uses that version's server.
use_driver() {
  pushd "${trees[$1]}" >/dev/null
  "use_$language" "$drivers/$1/$language"
  popd >/dev/null
  driver=(env "TICKETING_CLIENT_FILE=${client_files[$1]}" "${driver[@]}")
}

# compare CALLERS [redis]: print the rows that compare both versions with each other, and perhaps with the Redis lock.
compare() {
  local old contenders=()
  use_driver old
  old=("${driver[@]}")
  use_driver new
  [[ -z ${2:-} ]] || contenders=(-- "$peer" "${driver[@]}" redis)
  bounded "$work/libraries" -baseline -callers "$1" -rounds "$rounds" -time "${seconds}s" \
    -warm-up "${warm_ups[$language]}s" -servers "${pids[ticketing-1]},${pids[ticketing-2]}" \
    ${2:+-peer-servers "${pids[redis]}"} \
    "${language^}" "${driver[@]}" ticketing -- "${language^} of $release" "${old[@]}" ticketing "${contenders[@]}"
  cat "$work/err" >&2
  cat "$work/out"
}

build . ./libraries
extract_release
for language in "${languages[@]}"; do
  build_driver new
  build_driver old
done
((rounds > 0)) || exit 0

start_single_and_redis
client_files[new]=$TICKETING_CLIENT_FILE
export REDIS_CA=$ca REDIS_PORT=${redis_addr#*:}
ticketing=$work/old-ticketing
start_single 2
client_files[old]=$TICKETING_CLIENT_FILE

echo "$(machine), Redis $(redis_version); medians of $rounds rounds of $seconds s."
echo
"$work/libraries" -heading
for language in "${languages[@]}"; do
  compare 1
  BENCH_KEY=busy compare 32
  BENCH_KEYS_PER_CALL=10 compare 1
  case $language in
    python) compare 32 redis ;;
    node) compare 32,256 redis ;;
    *) continue ;;
  esac
  BENCH_RANDOM_MS=100 compare 100
  BENCH_COLD=1 compare 1000
done
