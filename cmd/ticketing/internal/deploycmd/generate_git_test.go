package deploycmd

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/deploy"
	"github.com/ticketing-io/ticketing/internal/test/need"
)

// addToGit runs "git add -A" in the directory, and returns the names and the content of the staged files.
func (g *generated) addToGit() (names []string, content string) {
	g.t.Helper()
	need.Tool(g.t, "git")
	run := func(script string) string {
		cmd := exec.Command("sh", "-ec", script)
		cmd.Dir = g.dir
		cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "HOME=" + g.t.TempDir(), "GIT_CONFIG_NOSYSTEM=1"}
		out, err := cmd.Output()
		if err != nil {
			g.t.Fatal(err)
		}
		return string(out)
	}
	return strings.Fields(run("git init -q; git add -A; git ls-files")), run("git diff --cached --text")
}

// secretText matches tokens, their hashes, the lines of keys, and the password that the test adds.
var secretText = regexp.MustCompile(`(?m)tk[ac]_[\w-]{43}|[0-9a-f]{64}|^[\w+/]{64}$|hunter2`)

// secrets returns what the files contain that only their owner may read.
func (g *generated) secrets() (list []string) {
	g.t.Helper()
	for _, dir := range []string{"locks", "keys"} {
		err := filepath.Walk(g.path(dir), func(name string, info os.FileInfo, err error) error {
			if err != nil || info.IsDir() || info.Mode()&0o077 != 0 {
				return err
			}
			data, err := os.ReadFile(name)
			list = append(list, secretText.FindAllString(string(data), -1)...)
			return err
		})
		if err != nil {
			g.t.Fatal(err)
		}
	}
	slices.Sort(list)
	return slices.Compact(list)
}

func TestGitAddBesideABundleStagesNoSecret(t *testing.T) {
	for _, target := range append(deploy.Targets(), "") {
		t.Run(target, func(t *testing.T) {
			g := &generated{t, t.TempDir()}
			flags := "--host 10.0.0.1"
			want := []string{"keys/.gitignore", "locks/.gitignore", "locks/cluster.toml"}
			switch target {
			case deploy.TargetCompose:
				flags = ""
			case deploy.TargetKubernetes:
				flags = ""
				want = append(want, strings.Fields(`locks/kubernetes/base/cluster.yaml
					locks/kubernetes/base/kustomization.yaml locks/kubernetes/monitoring/kustomization.yaml
					locks/kubernetes/monitoring/prometheus-rule.yaml locks/kubernetes/monitoring/service-monitor.yaml
					locks/kubernetes/secrets/kustomization.yaml locks/kustomization.yaml locks/setup.yaml`)...)
			}
			if target != "" {
				flags += " --target " + target
			}
			g.mustRun("init @locks " + flags)
			if names, _ := g.addToGit(); !slices.Equal(names, want[1:]) {
				t.Fatalf("git has %q, want %q", names, want[1:])
			}

			// The bundle is one of an earlier version, its CA keys move out, and its user adds files.
			err := os.Remove(g.path("locks/.gitignore"))
			secret := []byte("https://chat.example/hunter2\n")
			for name := range strings.FieldsSeq("webhook-url notes kubernetes/secrets/own.yaml nodes/a/cluster.toml") {
				err = errors.Join(err, os.MkdirAll(filepath.Dir(g.path("locks/"+name)), 0o700))
				err = errors.Join(err, os.WriteFile(g.path("locks/"+name), secret, 0o600))
			}
			if err != nil {
				t.Fatal(err)
			}
			g.mustRun("add-client @locks billing --ca-keys @keys")
			g.mustRun("rotate-token @locks billing")

			names, content := g.addToGit()
			if !slices.Equal(names, want) {
				t.Errorf("git has %q, want %q", names, want)
			}
			secrets := g.secrets()
			caKey := strings.Split(g.read("keys/cluster-ca-key.pem"), "\n")[1]
			token := strings.TrimSpace(g.read("locks/admins/admin/admin-token"))
			for _, known := range []string{caKey, token, "hunter2"} {
				if !slices.Contains(secrets, known) {
					t.Fatal("the search misses a secret")
				}
			}
			for _, secret := range secrets {
				if strings.Contains(content, secret) {
					t.Errorf("git has the secret %s", secret)
				}
			}
		})
	}
}
