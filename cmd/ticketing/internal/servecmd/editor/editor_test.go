package editor

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/admin/api/edit"
	"github.com/ticketing-io/ticketing/core/config/revision"
	"github.com/ticketing-io/ticketing/deploy"
	"github.com/ticketing-io/ticketing/deploy/bundle/description"
)

const testSpec = `name = "locks"
target = "appliance"
console_changes = true
node = [{id = "a", hosts = ["a.example.com"]}]
client = [{name = "app"}, {name = "old"}]
admin = [{name = "ops", role = "admin"}, {name = "bob", role = "admin"}]
settings.namespace = [{prefix = "old/", clients = ["old"]}]
`

var nodeA = &Editor{Self: "a"}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// described returns the description of a bundle that is two days old, and has the default receiver.
func described(spec string) []byte {
	o := deploy.Options{Now: time.Now().Add(-48 * time.Hour), WebhookURL: "https://chat.example/s3cret"}
	return must(deploy.Render(must(deploy.ParseSpec([]byte(spec))), o)).File("nodes/a/" + description.File)
}

func wantError(t *testing.T, err error, want string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "s3cret") {
		t.Errorf("got %v, want %q", err, want)
	}
}

func TestNodesAcceptEveryKindOfChangeEvenAfterMissingSome(t *testing.T) {
	first := described(testSpec)
	own := first
	for _, test := range []struct {
		change edit.Change
		want   string
	}{
		{edit.Change{Kind: edit.AddClient, Name: "web", Namespaces: []string{"old/"}}, "add      client token web"},
		{edit.Change{Kind: edit.RotateToken, Name: "web"}, "add      client token web.new"},
		{edit.Change{Kind: edit.RotateToken, Name: "web"}, "replace  client token web.new"},
		{edit.Change{Kind: edit.FinishRotation, Name: "web"}, "REVOKE   the old client token web"},
		{edit.Change{Kind: edit.RemoveClient, Name: "web"}, "REVOKE   client token web"},
		{edit.Change{Kind: edit.RemoveClient, Name: "old"}, `"clients":[]`},
		{edit.Change{Kind: edit.AddUser, Name: "kim", Role: "viewer", Namespaces: []string{"old/"}}, "kim (role viewer; manages old/)"},
		{edit.Change{Kind: edit.RotateToken, Name: "ops"}, "[replace  admin token ops (role admin)]"},
		{edit.Change{Kind: edit.RotateToken, Name: "admins/prometheus"}, "[replace  admin token prometheus (role metrics)]"},
		{edit.Change{Kind: edit.RemoveUser, Name: "bob"}, "withdrawal of the operator certificate bob"},
		{edit.Change{Kind: edit.ChangeReceiver, Name: "default", Namespaces: []string{"old/", ""}}, "(slack; jobs in old/, all other keys)"},
		{edit.Change{Kind: edit.AddReceiver, Name: "url", Format: "email", URL: "smtp://me:s3cret@mx", To: []string{"a@example.com"}}, "to a@"},
		{edit.Change{Kind: edit.ChangeReceiver, Name: "url", URL: "https://chat.example/s3cret"}, "with a new secret"},
		{edit.Change{Kind: edit.RemoveReceiver, Name: "url"}, "remove   receiver url"},
		{edit.Change{Kind: edit.RemoveReceiver, Name: "default"}, "remove   receiver default"},
	} {
		d := must(nodeA.draft(own, test.change))
		if got := fmt.Sprint(d.summary(test.change)); !strings.Contains(got, test.want) || strings.Contains(got, "s3cret") {
			t.Errorf("got %s, want %s", got, test.want)
		}
		must(nodeA.checked(first, d.description))
		own = must(nodeA.checked(own, d.description)).File("nodes/a/" + description.File)
	}

	before, after := must(description.Parse(first)).Files, must(description.Parse(own)).Files
	if date := "nodes/a/" + revision.MadeFile; after[date] != before[date] {
		t.Errorf("the cluster looks new again: %s", after[date])
	}
	if strings.Contains(fmt.Sprint(after), "s3cret") {
		t.Error("a removed receiver's secret is still in the description")
	}
}

