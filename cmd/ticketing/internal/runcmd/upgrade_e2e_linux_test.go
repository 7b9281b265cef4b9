//go:build e2e

package runcmd

import (
	"io"
	"net"
	"strings"
	"sync"
	"testing"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// startUnfinishedServer returns the address of a single server at feature level 7, which expects no lock requests.
func startUnfinishedServer(t *testing.T) string {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var sessions sync.WaitGroup
	t.Cleanup(func() {
		listener.Close()
		sessions.Wait()
	})
	sessions.Go(func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			sessions.Go(func() { serveUnfinished(t, conn) })
		}
	})
	return listener.Addr().String()
}

func serveUnfinished(t *testing.T, conn net.Conn) {
	defer conn.Close()
	conn.Write(wire.AppendChallenge(nil, wire.NewNonce()))
	_, err := io.ReadFull(conn, make([]byte, wire.DigestLen+1))
	if err != nil {
		return
	}
	conn.Write(wire.Reply{Op: wire.OpEmpty}.Append(nil))

	var decoder wire.RequestDecoder
	buf := make([]byte, wire.ReadBuffer)
	for n, err := conn.Read(buf); err == nil; n, err = conn.Read(buf) {
		decoder.Feed(buf[:n])
		for r, ok := decoder.Next(); ok; r, ok = decoder.Next() {
			switch {
			case r.Key == wire.Hello:
				decoder.Extend()
				conn.Write(wire.Reply{Op: wire.OpState, Ext: &wire.Fields{Level: 7, Serving: true}}.Append(nil))
			case r.Op == wire.OpRelease && r.Token == 0: // a probe
				conn.Write(wire.Reply{Op: wire.OpNotCurrent, Text: r.Key}.Append(nil))
			case r.Op != wire.OpIdentify:
				t.Errorf("the server got %+v", r)
			}
		}
	}
}

func TestOnlyWatchedJobsRunUntilAnUpgradeIsFinished(t *testing.T) {
	t.Parallel()
	addr := startUnfinishedServer(t)
	for flags, runs := range map[string]bool{"": false, "--try --cooldown 1m": false, "--watch-only": true} {
		args := strings.Fields("run k --addr " + addr + " " + flags + " -- echo started")
		r := clitest.Run(t, []string{testenv.StateEnv(t)}, args...)
		wantCode := exitcode.RunError
		if runs {
			wantCode = 0
		}
		if r.Code != wantCode || strings.Contains(r.Stdout, "started") != runs {
			t.Errorf("%q: got %+v", flags, r)
		}
		// On a busy machine, a watched run may leave its result to a sender before the server has answered.
		mayBeSilent := runs && r.Stderr == ""
		if !mayBeSilent && !strings.Contains(r.Stderr, "an admin must finish its upgrade") {
			t.Errorf("%q: got %+v", flags, r)
		}
	}
}
