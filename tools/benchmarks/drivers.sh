# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # the variables are shared with measure.sh and the scripts
# Functions that build the libraries' drivers. Sourcing this file also sets $languages from the script's arguments.

known=(go rust java python node)
languages=("$@")
(($# > 0)) || languages=("${known[@]}")
for language in "${languages[@]}"; do
  if [[ " ${known[*]} " != *" $language "* ]]; then
    echo "usage: $0 [LANGUAGE...], with these languages: ${known[*]}" >&2
    exit 2
  fi
done

# Each language has two functions. build_LANGUAGE DIR installs its driver into a new directory. use_LANGUAGE DIR sets
# $driver to the command, and $peer to the name of the Redis lock. It may also change $warm_up. Both use the
# library of the current directory.

build_go() { go -C tools/benchmarks build -o "$1/driver" ./godriver; }

use_go() { driver=("$1/driver") peer=redsync; }

build_rust() {
  local target=${CARGO_TARGET_DIR:-clients/rust/target}
  cargo build --quiet --release --locked --manifest-path clients/rust/bench/Cargo.toml --target-dir "$target"
  cp "$target/release/ticketing-bench" "$1/driver"
}

use_rust() { driver=("$1/driver") peer=rslock; }

build_python() { install_redis_py "$1"; }

use_python() {
  use_redis_py "$1"
  driver=("${python[@]}" "$PWD/clients/python/bench_driver.py") peer=redis-py
}

build_node() {
  local package
  cp -r clients/node/bench/. "$1"
  package=$(node clients/node/pack.mjs "$1")
  npm install --prefix "$1" --loglevel error --prefer-offline --ignore-scripts --no-audit --no-fund "$package"
}

use_node() { driver=(node "$1/driver.mjs") peer=redlock warm_up=10; }

build_java() {
  mvn --batch-mode --quiet -f clients/java "-Dticketing.target=$1" compile dependency:copy-dependencies
  mvn --batch-mode --quiet -f clients/java/bench "-DoutputDirectory=$1/lib" dependency:copy-dependencies
  javac -proc:none -cp "$1/classes:$1/lib/*" -d "$1/classes" clients/java/bench/Driver.java
}

use_java() { driver=(java -cp "$1/classes:$1/lib/*" Driver) peer=Redisson warm_up=20; }
