//go:build e2e

package deploycmd

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/internal/test/need"
)

const (
	deployGuide   = "docs/operate/deploy-a-cluster.md"
	operateGuide  = "docs/operate/operate-a-cluster.md"
	moveGuide     = "docs/operate/move-a-cluster.md"
	recoveryGuide = "docs/operate/disaster-recovery.md"
)

// stepCommands returns the commands in the code blocks of a guide's section, up to the next heading.
func stepCommands(t *testing.T, guide, heading string) []string {
	t.Helper()
	commands := commandsOf(clitest.Document(t, guide), "\n## "+heading+"\n")
	if len(commands) == 0 {
		t.Fatalf("%s has no commands under %q", guide, heading)
	}
	return commands
}

// task runs the commands of a guide's section, and returns their output. It fails the test unless they are that many.
func (h *hosts) task(guide, heading string, count int) string {
	h.t.Helper()
	commands := stepCommands(h.t, guide, heading)
	if len(commands) != count {
		h.t.Errorf("%s: got %d commands, want %d: %q", heading, len(commands), count, commands)
	}

	var all strings.Builder
	for _, command := range commands {
		if strings.ContainsAny(command, ";&") {
			h.t.Errorf("%s: more than one command in the line %q", heading, command)
		}
		fmt.Fprintf(&all, "$ %s\n%s", command, h.run(command))
	}
	h.t.Log("\n" + all.String())
	return all.String()
}

// exits runs a line, and fails the test unless it has this exit code and its output has all parts.
func (h *hosts) exits(code int, line string, parts ...string) {
	h.t.Helper()
	out, err := h.try(line)
	got := 0
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		got = exit.ExitCode()
	} else if err != nil {
		h.t.Fatal(err)
	}
	h.t.Logf("\n$ %s\n%s", line, out)
	if got != code {
		h.t.Fatalf("%s: got exit code %d, want %d", line, got, code)
	}
	wantParts(h.t, out, parts...)
}

// interrupt runs a command, and sends it SIGINT after a line that begins with a text. It returns the output.
func (h *hosts) interrupt(command, after string) string {
	h.t.Helper()
	cmd := h.command(h.t.Context(), "exec "+command+" 2>&1")
	output, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		h.t.Fatal(err)
	}

	var all strings.Builder
	for lines := bufio.NewScanner(output); lines.Scan(); {
		fmt.Fprintln(&all, lines.Text())
		if strings.HasPrefix(lines.Text(), after) {
			cmd.Process.Signal(os.Interrupt)
		}
	}
	cmd.Wait()
	if code := cmd.ProcessState.ExitCode(); code != 130 {
		h.t.Fatalf("%s: got exit code %d, want 130\n%s", command, code, &all)
	}
	return all.String()
}

func wantParts(t *testing.T, out string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(out, part) {
			t.Errorf("missing %q in:\n%s", part, out)
		}
	}
}

// startJob runs a job that holds the key "job". The returned function fails the test unless
// the job has kept this one grant, can still renew it, and ends well. prefix is the beginning of the command line.
func (h *hosts) startJob(prefix string) (finish func(node string)) {
	h.t.Helper()
	var out bytes.Buffer
	job := h.command(h.t.Context(), prefix+" run job --lease 24s -- cat")
	job.Stdout, job.Stderr = &out, &out
	input, err := job.StdinPipe()
	if err == nil {
		err = job.Start()
	}
	if err != nil {
		h.t.Fatal(err)
	}

	grant := h.await(prefix+` holder job --json | grep -o '"token":"[0-9]*"'`, "token")
	return func(node string) {
		h.t.Helper()
		// Only the row counts, because earlier grants have renewals too.
		show := "ssh root@" + node + ` ticketing locks show job --json | grep -o '"row":{[^}]*'`
		renewals := h.run(show + ` | grep -o '"renewals":[0-9]*,'`)
		h.await(show+" | grep -v -F '"+strings.TrimSpace(renewals)+"'", strings.TrimSpace(grant))

		input.Close()
		if err := job.Wait(); err != nil {
			h.t.Errorf("the job has failed: %v\n%s", err, &out)
		}
	}
}

