#!/usr/bin/env bash
# Runs the Go benchmarks that size a server, and prints Markdown tables. See README.md.
set -euo pipefail
cd "$(dirname "$0")/../.."

# shellcheck source=tools/benchmarks/measure.sh
source tools/benchmarks/measure.sh
limit=600

# go_benchmark DIRECTORY PATTERN: run and record some benchmarks of a Go package, each once.
go_benchmark() {
  say "benchmarks of $1"
  go test -c -tags e2e -o "$work/go.test" "./$1"
  bounded env -C "$1" "$work/go.test" -test.run '^$' -test.bench "^Benchmark($2)\$" -test.benchtime 1x
  cat "$work/out" >>"$results"
}

build .
ulimit -n "$(ulimit -Hn)" # some benchmarks have both ends of thousands of connections in one process
go_benchmark core/node 'HeldKeys|ClaimedKeys|IdleConnections|Waiters|Renewals'
go_benchmark cmd/ticketing/internal/servecmd SizeOfANode

machine
"$benchmarks" table "$results"
