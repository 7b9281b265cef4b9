package lockscmd

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/lockcli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/signals"
	"github.com/ticketing-io/ticketing/internal/base/display"
	"github.com/ticketing-io/ticketing/internal/base/duration"
)

func newHolder(p *cli.Program) *cobra.Command {
	var (
		flags         lockcli.Flags
		watch, asJSON bool
	)
	cmd := &cobra.Command{
		Use:               "holder KEY",
		Short:             "Show who holds a lock",
		Args:              cli.ExactArgs("KEY"),
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, args []string) error {
			lockcli.WarnOfKey(p, args[0])
			broker, err := flags.Connect(p)
			if err != nil {
				return holderFault(cmd.Context(), err)
			}
			defer broker.Close()
			ctx, stop := signals.Interruptible(cmd.Context())
			defer stop()
			for seen, err := range broker.Observe(ctx, args[0]) {
				if watch && ctx.Err() != nil {
					break
				}
				if err != nil && (!watch || !errors.Is(err, client.ErrCutOff)) {
					return holderFault(ctx, err)
				}
				if err := printObservation(p.Stdout, observationOf(args[0], seen, err), asJSON); err != nil || !watch {
					return err
				}
			}
			return nil
		},
	}
	cmd.Flags().BoolVar(&watch, "watch", false, "keep running, and print the holders again whenever they change")
	cli.JSONFlag(cmd, &asJSON)
	flags.Add(cmd)
	return cmd
}

func holderFault(ctx context.Context, err error) *cli.Fault {
	o := lockcli.OutcomeOf(err)
	f := cli.NewFault(lockcli.ExitOr(ctx, err, exitcode.Error), err, "", "")
	switch o.Err {
	case client.ErrInvalidKey, client.ErrConfig:
		f.Exit, f.Advice = exitcode.Usage, o.Acquire
	case client.ErrAuthFailed, client.ErrNotConnected, client.ErrDenied, client.ErrBusy:
		f.Todo = o.Acquire.Todo
	}
	return f
}

// observationJSON is one line of holder --json. Only a known state has a count and holders.
type observationJSON struct {
	Key     string         `json:"key"`
	Known   bool           `json:"known"`
	Count   *int           `json:"count,omitempty"`
	Holders []observedJSON `json:"holders,omitzero"`
	Error   string         `json:"error,omitempty"`
}

type observedJSON struct {
	Token  string `json:"token"`
	Name   string `json:"name"`
	Note   string `json:"note"`
	Slots  int    `json:"slots,omitempty"`
	Shared bool   `json:"shared,omitempty"`

	ReservedFor cli.Seconds `json:"reserved_for,omitempty"`
}

// causeOfCutOff returns the error that Observe has wrapped together with client.ErrCutOff.
func causeOfCutOff(err error) error {
	wrapper, ok := err.(interface{ Unwrap() []error })
	if !ok {
		return err
	}
	wrapped := wrapper.Unwrap()
	return wrapped[len(wrapped)-1]
}

func observationOf(key string, seen client.Observation, cutOff error) observationJSON {
	if cutOff != nil {
		return observationJSON{Key: key, Error: causeOfCutOff(cutOff).Error()}
	}
	o := observationJSON{Key: key, Known: true, Count: &seen.Count, Holders: []observedJSON{}}
	for _, h := range seen.Holders {
		o.Holders = append(o.Holders, observedJSON{
			Token: strconv.FormatUint(h.Token, 10), Name: h.Name, Note: h.Note,
			Slots: h.Slots, Shared: h.Slots == 0, ReservedFor: cli.Seconds(h.ReservedFor),
		})
	}
	return o
}

func printObservation(w io.Writer, o observationJSON, asJSON bool) error {
	if !asJSON {
		return cli.PrintText(w, "%s", cli.Printable(o.text()))
	}
	var line bytes.Buffer
	if err := cli.PrintJSON(&line, o); err != nil {
		return err
	}
	_, err := w.Write(display.JSON(line.Bytes()))
	return cli.Printed(err)
}

// text quotes names and notes, so that they can't pass for another line or field.
func (o observationJSON) text() string {
	switch {
	case !o.Known:
		return "unknown: " + cli.Indented(o.Error)
	case *o.Count == 0:
		return "nobody"
	}
	var lines []string
	if *o.Count > 1 {
		lines = append(lines, fmt.Sprintf("%d holders:", *o.Count))
	}
	for _, h := range o.Holders {
		line := fmt.Sprintf("%q  token %s", h.Name, h.Token)
		if h.Shared {
			line += "  shared"
		} else if h.Slots > 1 {
			line += fmt.Sprintf("  slots %d", h.Slots)
		}
		if h.ReservedFor != 0 {
			line += "  reserved for another " + duration.Measured(time.Duration(h.ReservedFor))
		}
		if h.Note != "" {
			line += fmt.Sprintf("  note %q", h.Note)
		}
		lines = append(lines, line)
	}
	if more := *o.Count - len(o.Holders); more > 0 {
		lines = append(lines, fmt.Sprintf("and %d more", more))
	}
	return strings.Join(lines, "\n  ")
}
