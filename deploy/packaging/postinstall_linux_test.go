package main

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/internal/clientlib/clientfile"
)

// standInInstall ignores the group, which this machine doesn't have.
const standInInstall = `#!/bin/sh
for word; do
  shift
  case $word in -g | ticketing) ;; *) set -- "$@" "$word" ;; esac
done
exec /usr/bin/install "$@"
`

func TestOnlyAFirstInstallationServesHTTPAndOnlyNewSettingsNeedAToken(t *testing.T) {
	const file, released = "/etc/ticketing/ticketing.toml", `data_dir = "/var/lib/ticketing"`
	packaged, err := os.ReadFile("ticketing.toml")
	if err != nil {
		t.Fatal(err)
	}
	settings := regexp.MustCompile(`(?m)^ *[^# \n].*`).FindAllString(string(packaged), -1)
	if !slices.Equal(settings, []string{released, `client_tokens_file = "/etc/ticketing/local-tokens"`}) {
		t.Errorf("the installers of bundles refuse to replace the settings %q", settings)
	}

	for name, c := range map[string]struct{ args, existing, want string }{
		"new deb":                    {"configure", "", "127.0.0.1:5227"},
		"new rpm":                    {"1", "", "127.0.0.1:5227"},
		"deb upgrade":                {"configure 0.6.0", released, ""},
		"rpm upgrade":                {"2", released, ""},
		"deb upgrade without a file": {"configure 0.6.0", "", ""},
		"rpm upgrade without a file": {"2", "", ""},
		"rpm after a removal":        {"1", released, ""},
	} {
		files := map[string]string{
			"usr/share/ticketing/ticketing.toml": string(packaged), "bin/install": standInInstall, "bin/systemd-sysusers": "#!/bin/sh\n",
		}
		if c.existing != "" {
			files[file] = c.existing
		}
		m := newRemoval(t, files)
		m.sh(strings.Fields("scripts/postinstall.sh " + c.args)...)
		m.sh("-c", `sed -i "s,\"/etc/,\"$DPKG_ROOT/etc/," "$DPKG_ROOT$0"`, file)
		got, _, err := config.Load(config.Sources{File: m.root + file})
		if err != nil || got.HTTP.Listen != c.want {
			t.Errorf("%s: got %q and %v, want %q", name, got.HTTP.Listen, err, c.want)
		}

		client, err := clientfile.Read(m.root + clientfile.Packaged)
		if c.existing != "" {
			if err == nil || len(got.ClientTokens) > 0 {
				t.Errorf("%s: existing settings got a client token", name)
			}
			continue
		}
		if err != nil || len(got.ClientTokens) != 1 || string(got.ClientTokens[0].Secret()) != client.Token {
			t.Errorf("%s: the server has %v, and not only the client file's token: %v", name, got.ClientTokens, err)
		}
		modes := m.sh("-c", `cd "$DPKG_ROOT/etc/ticketing" && stat -c %a local-client.json local-tokens`)
		if modes != "600\n640\n" {
			t.Errorf("%s: got the modes %q", name, modes)
		}
	}
}

func TestAnUpgradeAnnouncesAGracePeriod(t *testing.T) {
	const announcement = "warning: expect a grace period at the next start"
	const program = "#!/bin/sh\n[ $1 = check-config ] && echo 'warning: another one' >&2 && echo '" + announcement + "' >&2\n"
	for _, args := range []string{"configure 0.7.0", "2"} {
		m := newRemoval(t, map[string]string{
			"etc/ticketing/ticketing.toml": "", "etc/ticketing/has-served": "", "run/systemd/system/file": "",
			"bin/systemd-sysusers": "#!/bin/sh\n", "usr/bin/ticketing": program,
		})
		said := m.sh(strings.Fields("scripts/postinstall.sh " + args)...)
		if !strings.HasPrefix(said, announcement) || strings.Contains(said, "another one") {
			t.Errorf("%s: got %q", args, said)
		}
	}
}
