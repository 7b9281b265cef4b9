#!/usr/bin/env bash
# Measures most figures of docs/reference/performance.md in one run, and prints Markdown under the headings of that page. The machine
# must be quiet. If a part fails, the others still run. See README.md.
set -euo pipefail
cd "$(dirname "$0")/../.."

# Without one of these, a part would fail after the others have run.
for tool in redis-server flock cargo mvn npm python3 strace pg_config; do
  if ! command -v "$tool" >/dev/null; then
    echo "bench: $tool is not installed" >&2
    exit 1
  fi
done

failed=()

# part SCRIPT TITLE: run a script under a heading.
part() {
  local began=$SECONDS
  printf '\n## %s\n\n' "$2"
  if ! "tools/benchmarks/$1"; then
    failed+=("tools/benchmarks/$1")
    printf '\n**%s has FAILED.** Its rows may be missing.\n' "$1"
  fi
  echo "bench: $1 took $((SECONDS - began)) s" >&2
}

trap 'exit 130' INT

echo "# Benchmarks of $(git describe --always --dirty)"
echo
echo "$(date -u +%F), $(uname -sr), $(awk '/^MemTotal/ { printf "%.0f", $2 / 2^20 }' /proc/meminfo) GiB, $(findmnt -n -o FSTYPE -T "${BENCH_DIR:-.}")"

part latency.sh "Latency at a light load"
part postgres.sh "One node and PostgreSQL's advisory locks"
part libraries.sh "One node, through the libraries"
part cluster.sh "Cluster of three nodes; Failures and restarts; the idle rows of Memory and processor"
part python.sh "A busy key: Python"
part node.sh "A busy key: Node"
part bench.sh "Capacity of one server; Start of a job"
part size.sh "Memory and processor; Size of a node"
part fleet.sh "A fleet of watched jobs"

if ((${#failed[@]} > 0)); then
  echo "bench: these parts failed, and each can run again alone: ${failed[*]}" >&2
  exit 1
fi