func TestRefusedChanges(t *testing.T) {
	base := described(testSpec + "client_tls.client_certificates = true")
	for _, c := range []edit.Change{
		{Kind: edit.RemoveUser, Name: "bob"},
		{Kind: edit.RemoveClient, Name: "old"},
		{Kind: edit.AddReceiver, Name: "mail", Format: "email", URL: "smtp://me:s3cret@mx", To: []string{"a@example.com"}},
		{Kind: edit.AddReceiver, Name: "pager", Format: "pagerduty", RoutingKey: "s3cret" + strings.Repeat("0", 26)},
	} {
		base = must(nodeA.checked(base, must(nodeA.draft(base, c)).description)).File("nodes/a/" + description.File)
	}
	for want, c := range map[string]edit.Change{
		"no console user has the role admin": {Kind: edit.RemoveUser, Name: "ops"},
		"at least one client":                {Kind: edit.RemoveClient, Name: "app"},
		"the CA's key":                       {Kind: edit.AddClient, Name: "web"},
		"the client's key":                   {Kind: edit.RotateToken, Name: "app"},
		`doesn't list "ops"`:                 {Kind: edit.FinishRotation, Name: "ops"},
		`doesn't list "app"`:                 {Kind: edit.RotateToken, Name: "admins/app"},
		`doesn't list "prometheus"`:          {Kind: edit.RemoveUser, Name: "prometheus"},
		"no namespace":                       {Kind: edit.AddUser, Name: "kim", Role: "viewer", Namespaces: []string{"new/"}},
		"invalid name":                       {Kind: edit.AddUser, Name: "../kim", Role: "viewer"},
		"invalid URL":                        {Kind: edit.AddReceiver, Name: "chat", URL: "/etc/s3cret"},
		"already exists":                     {Kind: edit.AddReceiver, Name: "default", URL: "https://other.example"},
		"destination has changed":            {Kind: edit.ChangeReceiver, Name: "mail", Format: "email", To: []string{"b@example.com"}},
		"invalid key":                        {Kind: edit.ChangeReceiver, Name: "pager", Format: "pagerduty", URL: "https://other.example"},
		"unknown kind":                       {Kind: "add-node", Name: "d"},
	} {
		_, err := nodeA.draft(base, c)
		wantError(t, err, want)
	}
}

func TestANodeRefusesADescriptionThatTouchesAnythingElse(t *testing.T) {
	bundle := must(nodeA.draft(described(testSpec), edit.Change{Kind: edit.RemoveUser, Name: "bob"})).after
	own := must(description.Parse(bundle.File("nodes/a/" + description.File)))
	const heartbeat = `settings.webhook.heartbeat_url_file = "webhook-beat"` + "\n"
	asService := strings.NewReplacer("appliance", "systemd", `, {name = "bob", role = "admin"}`, "") // an appliance refuses paths anyway
	own.Files[deploy.SpecFile] = asService.Replace(testSpec) + heartbeat
	own.Files["webhook-beat"] = "https://beat.example/s3cret"
	encoded, foreign := must(own.Encode()), must(description.Parse(described(testSpec))).Files

	type change = func(d *description.Description)
	replace := func(file, old, text string) change {
		return func(d *description.Description) { d.Files[file] = strings.Replace(d.Files[file], old, text, 1) }
	}
	spec := func(old, text string) change { return replace(deploy.SpecFile, old, text) }
	swap := func(file string) change { return replace(file, own.Files[file], foreign[file]) }
	settings := string(must(nodeA.pull(encoded)).File("nodes/a/ticketing.toml"))
	for want, change := range map[string]change{
		"log_level in cluster.toml": spec("", "settings.log_level = 'debug'\n"),
		"log_level in nodes/a":      replace("nodes/a/ticketing.toml", "", "log_level = 'debug'\n"+settings),
		"console_changes":           spec("console_changes = true", ""),
		"cluster.members":           spec("a.example.com", "b.example.com"),
		"otlp_endpoint":             spec("", "otlp_endpoint = 'https://other.example'\n"),
		"namespace in":              spec(`, clients = ["old"]`, ""),
		`receiver "x"`:              spec("", "settings.webhook.receiver = [{name = 'x', url_file = '/etc/url'}]\n"),
		"webhook-beat":              replace("webhook-beat", "beat", "other"),
		"ca/cluster-ca.pem":         swap("ca/cluster-ca.pem"),
		"tls/node.pem":              swap("nodes/a/tls/node.pem"),
		"ops/operator.pem":          swap("admins/ops/operator.pem"),
		"admin tokens that":         swap("nodes/a/admin-credentials"),
		"admin tokens":              replace("nodes/a/admin-credentials", "role = 'metrics'", "role = 'metrics'\nexpires = 2100-01-01T00:00:00Z"),
		"client tokens that":        replace("nodes/a/tokens", "", "hidden s3cret\n"),
		"unexpected file":           replace("nodes/a/install.sh", "", "true"),
		"removed nodes":             func(d *description.Description) { d.Removed = []string{"z"} },
		"bob valid again":           func(d *description.Description) { d.Revision.Withdrawn = nil },
		"withdrawn together":        func(d *description.Description) { delete(d.Files, "admins/ops/operator.pem") },
	} {
		offered := must(description.Parse(encoded))
		offered.Revision = offered.Revision.Next()
		change(&offered)
		_, err := nodeA.checked(encoded, must(offered.Encode()))
		wantError(t, err, want)
	}
}

