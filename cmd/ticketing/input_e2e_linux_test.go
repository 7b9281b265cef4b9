//go:build e2e

package main

import (
	"encoding/binary"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/spf13/pflag"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// savedAs has the ways in which editors and shells change a text.
var savedAs = map[string]func(string) string{
	"byte order mark": func(s string) string { return "\ufeff" + s },
	"spaces":          func(s string) string { return "\r\n " + strings.ReplaceAll(s, "\n", " \r\n\r\n\t") },
	"PowerShell": func(s string) string {
		data, _ := binary.Append(nil, binary.LittleEndian, utf16.Encode([]rune("\ufeff"+strings.ReplaceAll(s, "\n", "\r\n"))))
		return string(data)
	},
}

// wantOutput runs a command line, and checks its exit code and a part of its output.
func wantOutput(t *testing.T, code int, part string, env []string, args ...string) {
	t.Helper()
	if r := clitest.Run(t, env, args...); r.Code != code || !strings.Contains(r.Stdout+r.Stderr, part) {
		t.Fatalf("%q: want exit code %d and %q, got %v", args, code, part, r)
	}
}

// saveAgain changes all files below dir, and returns what they were before.
func saveAgain(t *testing.T, dir string, change func(string) string) map[string]string {
	t.Helper()
	before := map[string]string{}
	err := filepath.WalkDir(dir, func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		data, err := os.ReadFile(name)
		before[name] = string(data)
		return errors.Join(err, os.WriteFile(name, []byte(change(string(data))), 0))
	})
	if err != nil {
		t.Fatal(err)
	}
	return before
}

func TestEveryFileWorksAsPeopleSaveIt(t *testing.T) {
	for name, change := range savedAs {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			wantOutput(t, 0, "", nil, "generate", "init", "--host", "127.0.0.1", "--host", "127.0.0.2", "--host", "127.0.0.3", "--data-dir", "data")
			wantOutput(t, 0, "", nil, "generate", "render", "cluster.toml")
			clean := saveAgain(t, ".", change)

			const node, ca = "locks/nodes/a/", "locks/clients/app/ca.pem"
			wantOutput(t, 0, ": ok", nil, "check-config", node+"ticketing.toml")
			s := clitest.StartServer(t, "--client-tokens-file", node+"tokens", "--tls-cert", node+"tls/server.pem", "--tls-key", node+"tls/server-key.pem",
				"--admin-credentials-file", node+"admin-credentials", "--admin-audit-file", filepath.Join(t.TempDir(), "audit"),
				"--admin-cert", node+"tls/admin.pem", "--admin-key", node+"tls/admin-key.pem")
			clitest.AcquireToken(t, s.Env(), "k", "--token-file", "locks/clients/app/token", "--ca", ca)
			clitest.AcquireToken(t, s.Env("TICKETING_TOKEN="+clean["locks/clients/app/token"], "TICKETING_CA="+ca+"\r"), "k2")
			locks := []string{"locks", "list", "--admin", "https://" + s.Admin, "--ca", ca, "--credential-file"}
			testenv.Await(t, "the admin server", func() bool { return clitest.Run(t, nil, append(locks, "locks/admins/admin/admin-token")...).Code == 0 })

			for token, hint := range map[string]string{`"secret"`: "quotes", "app=secret": "name=TOKEN", "# app\nsecret": "several lines", strings.Repeat("x", 5000): "4096 bytes"} {
				file := clitest.WriteFile(t, "token", change(token))
				for _, args := range [][]string{{"acquire", "k", "--lease=30s", "--ca", ca, "--token-file", file}, append(locks, file)} {
					if r := clitest.Run(t, s.Env(), args...); r.Code == 0 || !strings.Contains(r.Stderr, hint) || strings.Contains(r.Stderr, "secret") {
						t.Errorf("%s: want %q, got %v", args[0], hint, r)
					}
				}
			}

			wantOutput(t, 0, "", nil, "generate", "render", "cluster.toml")
			for file, text := range saveAgain(t, "locks", strings.Clone) {
				if name == "spaces" && strings.HasSuffix(file, ".edited") {
					continue // the generator saves a copy of each changed text
				}
				if (strings.Contains(file, "token") || strings.HasSuffix(file, ".pem") || strings.HasSuffix(file, "credentials")) && text != clean[file] {
					t.Errorf("render did not keep %s", file)
				}
			}
			wantOutput(t, exitcode.Error, "byte order mark", nil, "audit", "verify", clitest.WriteFile(t, "audit", change("{}\n")))
		})
	}
}

func TestAmbiguousSettingsKeepTheirMeaningWithWarning(t *testing.T) {
	file := clitest.WriteFile(t, "ticketing.toml", "")
	for variable, want := range map[string]string{
		"TICKETING_DATA_DIR=~/locks":                      "~ is not expanded",
		`TICKETING_DATA_DIR="/locks"`:                     "the quotes count as part of the path",
		"TICKETING_DATA_DIR=/locks\r":                     " /locks\n",
		"TICKETING_MAX_WAITERS= 7\r":                      " 7 per key",
		"TICKETING_CLIENT_TOKENS='0123456789abcdefg'":     "the quotes around it",
		"TICKETING_CLIENT_TOKENS=app=0123456789abcdefg==": "name=TOKEN",
	} {
		wantOutput(t, 0, want, []string{variable}, "check-config", file, "--env")
	}
}

