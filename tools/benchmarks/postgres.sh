#!/usr/bin/env bash
# Measures one node through the Go library beside PostgreSQL's advisory locks, and prints a Markdown table. All servers use
# TLS. It needs PostgreSQL's server, which runs as the user nobody if you are root. See README.md.
#
#   BENCH_ROUNDS      number of measurements of each workload (9)
#   BENCH_SECONDS     length of a measurement in seconds (0.5)
set -euo pipefail
cd "$(dirname "$0")/../.."

rounds=${BENCH_ROUNDS:-9}
seconds=${BENCH_SECONDS:-0.5}
unset "${!PG@}"
PATH=$(pg_config --bindir):$PATH
# shellcheck source=tools/benchmarks/measure.sh
source tools/benchmarks/measure.sh
# shellcheck source=tools/benchmarks/bundle.sh
source tools/benchmarks/bundle.sh

# start_postgres: start a server with default settings and the bundle's certificate at $postgres_addr.
start_postgres() {
  local i dir=$work/postgres
  local as_owner=(env -C "$dir")
  export PGPASSWORD=$SRANDOM$SRANDOM$SRANDOM
  mkdir -m 700 "$dir"
  echo "$PGPASSWORD" >"$dir/password"
  install -m 600 "$cert" "$key" "$dir"
  if ((EUID == 0)); then
    chmod o+x "$work"
    chown -R nobody "$dir"
    as_owner+=(setpriv --reuid nobody --regid "$(id -g nobody)" --clear-groups)
  fi
  bounded "${as_owner[@]}" initdb -D data -U postgres -A scram-sha-256 --pwfile password --locale C
  bounded "${as_owner[@]}" sh -c 'echo "CREATE TABLE tokens (key bigint PRIMARY KEY, token bigint)" | postgres --single -D data postgres'

  postgres_addr=$("$benchmarks" ports 1)
  serve postgres "$postgres_addr" "${as_owner[@]}" postgres -D data -h 127.0.0.1 -p "${postgres_addr#*:}" -k '' \
    -c ssl=on -c "ssl_cert_file=$dir/${cert##*/}" -c "ssl_key_file=$dir/${key##*/}"
  for ((i = 0; i < start_tenths; i++)); do
    pg_isready -q -h 127.0.0.1 -p "${postgres_addr#*:}" && break
    sleep 0.1
  done
}

# rate WORKLOAD: measure a workload, whose name ends with the number of callers.
rate() {
  local callers=${1##*-}
  case $1 in
    hold-disk-*) loop "$1" hold "${client[1]}" "$callers" -shared ;;
    hold-memory-*) TICKETING_CLIENT_FILE=$memory_file loop "$1" hold "${client[2]}" "$callers" -shared ;;
    postgres-*) loop "$1" "${1%-*}" "$postgres_addr" "$callers" ;;
  esac
}

build .
render_bundle 2 # only for the credentials of the server in memory
memory_file=$TICKETING_CLIENT_FILE
serve memory "${client[2]}" "$ticketing" serve --in-memory --listen "${client[2]}" --admin-listen 127.0.0.1:0 \
  --tls-cert "$cert" --tls-key "$key" --client-tokens-file "$bundle/nodes/n2/tokens"
render_bundle 1
start_node 1
bounded "$benchmarks" ready "${client[1]}"
start_postgres

for ((round = 1; round <= rounds; round++)); do
  say "round $round of $rounds"
  for callers in 1 32; do
    for workload in $(shuf -e hold-disk hold-memory postgres postgres-token); do
      rate "$workload-$callers"
    done
  done
done

echo "$(machine), $(pg_config --version); medians of $rounds rounds of $seconds s."
"$benchmarks" table "$results"
