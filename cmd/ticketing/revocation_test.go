package main

import (
	"context"
	"fmt"
	"maps"
	"net"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/admin/api/edit"
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/deploy/bundle/description"
)

const (
	installApp = "generate installer @alice --client app --no-program"
	consoleOn  = "console_changes = true\n"
)

// exits runs a command line, and checks its exit code and its stderr.
func (c *managedCluster) exits(code int, line string, parts ...string) clitest.Result {
	c.t.Helper()
	r := c.run(line)
	if r.Code != code {
		c.t.Fatalf("%s: got exit code %d, want %d\n%.2000s\n%s", line, r.Code, code, r.Stdout, r.Stderr)
	}
	wantTexts(c.t, r.Stderr, parts...)
	return r
}

func hasInstaller(r clitest.Result) bool { return strings.Contains(r.Stdout, "# FILES") }

func wantTexts(t *testing.T, got any, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if text := fmt.Sprintf("%+v", got); !strings.Contains(text, part) {
			t.Errorf("got %s, want %q", text, part)
		}
	}
}

func (c *managedCluster) mustChange(kind, name string) edit.Result {
	c.t.Helper()
	result, err := c.change(edit.Change{Kind: kind, Name: name})
	if err != nil || result.Problem != nil {
		c.t.Fatalf("%s %s: %v, %v", kind, name, err, result.Problem)
	}
	return result
}

// wantToken checks whether all running nodes accept a token, or else none.
func (c *managedCluster) wantToken(token string, want bool) {
	c.t.Helper()
	for _, id := range c.running() {
		if got := slices.Contains(c.accepted(id), tokenHash(token)); got != want {
			c.t.Errorf("node %s accepts the token: %v, want %v", id, got, want)
		}
	}
}

// setLogURL edits a setting that the console may not change.
func (c *managedCluster) setLogURL(bundle string) {
	name := bundle + "/cluster.toml"
	text, _, _ := strings.Cut(c.read(name), "\n[settings")
	text += fmt.Sprintf("\n[settings]\nadmin.log_url = 'https://logs.example/%.8s'\n", tokenHash(text))
	clitest.NoErrors(c.t, os.WriteFile(c.path(name), []byte(text), 0o600))
}

// replace edits a file. An empty old text is the file's start.
func (c *managedCluster) replace(name, old, text string) {
	c.t.Helper()
	wantTexts(c.t, c.read(name), old)
	edited := strings.Replace(c.read(name), old, text, 1)
	clitest.NoErrors(c.t, os.WriteFile(c.path(name), []byte(edited), 0o600))
}

// wantWarning checks that the status on every node has one warning with a text, or none if the text is empty.
func (c *managedCluster) wantWarning(text string) {
	c.t.Helper()
	for _, id := range c.running() {
		warnings := c.node(id).editor.Status(c.t.Context()).Warnings
		wantTexts(c.t, warnings, text)
		if len(warnings) != min(len(text), 1) {
			c.t.Errorf("node %s has the warnings %v", id, warnings)
		}
	}
}

// wantIncomplete checks that a revocation, finishing it, and the status all report a problem.
func (c *managedCluster) wantIncomplete(client, problem string) {
	c.t.Helper()
	changed, errChange := c.change(edit.Change{Kind: edit.RemoveClient, Name: client})
	finished, errFinish := c.console().Finish(c.t.Context(), edit.Author{})
	clitest.NoErrors(c.t, errChange, errFinish)
	wantTexts(c.t, changed.Problem, problem)
	wantTexts(c.t, finished.Problem, problem)
	c.wantWarning(problem)
}

// missApply lets nodes miss a change that the console may not make.
func (c *managedCluster) missApply(ids ...string) {
	c.stop(ids...)
	c.setLogURL("alice")
	c.exits(exitcode.Degraded, "generate render @alice --apply")
	c.start(ids...)
}

func TestAnOutdatedBundleDoesNotInstallARevokedToken(t *testing.T) {
	withManagedCluster(t, func(t *testing.T, c *managedCluster) {
		if r := c.exits(0, installApp); r.Stderr != "" {
			t.Errorf("a current bundle got the warning %s", r.Stderr)
		}
		c.mustChange(edit.RotateToken, "app")
		c.exits(0, "generate pull @alice")
		c.mustChange(edit.FinishRotation, "app")

		before := c.snapshot("")
		for _, line := range []string{
			installApp, installApp + " --out @script", "generate installer @alice a --no-program",
			"generate render @alice --apply", "generate add-client @alice web --apply",
			"generate remove-client @alice unknown --apply",
		} {
			r := c.exits(exitcode.Refused, line, "newer than this bundle", "ticketing generate pull @alice\n")
			wantTexts(t, r.Stderr, `"If a node is compromised"`) // --skip-check alone doesn't get past the nodes
			if hasInstaller(r) || !maps.Equal(before, c.snapshot("")) {
				t.Errorf("%s has printed or changed something", line)
			}
		}
		c.exits(0, installApp+" --skip-check")
		c.exits(exitcode.Refused, "generate add-client @bob web --apply --skip-check", "The change is in @bob")

		c.exits(0, "generate pull @alice")
		c.exits(0, installApp)
		c.wantToken(c.read("alice/clients/app/token"), true)
	})
}

