#!/usr/bin/env bash
# Measures the cost of telemetry and prints Markdown tables. It compares servers with different
# telemetry settings with a server that is built without observers. See README.md.
#
#   BENCH_ROUNDS      number of measurements of each server (16)
#   BENCH_SECONDS     length of a measurement in seconds, such as 1.5 (1)
set -euo pipefail
cd "$(dirname "$0")/../.."

rounds=${BENCH_ROUNDS:-16}
seconds=${BENCH_SECONDS:-1}

# shellcheck source=cmd/peers/measure.sh
source cmd/peers/measure.sh

servers=(baseline control metrics traced sent hanging all-sent)
receivers=(sent hanging all-sent) # each for the server with the same name
declare -A client admin receiver

# server NAME PROGRAM [VARIABLE=VALUE...]: start a server with these environment variables.
server() {
  serve "$1" "${client[$1]}" env "${@:3}" \
    "$2" serve --listen "${client[$1]}" --admin-listen "${admin[$1]}"
}

# receive NAME [FLAGS]: start the receiver for the traces of a server.
receive() { serve "receiver-$1" "${receiver[$1]}" "$peers" collector "${receiver[$1]}" "${@:2}"; }

# dropped NAME: print how many traces a server recorded, and how many traces and spans it dropped.
dropped() {
  exec 3<>"/dev/tcp/${admin[$1]%:*}/${admin[$1]#*:}"
  printf 'GET /metrics HTTP/1.0\r\nHost: %s\r\n\r\n' "${admin[$1]}" >&3
  timeout 5 cat <&3 | awk '
    /^ticketing_traces_recorded_total/ { recorded += $2 }
    /^ticketing_telemetry_dropped_total{signal="traces"}/ { traces = $2 }
    /^ticketing_telemetry_dropped_total{signal="spans"}/ { spans = $2 }
    END { printf "%d traces recorded, and dropped %d traces, %d spans\n", recorded, traces, spans }'
  exec 3>&-
}

build
CGO_ENABLED=0 go build -tags noobservers -o "$work/baseline" ./cmd/ticketing

mapfile -t addrs < <("$peers" ports $((2 * ${#servers[@]} + ${#receivers[@]})))
for name in "${servers[@]}"; do
  client[$name]=${addrs[0]} admin[$name]=${addrs[1]}
  addrs=("${addrs[@]:2}")
done
for name in "${receivers[@]}"; do
  receiver[$name]=${addrs[0]}
  addrs=("${addrs[@]:1}")
done

receive sent
receive hanging -hang
receive all-sent

start_servers() {
  server baseline "$work/baseline"
  server control "$work/baseline"
  server metrics "$ticketing" OTEL_SDK_DISABLED=true
  server traced "$ticketing"
  server sent "$ticketing" OTEL_EXPORTER_OTLP_ENDPOINT="http://${receiver[sent]}"
  server hanging "$ticketing" OTEL_EXPORTER_OTLP_ENDPOINT="http://${receiver[hanging]}"
  server all-sent "$ticketing" OTEL_EXPORTER_OTLP_ENDPOINT="http://${receiver[all-sent]}" \
    OTEL_TRACES_SAMPLER=always_on
}

for ((round = 1; round <= rounds; round++)); do
  say "telemetry, round $round of $rounds"
  # Restart the servers for each round: of two processes of the same program, one can be up to a fifth
  # faster than the other.
  ((round == 1)) || stop TERM "${servers[@]}"
  start_servers
  # Change the order each time, because a measurement can affect the next one. The warm-up gives the
  # previous server time to send its remaining traces.
  mapfile -t order < <(shuf -e "${servers[@]}")
  for name in "${order[@]}"; do
    loop "$name-16" ticketing "${client[$name]}" 16 -server "${pids[$name]}"
  done
done

# The rows with a receiver are valid only if it received traces.
for name in "${receivers[@]}"; do
  say "$name, in the last round: $(dropped "$name")"
done
stop TERM "${servers[@]}" # they send their remaining traces first
stop TERM "${receivers[@]/#/receiver-}"
for name in "${receivers[@]}"; do
  say "$name: its receiver $(cat "$work/receiver-$name.log")"
  if grep -qE ' 0 bytes' "$work/receiver-$name.log"; then
    say "no traces received: the rows of this receiver are invalid"
    exit 1
  fi
done

echo "$(machine), 16 connections with a key each;" \
  "medians of $rounds rounds of $seconds s, ratios taken inside each round."
echo
"$peers" table "$results"
