package deploy

import (
	"bytes"
	"debug/elf"
	"encoding/binary"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func readFile(t *testing.T, path ...string) string {
	t.Helper()
	data, err := os.ReadFile(filepath.Join(path...))
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}

// programFor returns the header of a program for a processor.
func programFor(machine elf.Machine) []byte {
	header := elf.Header64{Type: uint16(elf.ET_EXEC), Machine: uint16(machine), Version: 1}
	copy(header.Ident[:], elf.ELFMAG+"\x02\x01\x01")
	program, _ := binary.Append(nil, binary.LittleEndian, header)
	return program
}

// testMachine is a directory into which installers write.
type testMachine struct {
	t          *testing.T
	root, temp string
}

func newTestMachine(t *testing.T) testMachine { return testMachine{t, t.TempDir(), t.TempDir()} }

// run runs a command with the script as its input. It checks that no temporary file stays.
func (m testMachine) run(script []byte, command ...string) (string, error) {
	m.t.Helper()
	cmd := exec.CommandContext(m.t.Context(), command[0], command[1:]...)
	cmd.Env, cmd.Stdin = append(os.Environ(), "DESTDIR="+m.root, "TMPDIR="+m.temp), bytes.NewReader(script)
	out, err := cmd.CombinedOutput()
	if left, _ := os.ReadDir(m.temp); len(left) > 0 {
		m.t.Errorf("%v left %v", command, left)
	}
	return string(out), err
}

func (m testMachine) mustRun(script []byte, command ...string) string {
	m.t.Helper()
	out, err := m.run(script, command...)
	if err != nil {
		m.t.Fatalf("%v: %v\n%s", command, err, out)
	}
	return out
}

func nodeInstaller(t *testing.T, b *Bundle, program []byte) []byte {
	t.Helper()
	script, err := b.NodeInstaller("a", program)
	if err != nil {
		t.Fatal(err)
	}
	return script
}

func TestAnInstallerWorksFromAPipeAndFromAFile(t *testing.T) {
	b, program := render(t, specOf("a", TargetSystemd), Options{}), programFor(elf.EM_X86_64)
	script := nodeInstaller(t, b, program)
	file := filepath.Join(t.TempDir(), "install-a.sh")
	if err := os.WriteFile(file, script, 0o600); err != nil {
		t.Fatal(err)
	}

	var m testMachine
	for _, command := range [][]string{{"sh"}, {"bash"}, {"sh", "-c", "sh < " + file}, {"sh", file}} {
		m = newTestMachine(t)
		m.mustRun(script, command...)
		if readFile(t, m.root, "usr/local/bin/ticketing") != string(program) ||
			readFile(t, m.root, "etc/ticketing", nodeKey) != string(b.File("nodes/a/"+nodeKey)) {
			t.Errorf("%v: wrong program or key", command)
		}
	}
	if _, err := os.Stat(file); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the file with the keys stays: %v", err)
	}

	renewed, err := Renew(b, Options{Now: testTime})
	if err != nil {
		t.Fatal(err)
	}
	m.mustRun(nodeInstaller(t, renewed.Bundle, nil), "sh")
	foreign := render(t, specOf("a", TargetSystemd), Options{})
	before := tree(t, m.root)
	for _, option := range []string{"--restart", "--replace"} {
		out, err := m.run(nodeInstaller(t, foreign, nil), "sh", "-s", "--", option)
		if err == nil || !strings.Contains(out, "--replace-keys") || tree(t, m.root) != before {
			t.Errorf("the installer of another cluster with %s: got %v\n%s", option, err, out)
		}
	}
	m.mustRun(nodeInstaller(t, foreign, nil), "sh", "-s", "--", "--replace-keys")
}

func TestAnInstallerThatOnlyChecksChangesNothingAndStays(t *testing.T) {
	for target, program := range map[string][]byte{TargetSystemd: programFor(elf.EM_X86_64), TargetDeb: nil} {
		m := newTestMachine(t)
		m.onlyChecks(nodeInstaller(t, render(t, specOf("a", target), Options{}), program))
	}
}

// onlyChecks saves an installer on the machine, and fails the test if --check fails or changes a file.
func (m testMachine) onlyChecks(script []byte) {
	m.t.Helper()
	file := filepath.Join(m.root, "saved.sh")
	if err := os.WriteFile(file, script, 0o600); err != nil {
		m.t.Fatal(err)
	}
	before := tree(m.t, m.root)
	out := m.mustRun(nil, "sh", file, "--check")
	if tree(m.t, m.root) != before {
		m.t.Errorf("--check has changed files:\n%s", out)
	}
}

func TestATruncatedInstallerFailsAndChangesNothing(t *testing.T) {
	script := nodeInstaller(t, render(t, specOf("a", TargetSystemd), Options{}), nil)
	end, files := bytes.Index(script, []byte("\n}\n###")), bytes.LastIndex(script, []byte(installerMark))
	m := newTestMachine(t)
	before := tree(t, m.root)
	for _, size := range []int{20, end / 2, end, end + 3, files, files + 100, len(script) - 10} {
		if out, err := m.run(script[:size], "sh"); err == nil || tree(t, m.root) != before {
			t.Errorf("%d of %d bytes: got %v\n%s", size, len(script), err, out)
		}
	}
}

