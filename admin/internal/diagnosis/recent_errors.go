package diagnosis

import (
	"fmt"
	"iter"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/grouping"
	"github.com/ticketing-io/ticketing/internal/recent"
)

const (
	// Errors are a problem if manyErrors of them happen within errorWindow holds of one client, key or program.
	manyErrors  = 8
	errorWindow = 16
	// Errors are routine in a program if they always end routineShare of its holds, as declined payments do. Short bursts then happen
	// by chance, so the share must rise by routineMargin for routineWindow holds.
	routineShare  = 0.02
	routineMargin = 0.5
	routineWindow = 48
	// errorsGoOn is how long after the last error the problem counts as current.
	errorsGoOn = 20 * time.Second
)

// failedOutcomes are those with which a command reports its own failure.
var failedOutcomes = []string{lock.Failed.String(), lock.Signalled.String(), lock.TimedOut.String()}

func (h *hold) failed() bool { return h.Errored || slices.Contains(failedOutcomes, h.Outcome) }

// programErrorFacts reports one program's errors by pattern. Occasional errors in many similar patterns share a fact, so that they
// don't crowd out the other changes.
func (v *review) programErrorFacts(all []*hold) (facts []recent.Fact) {
	var patterns []string
	for pattern, own := range groupBy(all, patternOfHold) {
		if found := v.errorFacts(own); found != nil {
			facts, patterns = append(facts, found...), append(patterns, pattern)
		}
	}
	isProblem := func(f recent.Fact) bool { return !f.Neutral }
	slices.Sort(patterns)
	common := use{all[0].program, grouping.Common(patterns)}
	if len(patterns) < manyPatterns || common.pattern == "" || slices.ContainsFunc(facts, isProblem) {
		return facts
	}
	var joined []*hold
	for _, h := range all {
		if grouping.Match(common.pattern, h.Key) {
			joined = append(joined, &hold{h.Hold, common})
		}
	}
	shared := v.errorFacts(joined)
	if slices.ContainsFunc(shared, isProblem) { // another mix of patterns can look like a burst
		return facts
	}
	return shared
}

// errorFacts reports the holds of one program and pattern whose work failed. Jobs and deadlocks have their own facts.
func (v *review) errorFacts(all []*hold) []recent.Fact {
	allFailed := filtered(endedIn(all, v.From, v.To), (*hold).failed)
	failed := filtered(allFailed, func(h *hold) bool { return v.past.Jobs[h.Key] == nil && !v.wasInDeadlock(h.Key, h.time()) })
	if len(failed) == 0 {
		return nil
	}
	isFrequent := frequentErrors(all)
	frequent := filtered(failed, func(h *hold) bool { return isFrequent[h] })
	title, inRange := "Some errors", len(failed)
	if len(frequent) > 0 {
		title, failed = "Holds ended in errors", alongside(failed, frequent)
	}

	f, last, during := holdsFact("errors", title, failed), lastOf(failed), alongside(all, failed)
	f.Neutral = len(frequent) == 0
	f.Current = !f.Neutral && v.past.Now-last.To < errorsGoOn.Milliseconds()
	if f.Neutral {
		during = endedIn(all, v.From, v.To)
	}
	f.Summary = fmt.Sprintf("The work under the lock failed in %d of %s.", len(failed), recent.Count(len(during), "hold"))
	f.Summary += whatErrorsShare(failed, during)
	if others := inRange - len(failed); others > 0 {
		f.Summary += fmt.Sprintf(" %d more failed at other times in this range.", others)
	}
	if others := len(allFailed) - inRange; others > 0 {
		f.Summary += fmt.Sprintf(" %d more failed in a deadlock or a job.", others)
	}
	f.Detail = whoAcquired(failed) + " The last one was released after " + spokenMillis(last.Length())
	if last.ExitCode != 0 {
		f.Detail += fmt.Sprintf(", with exit code %d", last.ExitCode)
	}
	f.Detail += "."
	if before := endedIn(all, 0, failed[0].To-1); len(before) > 0 {
		f.Detail += fmt.Sprintf("\nBefore that, %d of %s had failed.", len(filtered(before, (*hold).failed)), recent.Count(len(before), "hold"))
	}
	f.Run = recent.Run{Key: last.Key, Token: last.Token}
	v.addRolloutBefore(&f)
	return []recent.Fact{f}
}

