package appliance_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

func TestFallbackOnlyToVersionsThatOpenTheData(t *testing.T) {
	// Version N supports level N. Version 3 is running, and 4 waits for a restart.
	for _, c := range []struct{ name, file, content, want string }{
		{"the new program never got to the data", "node.json", "", "1 2 3+2-1 4+3"},
		{"not finalized", ".level", "1\n", "1 2 3+2-1 4+3"},
		{"recovered", ".level", "2\n", "2 3+2-1 4+3"},
		{"finalized", ".level", "3\n", "3+2-1 4+3"},
		{"unknown level", ".level", "", "3+2-1 4+3"},
		{"recovery is due", "node.json", `{"tail": "torn"}`, "2 3+2-1 4+3"},
		{"locks discarded", ".granted", "0\n", "2 3+2-1 4+3"},
	} {
		root := t.TempDir()
		for name, content := range map[string]string{
			"proc/cmdline":                "root=PARTUUID=cc-3 ro\n",
			"efi/EFI/Linux/1.efi":         "MZ\x00ID=ticketing\n\x00root=PARTUUID=aa-1 ro\n",
			"efi/EFI/Linux/2.efi":         "MZ\x00ID=ticketing\nTICKETING_LEVEL=2\n\x00root=PARTUUID=bb-2 ro\n",
			"efi/EFI/Linux/3+2-1.efi":     "MZ\x00ID=ticketing\nTICKETING_LEVEL=3\n\x00root=PARTUUID=cc-3 ro\n",
			"efi/EFI/Linux/4+3.efi":       "MZ\x00ID=ticketing\nTICKETING_LEVEL=4\n\x00root=PARTUUID=dd-4 ro\n",
			"var/lib/ticketing/" + c.file: c.content,
		} {
			name = filepath.Join(root, name)
			os.MkdirAll(filepath.Dir(name), 0o700)
			if err := os.WriteFile(name, []byte(content), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		// The power fails during the first start.
		for _, step := range [][2]string{{"hide", "3+2-1 4+3"}, {"hide", "3+2-1 4+3"}, {"show", c.want}, {"show", c.want}} {
			script := exec.Command("files/usr/lib/appliance/fallback", step[0])
			script.Env = append(os.Environ(), "DESTDIR="+root)
			if out, err := script.CombinedOutput(); err != nil {
				t.Fatalf("%s: %v\n%s", c.name, err, out)
			}
			images, _ := filepath.Glob(root + "/efi/EFI/Linux/*.efi")
			if got := strings.NewReplacer(root+"/efi/EFI/Linux/", "", ".efi", "").Replace(strings.Join(images, " ")); got != step[1] {
				t.Errorf("%s: after %s, the boot loader sees %s, want %s", c.name, step[0], got, step[1])
			}
		}
	}
}

func TestFallbackToAnEarlierBuildStaysPossible(t *testing.T) {
	const earlier = "efi/EFI/Linux/ticketing-0.7.0.20270115093000.efi"
	root := newRoot(t, map[string]string{
		"proc/cmdline": "root=PARTUUID=bb-2 ro\n",
		earlier:        "MZ\x00ID=ticketing\nTICKETING_LEVEL=3\n\x00root=PARTUUID=aa-1 ro\n",
		"efi/EFI/Linux/ticketing-0.7.0.20270201120000+2-1.efi": "MZ\x00ID=ticketing\nTICKETING_LEVEL=3\n\x00root=PARTUUID=bb-2 ro\n",
	})
	script := exec.Command("files/usr/lib/appliance/fallback", "hide")
	script.Env = append(os.Environ(), "DESTDIR="+root)
	if out, err := script.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	if _, err := os.Stat(filepath.Join(root, earlier)); err != nil {
		t.Errorf("the boot loader can't see the earlier build: %v", err)
	}
}

func TestFallbackWaitsOnlyForTheFirstStart(t *testing.T) {
	// The fake systemctl reports the state until the script has slept 20 times, and then a running server.
	const systemctl = `#!/bin/sh
if [ "$3" = NRestarts ]; then echo "$RESTARTS"; elif [ "$(wc -l < "$SLEPT")" -lt 20 ]; then echo "$STATE"; else echo running; fi`
	for _, c := range []struct {
		state, restarts string
		sleeps          int
	}{{"start", "0", 21}, {"start", "1", 1}, {"auto-restart", "0", 1}, {"dead", "0", 1}} {
		bin := t.TempDir()
		for name, content := range map[string]string{"systemctl": systemctl, "sleep": "#!/bin/sh\necho >> \"$SLEPT\"", "slept": ""} {
			if err := os.WriteFile(filepath.Join(bin, name), []byte(content), 0o700); err != nil {
				t.Fatal(err)
			}
		}
		script := exec.Command("files/usr/lib/appliance/fallback", "wait")
		script.Env = append(os.Environ(), "DESTDIR="+bin, "PATH="+bin+":"+os.Getenv("PATH"), "SLEPT="+bin+"/slept", "STATE="+c.state, "RESTARTS="+c.restarts)
		if out, err := script.CombinedOutput(); err != nil {
			t.Fatalf("%+v: %v\n%s", c, err, out)
		}
		if slept, _ := os.ReadFile(bin + "/slept"); len(slept) != c.sleeps {
			t.Errorf("%+v: slept %d times", c, len(slept))
		}
	}
}

func TestAnUpdateKeepsTheFallbackOfAnUnconfirmedBuild(t *testing.T) {
	for status, want := range map[string]string{"indeterminate": "slept\n", "good": "", "clean": ""} {
		root := newRoot(t, map[string]string{
			"status":                         status,
			"lib/systemd/systemd-bless-boot": "#!/bin/sh\ncat \"$DESTDIR/status\"",
			"sleep":                          "#!/bin/sh\necho slept; echo good > \"$DESTDIR/status\"",
		})
		script := exec.Command("files/usr/lib/appliance/fallback", "keep")
		script.Env = append(os.Environ(), "DESTDIR="+root, "PATH="+root+":"+os.Getenv("PATH"))
		if out, err := script.CombinedOutput(); err != nil || string(out) != want {
			t.Errorf("%s: got %q, %v", status, out, err)
		}
	}
}

// newRoot returns a directory with executable files, which are given by their paths in it.
func newRoot(t *testing.T, files map[string]string) string {
	t.Helper()
	root := t.TempDir()
	for name, content := range files {
		name = filepath.Join(root, name)
		os.MkdirAll(filepath.Dir(name), 0o700)
		if err := os.WriteFile(name, []byte(content), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	return root
}
