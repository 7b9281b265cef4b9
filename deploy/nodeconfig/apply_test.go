package nodeconfig

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/core/config/revision"
	"github.com/ticketing-io/ticketing/internal/base/certs"
)

const billingRules = "\n[[namespace]]\nprefix = 'billing/'\nclients = ['billing']\n"

func TestApplyTakesEffectAndSurvivesARestart(t *testing.T) {
	m := running(t)
	next := m.first.revoke("old").add(tokensFile, billing).add(SettingsFile, billingRules).set("max_waiters = 7")
	before := m.tree()
	preview, err := m.send(next, true)
	if err != nil || preview.Done || !maps.Equal(before, m.tree()) {
		t.Fatalf("a dry run has failed or changed something: %v", err)
	}
	m.wantClients("app old")

	plan := m.apply(next)
	preview.Done = true
	want := `{true [ticketing.toml tokens] [{max_waiters 1024 7} {namespace  "billing/": clients [billing]}] ` +
		`[client token billing] [client token old] [] [] [max_waiters] [] []}`
	want = strings.Replace(want, "1024", plan.Settings[0].From, 1)
	if fmt.Sprint(plan) != want || fmt.Sprint(preview) != want {
		t.Errorf("got %v after %v, want %s", plan, preview, want)
	}
	m.wantClients("app billing")

	m.start()
	m.wantClients("app billing")
	status := m.Status()
	if m.config.MaxWaiters != 7 || status.Source != apitypes.BundleReceived || status.Revision.Number != 5 || len(status.NeedRestart) > 0 {
		t.Errorf("after a restart: got max_waiters %d and %+v", m.config.MaxWaiters, status)
	}

	stored := m.tree()
	if again := m.apply(next); fmt.Sprint(again) != "{true [] [] [] [] [] [] [] [] []}" || !maps.Equal(stored, m.tree()) {
		t.Errorf("a repeated apply has changed something: %v", again)
	}
}

func TestRefusedBundleChangesNothing(t *testing.T) {
	m := running(t)
	applied := m.first.revoke("old")
	m.apply(applied)
	other := filesOf(t, foreign, "a", m.data)
	b := filesOf(t, ours, "b", m.data)
	b[revision.File] = applied[revision.File]
	without := maps.Clone(applied)
	delete(without, revision.File)
	identity := []string{"tls/node.pem", "tls/node-key.pem", "tls/cluster-ca.pem"}
	toml := func(old, text string) files { return applied.edit(SettingsFile, old, text) }

	before := m.tree()
	for want, f := range map[string]files{
		"another cluster":                      other,
		"outdated: it has revision 1":          m.first,
		"does not descend":                     m.first.add(tokensFile, billing),
		"revision.json is missing":             without,
		"for node b, but this is node a":       b,
		"lose contact":                         applied.with(other, identity...),
		"lock out its operator ops":            applied.edit(credentialsFile, "name = 'ops'", "name = 'bob'"),
		"cannot change cluster.data_dir":       toml(m.data, m.data+"/empty"),
		"cannot change cluster.listen":         toml("':5226'", "':5000'"),
		"cannot change admin.audit_file":       toml("[admin]\n", "[admin]\naudit_file = 'tokens'\n"),
		"cannot change insecure":               applied.set("insecure = true"),
		"cannot change cluster.allow_apply":    toml("allow_apply = true", ""),
		"cannot change client_tokens_file":     toml("'tokens'", "'../secret'"),
		"url_file of the receiver pager":       applied.add(SettingsFile, "[[webhook.receiver]]\nname = 'pager'\nurl_file = '/etc/passwd'\n"),
		"ticketing.toml:1: log_level: invalid": applied.set("log_level = 'loud'"),
		"ticketing.toml:1: invalid TOML":       applied.set("="),
		"line 1: invalid line":                 applied.edit(tokensFile, "", "a b c\n"),
		"admin-credentials: line 1":            applied.edit(credentialsFile, "", "=\n"),
		`"tls/admin-key.pem"`:                  applied.with(b, "tls/admin-key.pem"),
		"tokens is too large":                  applied.add(tokensFile, strings.Repeat("#", maxFile)),
	} {
		_, err := m.send(f, false)
		wantText(t, err, want)
		if !maps.Equal(before, m.tree()) {
			t.Fatalf("%s: files have changed", want)
		}
	}
	m.wantClients("app")
}

