package deploy

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/core/config/revision"
	"github.com/ticketing-io/ticketing/internal/test/need"
)

// run runs a program and returns its combined output.
func run(t *testing.T, dir string, env []string, name string, args ...string) (string, error) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), name, args...)
	cmd.Dir, cmd.Env = dir, append(os.Environ(), env...)
	out, err := cmd.CombinedOutput()
	return string(out), err
}

func TestSystemdUnitsAreValidAndSandboxed(t *testing.T) {
	analyze := need.Tool(t, "systemd-analyze")
	for name, change := range map[string]func(*Spec){
		"default":              func(*Spec) {},
		"other data directory": func(s *Spec) { s.Nodes[0].DataDir = "/srv/locks" },
		"low port":             func(s *Spec) { s.Nodes[0].ClientPort = 443 },
	} {
		t.Run(name, func(t *testing.T) {
			s := specOf("a", TargetSystemd)
			change(&s)
			dir := filepath.Join(writeBundle(t, render(t, s, Options{})), "nodes/a")
			var units []string
			for _, name := range []string{"ticketing.service", "ticketing-backup.service", "ticketing-backup.timer"} {
				unit := filepath.Join(dir, name)
				units = append(units, unit)
				if strings.HasSuffix(name, ".timer") {
					continue
				}
				if out, err := run(t, dir, nil, analyze, "security", "--offline=true", "--threshold=20", "--no-pager", unit); err != nil {
					t.Errorf("security: %v\n%s", err, out)
				}
				// The unit's program is not installed here.
				text, err := os.ReadFile(unit)
				if err != nil {
					t.Fatal(err)
				}
				if err := os.WriteFile(unit, bytes.ReplaceAll(text, []byte("/usr/local/bin/ticketing"), []byte("/bin/true")), 0o644); err != nil {
					t.Fatal(err)
				}
			}
			if out, err := run(t, dir, nil, analyze, append([]string{"verify"}, units...)...); err != nil || strings.Contains(out, "ticketing") {
				t.Errorf("verify: %v\n%s", err, out)
			}
		})
	}
}

func TestPrometheusConfigurationIsValid(t *testing.T) {
	promtool := need.Tool(t, "promtool")
	for _, c := range goldenCases {
		s := c.make()
		if !s.metrics() {
			continue
		}
		dir := writeBundle(t, render(t, s, Options{}))
		if out, err := run(t, dir, nil, promtool, "check", "config", "monitoring/prometheus.yml"); err != nil || !strings.Contains(out, "rules found") {
			t.Errorf("%s: %v\n%s", c.name, err, out)
		}
	}
}

// install.sh installs a node's directory and is idempotent. It replaces private keys only with
// --replace-keys.
func TestInstallScript(t *testing.T) {
	for _, target := range []string{TargetSystemd, TargetDeb} {
		t.Run(target, func(t *testing.T) {
			b := render(t, specOf("abc", target), Options{})
			dir := writeBundle(t, b)
			root := t.TempDir()
			env := []string{"DESTDIR=" + root}
			install := func(from string, args ...string) (string, error) {
				return run(t, filepath.Join(dir, "nodes", from), env, "sh", append([]string{"./install.sh"}, args...)...)
			}
			if out, err := install("a"); err != nil {
				t.Fatalf("%v\n%s", err, out)
			}
			for name, mode := range map[string]fs.FileMode{
				"etc/ticketing/ticketing.toml": 0o644, "etc/ticketing/tokens": 0o640, "etc/ticketing/tls/node-key.pem": 0o640, "etc/ticketing/tls/node.pem": 0o644,
				"etc/ticketing": 0o750 | fs.ModeDir,
			} {
				if info, err := os.Stat(filepath.Join(root, name)); err != nil || info.Mode()&(fs.ModePerm|fs.ModeDir) != mode {
					t.Errorf("%s: %v %v", name, err, info)
				}
			}
			if _, err := os.Stat(filepath.Join(root, "etc/systemd/system/ticketing.service")); (err == nil) != (target == TargetSystemd) {
				t.Errorf("ticketing.service: %v", err)
			}
			before := tree(t, root)
			if out, err := install("a"); err != nil || out != "" || tree(t, root) != before {
				t.Errorf("second run: got error %v and output %q, want no change", err, out)
			}
			for _, args := range [][]string{{}, {"--replace-keys"}} {
				if out, err := install("b", args...); err == nil || !strings.Contains(out, "this machine has node a") || tree(t, root) != before {
					t.Errorf("directory of another node: got error %v and output %q", err, out)
				}
			}
			renewed, err := Renew(b, Options{Now: testTime})
			if err != nil {
				t.Fatal(err)
			}
			if err := renewed.Bundle.Write(dir); err != nil {
				t.Fatal(err)
			}
			if out, err := install("a"); err == nil || tree(t, root) != before {
				t.Errorf("renewed keys without --replace-keys: got error %v and output %q", err, out)
			}
			if out, err := install("a", "--replace-keys"); err != nil || tree(t, root) == before {
				t.Errorf("renewed keys with --replace-keys: got error %v and output %q", err, out)
			}
			if out, err := install("a", "--what"); err == nil || !strings.Contains(out, "unknown option --what") {
				t.Errorf("unknown option: got error %v and output %q", err, out)
			}
			for _, key := range []string{"node-key.pem", "server-key.pem", "admin-key.pem"} {
				if err := os.Remove(filepath.Join(dir, "nodes/c/tls", key)); err != nil {
					t.Fatal(err)
				}
			}
			other := []string{"DESTDIR=" + t.TempDir()}
			if out, err := run(t, filepath.Join(dir, "nodes/c"), other, "sh", "./install.sh"); err == nil || !strings.Contains(out, "no keys in this directory") {
				t.Errorf("directory without keys: got error %v and output %q", err, out)
			}
		})
	}
}

func TestInstallScriptWithProvidedCertificates(t *testing.T) {
	s := specOf("abc", TargetSystemd)
	s.ClientTLS.Mode = TLSOwn
	dir := filepath.Join(writeBundle(t, render(t, s, Options{})), "nodes/a")
	root := t.TempDir()
	for _, name := range []string{serverCert, serverKey} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte("the operator's"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if out, err := run(t, dir, []string{"DESTDIR=" + root}, "sh", "./install.sh"); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	for name, mode := range map[string]fs.FileMode{serverCert: 0o644, serverKey: 0o640} {
		if info, err := os.Stat(filepath.Join(root, "etc/ticketing", name)); err != nil || info.Mode().Perm() != mode {
			t.Errorf("%s: %v %v", name, err, info)
		}
	}
}

// tree returns the names, modes and contents of all files below a directory.
func tree(t *testing.T, root string) string {
	t.Helper()
	var b strings.Builder
	err := filepath.WalkDir(root, func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		info, err := entry.Info()
		if err != nil {
			return err
		}
		fmt.Fprintln(&b, name, info.Mode())
		if entry.IsDir() || entry.Name() == revision.StampFile { // each installation has its own stamp
			return nil
		}
		data, err := os.ReadFile(name)
		fmt.Fprintf(&b, "%s\n", data)
		return err
	})
	if err != nil {
		t.Fatal(errors.Join(err, errors.New(root)))
	}
	return b.String()
}
