package requests

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"time"

	"github.com/ticketing-io/ticketing/internal/recent"
)

func (f *finding) text() string {
	if h := f.outlier(); h != nil {
		return fmt.Sprintf("A %s ended after %s. The average had been %s.", rules[f.figure].kind, durationText(float64(h.max)), durationText(f.usual))
	}
	slower := func(what string) string {
		return fmt.Sprintf("%s took %s on average, up from %s.", what, durationText(f.value()), durationText(f.usual))
	}
	more := func(verb string) string {
		return fmt.Sprintf("%.0f of %d requests %s, up from %s.", f.sum, f.total.Requests, verb, rateText(f.usual))
	}
	switch f.figure {
	case commitFigure:
		return slower("Committing a grant, including the wait for earlier commits,")
	case holdFigure:
		if f.fell() {
			return fmt.Sprintf("Holds took %s on average, down from %s.", durationText(f.value()), durationText(f.usual))
		}
		return slower("Holds")
	case waitFigure:
		return slower("Waits")
	case failedFigure:
		if f.sustained {
			return fmt.Sprintf("%.0f of %d requests timed out after waiting a second or more.", f.sum, f.total.Requests)
		}
		return more(failureVerb(&f.total.Outcomes))
	case cancelledFigure:
		return more("were cancelled")
	case expiredFigure:
		if f.sum == 1 {
			return "A lock expired before it was released."
		}
		return fmt.Sprintf("%.0f locks expired before they were released.", f.sum)
	}
	was, is := rateTexts(f.usual, f.value())
	if f.fell() {
		return fmt.Sprintf("Requests fell from %s to %s.", was, is)
	}
	return fmt.Sprintf("Requests rose from %s to %s.", was, is)
}

// remark returns a further sentence about the cause, with a space before it, or "".
func (f *finding) remark() string {
	switch {
	case f.duringGap:
		return " A failover or an outage at that time may be the cause."
	case f.duringSlowCommits:
		return " The server's slow commits at that time may be the cause."
	case f.isReturn:
		return " That is a return to an earlier level."
	}
	return ""
}

// sameRateFactor is how much two request rates can differ to count as the same.
const sameRateFactor = 1.3

// trafficText compares the request rate during a finding with the one before. It is empty if the rate rose, or isn't known.
func (f *finding) trafficText(rates []ratio) string {
	began := max(0, slices.IndexFunc(rates[:f.first], func(r ratio) bool { return r.sum > 0 }), f.first-leadSteps)
	before, during := sumOf(rates[began:f.first]).value(), sumOf(rates[f.first:f.end]).value()
	was, is := rateTexts(before, during)
	switch {
	case during == 0, during >= sameRateFactor*before:
		return ""
	case isWithin(sameRateFactor, during, before):
		return fmt.Sprintf("The request rate was about the same (%s, and %s before).", is, was)
	}
	return fmt.Sprintf("The request rate didn't rise (%s, and %s before).", is, was)
}

// holdsText says that the holds during a finding were as long as before. It is empty if they weren't, or aren't known.
func (f *finding) holdsText(cells series) string {
	const normalFactor = 1.5
	before, during := cells[:f.first].holds().value(), cells[f.first:f.end].holds().value()
	if !isWithin(normalFactor, during, before) {
		return ""
	}
	return fmt.Sprintf("Holds were normal (%s on average).", durationText(during))
}

func failureVerb(o *Outcomes) string {
	switch o.Failed() {
	case o.FailedTries:
		return "found the lock taken"
	case o.Timeouts:
		return "timed out"
	case o.Rejected:
		return "were rejected"
	}
	return "failed"
}

// rateTexts describes two rates in the same unit.
func rateTexts(a, b float64) (string, string) {
	isSlow := func(perMilli float64) bool { return perMilli*minute >= 1 && perMilli*second < 1 }
	perMinute := isSlow(a) || isSlow(b)
	return rateTextIn(a, perMinute), rateTextIn(b, perMinute)
}

func rateText(perMilli float64) string { return rateTextIn(perMilli, perMilli*second < 1) }

func rateTextIn(perMilli float64, perMinute bool) string {
	switch {
	case perMilli == 0:
		return "none"
	case perMilli*minute < 1:
		return "almost none"
	case perMinute:
		return numberText(perMilli*minute) + " a minute"
	}
	return numberText(perMilli*second) + " a second"
}

func durationText(micros float64) string {
	if ms := micros / 1000; ms < second {
		return numberText(ms) + " ms"
	}
	return recent.Spoken(time.Duration(micros) * time.Microsecond)
}

// numberText has a decimal only below 10.
func numberText(n float64) string {
	if n >= 10 {
		n = math.Round(n)
	}
	return strconv.FormatFloat(math.Round(10*n)/10, 'f', -1, 64)
}
