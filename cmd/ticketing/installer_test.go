package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/admin/api/edit"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/internal/test/need"
)

// installs checks the exit code and the messages of "LINE | sh", and the token that the host then has for app.
func (c *managedCluster) installs(code int, line, host, token string, parts ...string) {
	c.t.Helper()
	r := c.pipe(line, host)
	if r.Code != code || installedToken(host, "app") != strings.TrimSpace(token) {
		c.t.Fatalf("%s: want the exit code %d and another token: %v", line, code, r)
	}
	wantTexts(c.t, r.Stderr, parts...)
}

func TestThePipelineOfAnInstallerFailsLikeItsCommand(t *testing.T) {
	withManagedCluster(t, func(t *testing.T, c *managedCluster) {
		c.mustChange(edit.RemoveUser, "oncall")
		for line, code := range map[string]int{
			installApp: exitcode.Refused,
			"generate installer @alice a --no-program":                       exitcode.Refused,
			"generate installer @missing a":                                  exitcode.Error,
			"generate installer @alice --client x --no-program --skip-check": exitcode.Error,
			"generate installer @alice a --program @missing --skip-check":    exitcode.Error,
			"generate installer @alice":                                      exitcode.Usage,
			"generate installer @alice a --user root":                        exitcode.Usage,
			"generate installer @alice --clinet app":                         exitcode.Usage,
			"generate installer @alice --client":                             exitcode.Usage,
			installApp + " --program @missing":                               exitcode.Usage,
			"generate instaler @alice a":                                     exitcode.Usage,
			"generate install @alice --client app":                           exitcode.Usage,
			"genrate installer @alice a":                                     exitcode.Usage,
			"installer @alice a":                                             exitcode.Usage,
		} {
			c.installs(code, line, t.TempDir(), "", "generate installer has failed")
		}

		for _, line := range []string{
			installApp + " --out @script", "generate installer --clinet app --out=script", "generate", "generate unknown",
			"generate render @missing", "unknown",
		} {
			if r := c.run(line); r.Code == exitcode.OK || r.Stdout != "" {
				t.Errorf("%s doesn't print a script, but got %v", line, r)
			}
		}
	})
}

func TestAPrintedInstallerEqualsASavedOne(t *testing.T) {
	withManagedCluster(t, func(t *testing.T, c *managedCluster) {
		c.exits(0, installApp+" --out @script")
		if c.run(installApp).Stdout != clitest.ReadFile(t, c.path("script")) {
			t.Error("the scripts differ")
		}
	})
}

// firstWrite keeps what a command would have printed if it had been killed after its first write.
type firstWrite struct{ text string }

func (w *firstWrite) Write(data []byte) (int, error) {
	if w.text == "" {
		w.text = string(data)
	}
	return len(data), nil
}

func TestThePipelineOfAnInstallerFailsIfItsCommandIsKilled(t *testing.T) {
	var stdout firstWrite
	p := newProgram()
	p.Stdout, p.Stderr = &stdout, new(strings.Builder)
	execute(t.Context(), p, []string{"generate", "installer", filepath.Join(t.TempDir(), "missing"), "a"})
	for _, name := range []string{"sh", "bash"} {
		shell := exec.Command(need.Tool(t, name))
		shell.Stdin = strings.NewReader(stdout.text)
		out, err := shell.CombinedOutput()
		if err == nil || !strings.Contains(string(out), "incomplete") || !strings.HasPrefix(stdout.text, "#!/bin/sh\n") {
			t.Errorf("%s: got %v and %q for %q", name, err, out, stdout.text)
		}
	}
}

func TestABundleWhoseOperatorWasWithdrawnIsRefused(t *testing.T) {
	withManagedClusterOf(t, twoOperatorsSpec, func(t *testing.T, c *managedCluster) {
		c.mustChange(edit.RemoveUser, "alice")
		c.mustChange(edit.RotateToken, "app")
		token := c.newToken("app")
		c.mustChange(edit.FinishRotation, "app")

		host := t.TempDir()
		c.installs(exitcode.Refused, installApp, host, "", "was withdrawn", "generate pull @alice --operator bob\n")
		c.exits(exitcode.Refused, "generate add-client @alice web --apply", "was withdrawn", "Nothing was changed")
		c.exits(0, "generate pull @alice --operator bob")
		c.installs(0, installApp, host, token)

		t.Log("the other copy has neither console_changes nor another admin's key")
		c.replace("bob/cluster.toml", consoleOn, "")
		c.exits(0, "generate render @bob")
		clitest.NoErrors(t, os.Remove(c.path("bob/admins/bob/operator-key.pem")))
		c.exits(exitcode.Refused, "generate installer @bob --client app", "generate pull @bob --cert FILE --key FILE\n")
	})
}