func TestABundleFromBeforeConsoleChangesDoesNotInstallARevokedToken(t *testing.T) {
	withManagedCluster(t, func(t *testing.T, c *managedCluster) {
		c.replace("alice/cluster.toml", consoleOn, "")
		c.exits(0, "generate render @alice --apply")
		if r := c.exits(0, installApp); r.Stderr != "" {
			t.Errorf("a current bundle got the warning %s", r.Stderr)
		}
		c.exits(0, "generate pull @bob")
		c.replace("bob/cluster.toml", "", consoleOn)
		c.exits(0, "generate render @bob --apply")
		c.mustChange(edit.RotateToken, "app")

		t.Log("a script keeps working as long as the token does")
		r := c.exits(0, installApp, "warning: this bundle is outdated", "generate pull @alice\n")
		if strings.Contains(r.Stderr, "cannot check") {
			t.Errorf("got %s", r.Stderr)
		}

		c.exits(exitcode.Error, "generate installer @alice --client unknown --no-program", `no client "unknown"`)

		c.mustChange(edit.FinishRotation, "app")
		c.stop("a")
		frozen := &clitest.MemListener{Conns: make(chan net.Conn, 1)}
		c.network.Nodes["a.example:5226"] = frozen
		before := c.snapshot("")
		r = c.exits(exitcode.Refused, installApp, "doesn't accept this client's token", "generate pull @alice\n")
		hasEffect := hasInstaller(r) || !maps.Equal(before, c.snapshot(""))
		if hasEffect {
			t.Error("the command has printed or changed something")
		}
		(<-frozen.Conns).Close()
		c.start("a")

		t.Log("nodes that can't tell only cause a warning")
		newest, _ := c.node("b").files.Wants()
		empty, err := description.Description{Revision: newest}.Encode()
		clitest.NoErrors(t, err, os.WriteFile(c.path("nodes/a/data/.descriptions/"+newest.ID), empty, 0o600))
		c.exits(0, installApp, "cannot check whether the client's token was revoked")
		for _, id := range managedIDs {
			clitest.NoErrors(t, os.RemoveAll(c.path("nodes/"+id+"/data/.descriptions")))
		}
		c.exits(0, installApp, "cannot check whether the client's token was revoked")
		c.stop(managedIDs...)
		c.exits(0, installApp, "warning: cannot confirm")
	})
}

func TestACheckThatFailsOnlyWarnsWithinThreeSeconds(t *testing.T) {
	withManagedCluster(t, func(t *testing.T, c *managedCluster) {
		c.stop("b", "c")
		frozen := &clitest.MemListener{Conns: make(chan net.Conn, 1)}
		c.network.Nodes["b.example:5226"] = frozen
		began := time.Now()
		c.exits(0, installApp, "warning: cannot confirm", "node b at b.example:5226 didn't answer", "node c at")
		if took := time.Since(began); took >= 3*time.Second {
			t.Errorf("the warning took %v", took)
		}
		(<-frozen.Conns).Close()

		clitest.NoErrors(t, os.Remove(c.path("alice/admins/alice/operator-key.pem")))
		c.exits(0, installApp, "warning: cannot confirm", "no operator's certificate")
	})
}

func TestOtherCommandsDoNotAskTheNodes(t *testing.T) {
	withManagedCluster(t, func(t *testing.T, c *managedCluster) {
		c.stop(managedIDs...)
		node := c.network.Node("a")
		c.exits(0, "generate add-client @alice web")
		c.exits(0, installApp+" --skip-check")
		c.replace("alice/cluster.toml", consoleOn, "")
		c.exits(0, "generate render @alice")
		c.exits(0, installApp+" --skip-check")
		c.exits(0, "generate init @systemd --target systemd --host a.example")
		c.exits(0, "generate installer @systemd a --no-program")
		c.exits(0, "generate init @compose --target compose --host a.example")
		c.exits(0, "generate installer @compose --client app --no-program")
		if calls := node.Calls(); calls != nil {
			t.Errorf("got the requests %v", calls)
		}
	})
}

