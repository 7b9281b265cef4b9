#!/usr/bin/env bash
# Records what a release stores and offers, in testdata/COMMIT. Run it once for each new release, with
# the program of that release, and add it and the printed hashes to harness_test.go.
#
#   internal/test/compat/record.sh COMMIT PROGRAM
set -euo pipefail
commit=$1 program=$(realpath "$2")
here=$(realpath "$(dirname "$0")")
out=$here/testdata/$commit
mkdir "$out" # fails if the release is recorded already
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# bundle NAME FIRST LAST FLAG... creates a bundle. FIRST and LAST are added to its cluster.toml.
bundle() {
  "$program" generate init --name "$1" --out init.toml --client web --client batch --admin alice --admin viktor=viewer "${@:4}" </dev/null
  printf '%b\n%s\n%b\n' "$2" "$(cat init.toml)" "$3" >"$1.toml"
  rm init.toml
  "$program" generate render "$1.toml"
}

# company_bundle creates a bundle with a company's CA, its proxy, and its certificate for the console.
company_bundle() {
  local ca request=(openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -days 365)
  "${request[@]}" -subj '/CN=Example Corp' -addext keyUsage=keyCertSign -keyout corp-key.pem -out corp.pem
  ca="ca = '''\n$(cat corp.pem)\n'''"
  bundle company "$quiet\nconsole_changes = true" '' --host a.example.com --target systemd
  printf '%b\n' '[outbound]' "proxy = 'http://locks@proxy.example.com:3128'" "no_proxy = ['corp.example.com']" "$ca" \
    '[console_tls]' "$ca" >>company/cluster.toml
  (umask 077 && echo only-for-this-test >company/proxy-password)
  "${request[@]}" -CA corp.pem -CAkey corp-key.pem -subj /CN=a.example.com -addext subjectAltName=DNS:a.example.com \
    -addext basicConstraints=CA:FALSE -addext extendedKeyUsage=serverAuth \
    -keyout company/nodes/a/tls/admin-key.pem -out company/nodes/a/tls/admin.pem
  rm corp-key.pem
  "$program" generate render company
}

cd "$work"
quiet='metrics = false'
bundle local '' '' --nodes 1
bundle pods "$quiet" '' --nodes 1 --target kubernetes
bundle provided "$quiet" '' --host a.example.com --target appliance --tls provided
bundle plain "$quiet" '' --host a.example.com --target compose --tls off --allow-plaintext
bundle changing "$quiet" "[settings]\nmax_waiters = 77" --host a.example.com --target systemd --client-certificates
bundle services "$quiet\nhttp = true\ntime_servers = ['ntp.example.com']\nsyslog_server = 'tcp://logs.example.com:514'" \
  "[[settings.namespace]]\nprefix = 'web/'\nclients = ['web']\nmax_locks = 9" --host a.example.com --target appliance
bundle shrunk "$quiet" '' --host a.example.com --target systemd
bundle edited "$quiet" '' --host a.example.com --target systemd --admin eve
echo '# by hand' >>edited/nodes/a/ticketing.service
sed -i "s/'eve'/'olga'/" edited/cluster.toml
"$program" generate render edited
bundle stale "$quiet" '' --host a.example.com --target compose
echo '# by hand' >>stale/compose.yaml
sed -i 's/a\.example\.com/b.example.com/' stale/cluster.toml
"$program" generate render stale --confirm-members
bundle overlaid "$quiet" '' --nodes 1 --target kubernetes
echo 'labels: [{pairs: {team: storage}}]' >>overlaid/kustomization.yaml
"$program" generate render overlaid
bundle networked "$quiet\nsearch_domains = ['corp.example.com']" '' --host 192.0.2.11/24 --gateway 192.0.2.1 --dns 192.0.2.2 --target appliance
bundle traced "$quiet\notlp_endpoint = 'https://collector.example.com:4318'" '' --host a.example.com --target systemd
(umask 077 && echo x-api-key=only-for-this-test >traced/otlp-headers)
"$program" generate render traced
company_bundle
"$program" generate add-node shrunk --id b --host b.example.com
"$program" generate remove-node shrunk b
"$program" generate add-node changing --id b --host b.example.com
cp -a changing outdated
"$program" generate rotate-token changing web
"$program" generate rotate-ca changing service
PATH=$(dirname "$program"):$PATH DESTDIR=$work/machine changing/nodes/a/install.sh
"$program" generate installer changing --client web --no-program --skip-check | DESTDIR=$work/machine sh
"$program" admin credential add olga --role operator --expires 90d --file credentials --json >credential.json

cd "$here"
RECORD=$work COMMIT=$commit PROGRAM=$program go test -tags e2e -count=1 -run '^TestReleasedNamesStillWork$' .
{
  cat "$work/names.txt"
  # The server's variables are only listed in its documentation.
  git grep -h '^- [*][*]' "$commit" -- ':/docs/*SETTINGS.md' | grep -oE 'TICKETING_[A-Z_]+' | sed 's/^/variable /'
} | LC_ALL=C sort -u >"$out/names.txt"
for list in python.txt java.txt node.txt; do LC_ALL=C sort -u "$work/$list" >"$out/$list"; done
rm "$work"/{names,python,java,node}.txt
tar -C "$work" --sort=name --owner=0 --group=0 --numeric-owner -czf "$out/stored.tar.gz" .
sha256sum testdata/"$commit"/*
