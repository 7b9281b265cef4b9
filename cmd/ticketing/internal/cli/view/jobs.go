package view

import (
	"fmt"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

// PauseText describes a pause without the word "paused".
func PauseText(p *jobs.Pause, zone *time.Location) string {
	return fmt.Sprintf("until %s, by %s: %s", ZonedTime(p.Until, zone), cli.Printable(p.By), cli.Printable(p.Reason))
}

// StopText describes a request to stop.
func StopText(s *jobs.Stop, zone *time.Location) string {
	return fmt.Sprintf("at %s, by %s: %s", ZonedTime(s.At, zone), cli.Printable(s.By), cli.Printable(s.Reason))
}

// ZonedTime formats a time in a zone, with the abbreviation of that zone.
func ZonedTime(t time.Time, zone *time.Location) string {
	return t.In(zone).Format(time.DateTime + " MST")
}

// JobStateText names a state, in capitals if it is a bad one.
func JobStateText(s jobs.State) string {
	text := cli.Printable(s.Words())
	if s.Bad() {
		return strings.ToUpper(text)
	}
	return text
}

// JobCountsText returns a text such as "1 FAILING, 11 succeeded".
func JobCountsText(counts jobs.Counts) string {
	var parts []string
	for _, s := range jobs.States {
		if counts[s] > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", counts[s], JobStateText(s)))
		}
	}
	return strings.Join(parts, ", ")
}