func TestAnInstallerHasTheNewTokenOnceTheNodesAcceptIt(t *testing.T) {
	withManagedCluster(t, func(t *testing.T, c *managedCluster) {
		const warning = "installs the old token of app"
		old, host := c.read("alice/clients/app/token"), t.TempDir()
		c.exits(0, "generate rotate-token @alice app")
		c.installs(0, installApp, host, old, warning)

		c.exits(0, "apply @alice")
		token := c.newToken("app")
		c.exits(0, "generate add-client @alice unapplied")
		c.stop("a")
		c.installs(0, installApp, host, token)

		c.stop(managedIDs...)
		c.installs(0, installApp, t.TempDir(), old, warning)
		c.installs(0, installApp, host, token, "keeps the new token")
		if r := c.pipe(installApp, host, "--replace"); r.Code != 0 || installedToken(host, "app") != token {
			t.Errorf("--replace has put the old token back: %v", r)
		}
	})
}

func TestABundleFromBeforeARotationDoesNotPutTheOldTokenBack(t *testing.T) {
	withManagedCluster(t, func(t *testing.T, c *managedCluster) {
		c.replace("alice/cluster.toml", consoleOn, "")
		c.exits(0, "generate render @alice --apply")
		old, byInstaller, byHand := c.read("alice/clients/app/token"), t.TempDir(), t.TempDir()
		c.installs(0, installApp, byHand, old)
		c.exits(0, "generate pull @bob")
		c.replace("bob/cluster.toml", "", consoleOn)
		c.exits(0, "generate render @bob --apply")

		file := filepath.Join(byHand, "etc/ticketing-client/app.json")
		clitest.NoErrors(t, os.WriteFile(file, []byte(c.mustChange(edit.RotateToken, "app").Secret.Text), 0o600))
		token := c.newToken("app")
		c.installs(0, installApp, byInstaller, token, "this bundle is outdated")
		c.installs(0, installApp+" --skip-check", byInstaller, token, "keeps the token of a rotation")
		c.installs(exitcode.Error, installApp+" --skip-check", byHand, token, "got another token")

		t.Log("an installer still repairs a damaged token, and installs another client under the same name")
		clitest.NoErrors(t, os.WriteFile(file, []byte(strings.Replace(clitest.ReadFile(t, file), token, "tkc_", 1)), 0o600))
		c.installs(0, installApp+" --skip-check", byHand, old)
		if r := c.pipe("generate installer @alice --client old1 --no-program", byHand, "--name", "app"); r.Code != 0 {
			t.Errorf("got %v", r)
		}
	})
}

func TestAnInstallerDoesNotKeepATokenThatTheNodesHaveReplaced(t *testing.T) {
	withManagedCluster(t, func(t *testing.T, c *managedCluster) {
		c.replace("alice/cluster.toml", consoleOn, "")
		c.exits(0, "generate render @alice --apply")
		c.exits(0, "generate pull @bob")
		c.replace("bob/cluster.toml", "", consoleOn)
		c.exits(0, "generate render @bob --apply")
		c.mustChange(edit.RotateToken, "app")
		host, replaced := t.TempDir(), c.newToken("app")
		c.installs(0, installApp, host, replaced)

		c.stop("a")
		c.mustChange(edit.RotateToken, "app")
		c.stop("b", "c")
		c.start("a", "b", "c") // so node a lacks the second new token
		c.installs(exitcode.Error, installApp, host, replaced, "got another token")
	})
}

func TestAHostKeepsANewTokenThatNeitherTheBundleNorOneNodeHas(t *testing.T) {
	withManagedCluster(t, func(t *testing.T, c *managedCluster) {
		c.replace("alice/cluster.toml", consoleOn, "")
		c.exits(0, "generate render @alice --apply")
		c.exits(0, "generate pull @bob")
		c.replace("bob/cluster.toml", "", consoleOn)
		c.exits(0, "generate render @bob --apply")

		c.stop("a")
		host := t.TempDir()
		file := filepath.Join(host, "etc/ticketing-client/app.json")
		fromConsole := c.mustChange(edit.RotateToken, "app").Secret.Text
		clitest.NoErrors(t, os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, []byte(fromConsole), 0o600))
		c.stop("b", "c")
		c.start("a", "b", "c") // so node a finds nobody to catch up with

		c.installs(0, installApp, host, c.newToken("app"), "keeps the new token")
		c.installs(0, installApp, t.TempDir(), c.read("alice/clients/app/token"), "installs the old token of app")
	})
}
