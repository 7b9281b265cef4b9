package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
)

func TestOldFlagsOfInitWriteTheSameFileAsTheNewOnes(t *testing.T) {
	written := func(flags string) (text string, warnings int) {
		file := filepath.Join(t.TempDir(), "cluster.toml")
		r := clitest.Run(t, nil, append([]string{"generate", "init", "--host", "a.example.com", "--out", file}, strings.Fields(flags)...)...)
		data, err := os.ReadFile(file)
		if err != nil {
			t.Fatalf("%s: %v", flags, r)
		}
		return string(data), strings.Count(r.Stderr, "deprecated")
	}
	for old, current := range map[string]string{
		"--tls off --acknowledge plain-clients":                         "--tls off --allow-plaintext",
		"--tls own --allow-plaintext=false --acknowledge plain-clients": "--tls provided",
	} {
		got, warnings := written(old)
		if want, none := written(current); got != want || warnings != 1 || none != 0 {
			t.Errorf("%s: %d warnings, and wrote\n%s\nwant\n%s", old, warnings, got, want)
		}
	}
}

func TestOldFlagsStillNeedTheirConfirmation(t *testing.T) {
	t.Chdir(t.TempDir())
	for line, want := range map[string]string{
		"generate init --acknowledge true":   "invalid --acknowledge",
		"recover --without-quiet-period yes": "requires confirmation",
	} {
		if r := clitest.Run(t, nil, strings.Fields(line)...); r.Code != exitcode.Usage || !strings.Contains(r.Stderr, want) {
			t.Errorf("%s: %v", line, r)
		}
	}
}
