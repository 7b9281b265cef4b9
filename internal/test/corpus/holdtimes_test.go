package corpus

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"
)

// spokenTime matches "90 ms" and "4 min 10 s".
const spokenTime = `(\d[\d.]* (?:ms|s|min|h)\b(?: \d+ (?:s|min)\b)?)`

// These match the hold times in a summary, and the usual time if it follows.
var (
	usualTime   = `(?:(?: on average)?,? instead of (?:the usual )?` + spokenTime + `)?`
	typicalHold = regexp.MustCompile(`(?i)(?:holds (?:of .*? )?took|typical hold took|held \S+ for about) ` +
		spokenTime + usualTime)
	singleHold = regexp.MustCompile(`kept (?:one hold|\d+ holds) on .*? for (?:about )?` + spokenTime + usualTime)
)

// fitsTime reports whether a stated time is within a quarter of a measured one. It also allows for a commit.
func fitsTime(stated, measured time.Duration) bool {
	return (stated - measured).Abs() <= measured/4+3*usualSync
}

func durationIn(text string) time.Duration {
	d, _ := time.ParseDuration(strings.NewReplacer(" ", "", "min", "m").Replace(text)) // spokenTime has checked it
	return d
}

// timedHold is a hold with the length that a server on a healthy disk sees.
type timedHold struct {
	*call
	length    time.Duration
	isBlocker bool // somebody was harmed while waiting for it
}

// holdsOf returns the holds on a row's keys and those of the programs in its summary, as far as they had gone when the
// list was read.
func (o *outcome) holdsOf(r *row) (onKeys []timedHold, ofPrograms map[*program][]timedHold) {
	ofPrograms = map[*program][]timedHold{}
	hasKey := r.keyMatcher()
	harms := map[string][]span{}
	for _, l := range o.ledgers {
		for _, h := range l.harms {
			harms[h.key] = append(harms[h.key], h.span)
		}
	}
	for _, l := range o.ledgers {
		for key, holds := range l.holds {
			isOnKey := hasKey(key)
			for _, h := range holds {
				if !h.from.Before(o.readAt) {
					continue
				}
				length := min(h.to.Sub(h.from)+l.roundTrips[h], o.readAt.Sub(h.from))
				timed := timedHold{h, length, slices.ContainsFunc(harms[key], h.overlaps)}
				if isOnKey {
					onKeys = append(onKeys, timed)
				}
				if mentions(r.Summary, h.pod.program.word) {
					ofPrograms[h.pod.program] = append(ofPrograms[h.pod.program], timed)
				}
			}
		}
	}
	return onKeys, ofPrograms
}

// typicalTimes returns the mean and the median for each way to read which holds of some times a row means: all or only
// the blockers, of any key or the one that it names, and of all pods, those that it names, the others, or one version.
func (r *row) typicalTimes(holds []timedHold, times []span) (list []time.Duration) {
	isNamed, isOfNamed := map[*pod]bool{}, map[*pod]bool{}
	for _, h := range holds {
		if _, isKnown := isNamed[h.pod]; !isKnown {
			isNamed[h.pod] = h.pod.isIn(r.Summary)
			isOfNamed[h.pod] = mentions(r.Summary, h.pod.program.word)
		}
	}
	whose := []func(*pod) bool{
		func(*pod) bool { return true },
		func(p *pod) bool { return isNamed[p] },
		func(p *pod) bool { return isOfNamed[p] },
		func(p *pod) bool { return isOfNamed[p] && !isNamed[p] },
		func(p *pod) bool { return isOfNamed[p] && p.isBad() },
	}
	which := []func(timedHold) bool{
		func(timedHold) bool { return true },
		func(h timedHold) bool { return h.isBlocker },
		func(h timedHold) bool { return mentions(r.Summary, h.key) },
	}
	for _, during := range times {
		for _, hasPod := range whose {
			for _, hasHold := range which {
				var lengths []time.Duration
				for _, h := range holds {
					if h.overlaps(during) && hasPod(h.pod) && hasHold(h) {
						lengths = append(lengths, h.length)
					}
				}
				list = append(list, meanAndMedian(lengths)...)
			}
		}
	}
	return list
}

func meanAndMedian(lengths []time.Duration) []time.Duration {
	if len(lengths) == 0 {
		return nil
	}
	var sum time.Duration
	for _, d := range lengths {
		sum += d
	}
	slices.Sort(lengths)
	return []time.Duration{sum / time.Duration(len(lengths)), lengths[len(lengths)/2]}
}

// wrongHoldTime describes a hold time in a summary that fits no reading of the row, or returns "".
func (o *outcome) wrongHoldTime(r *row) string {
	match := typicalHold.FindStringSubmatch(r.Summary)
	isSingle := match == nil
	if isSingle {
		match = singleHold.FindStringSubmatch(r.Summary)
	}
	if match == nil {
		return ""
	}

	onKeys, ofPrograms := o.holdsOf(r)
	during := []span{r.span(o.readAt)}
	for _, t := range o.truthsOf(r) {
		during = append(during, t.span())
	}
	measured := r.typicalTimes(onKeys, during)
	switch {
	case isSingle:
		measured = lengthsOf(onKeys, during[0].widened(timeMargin))
	case match[2] != "": // it may describe only the holds that differ from the usual ones
		usual, began := durationIn(match[2]), during[len(during)-1].from
		isUsual := func(h timedHold) bool { return h.length < 2*usual || h.from.Before(began) }
		measured = append(measured, r.typicalTimes(slices.DeleteFunc(slices.Clone(onKeys), isUsual), during)...)
	}
	if text := misfit(match[1], measured); text != "" || match[2] == "" {
		return text
	}

	// The usual time is that of the holds before, or of the other holds meanwhile.
	for _, one := range slices.Clone(during) {
		during = append(during, span{one.from.Add(-30 * time.Minute), one.from.Add(-timeMargin)})
	}
	measured = r.typicalTimes(onKeys, during)
	for _, holds := range ofPrograms {
		measured = append(measured, r.typicalTimes(holds, during)...)
	}
	return misfit(match[2], measured)
}

func lengthsOf(holds []timedHold, during span) (lengths []time.Duration) {
	for _, h := range holds {
		if h.overlaps(during) {
			lengths = append(lengths, h.length)
		}
	}
	return lengths
}

func misfit(text string, measured []time.Duration) string {
	stated := durationIn(text)
	if len(measured) == 0 {
		return "it says that a hold took " + text + ", but the clients had none"
	}
	if slices.ContainsFunc(measured, func(d time.Duration) bool { return fitsTime(stated, d) }) {
		return ""
	}
	byDistance := func(a, b time.Duration) int { return cmp.Compare((a - stated).Abs(), (b - stated).Abs()) }
	closest := slices.MinFunc(measured, byDistance)
	return fmt.Sprintf("it says that holds took %s, but the closest that the clients measured is %v", text,
		closest.Round(ms))
}