// usualErrorShare returns the share of failed holds in the quarter of a list that has the fewest.
func usualErrorShare(all []*hold) float64 {
	const parts = 4
	lowest := 1.0
	for i := range parts {
		part := all[i*len(all)/parts : (i+1)*len(all)/parts]
		lowest = min(lowest, float64(len(filtered(part, (*hold).failed)))/float64(max(1, len(part))))
	}
	return lowest
}

// frequentErrors returns the holds that begin or end a burst of errors.
func frequentErrors(all []*hold) map[*hold]bool {
	many, window := manyErrors, errorWindow
	usual := usualErrorShare(all)
	if usual >= routineShare {
		window = min(routineWindow, len(all))
		many = max(manyErrors, int(float64(window)*min(1, usual+routineMargin)))
	}
	isFrequent := map[*hold]bool{}
	for _, nameOf := range []func(*hold) string{clientOfHold, keyOfHold, programOfHold} {
		for _, list := range groupBy(all, nameOf) {
			var failed []int
			for i, h := range list {
				if h.failed() {
					failed = append(failed, i)
				}
			}
			for ; len(failed) >= many; failed = failed[1:] {
				if first, last := failed[0], failed[many-1]; last-first < window {
					isFrequent[list[first]], isFrequent[list[last]] = true, true
				}
			}
		}
	}
	if usual < routineShare {
		extendBursts(isFrequent, slices.All(all))
		extendBursts(isFrequent, slices.Backward(all))
	}
	return isFrequent
}

// extendBursts adds each error that follows a burst within errorWindow holds. An incident's first and last errors can be sparse.
func extendBursts(isFrequent map[*hold]bool, holds iter.Seq2[int, *hold]) {
	reach := 0
	for _, h := range holds {
		reach--
		if h.failed() && (reach > 0 || isFrequent[h]) {
			isFrequent[h], reach = true, errorWindow
		}
	}
}

// whatErrorsShare returns sentences about the key and the client that stand out, each with a space before it.
func whatErrorsShare(failed, all []*hold) (text string) {
	if len(failed) < manyErrors {
		return ""
	}
	key := namesIn(failed, keyOfHold)[0]
	ofKey := len(groupBy(failed, keyOfHold)[key])
	if 2*ofKey > len(failed) && grouping.IsPattern(failed[0].pattern) {
		text += fmt.Sprintf(" The same key, %s, failed %d times.", key, ofKey)
		if allShare(all, keyOfHold) {
			text += " The program acquired no other such key meanwhile."
		}
	}
	if clients := namesIn(all, clientOfHold); len(clients) > 1 && len(namesIn(failed, clientOfHold)) == 1 {
		text += fmt.Sprintf(" Only one of %d clients had errors.", len(clients))
	}
	return text
}

// foreignReleaseFacts reports the holds of one program and pattern that another program released.
func (v *review) foreignReleaseFacts(all []*hold) []recent.Fact {
	list := filtered(endedIn(all, v.From, v.To), func(h *hold) bool {
		return h.ReleasedBy != "" && grouping.Program(h.ReleasedBy) != h.program
	})
	if len(list) == 0 {
		return nil
	}
	f, last := holdsFact(kindUsage, "Released by another program", list), lastOf(list)
	f.Neutral = true
	f.Summary = fmt.Sprintf("%s released a lock that %s had acquired.", last.ReleasedBy, clientOfHold(last))
	f.Detail = v.holdStory(last)
	return []recent.Fact{f}
}