func TestEditingIsAChoice(t *testing.T) {
	off := described(strings.Replace(testSpec, "console_changes = true", "", 1))
	_, err := nodeA.checked(off, described(testSpec))
	wantError(t, err, "turned off")

	for _, text := range []string{testSpec + "settings.cluster.allow_apply = false", strings.Replace(testSpec, "appliance", "compose", 1)} {
		_, err = must(deploy.ParseSpec([]byte(text))).Check()
		wantError(t, err, "console_changes")
	}
}

func TestANewPagerDutyKeyDoesNotResetTheEndpoint(t *testing.T) {
	c := edit.Change{Kind: edit.AddReceiver, Name: "eu", Format: "pagerduty", URL: "https://eu.example", RoutingKey: strings.Repeat("0", 32)}
	base := must(nodeA.draft(described(testSpec), c)).description
	c.Kind = edit.ChangeReceiver
	must(nodeA.draft(base, c))
	c.URL = ""
	_, err := nodeA.draft(base, c)
	wantError(t, err, "its own endpoint")
}

func wantWarning(t *testing.T, base []byte, want string) {
	t.Helper()
	c := edit.Change{Kind: edit.RemoveClient, Name: "old"}
	if got := fmt.Sprint(must(nodeA.draft(base, c)).warnings(c)); !strings.Contains(got, want) {
		t.Errorf("got %s, want %q", got, want)
	}
}

func TestEditsOfANodesFileAreNotLostSilently(t *testing.T) {
	const file = "nodes/a/ticketing.toml"
	base := described(testSpec + "settings.log_level = 'debug'")
	d := must(description.Parse(base))
	d.Files[file] = strings.Replace(string(must(nodeA.pull(base)).File(file)), "'debug'", "'warn'", 1) +
		"\n[[webhook.receiver]]\nname = 'own'\nurl_file = 'webhook-url'\n[[namespace]]\nprefix = 'own/'\n"
	base = must(d.Encode())

	_, err := nodeA.draft(base, edit.Change{Kind: edit.AddReceiver, Name: "chat", URL: "https://chat.example"})
	wantError(t, err, "the receivers in "+file)
	wantWarning(t, base, file+" was edited")
	_, err = nodeA.checked(base, must(nodeA.draft(base, edit.Change{Kind: edit.RemoveClient, Name: "old"})).description)
	wantError(t, err, "namespace in "+file)
}

func TestThePreviewWarnsThatNodesMayRunFromTheBundle(t *testing.T) {
	wantWarning(t, described(strings.Replace(testSpec, `target = "appliance"`, "", 1)), "before you render")
}

func TestTheLastAdminWithAnOperatorCertificateStays(t *testing.T) {
	base := described(testSpec)
	for _, c := range []edit.Change{{Kind: edit.AddUser, Name: "kim", Role: "admin"}, {Kind: edit.RemoveUser, Name: "bob"}} {
		base = must(nodeA.draft(base, c)).description
	}
	_, err := nodeA.draft(base, edit.Change{Kind: edit.RemoveUser, Name: "ops"})
	wantError(t, err, "operator certificate")
	if p, _ := errors.AsType[*answer.Problem](err); p == nil || !strings.Contains(p.Remedy, "rotate it instead") {
		t.Errorf("got %+v, want advice that works in the console", p)
	}
}

func TestAUserAndAClientOfTheSameNameGetTheirOwnTokens(t *testing.T) {
	base := described(strings.Replace(testSpec, `{name = "app"}`, `{name = "ops"}`, 1))
	for name, want := range map[string]string{
		"ops": "client.json", "admins/ops": "admin-token", "prometheus": "metrics-token",
	} {
		secret := must(nodeA.draft(base, edit.Change{Kind: edit.RotateToken, Name: name})).secret
		if secret.File != want || secret.Text == "" {
			t.Errorf("%s: got %d bytes in %s, want %s", name, len(secret.Text), secret.File, want)
		}
	}
}
