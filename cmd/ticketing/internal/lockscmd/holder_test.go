package lockscmd

import (
	"context"
	"errors"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/client/clienttest"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
)

func TestHolderEscapesNamesAndNotes(t *testing.T) {
	seen := func(count int, holders ...client.Holder) observationJSON {
		return observationOf("k", client.Observation{Count: count, Holders: holders}, nil)
	}
	var b strings.Builder
	for _, o := range []observationJSON{
		seen(0),
		observationOf("k", client.Observation{}, errors.New("not connected")),
		seen(1, client.Holder{Token: 7, Name: "web\r", Note: "\x1b[2J\u009b\u202e\nnobody", Slots: 1}),
		seen(70, client.Holder{Token: 7, Name: "a"}, client.Holder{Token: 8, Name: "b", Slots: 99}),
		seen(1, client.Holder{
			Token: 7, Name: "ci", Note: "https://ci.example/42", Slots: 1, ReservedFor: 90 * time.Minute,
		}),
	} {
		if err := errors.Join(printObservation(&b, o, false), printObservation(&b, o, true)); err != nil {
			t.Fatal(err)
		}
	}
	clitest.Golden(t, "holder", b.String())
}

// writes passes each write to a channel.
type writes chan string

func (w writes) Write(p []byte) (int, error) { w <- string(p); return len(p), nil }

func TestHolderWatchesAnElection(t *testing.T) {
	broker, server := clienttest.Start(t)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	out, code := make(writes, 16), make(chan int, 1)
	go func() {
		defer close(out)
		code <- clitest.Execute(ctx, &cli.Program{Stdout: out, Stderr: io.Discard}, Commands, "holder", "k", "--watch", "--addr", server.Addr())
	}()
	want := func(text string) {
		if got := <-out; !strings.Contains(got, text) {
			t.Errorf("got %q, want %q", got, text)
		}
	}
	want("nobody")
	err := broker.Hold(ctx, []string{"k"}, client.HoldOptions{Note: "here"}, func(context.Context, []*client.Ticket) error {
		want(`note "here"`)
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	want("nobody")
	if cancel(); <-code != exitcode.OK {
		t.Error("the interrupted watch failed")
	}
}
