package config

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

const sampleRoutingKey = "s3cret0123456789abcdef0123456789"

// loadWithSecrets loads a text in which § starts a receiver, and ; a line.
func loadWithSecrets(t *testing.T, text string) (Config, error) {
	t.Helper()
	dir := t.TempDir()
	text = strings.NewReplacer("§", "[[webhook.receiver]]\n", ";", "\n").Replace(text)
	files := map[string]string{"url": "https://chat.example/s3cret\n", "smtp": "smtp://me:s3cret@mail.example:587\n",
		"key": sampleRoutingKey + "\u200b\r\n", "c.toml": text}
	for name, content := range files {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	cfg, _, err := Load(Sources{File: filepath.Join(dir, "c.toml")})
	if shown := fmt.Sprint(cfg.Settings(), err); strings.Contains(shown, "s3cret") {
		t.Errorf("a secret is shown: %s", shown)
	}
	return cfg, err
}

func TestReceiversFollowTheOneOfURLFile(t *testing.T) {
	cfg, err := loadWithSecrets(t, `[[namespace]];prefix="a/";[webhook];url_file="url";heartbeat_url_file="url";`+
		`§name="a";format="pagerduty";routing_key_file="key";namespaces=["a/", ""];§name="b";url_file="url"`)
	if err != nil {
		t.Fatal(err)
	}
	targets, err := cfg.WebhookTargets()
	var got []string
	for _, r := range targets.Receivers {
		got = append(got, fmt.Sprintf("%s %s %s %s %q", r.Name, r.Format, r.URL, r.RoutingKey, r.Namespaces))
	}
	want := `default slack https://chat.example/s3cret  []` + "\n" +
		`a pagerduty ` + pagerDutyURL + ` ` + sampleRoutingKey + ` ["a/" ""]` + "\n" +
		`b slack https://chat.example/s3cret  []`
	if err != nil || strings.Join(got, "\n") != want || targets.HeartbeatURL == "" {
		t.Errorf("got %q, %q, %v", got, targets.HeartbeatURL, err)
	}
}

func TestInvalidReceiversAreNamedWithoutTheirSecrets(t *testing.T) {
	const pager, mail = `§name="a";format="pagerduty";`, `§name="a";format="email";url_file="smtp";`
	for _, c := range [][2]string{
		{`[webhook.receiver];name="a"`, "double brackets"},
		{`[[webhook.receivers]];name="a"`, "[[webhook.receiver]]"},
		{`§url_file="url"`, "missing or invalid name"},
		{`§name="../a";url_file="url"`, "missing or invalid name"},
		{`§name="a";url_file="url";§name="a";url_file="url"`, `c.toml:5: webhook.receiver[1].name: the name "a" is in use`},
		{`webhook.url_file="url";§name="default";url_file="url"`, "is in use"},
		{`§name="a"`, "url_file: not set"},
		{`§name="a";url="https://chat.example/s3cret"`, "unknown key"},
		{`§name="a";url_file="https://chat.example/s3cret"`, "not a URL"},
		{`§name="a";url_file="url";format="discord"`, "for Discord and Mattermost, use slack"},
		{`§name="a";url_file="url";routing_key_file="key"`, "only the format pagerduty"},
		{`§name="a";url_file="url";namespaces=[]`, "remove the line"},
		{`§name="a";url_file="url";namespaces=["biling/"]`, `no namespace has the prefix "biling/"`},
		{pager, "routing_key_file: not set"},
		{pager + `routing_key_file="url"`, "invalid key"},
		{pager + `routing_key_file="` + sampleRoutingKey + `"`, "not a key"},
		{mail, "to: use a list of 1 to 20 addresses"},
		{mail + `to=["Ops <ops@example.com>"]`, "address 1 is invalid"},
		{mail + `to=["a@example.com", "a@example.com\r\nBcc: b@example.com"]`, "address 2 is invalid"},
		{mail + `to=["smtp://me:s3cret@mail.example"]`, "address 1 is invalid"},
		{mail + `to=["a@example.com, b@example.com"]`, "semicolon or comma"},
		{mail + `to=["a@example.com"];from="a@example.com "`, "remove the space"},
		{mail + `to=["a@example.com"];from="root"`, "from: invalid address"},
		{mail + `to=["a@example.com"];ca_file="key"`, "no PEM certificate"},
		{`§name="a";format="email";to=["a@example.com"];url_file="url"`, "such as smtp://localhost"},
		{`§name="a";format="email";to=["a@example.com"];url_file="smtps://me:s3cret@mail.example"`, "not a URL"},
		{`§name="a";url_file="url";to=["a@example.com"]`, "only the format email"},
		{`webhook.url_file="smtp"`, "with the format email"},
		{strings.Repeat("§", maxReceivers+1), "too many receivers"},
		{`webhook.heartbeat_url_file="key"`, "invalid URL"},
		{`webhook.cluster_name="a\nb"`, "invalid name"},
		{`admin.public_url="locks.example.com"`, "invalid URL"},
		{`admin.public_url="https://me:s3cret@locks.example.com"`, "without a password"},
		{`metrics.max_job_keys=-1`, "out of range"},
	} {
		if _, err := loadWithSecrets(t, c[0]); err == nil || !strings.Contains(err.Error(), c[1]) {
			t.Errorf("%s: got %v, want %q", c[0], err, c[1])
		}
	}
}
