package deploycmd

import (
	"context"
	"errors"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/admincli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/rollout"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/config/revision"
	"github.com/ticketing-io/ticketing/deploy"
)

func TestApplyChecksTheBundleBeforeItConnects(t *testing.T) {
	remove := func(name string) func(string) error {
		return func(dir string) error { return os.RemoveAll(filepath.Join(dir, name)) }
	}
	edit := func(name, text string) func(string) error {
		return func(dir string) error {
			file := filepath.Join(dir, name)
			return os.WriteFile(file, []byte(clitest.ReadFile(t, file)+text), 0o600)
		}
	}
	for name, test := range map[string]struct {
		target string
		change func(dir string) error
		flags  []string
		code   int
		want   string
	}{
		"no bundle":          {change: remove(""), code: exitcode.Error, want: "Check the path"},
		"edited description": {change: edit("cluster.toml", "\n[[client]]\nname = 'new'\n"), code: exitcode.Refused, want: "generate render"},
		"edited node":        {change: edit("nodes/a/tokens", "extra 0123456789abcdef\n"), code: exitcode.Refused, want: "was edited"},
		"key handed out":     {change: remove("admins/admin/operator-key.pem"), code: exitcode.Error, want: "--cert and --key"},
		"unknown operator":   {flags: []string{"--operator", "bob"}, code: exitcode.Error, want: "or one of: admin"},
		"no key":             {flags: []string{"--cert", "operator.pem"}, code: exitcode.Usage, want: "used together"},
		"Kubernetes":         {target: deploy.TargetKubernetes, want: "/locks/restart.sh\n"},
	} {
		t.Run(name, func(t *testing.T) {
			dir := filepath.Join(t.TempDir(), "locks")
			args := []string{"generate", "init", dir, "--nodes", "1"}
			if test.target != "" {
				args = append(args, "--target", test.target)
			}
			if r := clitest.Run(t, nil, args...); r.Code != exitcode.OK {
				t.Fatal(r)
			}
			if test.change != nil {
				if err := test.change(dir); err != nil {
					t.Fatal(err)
				}
			}

			var out strings.Builder
			p := clitest.NewProgram()
			p.Stdout, p.Stderr = &out, &out
			p.Dial = func(context.Context, string, string) (net.Conn, error) {
				t.Error("apply has connected to a node")
				return nil, net.ErrClosed
			}
			code := clitest.Execute(t.Context(), p, Commands, append([]string{"apply", dir}, test.flags...)...)
			if code != test.code || !strings.Contains(out.String(), test.want) {
				t.Errorf("got exit code %d and %q, want %d and %q", code, &out, test.code, test.want)
			}
		})
	}
}

func TestApplySaysHowToReachTheNodesOfEachTarget(t *testing.T) {
	for target, want := range map[string]string{
		deploy.TargetSystemd: "generate installer", deploy.TargetAppliance: "appliance.iso", deploy.TargetCompose: "apply /bundle",
	} {
		dir := filepath.Join(t.TempDir(), "locks")
		if r := clitest.Run(t, nil, "generate", "init", dir, "--host", "a.example.com", "--target", target); r.Code != exitcode.OK {
			t.Fatal(r)
		}

		var out strings.Builder
		p := clitest.NewProgram()
		p.Stdout, p.Stderr = &out, &out
		p.Dial = func(context.Context, string, string) (net.Conn, error) { return nil, net.ErrClosed }
		code := clitest.Execute(t.Context(), p, Commands, "apply", dir)
		if code != exitcode.Error || !strings.Contains(out.String(), want) {
			t.Errorf("%s: got exit code %d and %q, want 1 and %q", target, code, &out, want)
		}
	}
}

// On the machine, the published port answers. In a container, only the node's name does.
func TestApplyTriesThePublishedPortOfComposeAndThenTheName(t *testing.T) {
	g := &generated{t, t.TempDir()}
	g.mustRun("init @locks --nodes 1 --target compose")

	var mu sync.Mutex
	var dialed []string
	var out strings.Builder
	p := clitest.NewProgram()
	p.Stdout, p.Stderr = &out, &out
	p.Dial = func(_ context.Context, addr, _ string) (net.Conn, error) {
		mu.Lock()
		defer mu.Unlock()
		dialed = append(dialed, addr)
		return nil, syscall.ECONNREFUSED
	}
	clitest.Execute(t.Context(), p, Commands, "apply", g.path("locks"))

	mu.Lock()
	defer mu.Unlock()
	if !strings.HasPrefix(strings.Join(dialed, " "), "localhost:5226 a:5226") || strings.Contains(out.String(), "apply /bundle") {
		t.Errorf("dialed %v, and printed %q", dialed, &out)
	}
}

