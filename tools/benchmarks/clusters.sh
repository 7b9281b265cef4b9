# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # the variables are shared with measure.sh, bundle.sh and the scripts
# Functions for three nodes of Ticketing beside three of etcd. The scripts source this file after bundle.sh.

# The name of a node's process consists of the system and this number, such as etcd-1.
nodes=(1 2 3)
declare -A etcd_client etcd_peer
relayed=() # the addresses at which "benchmarks relay" listens

addresses() { echo "${client[1]},${client[2]},${client[3]}"; }

# behind ADDR: print where the server with an address must listen.
behind() {
  if [[ " ${relayed[*]} " == *" $1 "* ]]; then
    echo "127.0.0.2:${1#*:}"
  else
    echo "$1"
  fi
}

# node_at ADDR: print the number of the node with a client address, in either system.
node_at() {
  local n
  for n in "${nodes[@]}"; do
    [[ $1 != "${client[$n]}" && $1 != "${etcd_client[$n]}" ]] || echo "$n"
  done
}

build_etcd() { go -C tools/benchmarks/etcd build -o "$work/etcd-server" go.etcd.io/etcd/server/v3; }

# plan_etcd: choose the addresses and the directory of a new cluster. The bundle's nodes may not have opened their ports yet.
plan_etcd() {
  local n ports taken=$((4 * ${#nodes[@]}))
  mapfile -t ports < <("$benchmarks" ports $((6 + taken)) | grep -vFf <(sed -n 's/.*_port = /:/p' "$bundle.toml"))
  for n in "${nodes[@]}"; do
    etcd_client[$n]=${ports[n - 1]} etcd_peer[$n]=${ports[n + 2]}
    rm -rf "$work/e$n"
  done
  export ETCD_ADDRS=${etcd_client[1]},${etcd_client[2]},${etcd_client[3]} ETCD_CA=$ca
}

# start_etcd_node NUMBER: start a node. It avoids --peer-auto-tls, whose P-521 keys make each handshake much slower.
start_etcd_node() {
  local n=$1
  launch "etcd-$n" env "SSL_CERT_FILE=$ca" "$work/etcd-server" --name "e$n" --data-dir "$work/e$n" --log-level error \
    --listen-client-urls "https://$(behind "${etcd_client[$n]}")" --advertise-client-urls "https://${etcd_client[$n]}" \
    --listen-peer-urls "https://$(behind "${etcd_peer[$n]}")" --initial-advertise-peer-urls "https://${etcd_peer[$n]}" \
    --cert-file "$cert" --key-file "$key" --peer-cert-file "$cert" --peer-key-file "$key" \
    --initial-cluster "e1=https://${etcd_peer[1]},e2=https://${etcd_peer[2]},e3=https://${etcd_peer[3]}"
}

# start_etcd: start all nodes, and wait for a leader. $work/out has its address.
start_etcd() {
  local n
  for n in "${nodes[@]}"; do
    start_etcd_node "$n"
  done
  bounded "$benchmarks" etcd-leader "$ETCD_ADDRS"
}

# kill_leader SYSTEM PEER ADDRS LEADER START: measure the stall of a busy key. Then the function START starts
# the killed node again.
kill_leader() {
  local n
  n=$(node_at "$4")
  disown "${pids[$1-$n]}" # or bash would report its end
  bounded "$benchmarks" stall "$2" "$3" "${pids[$1-$n]}"
  say "$1, kill $round: $(<"$work/out") s"
  figure "stall-$1" "$(<"$work/out")"
  "$5" "$n"
  await_port "$1-$n" "$4"
  sleep 1 # to catch up
}

# kill_leaders START: kill the leader of each system. The function START starts a node of Ticketing.
kill_leaders() {
  local leader
  leader=$("$benchmarks" leader "$(addresses)")
  kill_leader ticketing hold "$(addresses)" "$leader" "$1"
  leader=$("$benchmarks" etcd-leader "$ETCD_ADDRS")
  kill_leader etcd etcd "$ETCD_ADDRS" "$leader" start_etcd_node
}