func TestUnknownVariables(t *testing.T) {
	for name, nearest := range map[string]string{
		"TICKETING_DATADIR": "DATA_DIR", "ticketing_data_dir": "DATA_DIR", "\ufeffTICKETING_DATA_DIR": "DATA_DIR",
		"TICKETING_ADDRESS": "ADDR", "TICKETING_TOKNE": "TOKEN", "TICKETING_TRACE_SAMPLE": "TRACE_SAMPLE_RATIO",
	} {
		wantOutput(t, 0, "the nearest name is TICKETING_"+nearest+"\n", []string{name + "=x"}, "version")
	}
	wantOutput(t, 0, "TICKETING_PORT: unknown variable", []string{"TICKETING_PORT=5225"}, "version")

	quiet := []string{
		"TICKETING_SERVICE_HOST=h", "TICKETING_A_SERVICE_PORT_ADMIN=1", "TICKETING_PORT=tcp://h:1", "TICKETING_ADMIN_PORT_5280_TCP_ADDR=h",
		"TICKETING_FENCE=1", "TICKETING_UID=1", "TICKETING=program", "TICKETING_EMPTY=",
	}
	for _, a := range config.Unprefixed {
		quiet = append(quiet, a.Old+"=x", a.New+"=x")
	}
	if warnings := clitest.NewProgram(quiet...).UnknownEnv(); warnings != nil {
		t.Error(warnings)
	}

	line := clitest.StartServerWith(t, []string{"TICKETING_DATADIR=secret"}).AwaitLog("TICKETING_DATA_DIR")
	if !strings.Contains(line, `"level":"WARN"`) || strings.Contains(line, "secret") {
		t.Errorf("got log line %s", line)
	}
}

func TestEveryDurationFlagTakesDaysAndWords(t *testing.T) {
	for name, cmd := range commands() {
		cmd.Flags().VisitAll(func(f *pflag.Flag) {
			if f.Value.Type() != "duration" {
				return
			}
			if err := f.Value.Set("1d 1 min"); err != nil || f.Value.String() != "24h1m0s" {
				t.Errorf("%s --%s: got %s, %v; use durationVar", name, f.Name, f.Value, err)
			}
			if err := f.Value.Set("30"); err == nil || !strings.Contains(err.Error(), "30s") {
				t.Errorf("%s --%s 30: got %v, want an example", name, f.Name, err)
			}
		})
	}
}

func TestHugeFilesAreRefused(t *testing.T) {
	file := clitest.WriteFile(t, "huge", "")
	if err := os.Truncate(file, 1<<30); err != nil {
		t.Fatal(err)
	}
	for _, line := range []string{
		"acquire k --lease 30s --addr ADDR --token-file FILE", "acquire k --lease 30s --addr ADDR --ca FILE", "acquire k --lease 30s --addr ADDR --tls --cert FILE --key FILE",
		"status --admin https://ADDR --ca FILE", "status --node ADDR --cert FILE --key FILE --ca FILE", "appliance update FILE --admin https://ADDR",
		"check-config FILE", "generate render FILE", "admin credential list --file FILE",
	} {
		args := strings.Fields(strings.NewReplacer("FILE", file, "ADDR", testenv.FreeAddr(t)).Replace(line))
		if r := clitest.Run(t, nil, args...); r.Code == 0 || !strings.Contains(r.Stderr, "too large: the limit is") {
			t.Errorf("%s: %v", line, r)
		}
	}
}

func TestTypographicCharactersInTOMLAreNamed(t *testing.T) {
	for text, want := range map[string]string{"# “a”\nname =\u00a0'a'": "U+00A0", "name = “a”": "U+201C"} {
		for _, command := range []string{"check-config", "generate render", "admin credential list --file"} {
			wantOutput(t, exitcode.Error, "typographic space or quote ("+want, nil, append(strings.Fields(command), clitest.WriteFile(t, "a.toml", text))...)
		}
	}
}

func TestRenderKeepsAnEditThatWasSavedAsUTF16(t *testing.T) {
	t.Chdir(t.TempDir())
	const file = "locks/nodes/a/ticketing.toml"
	wantOutput(t, 0, "", nil, "generate", "init", "--host", "127.0.0.1", "--data-dir", "data")
	wantOutput(t, 0, "", nil, "generate", "render", "cluster.toml")
	saveAgain(t, file, func(text string) string { return savedAs["PowerShell"]("max_waiters = 7\n" + text) })
	wantOutput(t, 0, "", nil, "generate", "render", "cluster.toml")
	wantOutput(t, 0, " 7 per key", nil, "check-config", file)
}