func TestApplyInsideTheBundleSaysHowToNameIt(t *testing.T) {
	g := &generated{t, t.TempDir()}
	g.mustRun("init @locks --nodes 1")
	t.Chdir(g.path("locks"))
	if r := clitest.Run(t, nil, "apply", "locks"); !strings.Contains(r.Stderr, "inside that bundle: name it as "+g.path("locks")) {
		t.Error(r)
	}
}

func TestAdviceToReplaceANodeHasAllFlags(t *testing.T) {
	for flags, want := range map[string]string{
		"--host a.example.com --ca-keys @keys": " --host HOST --ca-keys DIR", "--nodes 1 --target compose": "",
	} {
		g := &generated{t, t.TempDir()}
		g.mustRun("init @locks " + flags)
		if _, b, err := loadRendered(g.path("locks")); err != nil || b.AddNodeFlags != want {
			t.Errorf("%s: got %q and %v, want %q", flags, b.AddNodeFlags, err, want)
		}
	}
}

func TestARefusedChangeIsNotToldToContinue(t *testing.T) {
	for code, want := range map[int]bool{exitcode.Refused: false, exitcode.Degraded: true} {
		if got := afterFailedApply("locks", &cli.ExitCodeError{Code: code}); strings.Contains(got, "To continue") != want {
			t.Errorf("exit code %d: got %q", code, got)
		}
	}
}

func TestApplyPrefersTheOperatorWithTheLoginName(t *testing.T) {
	operators := []deploy.Operator{{Name: "admin"}, {Name: "alice"}, {Name: "bob"}}
	for _, test := range [][3]string{{"", "root", "admin"}, {"", "alice", "alice"}, {"bob", "alice", "bob"}} {
		got, err := admincli.ChooseOperator(operators, test[0], test[1])
		if err != nil || got.Name != test[2] {
			t.Errorf("--operator %q as %s: got %q and %v, want %s", test[0], test[1], got.Name, err, test[2])
		}
	}
}

func TestPlanOfApply(t *testing.T) {
	changes := apitypes.BundlePlan{
		Files:       []string{revision.File, "ticketing.toml", "tokens"},
		Settings:    []apitypes.SettingChange{{Key: "max_waiters", From: "1000", To: "99"}},
		Added:       []apitypes.BundleCredential{{Kind: apitypes.ClientCredential, Name: "billing"}},
		Revoked:     []apitypes.BundleCredential{{Kind: apitypes.AdminCredential, Name: "bob"}},
		NeedRestart: []string{"max_waiters"},
	}
	edited := changes
	edited.Kept = []string{"log_level"}
	node := func(id string, changes apitypes.BundlePlan, err error) rollout.Node {
		state := apitypes.Bundle{Revision: &revision.Revision{Number: 6, ID: "six"}}
		return rollout.Node{Member: config.Member{ID: id, Raft: id + ".example.com:5226"}, State: state, Changes: changes, Err: err}
	}
	plan := &rollout.Plan{
		Nodes: []rollout.Node{node("a", changes, nil), node("b", edited, nil), node("d", apitypes.BundlePlan{}, errors.New("down"))},
		Members: []apitypes.Member{
			{ID: "a", Role: apitypes.RoleLeader}, {ID: "b", Role: apitypes.RoleVoter}, {ID: "c", Raft: "c.example.com:5226", Role: apitypes.RoleVoter},
		},
		Steps:    []rollout.Step{{Action: rollout.Update, Node: "a"}, {Action: rollout.Update, Node: "b"}, {Action: rollout.Restart, Node: "b"}},
		Affected: []rollout.Connection{{Token: "app", Client: "web1:4711", Address: "192.0.2.7:40112"}},
		ShutOut: []rollout.Exclusion{{Cause: rollout.ByNamespace, Message: `"billing/" no longer allows the token app.`, Uses: []rollout.Use{
			{Kind: rollout.Holder, Key: "billing/nightly", Client: "web1 nightly.sh[7]", Address: "192.0.2.7:40113", Token: "app"},
			{Kind: rollout.Job, Key: "billing/report", Hosts: []string{"web1", "web2"}, IfToken: []string{"app"}, LastToken: "app"},
		}}},
		AffectedUnknown: true,
	}
	clitest.Golden(t, "apply-plan", planText(plan))
}
