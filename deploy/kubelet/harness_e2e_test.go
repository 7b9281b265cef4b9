//go:build kubernetes

// Package kubelet_test runs generated bundles on a real kubelet. "make kubernetes-test" runs it in the cluster of cluster.sh.
package kubelet_test

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// Limits for everything that these tests wait for. They are long, because qemu emulates the processor.
const (
	commandTime = 20 * time.Minute
	changeTime  = 10 * time.Minute
)

// release is a result of deploy/packaging.
type release struct{ program, archive, image string }

// releaseIn returns the release in the directory that a variable names.
func releaseIn(t *testing.T, variable string) release {
	t.Helper()
	found, err := filepath.Glob(filepath.Join(os.Getenv(variable), "ticketing-*-image.tar"))
	if err != nil || len(found) != 1 {
		t.Fatalf("found %v in %s, want one image: run make kubernetes-test", found, variable)
	}
	stem := strings.TrimSuffix(found[0], "-image.tar")
	version := strings.TrimPrefix(filepath.Base(stem), "ticketing-")
	return release{stem + "-linux-amd64", found[0], "ghcr.io/ticketing-io/ticketing:" + version}
}

// admin types commands in the parent directory of the bundle "locks".
type admin struct {
	t   *testing.T
	dir string
}

// newAdmin returns an admin who has a release. At the end of the test, the cluster is empty again.
func newAdmin(t *testing.T, r release) *admin {
	t.Helper()
	a := &admin{t, t.TempDir()}
	a.use(r)
	t.Cleanup(func() {
		if t.Failed() {
			a.logCluster()
		}
		a.must("kubectl delete all,secret,configmap --all && kubectl delete namespace locks --ignore-not-found")
	})
	return a
}

// use makes a release's program the admin's "ticketing", and gives its image to the node.
func (a *admin) use(r release) {
	a.t.Helper()
	a.must("mkdir -p bin && ln -sf '%s' bin/ticketing", r.program)
	a.must("guest ctr --namespace k8s.io images import - < '%s'", r.archive)
}

// step runs a subtest. If it fails, the test ends, because each step needs the earlier ones.
func (a *admin) step(name string, do func(*admin)) {
	a.t.Helper()
	passed := a.t.Run(name, func(t *testing.T) { do(&admin{t, a.dir}) })
	if !passed {
		a.t.FailNow()
	}
}

// run runs a shell command, and returns its standard output. The error has both outputs.
func (a *admin) run(format string, args ...any) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), commandTime)
	defer cancel()
	command := fmt.Sprintf(format, args...)
	cmd := exec.CommandContext(ctx, "bash", "-eo", "pipefail", "-c", command)
	cmd.Dir = a.dir
	cmd.Env = append(os.Environ(), "PATH="+filepath.Join(a.dir, "bin")+":"+os.Getenv("PATH"))
	cmd.WaitDelay = time.Minute
	var stdout, stderr bytes.Buffer
	cmd.Stdout, cmd.Stderr = &stdout, &stderr

	err := cmd.Run()
	if err != nil {
		err = fmt.Errorf("%s: %w\n%s%s", command, err, &stdout, &stderr)
	}
	return strings.TrimSpace(stdout.String()), err
}

// must runs a command that must succeed.
func (a *admin) must(format string, args ...any) string {
	a.t.Helper()
	out, err := a.run(format, args...)
	if err != nil {
		a.t.Fatal(err)
	}
	return out
}

// expect runs a command that must succeed, and print exactly this.
func (a *admin) expect(want, command string) {
	a.t.Helper()
	got := a.must("%s", command)
	if got != want {
		a.t.Fatalf("%s:\n%s\nwant:\n%s", command, got, want)
	}
}

// await repeats a command until it succeeds, and prints a text.
func (a *admin) await(text, command string) {
	a.t.Helper()
	testenv.AwaitNoError(a.t, changeTime, func() error {
		out, err := a.run("%s", command)
		if err == nil && !strings.Contains(out, text) {
			return fmt.Errorf("%s: want %q in:\n%s", command, text, out)
		}
		return err
	})
}

// refusal returns nil if a command fails, and prints a text.
func (a *admin) refusal(text, command string) error {
	out, err := a.run("{ %s; } 2>&1", command)
	isRefused := err != nil && strings.Contains(out, text)
	if !isRefused {
		return fmt.Errorf("%s: want a failure with %q, got %v:\n%s", command, text, err != nil, out)
	}
	return nil
}

// expectRefusal runs a command that must fail, and print a text.
func (a *admin) expectRefusal(text, command string) {
	a.t.Helper()
	err := a.refusal(text, command)
	if err != nil {
		a.t.Fatal(err)
	}
}

// awaitRefusal repeats a command until it fails, and prints a text.
func (a *admin) awaitRefusal(text, command string) {
	a.t.Helper()
	testenv.AwaitNoError(a.t, changeTime, func() error { return a.refusal(text, command) })
}

// write writes a file in the admin's directory.
func (a *admin) write(name, text string) {
	a.t.Helper()
	err := os.WriteFile(filepath.Join(a.dir, name), []byte(text), 0o600)
	if err != nil {
		a.t.Fatal(err)
	}
}

// edit replaces the first occurrence of a text in a file.
func (a *admin) edit(name, old, replacement string) {
	a.t.Helper()
	text := a.must("cat %s", name)
	if !strings.Contains(text, old) {
		a.t.Fatalf("%s lacks %q", name, old)
	}
	a.write(name, strings.Replace(text, old, replacement, 1)+"\n")
}

// kubectlCommand matches a command up to the end of its line, or of its code span.
var kubectlCommand = regexp.MustCompile("([(]umask 077; )?kubectl [^`\n]+")

// commandIn returns the first kubectl command of these instructions that has some words.
func (a *admin) commandIn(instructions, words string) string {
	a.t.Helper()
	for _, command := range kubectlCommand.FindAllString(instructions, -1) {
		if strings.Contains(command, words) {
			return command
		}
	}
	a.t.Fatalf("found no command with %q in:\n%s", words, instructions)
	return ""
}

// readme returns the first command with some words in a section of the bundle's README.
func (a *admin) readme(heading, words string) string {
	a.t.Helper()
	_, rest, _ := strings.Cut(a.must("cat locks/README.md"), "\n## "+heading+"\n")
	section, _, _ := strings.Cut(rest, "\n## ")
	return a.commandIn(section, words)
}

// follow runs commands of a section of the README as they stand. Each is named by some of its words.
func (a *admin) follow(heading string, commands ...string) {
	a.t.Helper()
	for _, words := range commands {
		a.must("%s", a.readme(heading, words))
	}
}

// logCluster logs what explains a failure.
func (a *admin) logCluster() {
	for _, command := range []string{
		"kubectl get pod,pvc,pdb,events --all-namespaces",
		"for pod in $(kubectl get pod -o name); do kubectl logs $pod --all-containers --prefix --tail 20 || true; done",
		"kubectl exec client -- ps",
		"kubectl -n locks logs -l app.kubernetes.io/instance=locks --prefix --tail 60",
	} {
		out, err := a.run("%s", command)
		a.t.Logf("%s\n%v", out, err)
	}
}
