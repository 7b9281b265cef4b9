//go:build e2e

package deploycmd

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/admin/api/edit"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/deploy/bundle/description"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

func TestAnAdminChangesAClusterInTheConsole(t *testing.T) {
	t.Parallel()
	c := startEditedCluster(t)
	c.awaitStatus('a', "Enabled:true Revision:1 Pending:[] Unreachable:[] NeedsApply:[] NeedsCopy:false")

	t.Log("a client is added, and its token is rotated")
	outdated := c.preview('c', edit.Change{Kind: edit.AddClient, Name: "late"})
	first := c.change('b', edit.Change{Kind: edit.AddClient, Name: "web"})
	_, err := outdated()
	wantParts(t, fmt.Sprint(err), "changed since your preview")
	second := c.change('c', edit.Change{Kind: edit.RotateToken, Name: "web"})
	c.awaitToken("abc", first, true)
	c.change('a', edit.Change{Kind: edit.FinishRotation, Name: "web"})
	c.awaitToken("abc", first, false)
	c.awaitToken("abc", second, true)

	t.Log("a user comes and goes, and a receiver is connected")
	kim := c.change('a', edit.Change{Kind: edit.AddUser, Name: "kim", Role: "admin"})
	removal := edit.Change{Kind: edit.RemoveUser, Name: "kim"}
	_, before := c.send(c.nodes['c'].AdminURL+"/api/v1/settings/preview", kim, map[string]any{"change": removal})
	c.change('a', removal)
	_, after := c.send(c.nodes['c'].AdminURL+"/api/v1/node", kim, nil)
	wantParts(t, fmt.Sprint(before, after), "can't remove yourself", "invalid or expired admin token")
	chat := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	defer chat.Close()
	c.change('a', edit.Change{Kind: edit.AddReceiver, Name: "chat", URL: chat.URL + "/s3cret"})
	c.run("webhook test chat --bundle DIR", "accepted: HTTP status 200")

	t.Log("a token is revoked while a node is down")
	c.kill("a")
	c.change('b', edit.Change{Kind: edit.RemoveClient, Name: "web"})
	c.awaitStatus('c', "Pending:[a] Unreachable:[a] NeedsApply:[] NeedsCopy:true")
	c.start("a")
	c.awaitToken("abc", second, false)
	c.awaitStatus('a', "Pending:[a] Unreachable:[]")
	c.finish('a')
	c.awaitStatus('a', "Pending:[] Unreachable:[] NeedsApply:[] NeedsCopy:true")
	wantParts(t, c.stored('b', "audit.jsonl"), `"change":"remove-client web"`, `"pending":"a"`)
	wantParts(t, c.stored('c', "audit.jsonl"), `"admin":"ops"`, `"revoked":"client token web"`)
	for id, n := range c.nodes {
		if logs := c.stored(id, "audit.jsonl") + n.Log(); strings.Contains(logs, "s3cret") || strings.Contains(logs, second) {
			t.Errorf("node %c has logged a secret", id)
		}
	}

	t.Log("a download updates the bundle, and no node needs a restart")
	c.run("apply DIR", "newer than this bundle")
	download, err := c.send(c.nodes['b'].AdminURL+"/api/v1/actions/download-description", c.token, onlyReason)
	clitest.NoErrors(t, err)
	for _, revision := range []int{7, 8} { // only the arrival of the newest one ends the reminder
		c.awaitStatus('c', "NeedsCopy:true")
		clitest.NoErrors(t, c.ask('b', "/settings/downloaded", map[string]any{"revision": revision}, new(any)))
	}
	c.awaitStatus('c', "NeedsCopy:false")
	c.run("generate pull DIR --from "+clitest.WriteFile(t, "download", string(download)), "Pulled revision 8", "from the download")
	c.run("apply DIR", "up to date: all 3 nodes")
}

// killAfter confirms a change, and kills the console's node as soon as a file of the watched node changes.
func (c *editedCluster) killAfter(console rune, change edit.Change, watched rune, file string) {
	confirm, before := c.preview(console, change), c.stored(watched, file)
	var request sync.WaitGroup
	request.Go(func() { confirm() })
	defer request.Wait()
	for began := time.Now(); c.stored(watched, file) == before; time.Sleep(time.Millisecond) {
		if time.Since(began) > testenv.Patience {
			c.t.Fatalf("%s of node %c hasn't changed", file, watched)
		}
	}
	c.kill(string(console))
}

