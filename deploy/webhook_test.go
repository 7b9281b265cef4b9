package deploy

import (
	"encoding/base64"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/pelletier/go-toml/v2"

	"github.com/ticketing-io/ticketing/core/config"
)

func TestTheWebhookFileCanBeOnlyOnTheNodes(t *testing.T) {
	s := goldenCases[0].make()
	s.Settings = map[string]any{"webhook": map[string]any{"url_file": "/nonexistent/webhook-url"}}
	b := render(t, s, Options{})
	if text := string(b.text(nodeDir(s.Nodes[0].ID) + "/ticketing.toml")); !strings.Contains(text, "/nonexistent/webhook-url") {
		t.Errorf("the node lacks the setting:\n%s", text)
	}
	if r := verify(t, writeBundle(t, b), testTime); r.Faults != nil {
		t.Error(r.Faults)
	}
	s.Settings = map[string]any{"webhook": map[string]any{"url_file": "https://chat.example/s3cret"}}
	if _, err := s.Check(); err == nil || strings.Contains(err.Error(), "s3cret") {
		t.Errorf("a URL instead of a file: got %v", err)
	}
}

const secretURL = "https://x.example/s3cret\n"

func TestTheWebhookFileReachesTheNodesAndStaysSecret(t *testing.T) {
	encoded := base64.StdEncoding.EncodeToString([]byte(secretURL))
	for _, c := range []struct{ target, carrier, want string }{
		{TargetSystemd, "nodes/b/cloud-init.yaml", secretURL},
		{TargetAppliance, "nodes/b/" + volumeFile, secretURL},
		{TargetCompose, "nodes/b/" + webhookFile, secretURL},
		{TargetKubernetes, "kubernetes/base/cluster.yaml", "orders-1/" + webhookFile},
	} {
		s := specOf("abc", c.target)
		b := render(t, s, Options{})
		b.put(webhookFile, modeOpen, []byte(secretURL))
		b = render(t, s, Options{Keep: b})
		if !strings.Contains(unpacked(t, b, c.carrier), c.want) {
			t.Errorf("%s lacks the file", c.carrier)
		}
		for _, f := range b.Files {
			if text := f.Masked(); strings.Contains(text, "s3cret") || strings.Contains(text, encoded) {
				t.Errorf("%s shows the URL", f.Path)
			}
		}
	}
}

func TestTheWebhookFileTurnsTheWebhookOnAndOff(t *testing.T) {
	const edited = "nodes/a/ticketing.toml"
	s := specOf("abc", TargetSystemd)
	b := render(t, s, Options{})
	rerender := func(on bool) {
		t.Helper()
		b = render(t, s, Options{Keep: b})
		for _, name := range []string{edited, "nodes/b/ticketing.toml"} {
			if strings.Contains(string(b.File(name)), webhookFile) != on {
				t.Errorf("want the webhook: %t, got:\n%s", on, b.File(name))
			}
		}
	}
	b.put(edited, modeOpen, append([]byte("max_waiters = 9\n"), b.File(edited)...))
	b.put(webhookFile, modeSecret, []byte("s3cret"))
	if _, err := Render(s, Options{Keep: b}); err == nil || strings.Contains(err.Error(), "s3cret") {
		t.Errorf("an invalid URL: got %v", err)
	}
	b.put(webhookFile, modeSecret, []byte(secretURL))
	if r := verify(t, writeBundle(t, b), testTime); len(r.Faults) != len(s.Nodes) {
		t.Errorf("before the nodes have the file: got %v", r.Faults)
	}
	rerender(true)
	dir, root := writeBundle(t, b), t.TempDir()
	if r := verify(t, dir, testTime); r.Faults != nil {
		t.Error(r.Faults)
	}
	out, err := run(t, filepath.Join(dir, "nodes/b"), []string{"DESTDIR=" + root}, "sh", "./install.sh")
	if info, _ := os.Stat(filepath.Join(root, "etc/ticketing", webhookFile)); err != nil || info == nil || info.Mode() != 0o640 {
		t.Errorf("installed %v: %v\n%s", info, err, out)
	}
	b.Files = slices.DeleteFunc(b.Files, func(f File) bool { return f.Path == webhookFile })
	if rerender(false); !strings.Contains(fmt.Sprint(b.Notes), "stop posting") {
		t.Errorf("got the notes %v", b.Notes)
	}
}

func TestAnApplianceRejectsAWebhookFileThatItWouldLack(t *testing.T) {
	s := specOf("a", TargetAppliance)
	s.Settings = map[string]any{"webhook": map[string]any{"url_file": "/etc/url"}}
	if _, err := s.Check(); err == nil || !strings.Contains(err.Error(), webhookFile) {
		t.Errorf("got %v", err)
	}
}

