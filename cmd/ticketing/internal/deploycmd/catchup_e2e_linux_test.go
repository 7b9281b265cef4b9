//go:build e2e

package deploycmd

import (
	"fmt"
	"testing"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/internal/test/need"
)

// A node misses the rotation of a token and the removal of an admin, comes back, and leads. A job keeps its lock throughout.
func TestANodeThatMissedARotationLeads(t *testing.T) {
	t.Parallel()
	need.Tool(t, "curl")
	h := newHosts(t, "a", "b", "c")
	h.installProgram()
	h.run("ticketing generate init locks --host a --host b --host c --target systemd; ticketing generate add-admin locks eve --role admin")
	for _, id := range []string{"a", "b", "c"} {
		h.run(fmt.Sprintf("scp /usr/local/bin/ticketing root@%s:/usr/local/bin/ticketing", id))
		h.run(fmt.Sprintf("ticketing generate installer locks %[1]s --no-program | ssh root@%[1]s sh", id))
	}
	h.await("ssh root@a ticketing status", "healthy voters: 3 of 3")
	h.run("cp -a locks old; ssh root@c systemctl stop ticketing")

	for _, change := range []string{"rotate-token locks app", "rotate-token locks app --finish", "remove-admin locks eve"} {
		h.exits(exitcode.Degraded, "ticketing generate "+change+" > /dev/null && ticketing apply locks", "node c at c:5226 is unreachable")
	}
	finishJob := h.startJob("TICKETING_CLIENT_FILE=locks/clients/app/client.json ticketing")
	wantCurrent := func() {
		t.Helper()
		h.await("ssh root@a ticketing members transfer-leader c", "")
		h.run("ticketing run new --client-file locks/clients/app/client.json -- true")
		h.exits(0, "! ticketing acquire old --lease 30s --wait 5s --client-file old/clients/app/client.json", "token")
		h.exits(0, `curl -sS -o /dev/null -w '%{http_code} ' --cacert old/clients/app/ca.pem -H "Authorization: Bearer $(cat old/clients/app/token)" `+
			`-H 'Content-Type: application/json' -d '{"key": "old"}' https://c:5227/v1/acquire`, "401")
		h.exits(exitcode.Refused, "ticketing apply old --operator eve", "node c refuses: the certificate of the operator eve was withdrawn")
	}

	h.run("ssh root@c systemctl start ticketing")
	wantCurrent()
	wantParts(t, h.await("ssh root@a ticketing status", "It has taken the newest credentials"), "node c is behind")
	wantParts(t, h.log("c"), "took newer credentials from another node", "client token app")

	t.Log("the old installer brings nothing back")
	h.refuses("c", installLine("old", "c"), "the bundle is outdated")
	h.exits(0, installLine("old", "c")+withReplace+" --restart", "keeps the newer credentials")
	wantCurrent()

	h.exits(0, "ticketing apply locks", "updated node c")
	h.await("ssh root@a ticketing status --strict", "healthy voters: 3 of 3")
	finishJob("a")
}
