#!/usr/bin/env bash
# Measures every figure of docs/performance.md in one run, and prints Markdown. The machine must be quiet.
# It needs redis-server, cargo, npm, Chromium, the git history, and a python3 with the package redis. See README.md.
set -euo pipefail
cd "$(dirname "$0")/../.."

# Without one of these, a part would leave out its rows, or fail after the others have run.
for tool in redis-server cargo npm chromium; do
  if ! command -v "$tool" >/dev/null; then
    echo "bench: $tool is not installed" >&2
    exit 1
  fi
done
python3 -c 'import redis'

# section TITLE: print a heading.
section() { printf '\n## %s\n\n' "$1"; }

# go_benchmark DIRECTORY NAME FLAGS: print the results of a Go benchmark as a code block.
go_benchmark() {
  go test -C "$1" -tags e2e -run '^$' -bench "^Benchmark$2\$" "${@:3}" | sed -n '/^\(goos\|goarch\|pkg\|cpu\):/d; s/^/    /p'
}

echo "# Benchmarks of $(git describe --always --dirty)"
echo
echo "$(date -u +%F), $(uname -sr), $(awk '/^MemTotal/ { printf "%.0f", $2 / 2^20 }' /proc/meminfo) GiB, $(findmnt -n -o FSTYPE -T "${BENCH_DIR:-.}")"

section "Libraries"
cmd/peers/libraries.sh

section "Single server"
cmd/peers/bench.sh

section "Cluster"
cmd/peers/cluster.sh

section "Goals"
cmd/peers/goals.sh

section "Fleet"
cmd/peers/fleet.sh

section "Python"
cmd/peers/python.sh

section "Node"
cmd/peers/node.sh

section "Namespaces"
BENCH_RELEASE=HEAD BENCH_NAMESPACES=100 BENCH_SETUPS=single BENCH_ROUNDS=15 BENCH_SECONDS=1 cmd/peers/release.sh

section "Go benchmarks"
go_benchmark core/lock SharedRelease -count 5
go_benchmark core/service Profile -count 5 -benchtime 0.5s
go_benchmark admin/history Activity -count 3
go_benchmark admin/api Listings -count 3 -benchtime 0.5s
go_benchmark web/browser OpenJobs -benchtime 10x
go_benchmark web/browser ContentionPage -benchtime 1x -count 3
go_benchmark cmd/ticketing/internal/runcmd KeepOutput -benchtime 7x
go_benchmark cmd/ticketing/internal/servecmd SizeOfANode -benchtime 1x
