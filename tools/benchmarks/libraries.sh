#!/usr/bin/env bash
# Measures each library's usual hold beside the usual Redis lock of its language, and prints a Markdown table. Both servers
# use TLS and sync to disk. The machine must be quiet. It needs redis-server, and each language's tools. See README.md.
#
# The arguments select languages. Without any, it measures all.
#
#   BENCH_ROUNDS      number of measurements of each row (7)
#   BENCH_SECONDS     length of a measurement in seconds (1)
#   BENCH_WARM_UP     seconds in which each driver runs before its first measurement (20 for Java, 10 for Node, otherwise 2)
#   BENCH_CALLERS     numbers of concurrent callers, separated by commas (1,32)
set -euo pipefail
cd "$(dirname "$0")/../.."

# shellcheck source=tools/benchmarks/drivers.sh
source tools/benchmarks/drivers.sh
if ! command -v redis-server >/dev/null; then
  echo "bench: redis-server is not installed" >&2
  exit 1
fi
rounds=${BENCH_ROUNDS:-7}
seconds=${BENCH_SECONDS:-1}
# shellcheck source=tools/benchmarks/measure.sh
source tools/benchmarks/measure.sh
# shellcheck source=tools/benchmarks/bundle.sh
source tools/benchmarks/bundle.sh
limit=$((limit * (rounds + 1)))

build . ./libraries
for language in "${languages[@]}"; do
  say "building: $language"
  mkdir "$work/$language"
  "build_$language" "$work/$language" >&2
done
start_single_and_redis
export REDIS_CA=$ca REDIS_PORT=${redis_addr#*:}

# compare CALLERS: print the rows of the current language.
compare() {
  bounded "$work/libraries" -callers "$1" -rounds "$rounds" -time "${seconds}s" \
    -warm-up "${BENCH_WARM_UP:-$warm_up}s" -servers "${pids[ticketing-1]}" -peer-servers "${pids[redis]}" \
    "${language^}" "${driver[@]}" ticketing -- "$peer" "${driver[@]}" redis
  cat "$work/err" >&2
  cat "$work/out"
}

echo "$(machine), Redis $(redis_version); medians of $rounds rounds of $seconds s."
echo
"$work/libraries" -heading
for language in "${languages[@]}"; do
  say "measuring: $language"
  warm_up=2
  "use_$language" "$work/$language"
  compare "${BENCH_CALLERS:-1,32}"
  if [[ $language == python ]]; then
    BENCH_PAUSE_MS=10 compare 1
  fi
  if [[ $language == python || $language == node ]]; then
    BENCH_KEYS_PER_CALL=10 compare 1
  fi
done
