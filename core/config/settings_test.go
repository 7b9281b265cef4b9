package config

import (
	"fmt"
	"os"
	"strings"
	"testing"
)

// sectionIntroductions has the paragraph that opens each section of docs/reference/SETTINGS.md. The general settings have no section name.
var sectionIntroductions = map[string]string{
	"": "These settings control where the server listens, where it stores its locks, and which clients it accepts. In the configuration file,\n" +
		"put them at the top, before any section. Each entry shows the setting's name in the file, followed by its flag and environment variable.",
	"tls":  "These settings encrypt the connections between the server and the programs that acquire locks.",
	"http": "These settings turn on the [HTTP API](http-api.md), which curl and the Python, Java and Node libraries use to acquire locks.",
	"admin": "These settings configure the web console, the admin API and the Prometheus metrics, which share one port. People sign in either with\n" +
		"an admin token (a secret that `ticketing admin credential add` creates) or through single sign-on with OpenID Connect.",
	"cluster": "These settings make the server a node of a cluster, whose nodes elect a leader and replicate their locks with the Raft protocol.\n" +
		"If you create your cluster with `ticketing generate`, that command writes the required settings for you.",
	"trace": "These settings control which requests the server records as OpenTelemetry traces. To send the traces to a collector, set the\n" +
		"standard variable `OTEL_EXPORTER_OTLP_ENDPOINT`.",
	"webhook": "These settings tell the server where to send [notifications](../observe/notifications.md). The URLs are kept in files because they usually\n" +
		"contain a secret. In a cluster, the current leader sends the notifications, so use the same settings on every node.",
	"metrics": "By default, the Prometheus [metrics](METRICS.md) only count how many jobs are in each state. This setting adds metrics for\n" +
		"individual jobs.",
}

// fileOnlySections is the part of docs/reference/SETTINGS.md about the sections that have no flags or variables.
const fileOnlySections = "\n## [[namespace]]\n\n" +
	"Each `[[namespace]]` section reserves the locks whose names start with a prefix, such as `billing/`, for certain clients, and can limit\n" +
	"how many locks they hold. [Namespaces](../operate/namespaces.md#rules) lists the fields. You can define namespaces only in the configuration file.\n" +
	"To apply a change, run `ticketing reload`.\n" +
	"\n## [[webhook.receiver]]\n\n" +
	"Each `[[webhook.receiver]]` section adds a [destination for notifications](../observe/notifications.md#receivers), such as a Slack channel. You can\n" +
	"define receivers only in the configuration file. To apply a change, run `ticketing reload`.\n\n" +
	"Give the receiver a `name` and a `format`, such as `slack`, and set `url_file` to a file that contains its URL. To send it only one team's\n" +
	"jobs, list that team's key prefixes in `namespaces`. A PagerDuty receiver needs `routing_key_file`, a file with its integration key. An\n" +
	"[email](../observe/notifications.md#email) receiver needs the recipients in `to`. It can also have a sender in `from`, and the mail server's CA\n" +
	"certificate in `ca_file`.\n"

// docs/reference/SETTINGS.md is generated from Keys, except for the text before its section "General".
func TestReference(t *testing.T) {
	const page, general = "../../docs/reference/SETTINGS.md", "\n## General\n"
	text, err := os.ReadFile(page)
	if err != nil {
		t.Fatal(err)
	}
	introduction, _, _ := strings.Cut(string(text), general)

	var b strings.Builder
	b.WriteString(introduction + general + "\n" + sectionIntroductions[""] + "\n\n")
	lastSection := ""
	for _, k := range Keys() {
		section, _, inSection := strings.Cut(k.Name, ".")
		if inSection && section != lastSection {
			lastSection = section
			if sectionIntroductions[section] == "" {
				t.Errorf("the section %s needs an entry in sectionIntroductions", section)
			}
			fmt.Fprintf(&b, "\n## [%s]\n\n%s\n\n", section, sectionIntroductions[section])
		}
		b.WriteString(referenceItem(k))
	}
	b.WriteString(fileOnlySections)

	var unprefixed []string
	for _, alias := range Unprefixed {
		unprefixed = append(unprefixed, "`"+alias.Old+"`")
	}
	b.WriteString("\n## Variables without the prefix\n\n" +
		"Apart from `MAX_WAITERS`, `MAX_TOTAL_WAITERS` and `MAX_CONNECTIONS`, a setting's variable starts with `TICKETING_`. The server refuses to\n" +
		"start if one of the following is set without its `TICKETING_` form, because ignoring it could leave the server open or split a cluster.\n" +
		"The error names the right spelling. To check beforehand, run `ticketing check-config FILE --env`.\n\n" +
		strings.Join(unprefixed, ", ") + "\n")
	golden(t, page, b.String())
}

// referenceItem returns the line of a setting in docs/reference/SETTINGS.md.
func referenceItem(k Key) string {
	names := fmt.Sprintf("`--%s`, `%s`", k.Flag, k.Env)
	help := strings.ToUpper(k.Help[:1]) + k.Help[1:] + "."
	if k.Secret {
		names = "`" + k.Env + "`"
		help += " This setting has no flag, because other users of the machine can see command lines."
	}
	if k.Default != "" {
		help += " Default: `" + k.Default + "`."
	}
	if k.Reload {
		help += " *Reloadable without a restart.*"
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
	for key, limits := range enforcedRanges() {
		low, high, _ := strings.Cut(strings.TrimSuffix(limits, "m0s"), " to ")
		if h := help[key]; !strings.Contains(h, low+" to "+high) && !strings.Contains(h, low+" to ?") && !strings.Contains(h, "? to "+high) {
			t.Errorf("%s: %s is not in the help: %s", key, limits, h)
		}
	}
}
