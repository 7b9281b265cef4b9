package inspectcmd

import (
	"errors"
	"fmt"
	"io"
	"net/url"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/pflag"

	"github.com/ticketing-io/ticketing/internal/base/input"
	"github.com/ticketing-io/ticketing/internal/base/units"
)

const (
	// defaultLookBack is the length of a range without --since.
	defaultLookBack = time.Hour
	// maxLookBack is how long before now a range may begin.
	maxLookBack = 30 * 24 * time.Hour
)

// pastTime is a flag for a time, or for a whole range.
type pastTime struct {
	text  string
	times []writtenTime // none if the flag is absent
}

// String returns the value as it was typed.
func (p *pastTime) String() string { return p.text }

// Type returns the placeholder for the help.
func (*pastTime) Type() string { return "TIME" }

// Set parses the value.
func (p *pastTime) Set(text string) (err error) {
	p.text = input.Trim(text)
	p.times, err = readTimes(text)
	return err
}

// timeRange has the flags --since and --until.
type timeRange struct{ since, until pastTime }

func (r *timeRange) add(fs *pflag.FlagSet) {
	fs.Var(&r.since, "since", "start of the time range, at most 30 days ago (default: an hour before --until)")
	fs.Var(&r.until, "until", "end of the time range (default: now)")
}

// endsNow reports whether the range is a duration before now, which doesn't depend on any clock.
func (r *timeRange) endsNow() bool {
	isDuration := len(r.since.times) == 0 || len(r.since.times) == 1 && r.since.times[0].isRelative()
	return isDuration && len(r.until.times) == 0
}

// isGiven reports whether the user has set one of the flags.
func (r *timeRange) isGiven() bool { return len(r.since.times)+len(r.until.times) > 0 }

// query returns the range as the parameters of a request, and prints its warnings.
func (r *timeRange) query(warnings io.Writer) (url.Values, error) {
	from, to, err := r.resolve(time.Now())
	if err != nil {
		return nil, err
	}
	r.warn(warnings)
	if r.endsNow() {
		return url.Values{"since": {to.Sub(from).String()}}, nil
	}
	return url.Values{"from": {unixMillis(from)}, "to": {unixMillis(to)}}, nil
}

// ends returns the two ends as they were written. An absent one is nil.
func (r *timeRange) ends() (start, end *writtenTime, err error) {
	since, until := r.since.times, r.until.times
	if len(until) > 1 || len(since)+len(until) > 2 {
		return nil, nil, errors.New("invalid range: it has two ends; put a whole range into --since, without --until")
	}
	if len(since) > 0 {
		start = &since[0]
	}
	if len(since) > 1 {
		end = &since[1]
	}
	if len(until) > 0 {
		end = &until[0]
	}
	return start, end, nil
}

// warn prints why a resolved time may not be the intended one. The console refuses such a time, but a script that
// runs every night must not fail when the clocks change.
func (r *timeRange) warn(w io.Writer) {
	for _, t := range slices.Concat(r.since.times, r.until.times) {
		if t.doubt != nil {
			fmt.Fprintf(w, "warning: the time range may be wrong, because %v\n", t.doubt)
		}
	}
}

// resolve returns the range. It ends now at the latest.
func (r *timeRange) resolve(now time.Time) (from, to time.Time, err error) {
	start, end, err := r.ends()
	if err != nil {
		return from, to, err
	}
	var fixedStart time.Time
	if start != nil {
		from, err = start.resolve(now, time.Time{})
		if err != nil {
			return from, to, fmt.Errorf("invalid range: %w", err)
		}
		if !start.isRelative() {
			fixedStart = from
		}
	}
	to = now
	if end != nil {
		to, err = end.resolve(now, fixedStart)
		if err != nil {
			return from, to, fmt.Errorf("invalid range: %w", err)
		}
	}
	if start == nil {
		from = to.Add(-defaultLookBack)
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

// millisOf returns the number that unixMillis has written.
func millisOf(text string) units.Millis {
	ms, _ := strconv.ParseInt(text, 10, 64)
	return units.Millis(ms)
}