func TestOperatorKeepsItsCA(t *testing.T) {
	m := newMachine(t)
	other := filesOf(t, foreign, "a", m.data)
	const cas = "tls/cluster-ca.pem"
	m.install(m.first)
	m.start()

	both := m.first.add(cas, string(other[cas]))
	wantText(t, m.apply(both).Added, "CA locks", cas)
	switched := both.with(other, "tls/node.pem", "tls/node-key.pem")
	m.apply(switched)
	finished := switched.with(other, cas)
	_, err := m.send(finished, false)
	wantText(t, err, "lock out its operator ops", "no longer trusts the CA")

	b, _ := foreign()
	m.operator = certs.Authorities(b.File("admins/ops/operator.pem"))
	wantText(t, m.apply(finished).Revoked, "CA locks")
	if data, _ := os.ReadFile(m.config.Cluster.Key); string(data) != string(other["tls/node-key.pem"]) {
		t.Errorf("the node doesn't use the new key, but %s", m.config.Cluster.Key)
	}
}

func TestOnlyTheMachineAllowsApply(t *testing.T) {
	m := running(t)
	next := m.first.revoke("old")
	m.apply(next)
	m.editHere(SettingsFile, "allow_apply = true", "")
	m.reload()

	_, err := m.send(next.add(tokensFile, billing), false)
	wantText(t, err, "lacks cluster.allow_apply")
	wantText(t, m.Restart(nil), "lacks cluster.allow_apply")
	m.wantClients("app") // what it has received stays in effect
	wantText(t, m.logged.String(), "stay in effect until install.sh runs")
}

func TestOnlyDataIsTaken(t *testing.T) {
	m := running(t)
	next := m.first
	for _, name := range []string{"install.sh", "ticketing.service", "ticketing.env", "otlp-headers", "../other", "tls/../../other.pem", "state.json"} {
		next = next.edit(name, "", "# uploaded\n")
	}
	if got := fmt.Sprint(m.apply(next).NeedInstall); got != "[otlp-headers ticketing.env ticketing.service]" {
		t.Errorf("need install.sh: %s", got)
	}
	for path, text := range m.tree() {
		if strings.HasPrefix(text, "# uploaded") {
			t.Errorf("%s was stored", path)
		}
	}
}

func TestNewMembersAndWebhooksNeedNoRestart(t *testing.T) {
	m := running(t)
	next := m.first.edit(SettingsFile, "id = 'c'", "id = 'd'").
		add(SettingsFile, "[[webhook.receiver]]\nname = 'chat'\nurl_file = 'webhook-chat'\n").add("webhook-chat", "https://chat.example/x\n")
	plan := m.apply(next)
	wantText(t, plan.Settings, "cluster.members", "url_file webhook-chat}")
	targets, err := m.config.WebhookTargets()
	if len(plan.NeedRestart) > 0 || err != nil || targets.Receivers[0].URL != "https://chat.example/x" {
		t.Errorf("got %v, %v, %v", plan.NeedRestart, targets, err)
	}
}

func TestAnIdentityProviderNeedsNoRestart(t *testing.T) {
	const settings = "[admin.oidc]\nissuer = 'https://localhost'\nclient_id = 'locks'\nclient_secret_file = 'oidc-secret'\n" +
		"[[admin.oidc.grant]]\ngroup = 'ops'\nrole = 'admin'\n"
	m := running(t)
	plan := m.apply(m.first.add(SettingsFile, settings).add("oidc-secret", "s3cret\n"))
	wantText(t, plan.Settings, "admin.oidc.issuer", "admin.oidc.grant")
	files, err := m.config.OIDCFiles()
	if len(plan.NeedRestart) > 0 || err != nil || files.ClientSecret != "s3cret" || strings.Contains(fmt.Sprint(plan), "s3cret") {
		t.Errorf("got %+v, %+v, %v", plan, files, err)
	}
}

