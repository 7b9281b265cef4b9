#!/usr/bin/env bash
# Compares the CPU time per lock of the server and each library with that of another commit, with a new key for each lock.
# It prints a Markdown table, and needs each language's tools. See README.md.
#
# The arguments select languages. Without any, it measures all.
#
#   BENCH_RELEASE     the commit to compare with (8513bb10, which is 0.11.0)
#   BENCH_ROUNDS      number of measurements of each row (21)
#   BENCH_SECONDS     length of a measurement in seconds (0.5)
#   BENCH_CALLERS     numbers of concurrent callers, separated by commas (32)
set -euo pipefail
cd "$(dirname "$0")/../.."

release=${BENCH_RELEASE:-8513bb10}
rounds=${BENCH_ROUNDS:-21}
seconds=${BENCH_SECONDS:-0.5}
# shellcheck source=tools/benchmarks/drivers.sh
source tools/benchmarks/drivers.sh
# shellcheck source=tools/benchmarks/measure.sh
source tools/benchmarks/measure.sh
# shellcheck source=tools/benchmarks/bundle.sh
source tools/benchmarks/bundle.sh
limit=$((limit * (rounds + 1)))

declare -A trees=([new]=$PWD [old]=$work/source) nodes=([new]=1 [old]=2) client_files

# unpack_release: unpack the release's sources, with today's drivers in place of its own.
unpack_release() {
  mkdir "${trees[old]}"
  git archive "$release" | tar -x -m -C "${trees[old]}"
  cp -r --parents tools/benchmarks/{go.mod,go.sum,godriver} clients/{java,node}/bench clients/rust/bench/src \
    clients/python/bench_driver.py "${trees[old]}"
  go -C "${trees[old]}/tools/benchmarks" list -mod=mod -deps ./godriver >/dev/null # adapts go.mod to the release
}

# prepare VERSION: build a version's server and drivers, and start the server.
prepare() {
  local language node=${nodes[$1]} ticketing=$work/$1/ticketing
  cd "${trees[$1]}"
  CGO_ENABLED=0 go build -buildvcs=false -o "$ticketing" ./cmd/ticketing
  for language in "${languages[@]}"; do
    say "building: $language, $1"
    mkdir "$work/$1/$language"
    "build_$language" "$work/$1/$language" >&2
  done
  render_bundle "$node"
  start_node "$node"
  await_port "ticketing-$node" "${client[$node]}"
  bounded "$benchmarks" ready "${client[$node]}"
  client_files[$1]=$TICKETING_CLIENT_FILE
}

# use VERSION LANGUAGE: set $driver to the command that uses a version's library and server.
use() {
  cd "${trees[$1]}"
  warm_up=2
  "use_$2" "$work/$1/$2"
  driver=(env BENCH_NEW_KEYS=1 "TICKETING_CLIENT_FILE=${client_files[$1]}" "${driver[@]}" ticketing)
}

go -C tools/benchmarks build -o "$work" . ./libraries
unpack_release
prepare new
prepare old

echo "$(machine); $rounds rounds of $seconds s."
echo
"$work/libraries" -heading
for language in "${languages[@]}"; do
  say "measuring: $language"
  use old "$language"
  old_driver=("${driver[@]}")
  use new "$language"
  bounded "$work/libraries" -callers "${BENCH_CALLERS:-32}" -rounds "$rounds" -time "${seconds}s" -warm-up "${warm_up}s" \
    -servers "${pids[ticketing-${nodes[new]}]}" -peer-servers "${pids[ticketing-${nodes[old]}]}" \
    "${language^}" "${driver[@]}" -- "$release" "${old_driver[@]}"
  cat "$work/err" >&2
  cat "$work/out"
done
