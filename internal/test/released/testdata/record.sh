#!/usr/bin/env bash
# Records what a released program stores at a feature level, in COMMIT-levelLEVEL.tar.gz. Run it in this directory,
# once for each level of a new release, and add the printed hash to released.go.
#
#   record.sh PROGRAM COMMIT LEVEL [FIRST OLD]
#
# Since 8513bb10, a server rises to level 11 by itself unless a member of its cluster is down. So below that level,
# there is no single server, and c stays down. FIRST, the program of 35354a9, then creates the directories at level 1,
# and OLD, the program of 59537c45, raises them to LEVEL.
#
# The records name the host, and the ports are fixed. So give each run namespaces of its own, also to run several at once:
#
#   unshare --net --uts sh -c 'ip link set lo up && hostname recorder && ./record.sh ...'
#
#   a, b, c  data directories of a cluster after kill -9. a has no snapshot, and those of b and c have different
#            indexes. The leader's log ends with a grant of "uncommitted" that no other node has.
#   backup   a backup of that cluster
#   held     its exclusive locks, as lines "KEY TOKEN". The function use_level says what else it has.
#   single   data directory of a single server, with single.held; not for 98929e1. Since f7f39a67, it has .problems.
#   applied  configuration and data directory of a node after "ticketing apply"; only at the newest level, since 6972cd6
#   sent     the same after an apply of the files that it had already; since a8a341c8, like the next two
#   taken    the same for a node that has missed this apply, and has taken the credentials from the others
#   machine  the root directory of a machine after two installers, of which the second has changed the client port
#   pod      the files of a pod that has revoked a token, and whose Secret was then rolled back; since 3926be2b, like the next two
#   lost     configuration and data directory of a single server that reports lost records, with lost.backup
#   results  a user's ticketing-results, with the result of a failed run that no server has received
#   restored the server "lost" after a restore and before its next grant, with restored.backup; since 05853055, like the next
#   undone   the same server after its data from before the loss has come back
#   shared   the server "restored" of 05853055 after an upgrade and the end of its backups, and a drill beside it; since a3fa30f8
#   reverted the server "lost" after an outdated copy has replaced its data; since 22365ad0
#   state    a user's XDG_STATE_HOME, with the default data directory of a server that was killed during a job with
#            a lock, and with that job's result; since 8513bb10
#
# The preview and 0.1.0 have only level 1, in COMMIT.tar.gz.
set -euo pipefail
program=$(realpath "$1") commit=$2 level=$3 first=${4:+$(realpath "$4")} old=${5:+$(realpath "$5")}
archive=$PWD/$commit-level$level.tar.gz
[[ ! -e $archive ]] || { echo "$archive exists" >&2; exit 1; }
work=$(mktemp -d)
end_jobs() { jobs -p | xargs -r kill || true; }
trap 'end_jobs; rm -rf "$work"' EXIT
go run seed.go "$level" > "$work/seed"
mkdir "$work/files"
cd "$work/files"
export TICKETING_TOKEN=only-for-recording-these-test-files XDG_RUNTIME_DIR=$work XDG_STATE_HOME=$work
(umask 077 && echo "billing $TICKETING_TOKEN" > ../tokens)
(umask 077 && echo http://127.0.0.1:27343/no-receiver > ../webhook-url) # the single server, which rejects the posts
TICKETING_ADMIN_CREDENTIAL=$("$program" admin credential add recorder --role admin --file ../credentials)
export TICKETING_ADMIN_CREDENTIAL

# serve PROGRAM N starts the node N of the cluster, or the single server for 3.
ids=(a b c) thresholds=(100000 64 150) pids=()
serve() {
  local flags=(--data-dir single)
  if (($2 < 3)); then
    flags=(--cluster-node-id "${ids[$2]}" --cluster-data-dir "${ids[$2]}" --cluster-listen "127.0.0.1:2732$2"
      --cluster-members "a=127.0.0.1:27320=127.0.0.1:27310,b=127.0.0.1:27321=127.0.0.1:27311,c=127.0.0.1:27322=127.0.0.1:27312"
      --cluster-heartbeat-timeout 5s --cluster-election-timeout 5s --cluster-leader-lease-timeout 5s
      --cluster-snapshot-interval 1s --cluster-snapshot-threshold "${thresholds[$2]}")
  fi
  TICKETING_HTTP_LISTEN=127.0.0.1:2734$2 TICKETING_WEBHOOK_URL_FILE=../webhook-url \
    "$1" serve --listen "127.0.0.1:2731$2" --admin-listen "127.0.0.1:2733$2" \
    --client-tokens-file ../tokens --admin-credentials-file ../credentials "${flags[@]}" >&2 &
  pids[$2]=$!
}

# start PROGRAM N... starts servers, and waits until they are ready.
start() {
  local n
  for n in "${@:2}"; do serve "$1" "$n"; done
  for n in "${@:2}"; do
    curl -fs --retry 60 --retry-delay 1 --retry-all-errors "127.0.0.1:2733$n/readyz" >&2
  done
}

stop() {
  kill "${pids[@]}"
  wait "${pids[@]}" || true
}

# lead PROGRAM N... starts servers. The other functions then use the first one, which leads.
lead() {
  local program=$1
  shift
  start "$program" "$@"
  export TICKETING_ADDR=127.0.0.1:2731$1 TICKETING_ADMIN=http://127.0.0.1:2733$1
  http=127.0.0.1:2734$1
  if (($# > 1)); then
    until curl -fs -H "Authorization: Bearer $TICKETING_ADMIN_CREDENTIAL" "$TICKETING_ADMIN/api/v1/node" | grep -q '"serving":true'; do
      "$program" members transfer-leader a || true # it may not have caught up
      sleep 2
    done
  fi
}

# found_at_level creates the cluster's directories at a level below the newest.
found_at_level() {
  start "$first" 0 1 2
  stop
  lead "$old" 0 1 2
  ((level == 1)) || "$old" snapshot restore ../seed --without-grace-period no-lease-is-live
  sleep 2
  stop
}

# begin N... starts servers. From level 6 on, a tick of the job "minutely" falls into an outage.
begin() {
  pids=()
  lead "$program" "$@"
  ((level < 11)) || run_on_clone
  if ((level >= 6)); then
    finish minutely '"schedule": "* * * * *", "zone": "UTC"' '"outcome": "succeeded"'
    if ((level >= 9)); then
      run drifting --schedule '0 2 * * *' --zone UTC -- true
      overlong=$(grant overlong '"lease": "250s", "schedule": "* * * * *", "zone": "UTC"')
    fi
    stop
    ((level < 10)) || store_result late -- true # the next run delivers it
    sleep 70
    lead "$program" "$@"
  fi
}

# post PATH FIELDS [CURL_FLAG...] sends a request to the HTTP API, from the client $client.
client=recorder
post() {
  curl -sS --fail-with-body -H "Authorization: Bearer $TICKETING_TOKEN" "$http/v1/$1" --json "{\"name\": \"$client\", $2}" "${@:3}"
}

# grant KEY FIELDS prints the token of a new lock.
grant() {
  post acquire "\"key\": \"$1\", $2" | sed -E 's/.*"token":"([0-9]+)".*/\1/'
}

# finish KEY ACQUIRE_FIELDS RELEASE_FIELDS acquires and releases a lock.
finish() {
  post release "\"key\": \"$1\", \"token\": \"$(grant "$1" "$2")\", $3" >&2
}

# run KEY ARGUMENT... starts a job as cron does.
run() {
  "$program" run "$@" < /dev/null 2>&1 | cat >&2
}

# run_on HOST KEY ARGUMENT... starts a job on another host.
run_on() {
  # shellcheck disable=SC2016 # the inner shell expands them
  unshare --uts sh -c 'hostname "$0" && exec "$@"' "$1" "$program" run "${@:2}" < /dev/null 2>&1 | cat >&2
}

# run_on_clone watches two ticks of a job on a host and its clone. The first runs outlast their period.
run_on_clone() {
  local seconds host runs
  sleep $((60 - $(date +%-S)))
  for seconds in 62 1; do
    runs=()
    for host in db-1 db-2; do
      run_on "$host" cloned-0123abcd@db-1 --watch-only --schedule '* * * * *' --zone UTC -- sleep "$seconds" &
      runs+=($!)
    done
    wait "${runs[@]}"
  done
  sleep 20 # until the incident is open
}

# store_result KEY ARGUMENT... watches a job while no server runs, and ends the sender of its result as a reboot would.
store_result() {
  run "$1" --watch-only "${@:2}" || (($? == 3))
  sleep 5
  kill -9 "$(tr -d ' ' < "$(echo "$work"/ticketing-results/*.lock)")"
}

# store_release kills a server without options during a job with a lock, and then the sender of that job's result.
store_release() {
  local -x XDG_STATE_HOME=$PWD/state TICKETING_ADDR=127.0.0.1:27350
  "$program" serve --listen "$TICKETING_ADDR" --admin-listen 127.0.0.1:27351 --client-tokens-file ../tokens >&2 &
  local server=$!
  curl -fs --retry 60 --retry-delay 1 --retry-all-errors 127.0.0.1:27351/readyz >&2
  run locked --try --cooldown 2h --lease 20s -- kill -9 "$server" || true
  sleep 5
  kill -9 "$(tr -d ' ' < "$(echo state/ticketing-results/*.lock)")"
}

# use_level stores what the levels add, and prints the exclusive locks among it.
use_level() {
  local long='"lease": "250s"' daily='"once_per": "day", "zone": "Europe/Berlin"'
  local claim='"claim": "0102030405060708090a0b0c0d0e0f10"'
  ((level >= 3)) || return 0
  echo "claimed $(grant claimed "$long, $claim"', "minimum": "7d"')"
  grant cancelled "$long, $claim" >&2
  post cancel '"key": "cancelled", '"$claim" >&2
  finish cooling "$long" '"cooldown": "7d"'
  grant crashed '"lease": "1s", "minimum": "7d"' >&2

  ((level >= 4)) || return 0
  finish daily "$daily"', "overdue": "2d"' '"outcome": "succeeded"'
  finish failing '"job": true' '"outcome": "failed", "exit": 3'
  echo "running $(grant running "$long, $daily")"
  post acquire '"key": "running", "wait": "1s", '"$daily" >&2 || true # it waits in vain
  finish reset "$daily" '"outcome": "succeeded"'
  "$program" jobs reset reset >&2
  finish forgotten '"job": true' '"outcome": "succeeded"'
  "$program" jobs forget forgotten >&2

  ((level >= 5)) || return 0
  echo "noted $(grant noted "$long"', "note": "web-3:8080"')"
  grant pool "$long"', "slots": 3, "note": "first"' >&2
  grant pool "$long"', "slots": 2, "note": "second"' >&2
  grant readers "$long"', "shared": true' >&2

  ((level >= 6)) || return 0
  local nightly='"schedule": "0 2 * * *", "zone": "Europe/Berlin", "late_after": "10m"'
  finish nightly "$nightly" '"outcome": "succeeded"'
  finish nightly "$nightly"', "again": true' '"outcome": "succeeded"'
  finish moved '"schedule": "0 3 * * *", "zone": "UTC"' '"outcome": "failed", "exit": 1'
  echo "moved $(grant moved "$long, $nightly")"
  finish chosen "$daily, \"scheduled_at\": \"$(date -u +%FT%TZ)\"" '"outcome": "succeeded"'
  finish unlimited '"overdue": "2d"' '"outcome": "succeeded"'
  finish unlimited '"overdue": "0s"' '"outcome": "interrupted"'
  finish cleared "$nightly" '"outcome": "succeeded"'
  "$program" jobs reset cleared >&2

  ((level >= 7)) || return 0
  local stoppable="$long"', "stoppable": true' token
  echo "stoppable $(grant stoppable "$stoppable")"
  echo "stopping $(grant stopping "$stoppable")"
  "$program" locks stop stopping --wait 0s --reason hangs >&2 || (($? == 8))
  token=$(grant stopped "$stoppable"', "job": true')
  "$program" locks stop stopped --wait 0s --pause 7d --reason migration >&2 || (($? == 8))
  post release "\"key\": \"stopped\", \"token\": \"$token\", \"outcome\": \"interrupted\"" >&2
  finish resumed '"job": true' '"outcome": "succeeded"'
  "$program" jobs pause resumed --for 7d --reason holiday >&2
  "$program" jobs resume resumed >&2
  finish alerting '"job": true, "warn_after": "1h", "alert_after": 3' '"outcome": "failed", "exit": 2, "output": "disk full"'

  # Level 8 adds the identity and the entries of the clock, which need no request.
  ((level >= 9)) || return 0
  run drifting --schedule '0 2 * * *' --zone UTC -- true
  echo "overlong $overlong"
  run overlong --try --schedule '* * * * *' --zone UTC -- true || (($? == 120))
  run watched --watch-only -- sleep 1
  "$program" run watching --watch-only --lease 250s -- sleep 8 >&2 &
  sleep 4
  kill -9 $! # its run stays in progress
  declare_jobs declared watched
  declare_jobs declared

  ((level >= 10)) || return 0
  local host
  "$program" run abandoned --watch-only --lease 3s -- sleep 8 >&2 &
  sleep 4
  kill -9 $! # the leader gives its run up
  for host in web-1 web-2 web-3 web-4; do
    run_on "$host" "fleet@$host" --watch-only --note 'Send invoices' -- sh -c 'exit 3' || (($? == 3))
  done
  "$program" jobs forget --machine web-4 >&2
  finish unlocked '"job": true' '"outcome": "succeeded"'
  run unlocked --watch-only -- true
}

# declare_jobs KEY... declares a crontab with these jobs.
declare_jobs() {
  printf "0 4 * * * $program run %s --watch-only --schedule '0 4 * * *' -- true\n" "$@" |
    "$program" crontab check --declare >&2 || (($? == 1)) # the lines name no server
}

# pile_up lets three clients wait in vain for one holder.
pile_up() {
  local waiters=()
  for _ in 1 2 3; do
    "$program" acquire held-1 --lease 30s --wait 5s >&2 &
    waiters+=($!)
  done
  wait "${waiters[@]}" || (($? == 3))
}

# fill_journal leaves the kinds of records in the journal that the other functions don't cause.
fill_journal() {
  local token
  token=$(grant errored '"lease": "30s"')
  post renew "\"key\": \"errored\", \"token\": \"$token\", \"lease\": \"30s\"" -H 'Ticketing-Source: orders.py:42' >&2
  for _ in 1 2 3; do "$program" acquire errored --lease 30s --try >&2 || (($? == 3)); done
  post release "\"key\": \"errored\", \"token\": \"$token\"" -H 'Ticketing-Errored: true' >&2

  token=$("$program" acquire outlived --lease 1s)
  sleep 3
  "$program" renew outlived "$token" >&2 || true # both come too late
  "$program" release outlived "$token" >&2 || true

  "$program" locks release-all --prefix forced --up-to-token "$("$program" acquire forced --lease 30s)" --reason hangs --now >&2
}

# give_up releases two locks that their holders have counted as lost: one while its work runs, and one long after.
give_up() {
  local token mark='Ticketing-Gave-Up: true'
  token=$(grant doubted '"lease": "30s"')
  post release "\"key\": \"doubted\", \"token\": \"$token\"" -H "$mark" -H 'Ticketing-Loss: stalled' \
    -H 'Ticketing-Loss-Ms: 31000' >&2

  token=$(grant dropped '"lease": "2s"')
  sleep 4
  post release "\"key\": \"dropped\", \"token\": \"$token\"" -H "$mark" -H 'Ticketing-Idle-Ms: 3500' >&2 || true
}

# overlap_itself lets a process acquire a lock again, and only then release its expired one.
overlap_itself() {
  local client='web-1 billing[77]' expired next
  expired=$(grant overlapped '"lease": "2s"')
  sleep 4
  next=$(grant overlapped '"lease": "30s"')
  sleep 2
  post release "\"key\": \"overlapped\", \"token\": \"$expired\"" >&2 || true
  post release "\"key\": \"overlapped\", \"token\": \"$next\"" >&2
}

# queue_behind_writer lets a reader wait in vain, because a writer waits for the reader that use_level has left.
queue_behind_writer() {
  "$program" acquire readers --lease 30s --wait 6s >&2 &
  sleep 2
  post acquire '"key": "readers", "shared": true, "wait": "2s"' >&2 || true
  wait $! || (($? == 3))
}

# hold N acquires a lock for good, one that expires, and one that it releases.
hold() {
  token=$("$program" acquire "held-$1" --lease 250s --wait 30s)
  "$program" renew "held-$1" "$token" --lease 250s >&2
  echo "held-$1 $token"
  "$program" acquire "expired-$1" --lease 1s >&2
  "$program" release "released-$1" "$("$program" acquire "released-$1" --lease 30s)" >&2
  "$program" bench --workers 1 --count 8 >&2
  sleep 1.5
}

# apply_bundle lets a node receive a bundle that adds a client, replaces an admin and changes a setting.
apply_bundle() {
  cat > ../applied.toml <<END
name = "applied"
client = [{name = "web"}]
admin = [{name = "alice", role = "admin"}, {name = "eve", role = "admin"}]
node = [{id = "a", hosts = ["127.0.0.1"], data_dir = "data", client_port = 27314, raft_port = 27324, admin_port = 27334}]
END
  "$program" generate render ../applied.toml --out ../bundle >&2
  cp -a ../bundle/nodes/a applied
  serve_node applied
  curl -fsk --retry 60 --retry-delay 1 --retry-all-errors https://127.0.0.1:27334/readyz >&2
  sed -i 's/"web"}/&, {name = "batch"}/; s/"eve"/"olga"/; $a settings.max_waiters = 77' ../applied.toml
  "$program" generate render ../applied.toml --out ../bundle >&2
  env -u TICKETING_ADMIN -u TICKETING_ADMIN_CREDENTIAL "$program" apply ../bundle --operator alice >&2
  stop
  grep -q '^admin:' applied/revoked
}

# serve_node DIRECTORY starts a node of a bundle.
serve_node() {
  "$program" serve --config "$1/ticketing.toml" >&2 &
  pids+=($!)
}

# miss_apply replaces the client web by batch on two nodes, while the third is down.
miss_apply() {
  cat > ../missed.toml <<END
name = "missed"
client = [{name = "web"}]
admin = [{name = "alice", role = "admin"}]
node = [
  {id = "a", hosts = ["127.0.0.1"], data_dir = "data", client_port = 27315, raft_port = 27325, admin_port = 27335},
  {id = "b", hosts = ["127.0.0.1"], data_dir = "data", client_port = 27316, raft_port = 27326, admin_port = 27336},
  {id = "c", hosts = ["127.0.0.1"], data_dir = "data", client_port = 27317, raft_port = 27327, admin_port = 27337},
]
END
  "$program" generate render ../missed.toml --out ../missed >&2
  cp -a ../missed/nodes/c taken
  touch taken/has-served # the node notes the other members in it
  cp -a ../missed/nodes/b ../second
  sed -i 's/"web"/"batch"/' ../missed.toml
  "$program" generate render ../missed.toml --out ../missed >&2
  cp -a ../missed/nodes/a sent
  install -D /dev/null sent/data/.received # it seems to have lost received files, so apply sends them
  pids=()
  for dir in sent ../second taken; do serve_node "$dir"; done
  curl -fsk --retry 60 --retry-delay 1 --retry-all-errors https://127.0.0.1:27337/readyz >&2
  kill "${pids[2]}"
  wait "${pids[2]}"
  unset 'pids[2]'
  env -u TICKETING_ADMIN -u TICKETING_ADMIN_CREDENTIAL "$program" apply ../missed --operator alice >&2 || true # c is down
  grep -q '"sent"' sent/data/.bundle/state.json
  serve_node taken
  timeout 60 sh -c 'until grep -q taken taken/data/.bundle/state.json; do sleep 1; done'
  stop
}

# install_twice runs a node's installer before and after a change that needs a restart.
install_twice() {
  local port
  for port in 5225 5235; do
    cat > ../installed.toml <<END
name = "installed"
target = "systemd"
client = [{name = "web"}]
admin = [{name = "alice", role = "admin"}]
node = [{id = "a", hosts = ["a.example.com"], client_port = $port}]
END
    "$program" generate render ../installed.toml --out ../installed >&2
    "$program" generate installer ../installed a | DESTDIR=$PWD/machine sh >&2
  done
  rm -r machine/usr # the program
}

# mount_secret DIRECTORY VERSION FILE... updates the volume of a Secret with files of node a, as the kubelet does.
mount_secret() {
  local file
  mkdir -p "$1/$2"
  for file in "${@:3}"; do cp "../pod/nodes/a/$file" "$1/$2/a_${file//\//_}"; done
  ln -sfn "$2" "$1/..data"
}

# revoke_in_pod replaces the client web by batch and renews the certificate, both through the Secrets of a pod.
revoke_in_pod() {
  local credentials=(revision.json ticketing.toml tokens admin-credentials) state=pod/ticketing/data/.bundle/state.json
  cat > ../pod.toml <<END
name = "pod"
client = [{name = "web"}]
admin = [{name = "alice", role = "admin"}]
node = [{id = "a", hosts = ["127.0.0.1"], data_dir = "data", client_port = 27318, raft_port = 27328, admin_port = 27338}]
END
  "$program" generate render ../pod.toml --out ../pod >&2
  mkdir pod
  cp -a ../pod/nodes/a pod/ticketing
  sed -i /allow_apply/d pod/ticketing/ticketing.toml
  mount_secret pod/ticketing-credentials ..1 "${credentials[@]}"
  pids=()
  serve_node pod/ticketing
  curl -fsk --retry 60 --retry-delay 1 --retry-all-errors https://127.0.0.1:27338/readyz >&2
  sed -i 's/"web"/"batch"/' ../pod.toml
  "$program" generate render ../pod.toml --out ../pod >&2
  "$program" generate renew ../pod >&2
  mount_secret pod/ticketing-credentials ..2 "${credentials[@]}"
  mount_secret pod/ticketing-certificates ..1 tls/server.pem tls/server-key.pem
  timeout 60 sh -c "until grep -q revoked $state && grep -q '\"certificate\"' $state; do sleep 1; done"
  stop
  ln -sfn ..1 pod/ticketing-credentials/..data
}

# lose_records starts a server that has served on an empty directory. It needs more than four minutes.
lose_records() {
  export TICKETING_ADDR=127.0.0.1:27319 TICKETING_ADMIN=http://127.0.0.1:27339
  mkdir lost ../before-loss
  touch lost/has-served
  cat > lost/ticketing.toml <<END
listen = "$TICKETING_ADDR"
data_dir = "data"
admin.listen = "127.0.0.1:27339"
END
  unset TICKETING_TOKEN TICKETING_ADMIN_CREDENTIAL
  for _ in before after; do
    [[ ! -e lost/data ]] || mv lost/data lost.backup ../before-loss
    pids=()
    serve_node lost
    curl -fs --retry 300 --retry-delay 1 --retry-all-errors "$TICKETING_ADMIN/readyz" >&2
    "$program" acquire held --lease 250s --wait 255s >&2
    "$program" snapshot save - > lost.backup
    stop
  done
}

# restore_and_undo continues lose_records with copies of its server.
restore_and_undo() {
  cp -a lost restored
  pids=()
  serve_node restored
  curl -fs --retry 300 --retry-delay 1 --retry-all-errors "$TICKETING_ADMIN/readyz" >&2
  "$program" snapshot restore ../before-loss/lost.backup >&2
  "$program" snapshot save - > restored.backup
  stop

  mkdir undone
  cp -a restored/{ticketing.toml,has-served} ../before-loss/data undone
  pids=()
  serve_node undone
  curl -fs --retry 300 --retry-delay 1 --retry-all-errors "$TICKETING_ADMIN/readyz" >&2
  stop
  grep -q '"undone"' undone/data/node.json
}

# revert_to_copy continues lose_records with a copy of its server, whose data goes back to before its last start.
revert_to_copy() {
  cp -a lost reverted
  pids=()
  serve_node reverted
  curl -fs --retry 300 --retry-delay 1 --retry-all-errors "$TICKETING_ADMIN/readyz" >&2
  stop

  rm -r reverted/data
  cp -a lost/data reverted
  pids=()
  serve_node reverted
  timeout 60 sh -c "until grep -q '\"copy\"' reverted/data/node.json; do sleep 1; done"
  stop
}

# share_marker upgrades a server of 0.6.0, and starts a second one whose configuration file is in the same directory.
share_marker() {
  mkdir shared
  tar -xzf "${archive%/*}/05853055-level11.tar.gz" -C shared --strip-components 1 restored
  pids=()
  serve_node shared
  curl -fs --retry 300 --retry-delay 1 --retry-all-errors "$TICKETING_ADMIN/readyz" >&2
  "$program" snapshot stop-expecting --reason 'weekly now' >&2

  sed 's/"data"/"drill"/; s/:273/:274/' shared/ticketing.toml > shared/drill.toml
  "$program" serve --config shared/drill.toml >&2 &
  pids+=($!)
  timeout 300 sh -c 'until grep -q drill shared/has-served; do sleep 1; done'
  stop
}

if [[ $old ]]; then
  found_at_level
  begin 0 1
else
  ( # These mostly wait for grace periods.
    trap end_jobs EXIT
    lose_records
    restore_and_undo
    share_marker
    revert_to_copy
  ) &
  losses=$!
  apply_bundle
  miss_apply
  install_twice
  revoke_in_pod
  begin 0 1 2
fi
use_level > held
for n in {1..10}; do hold "$n"; done >> held
"$program" snapshot save backup
sleep 2.3
((level < 8)) || finish recent '"lease": "30s"' '"outcome": "succeeded"' # or an entry of the clock would come first
# The request must reach the leader before its next idle entry. Starting a program can take too long.
body='{"key": "uncommitted", "lease": "250s"}'
exec 3<>/dev/tcp/127.0.0.1/27340
kill -9 "${pids[@]:1}"
printf '%s\r\n' 'POST /v1/acquire HTTP/1.1' "Host: $http" "Authorization: Bearer $TICKETING_TOKEN" \
  'Content-Type: application/json' "Content-Length: $((${#body} + 2))" '' "$body" >&3
((level >= 3)) || timeout 2 "$program" acquire uncommitted --lease 250s || true # a cluster has no HTTP API yet
sleep 1.5
kill -9 "${pids[0]}"
grep -qr uncommitted a/log || { echo "another entry was in flight: run this again" >&2; exit 1; }

if [[ ! $old ]]; then
  begin 3
  { use_level; hold 1; } > single.held
  pile_up
  fill_journal
  give_up
  overlap_itself
  queue_behind_writer
  timeout 120 sh -c 'until zgrep -q "symptom.:.revoked" single/.problems; do sleep 1; done' # the forced release is judged
  timeout 120 sh -c 'until zgrep -q other_is_itself single/.problems; do sleep 1; done'
  timeout 120 sh -c 'until zgrep -q "incident.:{[^}]*failing" single/.incidents; do sleep 1; done' # its incident is open
  sleep 20 # until the history and the profile are saved
  kill -9 "${pids[3]}"

  store_result stored --keep-output -- sh -c 'echo disk full; exit 3'
  mv "$work/ticketing-results" results
  store_release
  wait "$losses"
fi

for dir in a b c; do
  [[ $(cat "$dir/.level") == "$level" ]] || { echo "$dir is not at level $level" >&2; exit 1; }
done
find . -name "*.wal" -exec fallocate --dig-holes {} \;
tar --sparse --hole-detection=raw --owner=0 --group=0 --numeric-owner -czf "$archive" -- *
sha256sum "$archive"
