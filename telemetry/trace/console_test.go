package trace

import (
	"context"
	"errors"
	"flag"
	"io"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/service"
)

var update = flag.Bool("update", false, "write the golden files")

func TestConsoleOutput(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out strings.Builder
		tr := New(Config{Console: &out, Node: "n1", Salt: "golden"})
		at := time.Now()
		acquired(tr, &service.AcquireEvent{
			Key: "order\r\u202e42", Owner: 9, Result: service.AcquireGranted, Token: 7, At: at,
			Wait: 5 * time.Second, Lease: 30 * time.Second, Waited: 2003 * time.Millisecond, Proposed: 2 * time.Second, Position: 1,
			Behind: service.End{Token: 6, At: at.Add(2 * time.Second)}, Entry: service.EntryInfo{Index: 12, Term: 2, Commands: 2},
			Cause: service.WaitCause{Kind: service.CauseHolder, Explains: 2 * time.Second, Token: 6},
		})
		if err := tr.Close(t.Context()); err != nil {
			t.Fatal(err)
		}
		const golden = "testdata/console.txt"
		if *update {
			if err := os.WriteFile(golden, []byte(out.String()), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		want, err := os.ReadFile(golden)
		if err != nil {
			t.Fatal(err)
		}
		if out.String() != string(want) {
			t.Errorf("got\n%s\nwant\n%s", &out, want)
		}
	})
}

// A blocked console does not block requests. Close returns an error when its context ends.
func TestBlockedConsoleOnlyDropsTraces(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		reader, writer := io.Pipe()
		tr := New(Config{Console: writer, Sample: 1})
		for token := range uint64(2 * pendingMax) {
			acquired(tr, &service.AcquireEvent{Key: "k", Result: service.AcquireGranted, Token: token + 1, At: time.Now()})
		}
		if tr.Dropped() == 0 {
			t.Error("got no dropped traces")
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if err := tr.Close(ctx); err == nil {
			t.Error("Close: got no error, want a timeout")
		}
		reader.CloseWithError(errors.New("reader closed"))
		<-tr.done
	})
}
