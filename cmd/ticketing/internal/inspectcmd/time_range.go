package inspectcmd

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/ticketing-io/ticketing/internal/base/input"
)

const (
	// defaultLookBack is the length of a range without --since.
	defaultLookBack = time.Hour
	// maxLookBack is how long before now a range may begin.
	maxLookBack = 30 * 24 * time.Hour
)

var errPastTime = errors.New(`use a duration before now, such as 15m, or a time, such as 12:00, "2026-03-01 12:00" or 2026-03-01T12:00:00Z`)

// The forms of a time, after a T was replaced by a space.
var (
	clockLayouts = []string{"15:04", time.TimeOnly}
	dateLayouts  = []string{time.DateOnly, "2006-01-02 15:04", time.DateTime, "2006-01-02 15:04Z07:00", "2006-01-02 15:04:05Z07:00"}
)

// pastTime is a flag for a time. It is empty, or has one of three forms.
type pastTime struct {
	text  string
	ago   time.Duration
	at    time.Time
	clock *time.Time // only its time of day counts
}

// String returns the value as it was typed.
func (p *pastTime) String() string { return p.text }

// Type returns the placeholder for the help.
func (*pastTime) Type() string { return "TIME" }

// Set parses the value.
func (p *pastTime) Set(text string) error {
	text = input.Trim(text)
	*p = pastTime{text: text}
	if digits, isUnix := strings.CutPrefix(text, "@"); isUnix {
		seconds, err := strconv.ParseUint(digits, 10, 36)
		if err != nil {
			return errPastTime
		}
		p.at = time.Unix(int64(seconds), 0)
		return nil
	}
	for _, layout := range clockLayouts {
		if t, err := time.Parse(layout, text); err == nil {
			p.clock = &t
			return nil
		}
	}
	p.at = parseDate(text, time.Local)
	if !p.at.IsZero() {
		return nil
	}

	ago, err := input.Duration(strings.TrimSuffix(text, " ago"))
	_, errNumber := strconv.Atoi(text)
	switch {
	case text == "now":
		return nil
	case err != nil && errNumber == nil: // it only lacks its unit
		return err
	case err != nil || ago < 0:
		return errPastTime
	}
	p.ago = ago
	return nil
}

// parseDate returns the time in a text with a date, or zero. As in the output of other commands, the text may end in UTC or in the
// local zone's abbreviation. Other abbreviations are ambiguous.
func parseDate(text string, local *time.Location) time.Time {
	if len(text) > len(time.DateOnly) && text[len(time.DateOnly)] == 'T' {
		text = strings.Replace(text, "T", " ", 1)
	}
	for _, layout := range dateLayouts {
		for _, zone := range []string{"", " -07", " -0700", " MST"} { // some zones have only their offset as an abbreviation
			t, err := time.ParseInLocation(layout+zone, text, local)
			hasKnownOffset := zone != " MST" || t.Location() == local || t.Location() == time.UTC
			if err == nil && hasKnownOffset {
				return t
			}
		}
	}
	return time.Time{}
}

func (p *pastTime) isRelative() bool { return p.clock == nil && p.at.IsZero() }

// onDay returns the time of day, some days after the date of t.
func (p *pastTime) onDay(t time.Time, days int) time.Time {
	return time.Date(t.Year(), t.Month(), t.Day()+days, p.clock.Hour(), p.clock.Minute(), p.clock.Second(), 0, t.Location())
}

// resolve returns the time. A time of day is the last one up to now.
func (p *pastTime) resolve(now time.Time) time.Time {
	switch {
	case p.isRelative():
		return now.Add(-p.ago)
	case p.clock == nil:
		return p.at.In(now.Location())
	case p.onDay(now, 0).After(now):
		return p.onDay(now, -1)
	}
	return p.onDay(now, 0)
}

// timeRange has the flags --since and --until.
type timeRange struct{ since, until pastTime }

func (r *timeRange) add(fs *pflag.FlagSet) {
	fs.Var(&r.since, "since", "start of the time range, at most 30 days ago (default: an hour before --until)")
	fs.Var(&r.until, "until", "end of the time range (default: now)")
}

// endsNow reports whether the range is a duration before now, which doesn't depend on any clock.
func (r *timeRange) endsNow() bool { return r.since.isRelative() && r.until.text == "" }

// resolve returns the range. It ends now at the latest.
func (r *timeRange) resolve(now time.Time) (from, to time.Time, err error) {
	from, to = r.since.resolve(now), r.until.resolve(now)
	if r.since.text == "" {
		from = to.Add(-defaultLookBack)
	}

	// A time of day in --until belongs to the day of --since, or to the next one if the range has passed midnight.
	if r.until.clock != nil && !r.since.isRelative() {
		to = r.until.onDay(from, 0)
		if next := r.until.onDay(from, 1); to.Before(from) && !next.After(now) {
			to = next
		}
	}

	switch {
	case from.After(now):
		return from, to, fmt.Errorf("invalid range: it begins in the future, at %s", from.Format(time.DateTime))
	case now.Sub(from) > maxLookBack:
		return from, to, errors.New("invalid range: it must begin at most 30d ago")
	case to.After(now):
		to = now
	}
	if to.Sub(from) < time.Millisecond {
		return from, to, fmt.Errorf("invalid range: --since (%s) must be before --until (%s)", from.Format(time.DateTime), to.Format(time.DateTime))
	}
	return from, to, nil
}

func unixMillis(t time.Time) string { return strconv.FormatInt(t.UnixMilli(), 10) }
