//go:build e2e

package deploy

import (
	"bytes"
	"debug/elf"
	"path/filepath"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/need"
)

func TestLintShellScriptsOfBundles(t *testing.T) {
	check := need.Tool(t, "shellcheck")
	for _, c := range goldenCases {
		dir := writeBundle(t, render(t, c.make(), Options{}))
		var scripts []string
		for _, pattern := range []string{"nodes/*/install.sh", "clients/*/acquire.sh", "restart.sh"} {
			found, err := filepath.Glob(filepath.Join(dir, pattern))
			if err != nil {
				t.Fatal(err)
			}
			scripts = append(scripts, found...)
		}
		if out, err := run(t, dir, nil, check, scripts...); err != nil {
			t.Errorf("%s: %v\n%s", c.name, err, out)
		}
	}
}

func TestLintShellInstallers(t *testing.T) {
	check := need.Tool(t, "shellcheck")
	program, deb, rpm := programFor(elf.EM_AARCH64), []byte("!<arch>\ndebian-binary"), []byte("\xed\xab\xee\xdb")
	services, packages := render(t, specOf("a", TargetSystemd), Options{}), render(t, specOf("a", TargetDeb), Options{})
	valid := func(script []byte, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		head, _, _ := bytes.Cut(script, []byte("\n###"))
		newTestMachine(t).mustRun(head, check, "-")
	}
	valid(services.NodeInstaller("a", program))
	valid(packages.NodeInstaller("a", deb))
	valid(packages.ClientInstaller("web", "", rpm))
	valid(services.ClientInstaller("web", "jobs", program))
}