func TestTheConsolesNodeDiesAtEachStepOfAChange(t *testing.T) {
	t.Parallel()
	c := startEditedCluster(t)
	const record = ".bundle/state.json"
	for i, step := range []struct {
		console, watched rune
		file             string
	}{
		{'b', 'b', "audit.jsonl"}, {'b', 'a', ".descriptions"}, {'b', 'a', record}, {'b', 'b', record}, {'b', 'c', record}, {'a', 'a', record},
	} {
		name := fmt.Sprint("leaked", i)
		token := c.change('c', edit.Change{Kind: edit.AddClient, Name: name})
		before := c.awaitStatus('c', "Pending:[]").Revision
		c.killAfter(step.console, edit.Change{Kind: edit.RemoveClient, Name: name}, step.watched, step.file)
		c.start(string(step.console))
		t.Logf("node %c died after a change of %s on %c: %+v", step.console, step.file, step.watched, c.awaitStatus('c', "Unreachable:[]"))

		c.finish('c')
		isRevoked := c.awaitStatus('c', "Pending:[] Unreachable:[] NeedsApply:[] NeedsCopy:true Forked:false").Revision > before
		if step.file == record && !isRevoked {
			t.Error("a stored revocation was lost")
		}
		c.awaitToken("abc", token, !isRevoked)
	}

	t.Log("the only updated node is lost after the others have taken its credentials")
	old := clitest.ReadFile(t, c.bundle+"/clients/old/token")
	c.killAfter('a', edit.Change{Kind: edit.RemoveClient, Name: "old"}, 'a', record)
	c.start("a")
	c.awaitToken("bc", old, false)
	c.kill("a")
	t.Logf("%+v", c.awaitStatus('c', "Unreachable:[a]"))
	c.run("generate pull DIR", "REVOKE   client token old")
	c.finish('c')
	c.awaitStatus('b', "Pending:[a] ")
}

func TestConflictingChangesAreRefusedOrReported(t *testing.T) {
	t.Parallel()
	c := startEditedCluster(t)
	one := c.preview('b', edit.Change{Kind: edit.AddClient, Name: "one"})
	two := c.preview('c', edit.Change{Kind: edit.AddClient, Name: "two"})
	var errOne, errTwo error
	var requests sync.WaitGroup
	requests.Go(func() { _, errOne = one() })
	requests.Go(func() { _, errTwo = two() })
	requests.Wait()
	if (errOne == nil) == (errTwo == nil) {
		t.Fatalf("got %v and %v, want one refusal", errOne, errTwo)
	}
	c.awaitStatus('a', "Revision:2 Pending:[] Unreachable:[] NeedsApply:[] NeedsCopy:true Forked:false")

	t.Log("without a majority, only the command revokes a token")
	old := clitest.ReadFile(t, c.bundle+"/clients/old/token")
	c.kill("bc")
	wantParts(t, fmt.Sprint(c.ask('a', "/actions/finish-settings", onlyReason, nil)), "needs a majority")
	c.run("generate pull DIR", "Pulled revision 2")
	c.run("generate remove-client DIR old --apply", "updated node a")

	t.Log("the other nodes never hear of that, so their console forks the revisions")
	c.kill("a")
	c.start("bc")
	c.awaitStatus('b', "Unreachable:[a]")
	web := c.change('b', edit.Change{Kind: edit.AddClient, Name: "web"})
	c.start("a")
	c.awaitStatus('c', "Forked:true")
	wantParts(t, fmt.Sprint(c.ask('c', "/actions/finish-settings", onlyReason, nil)), "two changes conflict", "--prefer")

	c.awaitLeader()
	c.run("generate pull DIR --prefer b", "add      client token old (on a")
	c.run("generate remove-client DIR old --apply", "done: all 3 nodes")
	c.awaitStatus('a', "Pending:[] Unreachable:[] NeedsApply:[] NeedsCopy:false Forked:false")
	c.awaitToken("abc", old, false)
	c.awaitToken("abc", web, true)
}

func TestCertificatesDontOpenTheConsolesRoutes(t *testing.T) {
	t.Parallel()
	b := newBundleOfOne(t)
	b.start()
	const operator, node = "admins/ops/operator", "nodes/a/tls/node"
	for _, action := range []string{"change-settings", "finish-settings", "download-description"} {
		wantParts(t, b.ask(operator, action, onlyReason), "sign_in_again")
		wantParts(t, b.ask(node, action, onlyReason), "sign_in_again")
	}
	offer := edit.Offer{Step: edit.Check, Description: make([]byte, description.MaxBytes)}
	wantParts(t, b.ask(operator, "receive-settings", edit.Offer{}), "only for the members")
	testenv.Await(t, "a refusal", func() bool { return strings.Contains(b.ask(node, "receive-settings", offer), "turned off") })
}
