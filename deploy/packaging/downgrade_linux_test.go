package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/test/need"
)

// The real dpkg runs the scripts that check the level, for an empty directory as the machine.
func TestAPackageRefusesNewerData(t *testing.T) {
	dpkg, root := need.Tool(t, "dpkg"), t.TempDir()
	write := func(dir string, files map[string]string) {
		t.Helper()
		for name, text := range files {
			path := filepath.Join(dir, name)
			if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(text), 0o755)); err != nil {
				t.Fatal(err)
			}
		}
	}
	pack := func(version string, files map[string]string) string {
		t.Helper()
		dir := filepath.Join(t.TempDir(), version)
		files["DEBIAN/control"] = "Package: ticketing\nArchitecture: all\nMaintainer: test\nDescription: test\nVersion: " + version + "\n"
		files["version"] = version
		write(dir, files)
		if out, err := exec.Command(dpkg, "--build", dir).CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		return dir + ".deb"
	}
	check, errCheck := levelCheck()
	preremove, err := os.ReadFile("scripts/preremove.sh")
	if err := errors.Join(err, errCheck); err != nil {
		t.Fatal(err)
	}
	const today = "99.0.0"
	packages := map[string]string{
		today: pack(today, map[string]string{"DEBIAN/preinst": string(check), "DEBIAN/prerm": string(preremove)}),
	}
	packages["0.11.0"] = pack("0.11.0", map[string]string{})
	write(root, map[string]string{"var/lib/dpkg/status": "", "etc/ticketing/ticketing.toml": "data_dir = '/srv'\n", "srv/node.json": ""})

	for _, step := range []struct {
		level               int
		install, want, unit string
		objects             bool
	}{
		{level: lock.Level + 1, install: today, want: "", objects: true},
		{level: lock.Level, install: today, want: today},
		{level: lock.BaseLevel, install: "0.11.0", want: "0.11.0"},
		{level: lock.Level + 1, install: today, want: "0.11.0", objects: true},
		{level: lock.Level + 1, install: today, want: today, unit: "ExecStart=/usr/local/bin/ticketing serve\n"},
	} {
		write(root, map[string]string{"srv/.level": fmt.Sprintln(step.level), "etc/systemd/system/ticketing.service": step.unit})
		out, err := exec.Command(dpkg, "--root="+root, "--log="+root+"/log", "--force-script-chrootless,not-root,bad-path",
			"--install", packages[step.install]).CombinedOutput()
		got, _ := os.ReadFile(filepath.Join(root, "version")) // missing before the first installation
		objects := strings.Contains(string(out), "can't open the data")
		if string(got) != step.want || objects != step.objects || (err == nil) != (step.install == step.want) {
			t.Fatalf("%+v: got the version %q and %v\n%s", step, got, err, out)
		}
	}
}

func TestAPackageReplacesARunningNodeOnlyIfItsClusterCanUpgradeNodeByNode(t *testing.T) {
	const node, founder = `{"node_id": "a", "began": true}`, `{"node_id": "a"}`
	const single = `{"node_id": "single server", "began": true}`
	script, err := levelCheck()
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		version, note, level, want string
		isStopped, isUnused        bool
	}{
		"too old":              {version: "0.10.0", note: node, level: "11", want: "to 0.11.0 first"},
		"much too old":         {version: "0.9.0", note: node, level: "11", want: "to 0.11.0 first"},
		"a low level":          {version: "0.11.0", note: node, level: "10", want: "no upgrade in progress"},
		"the base level":       {version: "0.11.0", note: node, level: "11"},
		"stopped":              {version: "0.10.0", note: node, level: "7", isStopped: true},
		"a single server":      {version: "0.10.0", note: single, level: "7"},
		"a founder":            {version: "0.11.0", note: node, level: "1", isUnused: true},
		"an emptied founder":   {version: "0.11.0", note: founder, level: "1"},
		"waiting for a member": {version: "0.12.0", note: node, level: "7"},
	} {
		files := map[string]string{
			"script": string(script), "run/systemd/system/file": "",
			"usr/bin/ticketing":           "#!/bin/sh\necho 'ticketing  " + c.version + "'\n",
			"first/systemctl":             fmt.Sprintln("#!/bin/sh\n", !c.isStopped),
			"var/lib/ticketing/node.json": c.note, "var/lib/ticketing/.level": c.level + "\n",
		}
		if !c.isUnused {
			files["var/lib/ticketing/.granted"] = "0\n"
		}
		root := newRemoval(t, files).root
		cmd := exec.Command("sh", root+"/script", "upgrade")
		cmd.Env = []string{"DPKG_ROOT=" + root, "PATH=" + root + "/first:/usr/bin:/bin"}
		said, err := cmd.CombinedOutput()
		if (err == nil) != (c.want == "") || !strings.Contains(string(said), c.want) {
			t.Errorf("%s: got %v\n%s", name, err, said)
		}
	}
}
