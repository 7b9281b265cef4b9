package admincli

import (
	"context"
	"errors"
	"net"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/core/link"
)

func TestUnknownEndpointAsksForAnUpgrade(t *testing.T) {
	for _, want := range []bool{true, false} {
		problem := &answer.Problem{Code: answer.NotFound, Message: "not found", UnknownRoute: want}
		f, _ := errors.AsType[*cli.Fault](new(Remote).Fault(t.Context(), problem))
		if strings.Contains(f.Todo, "Upgrade all nodes first") != want || f.Exit != exitcode.Refused {
			t.Errorf("%+v: got advice %q and exit code %d", problem, f.Todo, f.Exit)
		}
	}
}

func TestWithoutAServerTheAdviceNamesThisMachineFirst(t *testing.T) {
	p := clitest.NewProgram()
	p.FindLocal = func(context.Context, string) (net.Conn, string, error) { return nil, "", net.ErrClosed }
	r, err := new(Flags).Connect(&cobra.Command{}, p)
	if err != nil {
		t.Fatal(err)
	}
	if !strings.HasPrefix(r.check, "This command manages the server on this machine") || !strings.Contains(r.check, "--admin") {
		t.Errorf("got the advice %q", r.check)
	}
}

// Each error of the link between nodes has its own advice.
func TestAdviceOnConnections(t *testing.T) {
	clitest.WithCluster(t, membersList, func(t *testing.T, f *clitest.FakeCluster) {
		var b strings.Builder
		for _, a := range linkAdvice {
			f.Unreachable = a.err
			r := f.Run("members", "list", "--node", "a.example:5226")
			if r.Code != exitcode.Error || !strings.Contains(r.Stderr, a.todo) {
				t.Errorf("%v: %v", a.err, r)
			}
			b.WriteString(r.Stderr + "\n")
		}
		clitest.Golden(t, "cluster/error-streams", b.String())
		for _, err := range []error{link.ErrRefused, link.ErrRemoved, link.ErrWrongNode, link.ErrVersion, link.ErrUntrusted, link.ErrInsecure} {
			if !slices.ContainsFunc(linkAdvice, func(a struct {
				err  error
				todo string
			}) bool {
				return a.err == err
			}) {
				t.Errorf("missing advice for %v", err)
			}
		}
	})
}

// membersList is a group with one command that manages a cluster.
func membersList(p *cli.Program) []*cobra.Command {
	list := Command(p, &cobra.Command{Use: "list"}, func(ctx context.Context, c *Call) error {
		return c.Get(ctx, "/cluster", nil, new(apitypes.Cluster))
	})
	return []*cobra.Command{cli.Group("members", "", list)}
}