func TestAClientsInstallerKeepsTheModeOfItsFileAndTheProgramOfANode(t *testing.T) {
	b := render(t, specOf("a", TargetSystemd), Options{})
	script, err := b.ClientInstaller("web", "", programFor(elf.EM_X86_64))
	if err != nil {
		t.Fatal(err)
	}
	m := newTestMachine(t)
	out := m.mustRun(script, "sh")
	file := filepath.Join(m.root, "etc/ticketing-client/web.json")
	if info, err := os.Stat(file); err != nil || info.Mode() != modeSecret || readFile(t, file) != string(b.File("clients/web/client.json")) {
		t.Errorf("got %v, %v", info, err)
	}
	for line := range strings.Lines(string(b.File("clients/web/crontab"))) {
		if line[0] != '#' && !strings.Contains(out, line) {
			t.Errorf("the bundle's crontab has %q, but the installer prints\n%s", line, out)
		}
	}

	ofNode := programFor(elf.EM_AARCH64)
	m.mustRun(nodeInstaller(t, b, ofNode), "sh")
	if err := os.Chmod(file, 0o640); err != nil {
		t.Fatal(err)
	}
	m.mustRun(script, "sh")
	if info, err := os.Stat(file); err != nil || info.Mode() != 0o640 || readFile(t, m.root, "usr/local/bin/ticketing") != string(ofNode) {
		t.Errorf("got %v, %v", info, err)
	}
}

func TestAnInstallerInstallsItsPackageFirst(t *testing.T) {
	for tool, c := range map[string]struct{ file, options string }{
		"dpkg": {"!<arch>\ndebian-binary", "--install"},
		"rpm":  {"\xed\xab\xee\xdb", "--upgrade --nosignature --replacepkgs"},
	} {
		m, tools := newTestMachine(t), t.TempDir()
		program := `#!/bin/sh
			for file; do :; done
			[ "$*" = "--root=$DESTDIR ` + c.options + ` $file" ] && ! [ -e "$DESTDIR/etc" ] &&
				cp "$file" "$DESTDIR/package"`
		if err := os.WriteFile(filepath.Join(tools, tool), []byte(program), 0o755); err != nil {
			t.Fatal(err)
		}
		t.Setenv("PATH", tools+string(os.PathListSeparator)+os.Getenv("PATH"))
		script := nodeInstaller(t, render(t, specOf("a", TargetDeb), Options{}), []byte(c.file))

		out, err := m.run(script[:len(script)-100], "sh")
		written, _ := os.ReadDir(m.root)
		if err == nil || !strings.Contains(out, "incomplete or damaged") || len(written) > 0 {
			t.Errorf("%s: a damaged installer wrote %v: %v\n%s", tool, written, err, out)
		}

		m.mustRun(script, "sh")
		_, err = os.Stat(filepath.Join(m.root, "usr/local"))
		if err == nil || readFile(t, m.root, "package") != c.file {
			t.Errorf("%s: want the package, and no other program", tool)
		}
	}
}

func TestAnImpossibleInstallerSaysWhy(t *testing.T) {
	program, deb := programFor(elf.EM_AARCH64), []byte("!<arch>\ndebian-binary")
	services, packages := render(t, specOf("a", TargetSystemd), Options{}), render(t, specOf("a", TargetDeb), Options{})
	errorOf := func(_ []byte, err error) error { return err }
	for want, err := range map[string]error{
		"name the .deb":           errorOf(packages.NodeInstaller("a", program)),
		"name the program itself": errorOf(services.NodeInstaller("a", deb)),
		"not a program for Linux": errorOf(services.NodeInstaller("a", []byte("MZ"))),
		"it has a":                errorOf(services.NodeInstaller("../ca", nil)),
		"add-client":              errorOf(services.ClientInstaller("nobody", "", nil)),
		"invalid user":            errorOf(services.ClientInstaller("web", "a b", nil)),
		"render first":            errorOf(services.with(webhookFile, []byte("https://hooks.example.com")).NodeInstaller("a", nil)),
	} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestAnInstallerRefusesWhatWouldBreakTheNode(t *testing.T) {
	s := specOf("a", TargetSystemd)
	b, m := render(t, s, Options{}), newTestMachine(t)
	m.mustRun(nodeInstaller(t, b, nil), "sh")
	data := filepath.Join(m.root, "var/lib/ticketing")
	if err := errors.Join(os.MkdirAll(data, 0o700), os.WriteFile(filepath.Join(data, "node.json"), nil, 0o600)); err != nil {
		t.Fatal(err)
	}

	renewed, err := Renew(b, Options{Now: testTime})
	if err != nil {
		t.Fatal(err)
	}
	keyless := renewed.Bundle
	keyless.Files = slices.DeleteFunc(keyless.Files, func(f File) bool { return f.Path == "nodes/a/"+nodeKey })
	s.Nodes[0].DataDir = "/var/lib/locks"
	moved := render(t, s, Options{Keep: b})

	before := tree(t, m.root)
	for want, next := range map[string]*Bundle{"its key is missing": keyless, "would forget its locks": moved} {
		if out, err := m.run(nodeInstaller(t, next, nil), "sh"); err == nil || !strings.Contains(out, want) || tree(t, m.root) != before {
			t.Errorf("got %v, want %q\n%s", err, want, out)
		}
	}

	if err := os.Rename(data, filepath.Join(m.root, "var/lib/locks")); err != nil {
		t.Fatal(err)
	}
	m.mustRun(nodeInstaller(t, moved, nil), "sh")
}
