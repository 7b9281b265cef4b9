package main

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

const (
	watchedLine = `0 2 * * * /usr/bin/ticketing run a-0123abcd@web1 --watch-only --schedule '0 2 * * 1-5' --keep-output -- `
	lockedLine  = "@daily /usr/bin/ticketing run b-0123abcd --schedule @daily -- b\n"
	limitedLine = "@daily /usr/bin/ticketing run c-0123abcd@web1 --watch-only --timeout 1h -- c\n"
	// standInCrontab serves "crontab -u alice -l" and "crontab -u alice FILE".
	standInCrontab = `#!/bin/sh
spool=$DPKG_ROOT/var/spool/cron/crontabs/$2
if [ "$3" = -l ]; then cat "$spool"; else cat "$3" > "$spool"; fi
`
)

var printedCure = regexp.MustCompile(`(?m)^    t=.*$`)

// removal is a directory that stands for a machine without a running service.
type removal struct {
	t    *testing.T
	root string
}

func newRemoval(t *testing.T, files map[string]string) removal {
	r := removal{t, t.TempDir()}
	files["bin/crontab"], files["bin/systemctl"] = standInCrontab, "#!/bin/sh\n"
	for name, text := range files {
		path := filepath.Join(r.root, name)
		err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(text), 0o755))
		if err != nil {
			t.Fatal(err)
		}
	}
	return r
}

func (r removal) sh(args ...string) string {
	r.t.Helper()
	cmd := exec.Command("sh", args...)
	cmd.Env = []string{"DPKG_ROOT=" + r.root, "PATH=" + r.root + "/bin:/usr/bin:/bin", "TMPDIR=" + r.root, "LANG=C.UTF-8"}
	out, err := cmd.CombinedOutput()
	if err != nil {
		r.t.Fatalf("%q: %v\n%s", args, err, out)
	}
	return string(out)
}

// cure runs the commands that the removal has printed, and compares the files afterwards.
func (r removal) cure(said string, want map[string]string) {
	r.t.Helper()
	for _, command := range printedCure.FindAllString(said, -1) {
		r.sh("-c", strings.ReplaceAll(command, " '/etc/", " '"+r.root+"/etc/"))
	}
	for name, text := range want {
		got, err := os.ReadFile(filepath.Join(r.root, name))
		if string(got) != text {
			r.t.Errorf("%s: got %q, %v\nwant %q\n%s", name, got, err, text, said)
		}
	}
}

func TestRemovalNamesEachCrontabAndPrintsACureThatNeedsNoProgram(t *testing.T) {
	const script = `"${SHELL:-/bin/sh}" -c 'a -- b ` + "\xff" + `'%input` + "\n"
	r := newRemoval(t, map[string]string{
		"var/spool/cron/crontabs/alice": watchedLine + script + lockedLine + limitedLine,
		"srv/target":                    strings.Replace(watchedLine, " /usr", " root\t/usr", 1) + "a --timeout 5\n",
		"etc/cron.d/bare":               "@daily root ticketing run k -- a\n",
		"etc/cron.d/unrelated": "# " + lockedLine +
			"@daily ticketing /usr/local/bin/ticketing run k -- a\n@daily root /usr/bin/ticketing-sync\n",
	})
	err := os.Symlink(r.root+"/srv/target", r.root+"/etc/cron.d/it's linked")
	if err != nil {
		t.Fatal(err)
	}

	for _, upgrade := range [][]string{{"upgrade", "9.0.0"}, {"1"}, {"failed-upgrade", "0.4.0"}} {
		said := r.sh(append([]string{"scripts/preremove.sh"}, upgrade...)...)
		if said != "" {
			t.Errorf("%s: %s", upgrade, said)
		}
	}
	said := r.sh("scripts/preremove.sh", "remove")
	for _, want := range []string{"crontabs/alice need", "it's linked need", "cron.d/bare need", "have --timeout: 2\n", "jobs forget"} {
		if !strings.Contains(said, want) {
			t.Errorf("want %q in\n%s", want, said)
		}
	}
	if strings.Contains(said, "unrelated") || r.sh("scripts/preremove.sh", "0") != said {
		t.Errorf("names too much, or differs for RPM:\n%s", said)
	}
	r.cure(said, map[string]string{
		"var/spool/cron/crontabs/alice": "0 2 * * * " + script + lockedLine + limitedLine,
		"srv/target":                    "0 2 * * * root\ta --timeout 5\n",
	})
}

func TestRemovalLeadsAllLinesToAnInstallersProgram(t *testing.T) {
	const text = watchedLine + "a\n" + lockedLine
	r := newRemoval(t, map[string]string{"var/spool/cron/crontabs/alice": text, "usr/local/bin/ticketing": ""})
	r.cure(r.sh("scripts/preremove.sh", "remove"), map[string]string{
		"var/spool/cron/crontabs/alice": strings.ReplaceAll(text, "/usr/bin/", "/usr/local/bin/"),
	})
}

func TestRemovalKnowsThatALinkToItsProgramBreaksToo(t *testing.T) {
	linked := strings.Replace(watchedLine, "/usr/bin/", "/usr/local/bin/", 1)
	r := newRemoval(t, map[string]string{
		"var/spool/cron/crontabs/alice": watchedLine + "a\n",
		"var/spool/cron/crontabs/bob":   linked + "b\n",
		"usr/bin/ticketing":             "",
		"usr/local/bin/other":           "",
	})
	err := os.Symlink("../../bin/ticketing", r.root+"/usr/local/bin/ticketing")
	if err != nil {
		t.Fatal(err)
	}
	r.cure(r.sh("scripts/preremove.sh", "remove"), map[string]string{
		"var/spool/cron/crontabs/alice": "0 2 * * * a\n",
		"var/spool/cron/crontabs/bob":   "0 2 * * * b\n",
	})
}

func TestTheCureCutsALineOnlyAtTheDashesOfRun(t *testing.T) {
	const run = "@daily /usr/bin/ticketing run k --watch-only "
	r := newRemoval(t, map[string]string{
		"var/spool/cron/crontabs/alice": run + "--note 'a -- b' -- c\n" + run + `--note "it's -- b" -- d` + "\n" + run + "--\tgit log -- e\n" +
			run + `--client-file 'a'\%'b' --note 'it'\''s' -- f 'g' -- h` + "\n",
	})
	r.cure(r.sh("scripts/preremove.sh", "remove"), map[string]string{
		"var/spool/cron/crontabs/alice": "@daily c\n@daily d\n@daily git log -- e\n@daily f 'g' -- h\n",
	})
}