func TestPlanComparesSecrets(t *testing.T) {
	m := running(t)
	next := m.first.edit(tokensFile, "\nold ", "\nrenamed ").edit(tokensFile, "\napp ", "\napp x").
		edit(credentialsFile, "name = 'eve'\nrole = 'admin'", "name = 'eve'\nrole = 'viewer'")
	plan := m.apply(next)
	if got := fmt.Sprint(plan.Added, plan.Revoked, plan.Changed); got != "[client token app] [client token app] [admin credential eve]" {
		t.Errorf("got %s", got)
	}
}

func TestEditsOnTheMachineStayInEffect(t *testing.T) {
	m := newMachine(t)
	m.install(m.first)
	_, carol, _ := access.NewCredential("carol", access.Viewer, time.Time{})
	text, _ := access.Format([]access.Credential{carol})
	m.editHere(credentialsFile, "", string(text))
	m.editHere(tokensFile, "", byHand+"unnamed-0123456789abcdef\n")
	m.editHere(SettingsFile, "", "log_level = 'debug'\n")
	m.start()

	next := m.first.revoke("old").add(tokensFile, billing).add(SettingsFile, billingRules).set("log_level = 'warn'")
	plan := m.apply(next)
	want := "[log_level (changed) client token by-hand (added) client token without a name (added) admin credential carol (added)]"
	if fmt.Sprint(plan.Kept) != want || fmt.Sprint(plan.Revoked) != "[client token old]" {
		t.Errorf("kept %v, revoked %v", plan.Kept, plan.Revoked)
	}
	m.wantClients("app billing by-hand client_tokens_file:2")

	// Later edits count too, also for a token that the bundle has changed since the installation.
	next = next.edit(tokensFile, "\napp ", "\napp x")
	m.apply(next)
	m.editHere(tokensFile, "\napp ", "\n# ")
	m.editHere(tokensFile, "unnamed-", "late ")
	m.editHere(SettingsFile, "log_level = 'debug'\n", "")
	m.reload()
	m.wantClients("billing by-hand late")
	if m.config.LogLevel.String() != "WARN" || len(m.config.Namespaces) != 1 {
		t.Errorf("got the level %v and %v", m.config.LogLevel, m.config.Namespaces)
	}

	// A token that has moved into the bundle is revoked with it.
	next = next.add(tokensFile, byHand)
	m.apply(next)
	m.apply(next.revoke("by-hand"))
	m.wantClients("billing late")
	credentials, _ := Credentials(&m.config)
	wantText(t, credentials, "carol", "ops")
}

func TestMistakeOnTheMachineNamesItsLine(t *testing.T) {
	m := running(t)
	m.apply(m.first.revoke("old"))
	for name, want := range map[string]string{
		tokensFile: "line 1: invalid line", credentialsFile: "admin-credentials: line 1", SettingsFile: "ticketing.toml:1: invalid TOML",
	} {
		m.editHere(name, "", "a b c\n")
		_, err := m.Reload(t.Context())
		wantText(t, err, want)
		wantText(t, m.tryStart(), want)
		m.editHere(name, "a b c\n", "")
		m.start()
		m.wantClients("app")
	}
}

func TestOwnFileOfTokensIsReported(t *testing.T) {
	m := running(t)
	m.write(filepath.Join(m.etc, "own"), []byte(byHand))
	m.editHere(SettingsFile, "'tokens'", "'own'")
	m.reload()
	wantText(t, m.apply(m.first.revoke("old")).Kept, "tokens (not used, so nothing is revoked")
	m.wantClients("by-hand")
	wantText(t, m.Status().UnusedFiles, "[tokens]")
	wantText(t, m.logged.String(), "doesn't use a file of the bundle")

	m.editHere(SettingsFile, "'own'", "'tokens'")
	m.reload()
	m.wantClients("app")
}

