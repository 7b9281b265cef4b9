package deploy

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/need"
)

// stage runs "git add -A" in a directory, and returns the staged files.
func stage(t *testing.T, dir string) []string {
	t.Helper()
	need.Tool(t, "git")
	cmd := exec.Command("sh", "-ec", "rm -rf .git; git init -q; git add -A; git ls-files")
	cmd.Dir, cmd.Env = dir, []string{"PATH=" + os.Getenv("PATH"), "HOME=" + t.TempDir(), "GIT_CONFIG_NOSYSTEM=1"}
	out, err := cmd.Output()
	if err != nil {
		t.Fatal(err)
	}
	return strings.Fields(string(out))
}

// The console's Deploy page sends such an archive.
func TestAnUnpackedArchiveKeepsItsSecretsOutOfGit(t *testing.T) {
	var archive bytes.Buffer
	if err := render(t, specOf("a", TargetAppliance), Options{}).Archive(&archive, "locks", testTime); err != nil {
		t.Fatal(err)
	}
	m := newTestMachine(t)
	m.mustRun(archive.Bytes(), "tar", "-xzmC", m.root)
	if got := stage(t, m.root); !slices.Equal(got, []string{"locks/.gitignore", "locks/cluster.toml"}) {
		t.Errorf("git has %q", got)
	}
}

func TestTheRulesForGitKeepTheUsersLines(t *testing.T) {
	s := specOf("a", TargetSystemd)
	b := render(t, s, Options{})
	rules := string(b.File(ignoreFile))
	if slices.Contains(manifestFiles(b.File(manifestFile)), ignoreFile) {
		t.Error("a render by 0.10.0 would delete the file")
	}

	const lax = "ca/\n!*/\n!*.yaml\n"
	for name, c := range map[string]struct{ before, want, alsoStaged string }{
		"empty":          {"", rules, ""},
		"own file":       {strings.TrimSpace(lax), lax + rules, ""},
		"own line below": {rules + "!/README.md\n", rules + "!/README.md\n", " bundle/README.md"},
		"from Windows":   {strings.ReplaceAll(rules, "\n", "\r\n"), rules, ""},
		"edited rules":   {strings.Replace(rules, "*\n", "", 1), rules, ""},
		"lost end":       {ignoreStart + lax, lax + rules, ""},
	} {
		t.Run(name, func(t *testing.T) {
			next := b.with(ignoreFile, []byte(c.before))
			for range 2 {
				next = render(t, s, Options{Keep: next})
				if got := string(next.File(ignoreFile)); got != c.want || next.File(ignoreFile+savedSuffix) != nil {
					t.Fatalf("got\n%s\nwant\n%s", got, c.want)
				}
			}
			got := strings.Join(stage(t, filepath.Dir(writeBundle(t, next))), " ")
			if want := "bundle/.gitignore" + c.alsoStaged + " bundle/cluster.toml"; got != want {
				t.Errorf("git has %s, want %s", got, want)
			}
		})
	}
}
