//go:build e2e

package appliance_test

import (
	"path/filepath"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/need"
)

// callAPI defines the shell function "api PATH [CURL OPTIONS]", which acts as the admin ops.
const callAPI = `api() {
	route=$1; shift
	curl --silent --show-error --noproxy '*' --cacert locks/admins/ops/ca.pem --header 'Content-Type: application/json' \
		--header "Authorization: Bearer $(cat locks/admins/ops/admin-token)" "https://$host:5280/api/v1/$route" "$@"
}
`

// inspect checks what the console's Cluster page gets from the appliance.
func (s *simulated) inspect() {
	need.Tool(s.t, "curl")
	s.must(callAPI+"echo 0.7.0.20270102030405 > ticketing-build; api appliances", `"built":"2027-01-02T03:04:05Z"`, `"free_bytes":`)
	s.must(callAPI+`api actions/download-support --data '{"reason":"ticket 7"}' > archive; tar -tzf archive
		grep -h . locks/admins/*/admin-token locks/clients/*/token locks/nodes/a/tls/*-key.pem > lines; grep -E '.{20}' lines > secrets
		if tar -xzOf archive | grep -F -f secrets; then exit 1; fi`, "/status.txt", "/log.txt", "/config-file.txt")
	s.must("tar -xzOf archive --wildcards '*/machine.txt'", "appliance build: 0.7.0.20270102030405")
	s.must("grep 'ticket 7' var/lib/ticketing/audit.jsonl", "download-support", `"ops"`, `"done"`)
	s.must(callAPI+"api session/code --request POST", "only for the screen")
}

// regainAccess follows the manual's ways back in. The lost token has reached the appliance in another way each time.
func (s *simulated) regainAccess() {
	const rotate = "ticketing generate rotate-token locks ops; "
	const loseToken = "cp -a locks/admins/ops lost; rm locks/admins/ops/admin-token; " + rotate
	const before = "cp -a locks/admins/ops locks/admins/before; "
	const upload = "as before appliance configure locks/nodes/a/appliance.iso; rm -r locks/admins/before; "
	const loseBundle = `cp -a locks/admins/ops lost; rm -r locks
		ticketing generate init locks --host $host --target appliance --admin ops`
	s.must("TICKETING_CLIENT_FILE=locks/clients/app/client.json ticketing acquire kept --lease 250s > fence")
	for _, loss := range []string{rotate + "ticketing apply locks; " + loseToken, before + rotate + upload + loseToken, loseToken, loseBundle} {
		s.must(loss)
		s.attach("locks")
		s.boot()
		s.await(`as ops locks show kept --json | grep "\"$(cat fence)\""`)
		s.await(`TICKETING_CLIENT_FILE=locks/clients/app/client.json ticketing renew kept "$(cat fence)" --lease 250s`) // still held
		s.must("if as ../../lost status; then exit 1; fi; rm -r lost", "admin token not accepted")
	}
	s.must("ticketing apply locks", "up to date")
}

func TestOnlyAVolumeWithNetworkSettingsReplacesATypedAddress(t *testing.T) {
	t.Parallel()
	s := newSimulated(t)
	setup, _ := filepath.Abs("files/usr/lib/appliance/setup")
	start := inside + "'" + setup + "'; echo files: $(ls etc/systemd/network)"
	s.render("", "")
	s.must("mkdir -p var/lib/ticketing etc/systemd/network")
	s.must("ticketing on-appliance setup etc/ticketing; touch etc/systemd/network/20-screen.network")
	s.attach("locks")
	s.must(start, "files: 20-screen.network\n")
	s.must(`edit 's|^id = .*|&\naddress = "10.0.0.5/24"|'`)
	s.attach("locks")
	s.must(start, "files: 10-bundle.network\n")
}
