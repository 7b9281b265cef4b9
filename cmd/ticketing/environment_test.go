package main

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/lockcli"
)

// A crontab sets one environment for commands and programs. A warning about a library's variable would be mailed
// after each run.
func TestCommandsKnowTheVariablesOfTheLibraries(t *testing.T) {
	variable := regexp.MustCompile(`"(TICKETING_[A-Z_]*[A-Z])"`)
	for _, sources := range []string{"client", "clients/python/src", "clients/java/src/main", "clients/rust/src"} {
		var names []string
		err := filepath.WalkDir(filepath.Join("../..", sources), func(path string, _ fs.DirEntry, err error) error {
			isSource := slices.Contains([]string{".go", ".py", ".java", ".rs"}, filepath.Ext(path))
			isTest := strings.HasSuffix(path, "_test.go") || strings.Contains(filepath.ToSlash(path), "/tests")
			if err != nil || !isSource || isTest {
				return err
			}
			text, err := os.ReadFile(path)
			for _, match := range variable.FindAllSubmatch(text, -1) {
				names = append(names, string(match[1]))
			}
			return err
		})
		if err != nil || len(names) == 0 {
			t.Fatalf("%s: found %d variables: %v", sources, len(names), err)
		}
		for _, name := range names {
			p := cli.Program{Env: []string{name + "=value"}}
			if warnings := p.UnknownEnv(); len(warnings) > 0 {
				t.Errorf("%s reads %s: add it to libraryEnv, or the commands warn: %s", sources, name, warnings[0])
			}
		}
	}
}

func TestTheClientCertificateComesFromFlagsOrVariables(t *testing.T) {
	both := []string{"TICKETING_CLIENT_CERT=env.pem", "TICKETING_CLIENT_KEY=env-key.pem"}
	for name, c := range map[string]struct {
		flags lockcli.Flags
		env   []string
		want  string
	}{
		"variables":       {lockcli.Flags{TLS: true}, both, "env.pem env-key.pem <nil>"},
		"one file":        {lockcli.Flags{TLS: true}, both[:1], "env.pem env.pem <nil>"},
		"flags win":       {lockcli.Flags{TLS: true, Cert: "a.pem", Key: "a-key.pem"}, both, "a.pem a-key.pem <nil>"},
		"without TLS":     {lockcli.Flags{}, both, "  <nil>"},
		"one is missing":  {lockcli.Flags{TLS: true}, both[1:], "TICKETING_CLIENT_CERT and TICKETING_CLIENT_KEY must be used together"},
		"half of a flag":  {lockcli.Flags{TLS: true, Cert: "a.pem"}, both, "--cert and --key must be used together"},
		"flag, but plain": {lockcli.Flags{Cert: "a.pem", Key: "a-key.pem"}, nil, "--cert requires --tls or --ca"},
	} {
		cfg, err := c.flags.Config(&cli.Program{Env: c.env})
		if got := fmt.Sprintf("%s %s %v", cfg.TLS.CertFile, cfg.TLS.KeyFile, err); !strings.HasSuffix(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
