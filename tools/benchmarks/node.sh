#!/usr/bin/env bash
# Compares the Node library with redlock on Redis, and prints a Markdown table.
# It needs redis-server and npm, and installs redlock into a temporary directory. See README.md.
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

build .
cp -r clients/node/bench "$work/bench"
package=$(node clients/node/pack.mjs "$work")
npm install --prefix "$work/bench" --loglevel error --prefer-offline --ignore-scripts --no-audit --no-fund "$package" >&2
redlock=$(node -p 'require("./clients/node/bench/package.json").dependencies.redlock')

mapfile -t addrs < <("$benchmarks" ports 3)
serve ticketing "${addrs[0]}" "$ticketing" serve --in-memory --http-listen "${addrs[0]}" --listen "${addrs[2]}"
serve redis "${addrs[1]}" redis-server --bind 127.0.0.1 --port "${addrs[1]#*:}" --save '' --appendonly no --dir "$work"
bounded node "$work/bench/bench.mjs" "${addrs[@]:0:2}" "$rounds" "$seconds"

echo "$(machine), Node $(node --version), redlock $redlock, Redis $(redis_version);"
echo "medians of $rounds rounds of $seconds s."
echo
cat "$work/out"