// withReceivers returns a Spec as ParseSpec reads it from cluster.toml.
func withReceivers(t *testing.T, s Spec, text string) Spec {
	t.Helper()
	var file struct{ Settings map[string]any }
	if err := toml.Unmarshal([]byte(strings.ReplaceAll(text, ";", "\n")), &file); err != nil {
		t.Fatal(err)
	}
	s.Settings = file.Settings
	return s
}

const twoReceivers = `settings.webhook.heartbeat_url_file="webhook-beat";[[settings.namespace]];prefix="a/";` +
	`[[settings.webhook.receiver]];name="a";format="pagerduty";routing_key_file="webhook-a";namespaces=["a/"];` +
	`[[settings.webhook.receiver]];name="b";format="teams";url_file="webhook-b"`

func TestReceiversAndTheirSecretsReachTheNodes(t *testing.T) {
	const key = "s3cret0123456789abcdef0123456789"
	for target, carrier := range map[string][2]string{
		TargetSystemd:    {"nodes/b/install.sh", `place 640 webhook-a "$etc/webhook-a"`},
		TargetAppliance:  {"nodes/b/" + volumeFile, key},
		TargetKubernetes: {"kubernetes/base/cluster.yaml", "orders-1/webhook-beat"},
	} {
		b := render(t, specOf("abc", target), Options{})
		s := withReceivers(t, specOf("abc", target), twoReceivers)
		b.put("webhook-b", modeOpen, []byte(secretURL))
		b.put("webhook-beat", modeOpen, []byte(secretURL))
		if _, err := Render(s, Options{Keep: b}); err == nil || !strings.Contains(err.Error(), "lacks the file webhook-a") {
			t.Errorf("without a file: got %v", err)
		}
		b.put("webhook-a", modeOpen, []byte(key))
		b = render(t, s, Options{Keep: b})
		if !strings.Contains(string(b.File(carrier[0])), carrier[1]) {
			t.Errorf("%s lacks %s", carrier[0], carrier[1])
		}
		for _, f := range b.Files {
			if strings.Contains(f.Masked(), "s3cret") {
				t.Errorf("%s shows a secret", f.Path)
			}
		}

		dir := writeBundle(t, b)
		if r := verify(t, dir, testTime); r.Faults != nil {
			t.Error(r.Faults)
		}
		cfg, _, err := config.Load(config.Sources{File: filepath.Join(dir, "nodes/b/ticketing.toml")})
		targets, _ := cfg.WebhookTargets()
		if err != nil || len(targets.Receivers) != 2 || targets.Receivers[0].RoutingKey != key || cfg.Webhook.ClusterName != s.Name {
			t.Errorf("got %+v, %+v, %v", targets, cfg.Webhook, err)
		}
	}
}

func TestInvalidReceiversAreFaultsOfTheSpec(t *testing.T) {
	const start = `[[settings.webhook.receiver]];name="a";`
	for text, want := range map[string]string{
		start + `url_file="tokens"`:                       "such as webhook-billing",
		start + `url_file="https://chat.example/s3cret"`:  "such as webhook-billing",
		start + `url_file="/etc/url"`:                     "such as webhook-billing",
		start + `url_file="webhook-a";namespaces=["a/"]`:  "add a [[settings.namespace]]",
		start + `url_file="webhook-a";format="pagerduty"`: "settings.webhook.receiver[0].routing_key_file",
	} {
		s := withReceivers(t, specOf("a", TargetAppliance), text)
		if _, err := s.Check(); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "s3cret") {
			t.Errorf("%s: got %v, want %q", text, err, want)
		}
	}
}

func TestAMailReceiverReachesTheNodesWithItsCA(t *testing.T) {
	b := render(t, specOf("abc", TargetSystemd), Options{})
	s := withReceivers(t, specOf("abc", TargetSystemd),
		`[[settings.webhook.receiver]];name="m";format="email";url_file="webhook-m";ca_file="webhook-ca";to=["ops@example.com"]`)
	b.put("webhook-ca", modeOpen, b.File("ca/service-ca.pem"))
	b.put("webhook-m", modeOpen, []byte(secretURL))
	_, err := Render(s, Options{Keep: b})
	if err == nil || !strings.Contains(err.Error(), "such as smtp://localhost") {
		t.Errorf("with the URL of a chat: got %v", err)
	}

	const address = "smtps://me:s3cret@mail.example"
	b.put("webhook-m", modeOpen, []byte(address))
	dir := writeBundle(t, render(t, s, Options{Keep: b}))
	faults := verify(t, dir, testTime).Faults
	cfg, _, err := config.Load(config.Sources{File: filepath.Join(dir, "nodes/b/ticketing.toml")})
	if faults != nil || err != nil {
		t.Fatal(faults, err)
	}
	targets, _ := cfg.WebhookTargets()
	got := targets.Receivers[0]
	if got.URL != address || got.CA == nil || got.To[0] != "ops@example.com" {
		t.Errorf("got %+v", got)
	}
}
