package main

import (
	"context"
	"fmt"
	"io/fs"
	"net"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/client"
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
		new(clientFlags).add(cmd)
		if err := cmd.ParseFlags(strings.Fields(c.args)); err != nil {
			t.Fatal(err)
		}
		f := runFault(t.Context(), c.err)
		adviseOnSource(newTestProgram(c.env), cmd, f)
		if !strings.Contains(f.todo, c.want) {
			t.Errorf("%s %s: %v: got %q, want %q", c.env, c.args, c.err, f.todo, c.want)
		}
	}
}

func TestWithoutAServerTheAdviceNamesThisMachineFirst(t *testing.T) {
	p := newTestProgram()
	p.findLocal = func(context.Context, string) (net.Conn, string, error) { return nil, "", net.ErrClosed }
	r, err := new(remoteFlags).connect(&cobra.Command{}, p)
	if err != nil {
		t.Fatal(err)
	}
	if !strings.HasPrefix(r.check, "This command manages the server on this machine") || !strings.Contains(r.check, "--admin") {
		t.Errorf("got the advice %q", r.check)
	}
}
