#!/usr/bin/env bash
# Records what a released program stores, in COMMIT.tar.gz. Run it once for each release.
#
#   record.sh PROGRAM COMMIT
#
#   a, b, c  data directories of a cluster after kill -9. a has no snapshot, and those of b and c have different
#            indexes. The leader's log ends with a grant of "uncommitted" that no other node has.
#   backup   a backup of that cluster
#   held     its locks, as lines "KEY TOKEN"
#   single   data directory of a single server, with single.held; not for 98929e1
set -euo pipefail
program=$1 commit=$2
archive=$PWD/$commit.tar.gz
[[ ! -e $archive ]] || { echo "$archive exists" >&2; exit 1; }
cd "$(mktemp -d)"
trap 'jobs -p | xargs -r kill -9' EXIT
export TICKETING_TOKEN=only-for-recording-these-test-files
(umask 077 && echo "billing $TICKETING_TOKEN" > tokens)

# hold N acquires a lock for good, one that expires, and one that it releases.
hold() {
  token=$("$program" acquire "held-$1" --lease 250s --wait 30s)
  [[ $commit = 98929e1 ]] || "$program" renew "held-$1" "$token" --lease 250s >&2
  echo "held-$1 $token"
  "$program" acquire "expired-$1" --lease 1s >&2
  "$program" release "released-$1" "$("$program" acquire "released-$1")" >&2
  "$program" bench --workers 1 --count 8 >&2
  sleep 1.5
}

ids=(a b c) thresholds=(100000 64 150) pids=()
for i in 0 1 2; do
  "$program" serve --listen 127.0.0.1:2731$i --admin-listen 127.0.0.1:2733$i --client-tokens-file tokens \
    --cluster-node-id "${ids[i]}" --cluster-data-dir "${ids[i]}" --cluster-listen 127.0.0.1:2732$i \
    --cluster-members a=127.0.0.1:27320=127.0.0.1:27310,b=127.0.0.1:27321=127.0.0.1:27311,c=127.0.0.1:27322=127.0.0.1:27312 \
    --cluster-snapshot-interval 1s --cluster-snapshot-threshold "${thresholds[i]}" >&2 &
  pids+=($!)
done
sleep 8
export TICKETING_ADDR=127.0.0.1:27310
for n in {1..10}; do hold "$n"; done > held
"$program" snapshot save backup --node 127.0.0.1:27320
"$program" members transfer-leader a --node 127.0.0.1:27320 || true # it may be the leader already
sleep 2.3
kill -9 "${pids[1]}" "${pids[2]}"
timeout 2 "$program" acquire uncommitted --lease 250s || true
kill -9 "${pids[0]}"
grep -qr uncommitted a/log || { echo "another entry was in flight: run this again" >&2; exit 1; }

if [[ $commit != 98929e1 ]]; then
  "$program" serve --listen 127.0.0.1:27313 --admin-listen 127.0.0.1:27333 --client-tokens-file tokens --data-dir single >&2 &
  sleep 3
  TICKETING_ADDR=127.0.0.1:27313 hold 1 > single.held
  kill -9 $!
fi
rm tokens
find . -name "*.wal" -exec fallocate --dig-holes {} \;
tar --sparse --hole-detection=raw --owner=0 --group=0 --numeric-owner -czf "$archive" -- *
