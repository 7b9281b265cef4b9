# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # the variables are shared with measure.sh and the scripts
# Functions that run a default bundle, and Redis with its certificate. The scripts source this file after measure.sh.

declare -A client raft http # the addresses of each node, by its number

# render_bundle NUMBER...: generate a new bundle with these nodes, and make it the one that all clients use.
render_bundle() {
  local n ports
  bundle=$(mktemp -d -p "$work")/bundle
  cat >"$bundle.toml" <<END
name = 'bench'
http = true
[client_tls]
mode = 'generated'
[[client]]
name = 'app'
[[admin]]
name = 'admin'
role = 'admin'
END
  mapfile -t ports < <("$benchmarks" ports $((4 * $#)))
  for n in "$@"; do
    client[$n]=${ports[0]} raft[$n]=${ports[1]} http[$n]=${ports[2]}
    cat >>"$bundle.toml" <<END
[[node]]
id = 'n$n'
hosts = ['127.0.0.1']
data_dir = 'data'
client_port = ${ports[0]#*:}
raft_port = ${ports[1]#*:}
http_port = ${ports[2]#*:}
admin_port = ${ports[3]#*:}
END
    ports=("${ports[@]:4}")
  done
  bounded "$ticketing" generate render "$bundle.toml" --out "$bundle"
  export TICKETING_CLIENT_FILE=$bundle/clients/app/client.json
  ca=$bundle/clients/app/ca.pem cert=$bundle/nodes/n$1/tls/server.pem key=$bundle/nodes/n$1/tls/server-key.pem
}

# start_node NUMBER FLAGS: start a node of the bundle with its existing data, as the server ticketing-NUMBER.
start_node() { launch "ticketing-$1" "$ticketing" serve --config "$bundle/nodes/n$1/ticketing.toml" "${@:2}"; }

# start_single NUMBER: start a single server with the settings of a new bundle, as the server ticketing-NUMBER.
start_single() {
  render_bundle "$1"
  local node=$bundle/nodes/n$1
  awk '/^\[/ { skips = /cluster/ } !skips' "$node/ticketing.toml" >"$node/single.toml"
  launch "ticketing-$1" "$ticketing" serve --config "$node/single.toml" --data-dir "$node/data"
  await_port "ticketing-$1" "${client[$1]}"
  bounded "$benchmarks" ready "${client[$1]}"
}

# start_single_and_redis: start a single server, and a Redis at $redis_addr. Both use TLS and sync each write.
start_single_and_redis() {
  start_single 1
  redis_addr=$("$benchmarks" ports 1)
  serve redis "$redis_addr" redis-server --bind 127.0.0.1 --port 0 --tls-port "${redis_addr#*:}" --tls-auth-clients no \
    --tls-cert-file "$cert" --tls-key-file "$key" --save '' --appendonly yes --appendfsync always --dir "$work"
}
