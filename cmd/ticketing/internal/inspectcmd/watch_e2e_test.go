package inspectcmd

import (
	"context"
	"encoding/json"
	"io"
	"os"
	"syscall"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/signals"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// watch prints events until it is interrupted.
func TestWatchPrintsEvents(t *testing.T) {
	t.Parallel()
	_, env := clitest.ConsoleServer(t)
	read, write := io.Pipe()
	ctx, cancel := context.WithCancelCause(t.Context())
	done := make(chan int, 1)
	go func() {
		done <- clitest.Execute(ctx, &cli.Program{Stdout: write, Stderr: os.Stderr, Env: env}, Commands, "watch", "seen", "--json")
		write.Close()
	}()
	events := json.NewDecoder(read)
	received := make(chan eventJSON, 8)
	go func() {
		for {
			var e eventJSON
			if events.Decode(&e) != nil {
				close(received)
				return
			}
			received <- e
		}
	}()
	// Repeat, because watch prints only events that happen after it has connected.
	var e eventJSON
	testenv.Await(t, "an event", func() bool {
		token := clitest.AcquireToken(t, env, "seen")
		defer clitest.Run(t, env, "release", "seen", token)
		select {
		case e = <-received:
			return true
		case <-time.After(100 * time.Millisecond):
			return false
		}
	})
	if e.Kind != "granted" && e.Kind != "released" || e.Key != "seen" || e.Token == "" {
		t.Errorf("got %+v", e)
	}
	cancel(signals.Interrupted{Signal: syscall.SIGINT})
	read.Close()
	<-done
}
