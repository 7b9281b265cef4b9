package lockscmd

import (
	"context"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
)

const (
	// longWait is the --wait from which acquire says why it is waiting. Shorter waits end soon, with the same reason.
	longWait = 5 * time.Minute
	// holderTime limits the request for the holder that such a line names.
	holderTime = 2 * time.Second
)

// waitReporter returns the function that explains a long wait. It is nil if that text would end up in the token, as
// under "ssh -t".
func (a *acquisition) waitReporter(ctx context.Context) func(queued bool, reason string) {
	if a.order.Wait < longWait || isSameFile(a.p.Stdout, a.p.Stderr) {
		return nil
	}
	began := time.Now()
	return func(queued bool, reason string) {
		waited := time.Since(began).Round(time.Second)
		if holders, isHeld := a.holdersText(ctx, queued); isHeld {
			reason = "held by " + holders
		}
		fmt.Fprintf(a.p.Stderr, "still waiting for %q after %s: %s\n", a.key, waited, cli.Printable(reason))
	}
}

// holdersText describes the holders of the key as the command holder does.
func (a *acquisition) holdersText(ctx context.Context, queued bool) (text string, isHeld bool) {
	if !queued { // no server would answer
		return "", false
	}
	ctx, cancel := context.WithTimeout(ctx, holderTime)
	defer cancel()
	for seen, err := range a.broker.Observe(ctx, a.key) {
		return observationOf(a.key, seen, err).text(), seen.Count > 0
	}
	return "", false
}

func isSameFile(a, b io.Writer) bool {
	stat := func(w io.Writer) (info os.FileInfo) {
		if f, isFile := w.(*os.File); isFile {
			info, _ = f.Stat() // nil after an error
		}
		return info
	}
	return os.SameFile(stat(a), stat(b))
}
