package browser

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/security"

	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// removeMember clicks the button that removes a node on the page Cluster.
func (b *tab) removeMember(id string) {
	b.t.Helper()
	find := `[...document.querySelectorAll('.node-list tbody tr')]
		.find((row) => row.querySelector('b').textContent === ` + js(id) + `)?.querySelector('button.danger')`
	b.clickFound(find)
}

func TestTheConsolesStepsReplaceANodeOfABundle(t *testing.T) {
	t.Parallel()
	c := newEditable(t, "", "a", "b", "c")
	own := filepath.Join(t.TempDir(), "locks") // the nodes run from c.bundle
	program := testenv.Program(t)
	testenv.Run(t, ".", nil, "cp", "-a", c.bundle, own)
	c.start(t)
	token := readSecret(t, own, "admins/ops/admin-token")
	b := openTab(t)
	b.expects("502", "503", "WebSocket")
	b.do(security.SetIgnoreCertificateErrors(true))
	b.signIn(c.nodes[0], token)
	p := openSettings(b, token, timeout)
	clientFile := p.addClient(t.TempDir()) // the admin's bundle lacks this change

	t.Log("Add member and Remove show the bundle's steps")
	c.nodes[2].Kill()
	b.to("/cluster")
	b.button("Add member…")
	b.await("/add-node/.test(document.querySelector('dialog')?.innerText) && !document.querySelector('dialog form')")
	b.button("Close")
	b.removeMember("c")
	b.awaitText("remove-node BUNDLE c")
	b.inspect("cluster-bundle-steps", loadAxe(t))
	steps := eval[[]string](b, "[...document.querySelectorAll('dialog li > .copyable code')].map((c) => c.textContent)")
	b.button("Close")

	t.Log("Settings notices if the node is removed without them")
	b.expects("/actions/remove-member") // after a failover, the leader first has to hear from the other node
	testenv.AwaitNoError(t, timeout, func() error {
		if status := awaitPromise(b, removeNodeC); status != 200 {
			return fmt.Errorf("got status %d", status)
		}
		return nil
	})
	b.to("/settings")
	p.shows("members don’t include node c")

	t.Log("after the steps, a token can be revoked on all nodes")
	host := "127.0.0.1"
	for _, port := range []string{"client", "raft", "admin", "http"} {
		host += fmt.Sprintf(" --%s-port %d", port, testenv.FreePort(t))
	}
	filled := strings.NewReplacer("BUNDLE", own, "NEW", "d", "HOST", host+" --listen 127.0.0.1")
	for _, step := range steps {
		command := strings.Fields(filled.Replace(step))
		command[0] = program
		testenv.Run(t, ".", nil, command...)
	}
	d := testcluster.NewServer(t, program)
	d.Config, d.Flags = filepath.Join(own, "nodes/d/ticketing.toml"), nil
	d.Start()
	d.AwaitLog("waiting to be added")
	testenv.Run(t, ".", nil, program, "apply", own)
	p.choose("Revoke billing")
	p.confirm("Revoke token: billing")
	p.shows("is in effect on all nodes.")
	checkPython(t, clientFile, tokenRefused)
}

const removeNodeC = fetchInSession + `('api/v1/actions/remove-member', {
	method: 'POST', headers: {'Content-Type': 'application/json'}, body: '{"id": "c", "reason": "gone"}',
}).then((r) => r.status)`

func TestAClusterWithoutABundleChangesItsMembersInTheConsole(t *testing.T) {
	t.Parallel()
	c := startCluster(t)
	w := openTab(t)
	w.expects("400")
	w.signIn(c.Leader(), c.tokens["admin"])
	w.to("/cluster")
	w.button("Add member…")
	w.set("id", " n4 ")
	w.set("raft", "no port")
	w.set("client", " "+testenv.FreeAddr(t)+" ")
	w.set("reason", "more room")
	w.button("Add member")
	w.awaitText("Write each address as HOST:PORT")
	w.set("raft", testenv.FreeAddr(t)+" ")
	w.button("Add member")
	w.awaitText("of 4 nodes healthy")
	w.await("!document.querySelector('dialog')") // or its answer would close the next dialog

	w.removeMember("n4")
	w.set("typed", "n4")
	w.set("reason", "not needed")
	w.button("Remove node")
	w.awaitText("of 3 nodes healthy")
}
