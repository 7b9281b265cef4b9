#!/usr/bin/env bash
# Compares the Python library with redis-py's Lock, and prints a Markdown table.
# It needs redis-server, and python3 with pip. See README.md.
#
#   BENCH_ROUNDS      number of measurements of each system (5)
#   BENCH_SECONDS     length of a measurement in seconds (4)
set -euo pipefail
cd "$(dirname "$0")/../.."

rounds=${BENCH_ROUNDS:-5}
seconds=${BENCH_SECONDS:-4}

# shellcheck source=tools/benchmarks/measure.sh
source tools/benchmarks/measure.sh
limit=$((limit * rounds))

install_redis_py "$work/python"
use_redis_py "$work/python"
versions=$("${python[@]}" -c 'import platform, redis; print(f"Python {platform.python_version()}, redis-py {redis.__version__}")')
build .
mapfile -t addrs < <("$benchmarks" ports 3)
serve ticketing "${addrs[0]}" "$ticketing" serve --in-memory --http-listen "${addrs[0]}" --listen "${addrs[2]}"
serve redis "${addrs[1]}" redis-server --bind 127.0.0.1 --port "${addrs[1]#*:}" --save '' --appendonly no --dir "$work"
bounded "${python[@]}" clients/python/bench.py "${addrs[@]:0:2}" "$rounds" "$seconds"

echo "$(machine), $versions, Redis $(redis_version); medians of $rounds rounds of $seconds s."
echo
cat "$work/out"