func TestANodeThatMissedAnApplyDoesNotBlockARevocation(t *testing.T) {
	for _, missing := range [][]string{{"c"}, {"a", "c"}} { // the console runs on a
		t.Run(strings.Join(missing, ""), func(t *testing.T) {
			withManagedCluster(t, func(t *testing.T, c *managedCluster) {
				c.missApply(missing...)
				revocation := edit.Change{Kind: edit.RemoveClient, Name: "old1"}
				preview, err := c.console().Preview(t.Context(), revocation)
				clitest.NoErrors(t, err)
				wantTexts(t, preview.Warnings, "Node "+missing[0]+" gets only the tokens and users", "ticketing apply")
				if strings.Contains(fmt.Sprint(preview.Warnings), "may accept revoked tokens") {
					t.Errorf("got the warnings %v", preview.Warnings)
				}

				wantTexts(t, c.mustChange(revocation.Kind, revocation.Name), fmt.Sprint("Pending:", missing))
				c.wantToken(c.read("alice/clients/old1/token"), false)
				if got := c.node(missing[0]).files.Status().Revision.Number; got != 1 {
					t.Errorf("the console has given the node the files of revision %d", got)
				}
				wantTexts(t, c.console().Status(t.Context()), fmt.Sprint("NeedsApply:", missing), "Problem:<nil>")
				finished, err := c.console().Finish(t.Context(), edit.Author{})
				clitest.NoErrors(t, err)
				wantTexts(t, finished.Problem, "ticketing generate pull DIR && ticketing apply DIR")

				c.exits(0, "generate pull @bob")
				c.exits(0, "apply @bob")
				wantTexts(t, c.console().Status(t.Context()), "Pending:[] Unreachable:[] NeedsApply:[]")
			})
		})
	}
}

func TestARevocationIsIncompleteWhileANodeLacksIt(t *testing.T) {
	withManagedCluster(t, func(t *testing.T, c *managedCluster) {
		const invalid = "not a token\n"
		c.missApply("c")
		c.wantWarning("")
		c.replace("nodes/c/tokens", "", invalid)
		c.wantIncomplete("old1", "node c hasn't taken the new tokens")

		c.replace("nodes/c/tokens", invalid, "")
		c.node("c").catchUp.Recheck(t.Context())
		c.wantWarning("")
		c.wantToken(c.read("alice/clients/old1/token"), false)
	})
}

func TestANodeThatReadsItsOwnFileReportsIt(t *testing.T) {
	for _, file := range []string{"tokens", "admin-credentials"} {
		t.Run(file, func(t *testing.T) {
			withManagedCluster(t, func(t *testing.T, c *managedCluster) {
				problem := "node c may accept revoked tokens, because it doesn't use the bundle's file " + file
				c.exits(0, "generate add-client @alice web --apply") // from now on, the node can tell its own edits
				clitest.NoErrors(t, os.WriteFile(c.path("nodes/c/own"), []byte(c.read("nodes/c/"+file)), 0o600))
				c.replace("nodes/c/ticketing.toml", "'"+file+"'", "'own'")
				c.missApply("c")
				preview, err := c.console().Preview(t.Context(), edit.Change{Kind: edit.RemoveClient, Name: "old1"})
				clitest.NoErrors(t, err)
				wantTexts(t, preview.Warnings, problem)
				c.wantIncomplete("old1", problem)

				t.Log("an apply doesn't help, but undoing the edit does")
				c.exits(0, "generate pull @alice")
				c.exits(0, "apply @alice")
				c.wantWarning(problem)
				c.stop("c")
				c.wantWarning("")
				c.replace("nodes/c/ticketing.toml", "'own'", "'"+file+"'")
				c.start("c")
				c.wantWarning("")
				c.wantToken(c.read("bob/clients/old1/token"), false)
			})
		})
	}
}

func TestTheAdviceWorksAfterTheNewestDescriptionIsLost(t *testing.T) {
	const withDownload, without = "generate pull DIR --from FILE", "generate pull DIR --prefer a"
	for name, advice := range map[string]string{"download": withDownload, "no download": without} {
		t.Run(name, func(t *testing.T) {
			withManagedCluster(t, func(t *testing.T, c *managedCluster) {
				leaked := c.read("alice/clients/old1/token")
				c.missApply("a", "c")
				c.mustChange(edit.RemoveClient, "old1")
				download, _, err := c.console().Download(t.Context())
				clitest.NoErrors(t, err, os.WriteFile(c.path("download"), download, 0o600))
				c.stop("b")

				wantTexts(t, c.console().Status(t.Context()).Problem, advice)
				c.exits(exitcode.Refused, "generate remove-client @alice old2 --apply", "generate pull @alice")
				c.exits(exitcode.Error, "generate pull @alice", advice)

				r := c.run(strings.NewReplacer("DIR", "@alice", "FILE", "@download").Replace(advice))
				c.wantToken(leaked, false)
				if advice == without {
					wantTexts(t, r.Stdout+r.Stderr, "add      client token old1", "may have been revoked")
					c.exits(0, "generate remove-client @alice old1")
				}
				c.exits(exitcode.Degraded, "apply @alice")
				c.wantToken(leaked, false)

				t.Log("the console works again, even if the node returns after all")
				c.start("b")
				c.mustChange(edit.RemoveClient, "old2")
				c.wantToken(leaked, false)
			})
		})
	}
}

