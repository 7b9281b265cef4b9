package deploy

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"io"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
)

// userDataArchive returns the .tar.gz in a cloud-init.yaml.
func userDataArchive(t *testing.T, text []byte) []byte {
	t.Helper()
	line := embedded().Find(text)
	archive, err := base64.StdEncoding.DecodeString(strings.TrimPrefix(strings.TrimSpace(string(line)), "content: "))
	if err != nil {
		t.Fatal(err)
	}
	return archive
}

// unpacked returns a file of a bundle. For a cloud-init.yaml, it returns the tar archive in it.
func unpacked(t *testing.T, b *Bundle, name string) string {
	t.Helper()
	if path.Base(name) != cloudInitFile {
		return string(b.File(name))
	}
	r, err := gzip.NewReader(bytes.NewReader(userDataArchive(t, b.File(name))))
	if err != nil {
		t.Fatal(err)
	}
	archive, err := io.ReadAll(r)
	if err != nil {
		t.Fatal(err)
	}
	return string(archive)
}

func TestUserDataFitsEC2AndInstallsTheNode(t *testing.T) {
	const limit, setupDir = 16 << 10, "/var/lib/ticketing-setup"
	b := render(t, specOf("abcde", TargetSystemd), Options{})
	text := b.File("nodes/a/" + cloudInitFile)
	if len(text) > limit {
		t.Errorf("got %d bytes, want at most %d", len(text), limit)
	}

	m, setup := newTestMachine(t), t.TempDir()
	if err := os.WriteFile(filepath.Join(setup, "files.tar.gz"), userDataArchive(t, text), 0o600); err != nil {
		t.Fatal(err)
	}
	_, commands, _ := strings.Cut(string(text), "runcmd:\n")
	asShell := strings.NewReplacer("  - [", "", "]\n", "\n", ", ", " ", setupDir, setup)
	m.mustRun([]byte(asShell.Replace(commands)), "sh", "-e")

	if readFile(t, m.root, "etc/ticketing", nodeKey) != string(b.File("nodes/a/"+nodeKey)) {
		t.Error("the node has a wrong key")
	}
	if _, err := os.Stat(setup); err == nil {
		t.Error("the directory with the keys stays")
	}
}

// A minimal Debian has a shell, but no other program that sends signals.
func TestThePackagesUnitReloadsWithOnlyAShell(t *testing.T) {
	unit, _, err := PackagedService()
	if err != nil {
		t.Fatal(err)
	}
	_, rest, _ := strings.Cut(string(unit), "\nExecReload=/bin/sh -c '")
	script, _, _ := strings.Cut(rest, "'\n")
	server := exec.CommandContext(t.Context(), "sleep", "60")
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	reload := exec.Command("/bin/sh", "-c", strings.ReplaceAll(script, "${MAINPID}", strconv.Itoa(server.Process.Pid)))
	reload.Env = []string{"PATH=" + t.TempDir()}
	if out, err := reload.CombinedOutput(); script == "" || err != nil {
		t.Fatalf("%q: %v, %s", script, err, out)
	}
	if err := server.Wait(); err == nil || !strings.Contains(err.Error(), "hangup") {
		t.Errorf("the server has ended with %v", err)
	}
}
