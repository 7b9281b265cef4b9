package config

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/internal/base/legacy"
)

// docs/SETTINGS.md is generated from Keys, except for the text before its section "General".
func TestReference(t *testing.T) {
	const page, general = "../../docs/SETTINGS.md", "\n## General\n"
	text, err := os.ReadFile(page)
	if err != nil {
		t.Fatal(err)
	}
	introduction, _, _ := strings.Cut(string(text), general)

	var b strings.Builder
	b.WriteString(introduction + general + "\n")
	lastSection := ""
	for _, k := range Keys() {
		section, _, inSection := strings.Cut(k.Name, ".")
		if inSection && section != lastSection {
			lastSection = section
			fmt.Fprintf(&b, "\n## [%s]\n\n", section)
		}
		b.WriteString(referenceItem(k))
	}
	b.WriteString("\n## [[namespace]]\n\nOnly the file can set [namespaces](namespaces.md#rules). *reload*\n")
	b.WriteString("\n## [[webhook.receiver]]\n\nOnly the file can set [receivers](notifications.md#receivers). *reload*\n")
	b.WriteString("\nEach has `name`, `format`, `url_file` and `namespaces`. PagerDuty needs `routing_key_file`. " +
		"[Mail](notifications.md#email) needs `to`, and can have `from` and `ca_file`.\n")

	var unprefixed []string
	for _, alias := range legacy.Variables {
		unprefixed = append(unprefixed, "`"+alias.Old+"`")
	}
	b.WriteString("\n## Variables without the prefix\n\n" +
		"These older names also override the file, unless the name with `TICKETING_` is set.\n" +
		"`ticketing check-config FILE --env` shows which of them are set:\n\n" + strings.Join(unprefixed, ", ") + "\n")
	golden(t, page, b.String())
}

// referenceItem returns the line of a setting in docs/SETTINGS.md.
func referenceItem(k Key) string {
	names := fmt.Sprintf("`--%s`, `%s`", k.Flag, k.Env)
	help := strings.ToUpper(k.Help[:1]) + k.Help[1:] + "."
	if k.Secret {
		names = "`" + k.Env + "`"
		help += " It has no flag, because other users could see it."
	}
	if k.Default != "" {
		help += " Default: `" + k.Default + "`."
	}
	if k.Reload {
		help += " *reload*"
	}
	return fmt.Sprintf("- **`%s`** (%s): %s\n", k.Name, names, help)
}

// Settings has the value and source of every setting, but no secret.
func TestSettings(t *testing.T) {
	file := writeFile(t, "c.toml", "client_tokens = [\"a-secret-of-the-test\"]\nmax_waiters = 7\n")
	cfg, _, err := Load(Sources{File: file, Env: env("TICKETING_LOG_LEVEL", "debug")})
	if err != nil {
		t.Fatal(err)
	}
	got := map[string]Setting{}
	for _, s := range cfg.Settings() {
		got[s.Key] = s
	}
	for _, want := range []Setting{
		{"client_tokens", "set (hidden)", file + ":1"}, {"max_waiters", "7", file + ":2"},
		{"log_level", "debug", "environment TICKETING_LOG_LEVEL"}, {"max_connections", "1024", "default"},
	} {
		if got[want.Key] != want {
			t.Errorf("got %+v, want %+v", got[want.Key], want)
		}
	}
	if len(got) != len(Keys()) {
		t.Errorf("got %d settings, want %d", len(got), len(Keys()))
	}
}

// The help of a setting states the range that Load enforces. One end may be another setting.
func TestHelpStatesTheRange(t *testing.T) {
	help := map[string]string{}
	for _, k := range Keys() {
		help[k.Name] = strings.ReplaceAll(k.Help, "cluster.heartbeat_timeout", "?")
	}
	faults, _ := validate(Config{Cluster: Cluster{NodeID: "a"}}).(Faults)
	ranges := 0
	for _, f := range faults {
		_, limits, ok := strings.Cut(f.Text, "value out of range: ")
		if !ok {
			continue
		}
		ranges++
		_, limits, _ = strings.Cut(limits, "; use ")
		low, high, _ := strings.Cut(strings.TrimSuffix(limits, "m0s"), " to ")
		if h := help[f.Key]; !strings.Contains(h, low+" to "+high) && !strings.Contains(h, low+" to ?") && !strings.Contains(h, "? to "+high) {
			t.Errorf("%s: %s is not in the help: %s", f.Key, limits, h)
		}
	}
	if ranges != 12 {
		t.Errorf("checked %d ranges, want 12", ranges)
	}
}
