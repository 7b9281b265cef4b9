package lockcli

import (
	"fmt"
	"io/fs"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
)

func TestAdviceNamesTheSourceOfTheAddresses(t *testing.T) {
	const file = "TICKETING_CLIENT_FILE=client.json"
	unreadable := fmt.Errorf("%w: %w", client.ErrConfig, fs.ErrPermission)
	for _, c := range []struct {
		env, args string
		err       error
		want      string
	}{
		{"", "", client.ErrNotConnected, "set TICKETING_CLIENT_FILE"},
		{"", "--addr a:1", client.ErrNotConnected, "Check --addr"},
		{"TICKETING_ADDR=a:1", "", client.ErrNotConnected, "Check --addr"},
		{file, "--addr a:1", client.ErrNotConnected, "Check --addr"},
		{file, "", client.ErrNotConnected, "addresses in the client file"},
		{file, "", unreadable, "--user ACCOUNT"},
		{"", "--client-file client.json", unreadable, "--user ACCOUNT"},
		{"", "--token-file token", unreadable, "Check the flags"},
	} {
		cmd := &cobra.Command{}
		new(Flags).Add(cmd)
		if err := cmd.ParseFlags(strings.Fields(c.args)); err != nil {
			t.Fatal(err)
		}
		f := RunFault(t.Context(), c.err)
		Advise(clitest.NewProgram(c.env), cmd, f)
		if !strings.Contains(f.Todo, c.want) {
			t.Errorf("%s %s: %v: got %q, want %q", c.env, c.args, c.err, f.Todo, c.want)
		}
	}
}

func TestAdviceOnTheTokenIsOnlyForAJobWithoutOne(t *testing.T) {
	const inJob = "TICKETING_FENCE=7 "
	for _, c := range []struct {
		env  string
		exit int
		err  error
		want string
	}{
		{inJob, exitcode.Error, client.ErrAuthFailed, JobTokenTodo},
		{"", exitcode.Error, client.ErrAuthFailed, "unchanged"},
		{inJob, exitcode.Error, client.ErrNotCurrent, "unchanged"},
		{inJob, exitcode.RunLost, client.ErrAuthFailed, "unchanged"}, // the token was accepted at first
		{inJob + "TICKETING_TOKEN=a", exitcode.Error, client.ErrAuthFailed, "unchanged"},
		{inJob + "TICKETING_TOKEN_FILE=a", exitcode.Error, client.ErrAuthFailed, "unchanged"},
		{inJob + "TICKETING_CLIENT_FILE=a", exitcode.Error, client.ErrAuthFailed, "unchanged"},
	} {
		f := cli.NewFault(c.exit, c.err, "", "unchanged")
		Advise(clitest.NewProgram(strings.Fields(c.env)...), new(cobra.Command), f)
		if f.Todo != c.want {
			t.Errorf("%s: %v with exit code %d: got %q, want %q", c.env, c.err, c.exit, f.Todo, c.want)
		}
	}
}
