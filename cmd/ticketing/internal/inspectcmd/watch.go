package inspectcmd

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/story"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/admincli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/adminclient"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/signals"
	"github.com/ticketing-io/ticketing/internal/base/safedecode"
	"github.com/ticketing-io/ticketing/telemetry/events"
)

// The pause before watch reconnects doubles after each failure, within these limits.
const (
	reconnectMin = time.Second
	reconnectMax = 15 * time.Second
)

// watchTimeout is the time without data after which a connection counts as lost. The server sends a
// heartbeat every 15 s.
const watchTimeout = 45 * time.Second

// maxEventLine is the largest event in bytes. A key and two holders, escaped, take about 2 KiB.
const maxEventLine = 64 << 10

func newWatchEvents(p *cli.Program) *cobra.Command {
	var renewals bool
	cmd := &cobra.Command{
		Use:   "watch [KEY]",
		Short: "Show lock events as they happen",
		Args:  cli.OptionalArg("KEY"),
	}
	cmd.Flags().BoolVar(&renewals, "renewals", false, "also show renewals; requires KEY")
	return admincli.Command(p, cmd, func(ctx context.Context, c *admincli.Call) error {
		query := url.Values{}
		for _, key := range c.Args {
			query.Set("key", key)
		}
		if renewals {
			if len(c.Args) == 0 {
				return cli.UsageFault(cmd, errors.New("--renewals requires KEY"))
			}
			query.Set("renewals", "1")
		}
		return watchEvents(ctx, p, c.Remote, query, c.AsJSON)
	})
}

// watchEvents prints events until the context ends. If the first connection fails, it returns the error.
// If a later one is lost, it reconnects.
func watchEvents(ctx context.Context, p *cli.Program, r *admincli.Remote, query url.Values, asJSON bool) error {
	begun := false
	for pause := reconnectMin; ; {
		err := followEvents(ctx, r, query, func(stream io.Reader) error {
			if begun {
				fmt.Fprintln(p.Stderr, "ticketing watch: reconnected")
			}
			begun, pause = true, reconnectMin
			return printEvents(p.Stdout, stream, asJSON)
		})
		if f, ok := errors.AsType[*cli.Fault](err); ok {
			return f // printing failed
		}
		if _, ok := errors.AsType[signals.Interrupted](context.Cause(ctx)); ok && begun {
			return nil // an interrupt is the normal end of watch
		}
		if !begun {
			return err
		}
		fmt.Fprintf(p.Stderr, "ticketing watch: connection lost: %s; reconnecting in %s\n", cli.Printable(cmp.Or(err, io.EOF).Error()), pause)
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return nil
		}
		pause = min(2*pause, reconnectMax)
	}
}

var errNoData = fmt.Errorf("no data received for %s", watchTimeout)

// followEvents opens a stream of events and passes it to read. It returns when the stream ends, or after
// watchTimeout without data.
func followEvents(ctx context.Context, r *admincli.Remote, query url.Values, read func(io.Reader) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	timer := time.AfterFunc(watchTimeout, func() { cancel(errNoData) })
	defer timer.Stop()
	var ended error
	err := r.Ask(ctx, &adminclient.Request{Path: "/events", Query: query}, func(stream io.Reader) error {
		ended = read(watchedStream{stream, timer})
		return nil // an error would make Ask try the next server at once, without a pause
	})
	if errors.Is(context.Cause(ctx), errNoData) {
		return errNoData
	}
	return cmp.Or(err, ended)
}

// watchedStream restarts a timer whenever it receives data.
type watchedStream struct {
	io.Reader
	timer *time.Timer
}

// Read implements io.Reader.
func (h watchedStream) Read(b []byte) (int, error) {
	n, err := h.Reader.Read(b)
	if n > 0 {
		h.timer.Reset(watchTimeout)
	}
	return n, err
}

// printEvents prints events until the stream ends, and returns why.
func printEvents(w io.Writer, stream io.Reader, asJSON bool) error {
	lines := bufio.NewScanner(stream)
	lines.Buffer(nil, maxEventLine)
	for lines.Scan() {
		var e eventJSON
		if err := safedecode.Records.JSON(lines.Bytes(), &e); err != nil {
			return fmt.Errorf("invalid event: %w", err)
		}
		if e.Kind == "heartbeat" {
			continue
		}
		text := string(cli.EscapeControls(lines.Bytes()))
		if !asJSON {
			text = e.line(time.Now())
		}
		if _, err := fmt.Fprintln(w, text); err != nil {
			return cli.Printed(err)
		}
	}
	return lines.Err()
}

// eventJSON is a line in the API's stream of events.
type eventJSON struct {
	events.Form
	Dropped uint64 `json:"dropped"`
}

// line returns the event as a line of text, in the words that history has for it.
func (e *eventJSON) line(now time.Time) string {
	words := story.OfLive(&e.Form)
	if e.Kind == "dropped" {
		words = apitypes.Words{Title: "gap", Text: fmt.Sprintf("%d events not shown: too many per second", e.Dropped)}
	}
	at := now.Add(-e.Ago.Duration()).Format("15:04:05.000")
	text := details(&apitypes.TimelineEvent{Words: words, Details: e.Details, Cooldown: e.Cooldown})
	cells := []string{at, fmt.Sprintf("%-9s", words.Title), e.Key, text, e.Address}
	if e.Token != "" {
		cells = append(cells, "token "+e.Token)
	}
	cells = slices.DeleteFunc(cells, func(cell string) bool { return cell == "" })
	return strings.ReplaceAll(cli.Printable(strings.Join(cells, "  ")), "\n", `\n`)
}
