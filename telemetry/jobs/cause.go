package jobs

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/base/display"
)

// Causes is what the history knows about runs. It owns the times of outages and the causes of waits. All times are Unix
// times, and empty strings mean that nothing is known.
type Causes interface {
	// OutageOfGrant returns the outage that a run with a lock fell victim to.
	OutageOfGrant(token uint64) (id string, times lock.Outage)
	// OutageOfReports returns the outage in which the reports of a watched run have ended.
	OutageOfReports(last time.Duration) (id string, times lock.Outage)
	// OutageDuring returns the longest outage that overlaps a range.
	OutageDuring(from, to time.Duration) (id string, times lock.Outage)
	// CauseOfWait returns why an acquire that began in a range got no grant, and the holder if one was the cause.
	CauseOfWait(key string, from, to time.Duration) (text, holder string)
}

// Outage is a time in which no node served, in Unix ms.
type Outage struct {
	ID   string `json:"id"`
	From int64  `json:"from_ms"`
	To   int64  `json:"to_ms"`
}

func outageOf(id string, times lock.Outage) *Outage {
	if id == "" {
		return nil
	}
	return &Outage{ID: id, From: times.From.Milliseconds(), To: times.To.Milliseconds()}
}

// OutageText returns a phrase such as "the outage of 39 s at 2026-03-01 12:03:10 UTC".
func OutageText(o *Outage) string {
	length := display.Spoken((time.Duration(o.To-o.From) * time.Millisecond).Round(time.Second))
	return fmt.Sprintf("the outage of %s at %s", length, time.UnixMilli(o.From).UTC().Format(time.DateTime+" MST"))
}

// Explain replaces the text of a run that Describe or RunOf has returned, if the history knows better. It returns f.
// Both f and c may be nil.
func Explain(f *Run, key string, c Causes) *Run {
	switch {
	case f == nil || c == nil || f.Stopped != nil:
	case f.Outcome == OutcomeNotAsked:
		f.explainUnasked(c)
	case f.Outcome == lock.Missed.String(), f.Outcome == OutcomeWaiting:
		f.explainWait(key, c)
	case !f.Watched:
		f.explainLoss(c)
	case f.Outcome == lock.Finished.String():
		f.explainSilence(c)
	}
	return f
}

// explainUnasked replaces the rough times of the record. That still decides which ticks an outage has hindered.
func (f *Run) explainUnasked(c Causes) {
	if !f.Outage {
		return
	}
	f.LostIn = outageOf(c.OutageDuring(unix(f.Start), f.lateAt)) // a later outage of the period has hindered nothing
	if f.LostIn != nil {
		f.Text = f.unasked + ": the server was unavailable during " + OutageText(f.LostIn)
	}
}

// minHinderingOutage is the shortest outage that is mentioned for periods without a request. It leaves out ordinary failovers.
const minHinderingOutage = 10 * time.Second

// explainEmptyPeriods mentions an outage in the --once-per periods without a request, because a host may have started the job then.
// It doesn't set LostIn, because the server doesn't know when in a period the job starts. c may be nil.
func (f *Run) explainEmptyPeriods(c Causes) {
	if c == nil {
		return
	}
	id, times := c.OutageDuring(unix(f.Start), unix(f.End))
	if id == "" || times.To-times.From < minHinderingOutage {
		return
	}
	periods := "a period that overlaps"
	if f.Periods > 1 {
		periods = fmt.Sprintf("%d periods, a time that overlaps", f.Periods)
	}
	f.Text = "no request arrived for " + periods + " " + OutageText(outageOf(id, times))
}

func (f *Run) explainWait(key string, c Causes) {
	why, holder := c.CauseOfWait(key, unix(f.Start), unix(f.PeriodEnd))
	if why != "" {
		f.Behind = holder
		f.setWait(why)
	}
}

// lossEndings are the endings that an outage can give a run with a lock.
var lossEndings = []lock.Ending{lock.Lost, lock.Interrupted, lock.Failed}

func (f *Run) explainLoss(c Causes) {
	at := slices.IndexFunc(lossEndings, func(e lock.Ending) bool { return e.String() == f.Outcome })
	token, err := strconv.ParseUint(f.Token, 10, 64)
	if at < 0 || err != nil {
		return
	}
	f.LostIn = outageOf(c.OutageOfGrant(token))
	if f.LostIn == nil {
		return
	}
	detail := "it could not renew its lease during " + OutageText(f.LostIn)
	if lossEndings[at] == lock.Failed { // a library reports both alike, and an outage holds back either report
		detail = "it failed by itself, or " + detail
	}
	f.explain(endingTexts[lossEndings[at]], detail+f.leftover)
}

func (f *Run) explainSilence(c Causes) {
	f.LostIn = outageOf(c.OutageOfReports(unix(f.End)))
	if f.LostIn != nil {
		f.explain(endingTexts[lock.Finished], "it stopped reporting during "+OutageText(f.LostIn))
	}
}