// Performs an operator's tasks with the commands in the guides, and counts them. A job keeps its lock throughout.
func TestTasksOfAnOperator(t *testing.T) {
	t.Parallel()
	h := newHosts(t, "a.example.com", "b.example.com", "c.example.com", "d.example.com", "web1.example.com")
	h.installProgram()
	const (
		onWeb    = "ssh root@web1.example.com TICKETING_CLIENT_FILE=/etc/ticketing-client/app.json ticketing"
		status   = "ssh root@a.example.com ticketing status --strict"
		nodeKeys = "for n in a b c; do ssh root@$n.example.com ticketing status > /dev/null; " +
			"openssl s_client -connect $n.example.com:5225 < /dev/null 2> /dev/null | openssl x509 -noout -pubkey | sha256sum; done"
	)
	need.Tool(t, "openssl")
	need.Tool(t, "curl")
	// askAll returns the HTTP status with which each node answers a token.
	askAll := func(token string) string {
		return h.run(`for n in a b c; do curl -sS -o /dev/null -w '%{http_code} ' --cacert locks/clients/app/ca.pem ` +
			`-H "Authorization: Bearer $(cat ` + token + `)" -H 'Content-Type: application/json' ` +
			`-d '{"key": "other-'$n'", "wait": "10s"}' https://$n.example.com:5227/v1/acquire; done`)
	}

	wantParts(t, h.task(deployGuide, "Generate a cluster for your own machines", 5), "up to date: all 3 nodes have revision 1")
	h.exits(1, "ls locks/ca | grep key.pem")

	h.task(operateGuide, "Connect a machine", 1)
	if files := h.run("ssh root@web1.example.com ls /etc/ticketing-client"); files != "app.json\n" {
		t.Errorf("got the files %q, want one", files)
	}
	finishJob := h.startJob(onWeb)

	wantParts(t, h.task(operateGuide, "Add a team", 2), "add      client token billing", "done: all 3 nodes")
	h.run("ticketing run billing/invoices --client-file locks/clients/billing/client.json -- true")

	h.task(operateGuide, "Add a console user", 2)
	h.run("for n in a b c; do ticketing locks list --admin https://$n.example.com:5280 " +
		"--credential-file locks/admins/oncall/admin-token --ca locks/admins/oncall/ca.pem; done")

	h.run("cp locks/clients/app/token old-token")
	wantParts(t, h.task(operateGuide, "Rotate a token", 4), "REVOKE   client token app\n", ", with the token app\n")
	if got := askAll("old-token"); got != "401 401 401 " {
		t.Errorf("got the statuses %s with the old token", got)
	}
	if got := askAll("locks/clients/app/token"); got != "200 200 200 " {
		t.Errorf("got the statuses %s with the new token", got)
	}

	before := h.run(nodeKeys)
	h.task(operateGuide, "Renew certificates", 2)
	after := h.run(nodeKeys)
	for key := range strings.Lines(before) {
		if strings.Contains(after, key) {
			t.Errorf("a node still serves with its old key: got\n%safter\n%s", after, before)
		}
	}
	h.await(status, "healthy voters: 3 of 3")

	h.powerOff("c.example.com")
	wantParts(t, h.task(operateGuide, "Replace a node", 4), "removed node c", "promoted node d")
	wantParts(t, h.await(status, "healthy voters: 3 of 3"), "d.example.com:5226")

	finishJob("a.example.com")
	for _, node := range []string{"a", "b"} {
		if strings.Contains(h.log(node+".example.com"), "stopping") {
			t.Errorf("node %s has restarted, although none of these tasks needs that", node)
		}
	}
	h.exits(0, "ssh root@a.example.com cat /var/lib/ticketing/audit.jsonl", "apply-bundle", "client token billing")
}

