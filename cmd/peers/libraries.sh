#!/usr/bin/env bash
# Measures each library's usual hold beside the usual Redis lock of its language, and prints a Markdown table. Both servers
# use TLS and sync to disk. The machine must be quiet. It needs redis-server, and each language's tools. See README.md.
#
# The arguments select languages. Without any, it measures all.
#
#   BENCH_PROGRAM     the program ticketing to measure (built from this tree)
#   BENCH_ROUNDS      number of measurements of each row (9); 0 only builds
#   BENCH_SECONDS     length of a measurement in seconds (1)
#   BENCH_WARM_UP     seconds in which each driver runs before its first measurement (20 for Java, otherwise 2)
#   BENCH_CALLERS     numbers of concurrent callers, separated by commas (1,32)
#   BENCH_BUILT       a directory that keeps the programs and drivers; those that it has are not built again (none)
#   BENCH_DIR         data directory of the servers; must be on a disk (build)
set -euo pipefail
program=${BENCH_PROGRAM:+$(realpath -e "$BENCH_PROGRAM")}
built=${BENCH_BUILT:+$(realpath -m "$BENCH_BUILT")}
cd "$(dirname "$0")/../.."

known=(go rust python node java)
languages=("$@")
(($# > 0)) || languages=("${known[@]}")
for language in "${languages[@]}"; do
  if [[ " ${known[*]} " != *" $language "* ]]; then
    echo "usage: $0 [LANGUAGE...], with these languages: ${known[*]}" >&2
    exit 2
  fi
done
if ! command -v redis-server >/dev/null; then
  echo "bench: redis-server is not installed" >&2
  exit 1
fi
rounds=${BENCH_ROUNDS:-9}
seconds=${BENCH_SECONDS:-1}
scratch=$(realpath -m "${BENCH_DIR:-build}")
mkdir -p "$scratch"
# shellcheck source=cmd/peers/measure.sh
source cmd/peers/measure.sh
limit=$((limit * (rounds + 1)))
built=${built:-$work/built}
mkdir -p "$built"

# Each language has two functions. build_LANGUAGE DIR installs its driver into a new directory. use_LANGUAGE DIR sets
# $driver to the command, and $peer to the name of the Redis lock. It may also change $systems and $warm_up.

build_go() { go -C cmd/peers build -o "$1/driver" ./godriver; }

use_go() { driver=("$1/driver") peer=redsync; }

build_rust() {
  local target=${CARGO_TARGET_DIR:-clients/rust/target}
  cargo build --quiet --release --locked --manifest-path clients/rust/bench/Cargo.toml --target-dir "$target"
  cp "$target/release/ticketing-bench" "$1/driver"
}

use_rust() { driver=("$1/driver") peer=rslock; }

build_python() { python3 -m pip install --quiet --target "$1" "$(grep '^redis==' clients/python/requirements-test.txt)"; }

use_python() {
  driver=(env "PYTHONPATH=clients/python/src:$1" "PYTHONPYCACHEPREFIX=$1/cache" python3 clients/python/bench_driver.py)
  peer=redis-py systems+=,bare
}

build_node() {
  local package
  cp -r clients/node/bench/. "$1"
  package=$(node clients/node/pack.mjs "$1")
  npm install --prefix "$1" --loglevel error --prefer-offline --ignore-scripts --no-audit --no-fund "$package"
}

use_node() { driver=(node "$1/driver.mjs") peer=redlock systems+=,bare; }

build_java() {
  mvn --batch-mode --quiet -f clients/java "-Dticketing.target=$1" compile dependency:copy-dependencies
  mvn --batch-mode --quiet -f clients/java/bench "-DoutputDirectory=$1/lib" dependency:copy-dependencies
  javac -proc:none -cp "$1/classes:$1/lib/*" -d "$1/classes" clients/java/bench/Driver.java
}

use_java() { driver=(java -cp "$1/classes:$1/lib/*" Driver) peer=Redisson warm_up=20; }

build_programs() {
  go -C cmd/peers build -o "$1" . ./libraries
  [[ -n $program ]] || CGO_ENABLED=0 go build -o "$1" ./cmd/ticketing
}

for part in programs "${languages[@]}"; do
  [[ ! -d $built/$part ]] || continue
  say "building: $part"
  mkdir "$work/$part"
  "build_$part" "$work/$part" >&2
  mv "$work/$part" "$built/$part"
done
((rounds > 0)) || exit 0
ticketing=${program:-$built/programs/ticketing}

mapfile -t addrs < <("$built/programs/peers" ports 5)
cat >"$work/cluster.toml" <<END
name = 'bench'
http = true
[client_tls]
mode = 'generated'
[[client]]
name = 'app'
[[admin]]
name = 'admin'
role = 'admin'
[[node]]
id = 'a'
hosts = ['127.0.0.1']
data_dir = 'data'
client_port = ${addrs[0]#*:}
raft_port = ${addrs[1]#*:}
http_port = ${addrs[2]#*:}
admin_port = ${addrs[3]#*:}
END
bundle=$work/bundle
bounded "$ticketing" generate render "$work/cluster.toml" --out "$bundle"
serve ticketing "${addrs[2]}" "$ticketing" serve --config "$bundle/nodes/a/ticketing.toml"
serve redis "${addrs[4]}" redis-server --bind 127.0.0.1 --port 0 --tls-port "${addrs[4]#*:}" --tls-auth-clients no \
  --tls-cert-file "$bundle/nodes/a/tls/server.pem" --tls-key-file "$bundle/nodes/a/tls/server-key.pem" \
  --save '' --appendonly yes --appendfsync always --dir "$work"

unset "${!TICKETING_@}"
export TICKETING_CLIENT_FILE=$bundle/clients/app/client.json REDIS_CA=$bundle/clients/app/ca.pem REDIS_PORT=${addrs[4]#*:}
bounded "$ticketing" run ready -- true

echo "$(machine), Redis $(redis_version); medians of $rounds rounds of $seconds s. Times and counts are for one lock."
echo
"$built/programs/libraries" -heading
for language in "${languages[@]}"; do
  say "measuring: $language"
  systems=ticketing,redis warm_up=2
  "use_$language" "$built/$language"
  bounded "$built/programs/libraries" -language "$language" -peer "$peer" -systems "$systems" \
    -callers "${BENCH_CALLERS:-1,32}" -rounds "$rounds" -time "${seconds}s" -warm-up "${BENCH_WARM_UP:-$warm_up}s" \
    -ticketing "${pids[ticketing]}" -redis "${pids[redis]}" -admin "${addrs[3]}" -monitoring "$bundle/monitoring" "${driver[@]}"
  cat "$work/err" >&2
  cat "$work/out"
done
