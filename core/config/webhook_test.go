package config

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestTheWebhookURLStaysSecret(t *testing.T) {
	const good = "https://chat.example/s3cret"
	for _, c := range []struct{ setting, content, want string }{
		{"url", good + "\r\n", good}, {"url", "\ufeff" + good, good}, {"url", good + "\u200b\n", good},
		{"url", good + "\u200bx", ""}, {"url", good + "\u200e", ""}, {"url", good + "\u00a0x", ""},
		{"url", "", ""}, {"url", "chat.example/s3cret", ""}, {"url", good + "\n" + good, ""}, {"url", good + " # chat", ""},
		{"url", "https:///s3cret", ""}, {"missing", good, ""}, {good, good, ""},
	} {
		dir := t.TempDir()
		for name, text := range map[string]string{"url": c.content, "c.toml": fmt.Sprintf("[webhook]\nurl_file = %q\n", c.setting)} {
			if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		cfg, warnings, err := Load(Sources{File: filepath.Join(dir, "c.toml")})
		shown := fmt.Sprint(cfg.Settings(), warnings, err)
		if got, _ := cfg.WebhookURL(); got != c.want || (err == nil) != (c.want != "") || strings.Contains(shown, "s3cret") {
			t.Errorf("%q: got %q and %s", c, got, shown)
		}
	}
}