// Takes a cluster through the changes that restart nodes or can fail. A job keeps its lock throughout.
func TestApplyRestartsGrowsAndRefuses(t *testing.T) {
	t.Parallel()
	h := newHosts(t, "a", "b", "c", "d")
	h.installProgram()
	install := func(id string) { // copying the program is cheaper than packing it
		h.run(fmt.Sprintf("scp /usr/local/bin/ticketing root@%s:/usr/local/bin/ticketing", id))
		h.run(fmt.Sprintf("ticketing generate installer locks %[1]s --no-program | ssh root@%[1]s sh", id))
	}

	h.run("ticketing generate init locks --host a --target systemd")
	h.exits(exitcode.Error, "ticketing apply locks", "FAILED: no node is reachable", "generate installer locks a")
	install("a")
	h.exits(0, "ticketing apply locks", "up to date: the node has revision 1")
	h.exits(exitcode.Error, "ticketing generate add-node locks --id b --host b --replace a", "could start a second cluster")
	finishJob := h.startJob("TICKETING_CLIENT_FILE=locks/clients/app/client.json ticketing")

	t.Log("the node can't start with a setting")
	defer h.listen("a", 5300).Close()
	h.exits(exitcode.Degraded, `sed -i '/^id = /a http_port = 5300' locks/cluster.toml; ticketing generate render locks --apply`,
		"The only node grants no locks", "INCOMPLETE: stopped at step 2 of 2", "returned to its previous ones", "address already in use")
	h.exits(0, `sed -i '/^http_port/d' locks/cluster.toml; ticketing generate render locks --apply`, "done: the node has revision 3")

	t.Log("one node grows to three")
	h.run("ssh root@a cp -a /etc/ticketing /etc/first-files")
	h.run("ticketing generate add-node locks --id b --host b; ticketing generate add-node locks --id c --host c")
	install("b")
	h.exits(exitcode.Refused, "ticketing apply locks", "installed as a cluster of one")
	install("a")
	h.exits(exitcode.Degraded, "ticketing apply locks", "No member is changed until this new node runs")
	install("c")
	h.exits(0, "ticketing apply locks", "promoted node b", "promoted node c")

	t.Log("its first files start no second cluster on an empty machine")
	h.run("ssh root@a systemctl stop ticketing")
	h.exits(exitcode.Error, "ssh root@a "+ownSocket+" ticketing serve --config /etc/first-files/ticketing.toml --cluster-data-dir /var/lib/empty-disk",
		"its data is missing: reported by")
	h.run("ssh root@a systemctl start ticketing")
	h.await("ssh root@a ticketing status --can-restart", "")

	t.Log("a node misses a change")
	h.run("cp -a locks outdated; ssh root@c systemctl stop ticketing")
	h.exits(exitcode.Degraded, "ticketing generate add-client locks web --apply", "updated node b", "INCOMPLETE", "node c at c:5226 is unreachable")
	h.run("ssh root@c systemctl start ticketing")
	wantParts(t, h.await("ssh root@a ticketing status", "It has taken the newest credentials"), "WARNING: node c is behind")
	h.exits(0, "ticketing apply locks --json", `"result":"done"`, `"steps":[{"action":"update","node":"c","done":true}]`)

	t.Log("an unrelated change doesn't end a rotation")
	h.run("ticketing generate rotate-token locks web --apply && ticketing generate rotate-token locks web --finish")
	h.exits(exitcode.Refused, "ticketing generate add-admin locks carol --role viewer --apply", "would also revoke the client token web")
	h.exits(0, "ticketing generate remove-client locks web --apply", "REVOKE   client token web.new")

	t.Log("other copies, and skipped steps")
	h.exits(exitcode.Refused, "ticketing apply outdated", "newer than this bundle")
	h.exits(exitcode.Refused, "ticketing generate add-client outdated other --apply", "newer than this bundle")
	h.exits(exitcode.Refused, "ticketing generate add-client outdated other --apply --skip-check", "from another copy")
	h.run("cp -a locks hasty; ticketing generate rotate-token hasty app; ticketing generate rotate-token hasty app --finish")
	h.exits(exitcode.Refused, "ticketing apply hasty", "a step of rotate-token was skipped")
	h.run("for step in begin switch finish; do ticketing generate rotate-ca hasty service --step $step; done")
	h.exits(exitcode.Refused, "ticketing apply hasty", "a step of rotate-ca was skipped")
	h.run("ticketing generate rotate-ca hasty cluster; ticketing generate rotate-ca hasty cluster --step switch")
	h.exits(exitcode.Refused, "ticketing apply hasty", "don't trust the same cluster CA")
	for _, ca := range []string{"cluster", "service"} {
		for _, step := range []string{"begin", "switch", "finish"} {
			h.exits(0, "ticketing generate rotate-ca locks "+ca+" --step "+step+" > /dev/null; ticketing apply locks")
		}
	}

	t.Log("the first files wait, when the others no longer trust them")
	h.run("ssh root@a systemctl stop ticketing")
	out, _ := h.try("ssh root@a " + ownSocket + " timeout 10 ticketing serve --config /etc/first-files/ticketing.toml --cluster-data-dir /var/lib/new-disk")
	if !strings.Contains(out, "keeps calling this address") || strings.Contains(out, "bootstrapped") {
		t.Errorf("the node doesn't wait:\n%s", out)
	}
	h.run("ssh root@a systemctl start ticketing")
	h.await("ssh root@a ticketing status --can-restart", "")

	t.Log("a former admin")
	const asEve = " --cert eve/operator.pem --key eve/operator-key.pem"
	h.run("ticketing generate add-admin locks eve --role admin; cp -a locks/admins/eve eve; ticketing apply locks" + asEve)
	h.run("ticketing generate remove-admin locks eve")
	h.exits(exitcode.Refused, "ticketing apply locks"+asEve, "lock out its operator eve")
	h.exits(0, "ticketing apply locks", "REVOKE   operator certificate eve")
	h.run("ticketing generate add-admin locks eve --role admin; ticketing apply locks --operator eve")
	h.exits(exitcode.Refused, "ticketing apply locks"+asEve, "node c refuses: the certificate of the operator eve was withdrawn")

	t.Log("a setting that needs a restart, and a replacement of the leader")
	h.run("sed -i '1i settings = {max_waiters = 99}' locks/cluster.toml; ticketing generate render locks")
	h.run("ticketing generate add-node locks --id d --host d --replace a --confirm-members")
	install("d")
	h.run("ssh root@a ticketing members transfer-leader a")
	wantParts(t, h.interrupt("ticketing apply locks", "[1/7]"), "restart  for max_waiters", "INTERRUPTED")
	h.exits(0, "ticketing apply locks", "restarted node b", "restarted node c", "removed node a")
	h.exits(0, "ticketing apply locks", "up to date: all 3 nodes")

	t.Log("two operators apply diverged copies at once")
	h.run("for copy in one two; do cp -a locks $copy; ticketing generate add-client $copy $copy; done")
	winners := h.run("for copy in one two; do (ticketing apply $copy > $copy.out 2>&1 && echo $copy) & done; wait")
	if winners != "one\n" && winners != "two\n" {
		t.Fatalf("got the successes %q, want one:\n%s", winners, h.run("cat one.out two.out"))
	}
	h.exits(0, "ticketing apply "+winners, "up to date: all 3 nodes")
	finishJob("b")
}
