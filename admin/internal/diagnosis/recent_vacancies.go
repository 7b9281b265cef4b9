package diagnosis

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/admin/history"
	"github.com/ticketing-io/ticketing/internal/recent"
)

const titleNoHolder = "No holder"

const (
	// minTenure is how long one hold must last before its key can count as always held.
	minTenure = 3 * time.Minute
	// minVacancy is the shortest time without a holder that is listed. Restarting a holder takes less.
	minVacancy = 30 * time.Second
	// maxTenuredKeys is how many keys a review checks for vacancies.
	maxTenuredKeys = 200
)

// vacancy is a time in which a key had no holder. next is nil if it lasted beyond the range.
type vacancy struct {
	recent.Occurrence
	last, next *hold
}

// addVacancies adds the times without a holder for the keys that are otherwise always held, as in a leader election. Such a key has had
// a standby, or else its only vacancy merely interrupts a program's long hold. The facts are neutral, because a stop can be intended.
func (v *review) addVacancies() {
	if v.past.HoldersOf == nil {
		return
	}
	var facts []recent.Fact
	for key, ended := range v.holdsOfTenuredKeys() {
		list := v.vacanciesAmong(append(ended, v.openHolds(key)...))
		hadStandby := len(v.past.Others.Standbys[key]) > 0
		if hadStandby || len(list) == 1 && v.isInterruption(list[0]) {
			for _, gap := range list {
				facts = append(facts, v.vacancyFact(gap))
			}
		}
	}
	v.addNewest(facts)
}

// holdsOfTenuredKeys returns all holds of the newest keys that had an exclusive hold of minTenure, and notes a gap if there are more.
// It leaves out jobs.
func (v *review) holdsOfTenuredKeys() map[string][]*hold {
	isTenured := map[string]bool{}
	for _, h := range slices.Backward(v.holds) {
		isTenure := h.Length() >= minTenure.Milliseconds() && h.Slots <= 1 && v.past.Jobs[h.Key] == nil
		if !isTenure || isTenured[h.Key] {
			continue
		}
		if len(isTenured) == maxTenuredKeys {
			text := fmt.Sprintf("Only the newest %d keys with long holds are checked for times without a holder.", maxTenuredKeys)
			v.Gaps = append(v.Gaps, recent.Gap{From: v.From, To: v.To, Text: text, Partial: true})
			break
		}
		isTenured[h.Key] = true
	}
	return groupBy(filtered(v.holds, func(h *hold) bool { return isTenured[h.Key] }), keyOfHold)
}

// vacanciesAmong returns the vacancies after one key's lasting holds. It leaves out those in which a hold may be missing from the records,
// because the cluster's leader changed before the next known hold.
func (v *review) vacanciesAmong(holds []*hold) (list []vacancy) {
	slices.SortFunc(holds, func(x, y *hold) int { return cmp.Compare(x.From, y.From) })
	for i, last := range holds {
		gap, until := vacancy{last: last}, v.past.Now
		if i+1 < len(holds) {
			until = holds[i+1].From
			if until <= v.To {
				gap.next = holds[i+1]
			}
		}
		gap.Occurrence = recent.Occurrence{From: last.To, To: min(until, v.To), Count: 1}
		followsLastingHold := last.Slots <= 1 && last.Length() >= settledTime.Milliseconds()
		if followsLastingHold && gap.To-gap.From >= minVacancy.Milliseconds() && !v.leaderChangedIn(gap.From, until) {
			list = append(list, gap)
		}
	}
	return list
}

func (v *review) leaderChangedIn(from, to int64) bool {
	return slices.ContainsFunc(v.past.Leaderships, func(t history.Term) bool {
		return from < t.From/1000 && t.From/1000 <= to+maxHandOver.Milliseconds()
	})
}

// isInterruption reports whether one program held the key on both sides of a vacancy, each time for longer than the vacancy or until now.
func (v *review) isInterruption(gap vacancy) bool {
	isLonger := func(h *hold) bool { return h.Length() > gap.To-gap.From || h.To == v.past.Now }
	return gap.next != nil && gap.next.program == gap.last.program && isLonger(gap.last) && isLonger(gap.next)
}

func (v *review) vacancyFact(gap vacancy) recent.Fact {
	f, last := recent.Fact{Kind: kindUsage}, gap.last
	f.Add(gap.Occurrence)
	f.Name(titleNoHolder, last.Key, "time")
	f.Neutral, f.Who = true, last.program
	f.Keys, f.Programs = []string{last.Key}, []string{last.program}

	length := spokenMillis(gap.To - gap.From)
	if gap.next == nil {
		length, f.Detail = "at least "+length, "The key still had no holder at the end of this range."
	} else {
		f.Detail = clientOfHold(gap.next) + " acquired the key after " + length + "."
	}
	f.Summary = fmt.Sprintf("Nobody held the key for %s, after %s had held it for %s.",
		length, clientOfHold(last), spokenMillis(last.Length()))

	shown := gap.Occurrence
	left := filtered(v.past.Others.Standbys[last.Key], func(e *history.Event) bool {
		return e.Token == 0 && last.time().Overlaps(e.At/1000, e.At/1000)
	})
	if len(left) > 0 {
		standby := slices.MaxFunc(left, func(x, y *history.Event) int { return cmp.Compare(x.At, y.At) })
		shown.From = max(standby.At/1000, gap.From-HoldsLead.Milliseconds())
		f.Summary += fmt.Sprintf(" The standby %s had stopped waiting %s earlier.", clientOf(standby), spokenMillis(gap.From-standby.At/1000))
	}
	f.Links = append(f.Links, shown.Evidence(showHolders, "key", "key", last.Key))
	return f
}
