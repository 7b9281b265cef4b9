//go:build e2e

package deploycmd

import (
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
)

// The first admin has the bundle locks. Bob works in the directory bob, which has only his own credentials.
func TestTwoAdminsShareAClusterByPulling(t *testing.T) {
	t.Parallel()
	h := newHosts(t, "a.example.com", "b.example.com", "c.example.com")
	h.installProgram()
	onEach := func(command string) string { return h.run("set -e; for n in a b c; do " + command + "; done") }
	guide := stepCommands(t, operateGuide, "Manage clients and users")
	create, update := "cd bob; "+guide[1], guide[0]

	h.run("ticketing generate init locks --host a.example.com --host b.example.com --host c.example.com --target systemd --ca-keys ca-keys")
	h.exits(0, "ticketing generate add-admin locks bob --role admin --ca-keys ca-keys", "generate pull locks --node a.example.com:5226")
	onEach("scp /usr/local/bin/ticketing root@$n.example.com:/usr/local/bin/ticketing")
	onEach("ticketing generate installer locks $n --no-program | ssh root@$n.example.com sh")
	h.await("ticketing status --bundle locks", "the audit log will name admin")
	h.run("cp -a locks/admins/bob bob; rm locks/admins/bob/admin-token locks/admins/bob/operator-key.pem")
	h.run("cp locks/clients/app/client.json revoked.json; cp locks/admins/admin/admin-token revoked-token")

	t.Log("they take turns")
	h.exits(exitcode.Usage, create+" --node https://a.example.com:5280/", "not a URL")
	h.exits(exitcode.Error, create+" --node a.example.com:5280", "cluster port")
	h.exits(0, create, "Pulled revision 2", "add      client token app")
	if keys := h.run("grep -rlE 'PRIVATE KEY-|^tka_' bob/locks"); keys != "bob/locks/admins/bob/operator-key.pem\n" {
		t.Errorf("bob has the secrets %s", keys)
	}
	h.exits(0, "ticketing generate add-client bob/locks billing --apply", "done: all 3 nodes")
	h.exits(exitcode.Refused, "ticketing apply locks", "newer than this bundle", update)
	h.exits(0, update, "add      client token billing")
	h.exits(0, "ticketing apply locks", "up to date: all 3 nodes")
	h.run("ticketing generate renew locks --ca-keys ca-keys --apply")

	t.Log("they collide")
	const revoke = "ticketing generate remove-client bob/locks app --apply"
	h.exits(exitcode.Refused, revoke, "newer than this bundle", "ticketing generate pull bob/locks")
	h.exits(exitcode.Refused, revoke+" --skip-check", "from another copy", "ticketing generate pull bob/locks")
	h.exits(0, "cd bob; "+update, "Repeat them", "add      client token app", "was renewed")
	h.exits(0, revoke, "REVOKE   client token app")

	t.Log("bob loses his bundle, and asks a node that has missed a change")
	h.run("ssh root@a.example.com systemctl stop ticketing")
	h.exits(exitcode.Degraded, "ticketing generate rotate-token bob/locks admin --apply", "updated node c")
	h.run("rm -r bob/locks; ssh root@a.example.com systemctl start ticketing")
	h.await("ssh root@b.example.com ticketing status", "It has taken the newest credentials")
	h.exits(0, create, "Pulled revision 6", "from node b")
	h.exits(0, "ticketing apply bob/locks", "updated node a")
	h.exits(exitcode.Error, "ticketing generate renew bob/locks", "--ca-keys")

	t.Log("the other bundle still has the rotated admin token")
	h.exits(0, update, "REVOKE   client token app", "replace  admin token admin", "admins/admin/admin-token")
	h.run("ticketing generate add-client locks leaked --apply; cd bob; " + update)

	t.Log("each of them reaches only some nodes, so the revisions fork")
	h.run("for n in b c; do ssh root@$n.example.com systemctl stop ticketing; done")
	h.exits(exitcode.Degraded, "ticketing generate remove-client bob/locks leaked --apply", "updated node a")
	h.run("ssh root@a.example.com systemctl stop ticketing; ssh root@b.example.com systemctl start ticketing")
	h.exits(exitcode.Degraded, "ticketing generate add-client locks shop --apply", "updated node b")
	h.run("for n in a c; do ssh root@$n.example.com systemctl start ticketing; done")
	h.await("ticketing locks list --bundle locks", "")
	h.exits(exitcode.Error, update, "conflicting copies", "--prefer b")
	h.exits(0, update+" --prefer b", "add      client token leaked (on a", "may have been revoked there")
	h.exits(0, "ticketing generate remove-client locks leaked --apply", "done: all 3 nodes")

	t.Log("bob leaves")
	h.exits(0, "ticketing generate remove-admin locks bob --apply", "may have kept other credentials")
	h.exits(exitcode.Error, "cd bob; "+update, "was withdrawn")
	nothingIsRevived := func() {
		t.Helper()
		h.await("ticketing run job --client-file locks/clients/billing/client.json -- echo granted", "granted")
		wantParts(t, h.run("! ticketing run job --client-file revoked.json -- true"), "token")
		const signIn = "ticketing locks list --admin https://$n.example.com:5280 --ca bob/ca.pem --credential-file revoked-token"
		wantParts(t, onEach("if "+signIn+"; then exit 1; fi"), "token")
	}
	nothingIsRevived()
	wantParts(t, h.run(`ssh root@b.example.com cat /var/lib/ticketing/audit.jsonl | grep '"user":"bob"'`), "pull-bundle", "client token app")

	t.Log("backups and support archives leave the description out")
	h.run("ticketing snapshot save backup --bundle locks")
	h.run("ssh root@a.example.com ticketing support --output - > support.tar.gz")
	saved := h.run("cat backup; gzip -dc support.tar.gz")
	for _, secret := range []string{h.run("cat locks/clients/billing/token"), h.run("cat locks/nodes/a/description.json.gz")} {
		if strings.Contains(saved, strings.TrimSpace(secret)) {
			t.Error("a backup or a support archive has a secret")
		}
	}
}