func TestMissingListRevokesNothing(t *testing.T) {
	m := running(t)
	next := m.first.revoke("old")
	m.apply(next)
	os.Remove(filepath.Join(m.etc, credentialsFile))
	_, err := m.Reload(t.Context())
	wantText(t, err, "no such file")
	_, err = m.send(next.add(tokensFile, billing), false)
	wantText(t, err, "admin-credentials on the machine")
}

func TestCertificateThatIsReplacedOnTheMachineWins(t *testing.T) {
	m := running(t)
	next := m.first.revoke("old")
	m.apply(next)
	b := filesOf(t, ours, "b", m.data)
	m.mount(files{"tls/server.pem": b["tls/server.pem"], "tls/server-key.pem": b["tls/server-key.pem"]})
	m.reload()
	wantText(t, m.apply(next.add(tokensFile, billing)).Kept, "tls/server.pem (replaced)")
	if m.config.TLS.Key != filepath.Join(m.etc, "tls/server-key.pem") {
		t.Errorf("uses %s", m.config.TLS.Key)
	}
}

func TestMissingKeysStay(t *testing.T) {
	m := running(t)
	renewed := m.first.with(filesOf(t, ours, "b", m.data), "tls/server.pem", "tls/server-key.pem")
	m.apply(renewed)
	next := renewed.revoke("old")
	maps.DeleteFunc(next, func(name string, _ []byte) bool { return strings.HasSuffix(name, "-key.pem") })
	if plan := m.apply(next); fmt.Sprint(plan.Files) != "[tokens]" {
		t.Errorf("got %v", plan.Files)
	}
}

func TestOriginsNameTheFile(t *testing.T) {
	m := running(t)
	m.apply(m.first.add(tokensFile, billing).set("max_waiters = 7").add(SettingsFile, billingRules))
	m.editHere(tokensFile, "", byHand)
	m.editHere(SettingsFile, "", "\nlog_level = 'debug'\n")
	l, err := Load(m.sources())
	if err != nil {
		t.Fatal(err)
	}
	text := regexp.MustCompile(`/\.bundle/\w+-`).ReplaceAllString(fmt.Sprint(l.Origins()), "/")
	text = strings.NewReplacer(m.etc, "ETC", m.data, "DATA").Replace(text)
	wantText(t, text, "{max_waiters 7 DATA/ticketing.toml:1}", "{log_level debug ETC/ticketing.toml:2}", "clients [billing] DATA/ticketing.toml:",
		"{client token billing DATA/tokens}", "{client token by-hand ETC/tokens}", "ops, admin DATA/admin-credentials}")
	if printed := fmt.Sprintf("%v %+v %#v %s", l.Config, l.Config, l.Config, text); strings.Contains(printed, "0123456789") {
		t.Error("a token is printed")
	}
}

func TestMountedBundleIsNotCopied(t *testing.T) {
	m := newMachine(t)
	m.mount(m.first)
	m.start()
	next := m.first.revoke("old")
	m.mount(next)
	if got := m.Status().Revision.Number; got != 1 {
		t.Errorf("revision %d is in effect before the apply", got)
	}

	wantText(t, m.apply(next).Revoked, "client token old")
	m.wantClients("app")
	stored, _ := os.ReadDir(filepath.Join(m.data, storeDir))
	if status := m.Status(); status.Source != apitypes.BundleInstalled || status.Revision.Number != 2 || len(stored) != 1 {
		t.Errorf("got %+v and %v", status, stored)
	}

	// The render has already changed the file, but no restart may follow from here.
	moved := next.edit(SettingsFile, m.data, t.TempDir())
	m.mount(moved)
	_, err := m.send(moved, false)
	wantText(t, err, "cannot change cluster.data_dir")
	wantText(t, m.Restart(nil), "cannot change cluster.data_dir")
}
