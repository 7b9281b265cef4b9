#!/usr/bin/env bash
# Compares the Python library with redis-py's Lock, measures how fast waiting tasks drain, and prints Markdown tables.
# It needs redis-server, and a python3 with the package redis. See README.md.
#
#   BENCH_ROUNDS      number of measurements of each system (3)
#   BENCH_SECONDS     length of a measurement in seconds (10)
set -euo pipefail
cd "$(dirname "$0")/../.."

rounds=${BENCH_ROUNDS:-3}
seconds=${BENCH_SECONDS:-10}

# shellcheck source=cmd/peers/measure.sh
source cmd/peers/measure.sh
limit=$((limit * rounds))
unset TICKETING_CA

versions=$(python3 -c 'import platform, redis; print(f"Python {platform.python_version()}, redis-py {redis.__version__}")')
redis=$(redis-server --version | sed 's/.* v=\([^ ]*\).*/\1/')
build
mapfile -t addrs < <("$peers" ports 3)
serve ticketing "${addrs[0]}" "$ticketing" serve --http-listen "${addrs[0]}" --listen "${addrs[2]}"
serve redis "${addrs[1]}" redis-server --bind 127.0.0.1 --port "${addrs[1]#*:}" --save '' --appendonly no --dir "$work"
bounded env PYTHONPATH=clients/python/src python3 clients/python/bench.py "${addrs[@]:0:2}" "$rounds" "$seconds"

echo "$(machine), $versions, Redis $redis; medians of $rounds rounds of $seconds s."
echo
cat "$work/out"