func TestFinishUpdatesANodeThatWasDownAndNeedsAMajority(t *testing.T) {
	withManagedCluster(t, func(t *testing.T, c *managedCluster) {
		c.stop("c")
		c.mustChange(edit.RemoveClient, "old1")
		c.stop("b")
		_, err := c.console().Finish(t.Context(), edit.Author{})
		wantTexts(t, err, "needs a majority")

		c.start("b", "c")
		finished, err := c.console().Finish(t.Context(), edit.Author{})
		clitest.NoErrors(t, err)
		wantTexts(t, finished, "Revision:2 Pending:[] Problem:<nil>")
		wantTexts(t, c.console().Status(t.Context()), "Pending:[]")
	})
}

func TestANodeThatMissedTurningEditingOffMakesNoChange(t *testing.T) {
	withManagedCluster(t, func(t *testing.T, c *managedCluster) {
		c.replace("alice/cluster.toml", consoleOn, "")
		c.missApply("a")
		before := c.snapshot("")
		_, err := c.change(edit.Change{Kind: edit.AddClient, Name: "web"})
		isRefused := err != nil && maps.Equal(before, c.snapshot(""))
		if !isRefused {
			t.Errorf("the console has made the change, with the error %v", err)
		}
	})
}

func TestANodeWithoutARevisionDoesNotBlockARevocation(t *testing.T) {
	withManagedCluster(t, func(t *testing.T, c *managedCluster) {
		c.console().Call = func(ctx context.Context, id, path string, body, into any) error {
			err := c.call(ctx, id, path, body, into)
			state, isState := into.(*apitypes.Bundle)
			if isState && id == "c" {
				state.Revision = nil
			}
			return err
		}
		wantTexts(t, c.mustChange(edit.RemoveClient, "old1"), "Pending:[c]")
	})
}

func TestANodeWithASimultaneousChangeIsNotLeftOut(t *testing.T) {
	withManagedCluster(t, func(t *testing.T, c *managedCluster) {
		c.stop("a")
		c.mustChange(edit.RemoveClient, "old1")
		c.exits(0, "generate pull @bob")
		c.start("a")

		console := c.node("b").editor
		console.Call = func(ctx context.Context, id, path string, body, into any) error {
			if path == edit.OfferPath { // after the survey, bob's change reaches only the first node
				console.Call = c.call
				delete(c.network.Nodes, "b.example:5226")
				delete(c.network.Nodes, "c.example:5226")
				c.exits(exitcode.Degraded, "generate remove-client @bob old2 --apply")
			}
			return c.call(ctx, id, path, body, into)
		}
		base, _ := c.node("b").files.Wants()
		_, err := console.Apply(t.Context(), edit.Change{Kind: edit.AddClient, Name: "web"}, base.ID, edit.Author{})
		wantTexts(t, err, "node a refuses the change")
	})
}

func TestTheConsoleReplacesTheFirstAdminsToken(t *testing.T) {
	withManagedCluster(t, func(t *testing.T, c *managedCluster) {
		_, err := c.change(edit.Change{Kind: edit.AddUser, Name: "kim", Role: "admin"})
		clitest.NoErrors(t, err)
		_, err = c.change(edit.Change{Kind: edit.RemoveUser, Name: "alice"})
		wantTexts(t, err, "alice has the only operator certificate")

		preview, err := c.console().Preview(t.Context(), edit.Change{Kind: edit.RotateToken, Name: "admins/alice"})
		clitest.NoErrors(t, err)
		wantTexts(t, preview, "replace  admin token alice", "doesn't revoke the operator certificate",
			"ticketing generate pull DIR && ticketing generate rotate-token DIR admins/alice --ca-keys KEYS --apply")
		leaked := c.read("alice/admins/alice/admin-token")
		c.wantToken(c.mustChange(edit.RotateToken, "admins/alice").Secret.Text, true)
		c.wantToken(leaked, false)

		t.Log("her bundle, which has the leaked token, doesn't bring it back")
		c.exits(exitcode.Refused, "generate add-client @alice web --apply", "generate pull @alice")
		c.exits(0, "generate pull @alice")
		c.exits(0, "generate add-client @alice web --apply")
		c.wantToken(leaked, false)
	})
}
