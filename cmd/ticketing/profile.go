package main

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"time"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/admin/api"
	"github.com/ticketing-io/ticketing/internal/contention"
)

func newProfile(p *program) *cobra.Command {
	var (
		since time.Duration
		file  string
	)
	cmd := &cobra.Command{
		Use:     "profile",
		Short:   "Show who causes the waiting for locks",
		GroupID: groupServer,
		Long: `Show the contention profile: how long clients waited, for which keys, and who held them meanwhile.
Each moment of every wait is charged to the holder at that moment, or to a cooldown, a pause or an
election. Numbers and UUIDs in keys collapse to *. Standbys of elections and jobs are shown apart.

The server keeps the profile by the minute for a day, and by the hour for 30 days. The range is
widened to whole minutes or hours. --json and --pprof have all rows, and the text only the largest.`,
		Example: `  ticketing profile
  ticketing profile --since 7d --json
  ticketing profile --pprof locks.pb.gz && go tool pprof -top locks.pb.gz`,
		Args: exactArgs(),
	}
	fs := cmd.Flags()
	durationVar(fs, &since, "since", time.Hour, "how far to look back, at most 30d")
	textVar(fs, &file, "pprof", "FILE", "also write the profile to FILE, for go tool pprof")
	return remoteCommand(p, cmd, func(ctx context.Context, c *call) error {
		if since <= 0 || since > contention.HourSpan {
			return usageFault(cmd, errors.New("invalid --since: it must be longer than 0 and at most 30d"))
		}
		var all api.Contention
		if err := c.Get(ctx, "/contention", url.Values{"since": {since.String()}}, &all); err != nil {
			return err
		}
		text := profileText(&all)
		if file != "" {
			if err := writePprof(file, &all); err != nil {
				return err
			}
			text += fmt.Sprintf("\nWrote %s. Open it with \"go tool pprof -top\", or with -http for a flame graph.\n", printable(file))
		}
		return c.show(all, text)
	})
}
