package diagnosis

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/grouping"
	"github.com/ticketing-io/ticketing/internal/recent"
	"github.com/ticketing-io/ticketing/internal/requests"
)

// kindUsage is the kind of the neutral facts about a change in how programs use their locks.
const kindUsage = "usage"

const (
	// A setting counts as usual after settledHolds holds, and a usage as established after settledTime.
	settledHolds = 5
	settledTime  = time.Minute
	// maxValues is how many values a setting can have. A program with more computes it for each lock.
	maxValues = 4
	// rolloutLead is how long before a problem a rollout can have begun to be mentioned.
	rolloutLead = 90 * time.Second
)

// setting is something that a program chooses when it acquires a lock. valueOf returns 0 if a hold doesn't show it.
type setting struct {
	title, subject string
	valueOf        func(*hold) int64
	words          func(int64) string
}

const (
	titleSlots = "Slots changed"
	titleLease = "Lease changed"
)

var settings = []setting{
	{titleSlots, "The lock", func(h *hold) int64 { return max(1, int64(h.Slots)) }, slotsText},
	{titleLease, "The lease", func(h *hold) int64 { return h.Lease }, spokenMillis},
}

func slotsText(slots int64) string {
	switch slots {
	case 1:
		return "exclusive"
	case lock.Unlimited:
		return "shared"
	}
	return fmt.Sprintf("%d slots", slots)
}

// transition is a setting together with its old and its new value.
type transition struct {
	*setting
	was, is int64
}

// settingChange has the holds with a setting's new value, those with its old one, and all holds of their patterns.
type settingChange struct {
	transition
	changed, old, all []*hold
}

// settingFacts reports the settings that changed among one program's holds. The same change in several patterns is one fact.
func (v *review) settingFacts(own []*hold) (facts []recent.Fact) {
	var changes []settingChange
	for _, list := range inOrder(groupBy(own, patternOfHold)) {
		changes = append(changes, settingChanges(list)...)
	}
	for t, alike := range groupBy(changes, func(c settingChange) transition { return c.transition }) {
		var changed, old, all []*hold
		for _, c := range alike {
			changed, old, all = append(changed, c.changed...), append(old, c.old...), append(all, c.all...)
		}
		for _, list := range [][]*hold{changed, old, all} {
			slices.SortFunc(list, func(x, y *hold) int { return cmp.Compare(x.To, y.To) })
		}
		f := t.fact(changed, old, all)
		v.addRolloutBefore(&f)
		facts = append(facts, f)
	}
	return facts
}

// settingChanges returns the changes among the holds of one program and pattern.
func settingChanges(all []*hold) (changes []settingChange) {
	for i := range settings {
		s := &settings[i]
		if !s.varies(all) {
			continue
		}
		known := filtered(all, func(h *hold) bool { return s.valueOf(h) != 0 })
		byValue := groupBy(known, s.valueOf)
		if len(byValue) > maxValues {
			continue
		}
		for _, changed := range byValue {
			before := endedIn(known, 0, changed[0].To-1)
			if len(before) == 0 {
				continue
			}
			if old := byValue[s.valueOf(lastOf(before))]; replaces(changed, old) {
				changes = append(changes, settingChange{transition{s, s.valueOf(old[0]), s.valueOf(changed[0])}, changed, old, all})
			}
		}
	}
	return changes
}

// varies reports whether some holds show more than one value.
func (s *setting) varies(list []*hold) bool {
	var last int64
	for _, h := range list {
		switch value := s.valueOf(h); {
		case last == 0:
			last = value
		case value != 0 && value != last:
			return true
		}
	}
	return false
}

// replaces reports whether some clients switched from one kind of hold to another, as opposed to using both, like readers that also write.
func replaces(changed, old []*hold) bool {
	processes := groupBy(changed, processOfHold)
	usesBoth := func(h *hold) bool { return processes[h.Client] != nil }
	wasSettled := changed[0].To-old[0].From >= settledTime.Milliseconds()
	if len(changed) >= settledHolds {
		old = alongside(old, changed)
	}
	return wasSettled && !slices.ContainsFunc(old, usesBoth)
}

func (t transition) fact(changed, old, all []*hold) recent.Fact {
	f := holdsFact(kindUsage, t.title, changed)
	if patterns := namesIn(changed, patternOfHold); len(patterns) > 1 {
		f.Keys, f.Where = patterns, cmp.Or(grouping.Common(patterns), anyKey)
		f.Place = f.Where + " " + changed[0].program
	}
	f.Was, f.Is = t.words(t.was), t.words(t.is)
	f.Neutral, f.Unit = true, ""
	f.Place += " " + f.Is
	f.Summary = fmt.Sprintf("%s changed from %s to %s.", t.subject, f.Was, f.Is)
	if t.title == titleSlots {
		if t.is == 1 || t.is == lock.Unlimited {
			f.Title = "Lock became " + f.Is
		}
		during, before := mostHolders(alongside(all, changed)), mostHolders(endedIn(all, 0, changed[0].From))
		if during > max(1, before) {
			f.Summary += fmt.Sprintf(" A key then had up to %d holders at once.", during)
		}
	}
	f.Detail = whoAcquired(changed) + whatRemained(f.Was, changed, old)
	return f
}

// whatRemained says who kept an old value, and whether it returned.
func whatRemained(was string, changed, old []*hold) (text string) {
	if kept := alongside(old, changed); len(kept) > 0 {
		text = fmt.Sprintf("\nFor %s of that time, %s still used the old value (%s).",
			spokenMillis(lastOf(kept).To-kept[0].From), recent.List(namesIn(kept, clientOfHold)), was)
	}
	if lastOf(old).To-lastOf(changed).To >= settledTime.Milliseconds() {
		text += fmt.Sprintf("\nAfter %s, only the old value was used again.", spokenMillis(lastOf(changed).To-changed[0].From))
	}
	return text
}

// handOverSlack is how far a hold can seem to overlap the previous one, in ms.
const handOverSlack = 5

// mostHolders returns the largest number of holders that one key had at once.
func mostHolders(list []*hold) (most int) {
	for _, ofKey := range groupBy(list, keyOfHold) {
		starts := make([]int64, len(ofKey))
		for i, h := range ofKey {
			starts[i] = h.From + handOverSlack
		}
		slices.Sort(starts)
		for ended, h := range ofKey {
			started, _ := slices.BinarySearch(starts, h.To)
			most = max(most, 1, started-ended)
		}
	}
	return most
}

// newProgramFacts reports the programs that began to acquire the keys of one pattern after others had used them for some time.
func newProgramFacts(all []*hold) (facts []recent.Fact) {
	programs := inOrder(groupBy(all, programOfHold))
	if len(programs) > maxValues {
		return nil
	}
	for _, own := range programs[1:] {
		before, known := endedIn(all, 0, own[0].To-1), own[0].From-all[0].From
		isNew := len(before) > 0 && known >= max(2*settledTime.Milliseconds(), pauseFactor*longestPause(own, own[0].From, 0))
		if !isNew {
			continue
		}
		f, others := holdsFact(kindUsage, "Used by another program", own), namesIn(before, programOfHold)
		f.Neutral, f.Programs = true, union(f.Programs, others)
		if grouping.IsPattern(f.Where) {
			f.Links[0] = recent.Occurrence{From: f.From, To: f.To}.Evidence("Show all programs", "requests", "pattern", f.Where)
		}
		f.Summary = fmt.Sprintf("%s acquired locks that only %s had used in the %s before.", f.Who, recent.List(others), spokenMillis(known))
		f.Detail = whoAcquired(own) + " The longest hold took " + spokenMillis(longestHold(own, f.From, f.To).Length()) + "."
		if its, theirs := max(1, own[0].Slots), max(1, lastOf(before).Slots); its != theirs {
			f.Detail += fmt.Sprintf(" Its setting (%s) differed from theirs (%s).", slotsText(int64(its)), slotsText(int64(theirs)))
		}
		facts = append(facts, f)
	}
	return facts
}

// addRolloutBefore mentions a rollout of a fact's program with which the fact began.
func (v *review) addRolloutBefore(f *recent.Fact) {
	cameFirst := func(o requests.Rollout) bool {
		return o.Program == f.Programs[0] && o.At <= f.From && f.From-o.At <= rolloutLead.Milliseconds()
	}
	needsCause := !f.Neutral || f.Kind == kindUsage
	if needsCause && slices.ContainsFunc(v.past.Requests.Rollouts, cameFirst) {
		f.Summary += " It began after a rollout."
	}
}

// relateUsage repeats a usage change in the facts that concern the same keys and began at the same time.
// A changed lease matters to every lock that was lost while it applied.
func (v *review) relateUsage() {
	for _, change := range filtered(v.Facts, func(f recent.Fact) bool { return f.Kind == kindUsage }) {
		isOfSlots := change.Was != "" && change.Title != titleLease
		for i := range v.Facts {
			f := &v.Facts[i]
			sharesKey := slices.ContainsFunc(change.Keys, func(key string) bool { return hasKey(f.Keys, key) })
			beganWithIt := change.From-changeSlack.Milliseconds() <= f.From && f.From <= min(change.To, change.From+rolloutLead.Milliseconds())
			isOwnLoss := (f.Kind == expired.Kind || f.Kind == overlapped.Kind) && slices.Contains(f.Programs, change.Programs[0])
			beganMeanwhile := change.From <= f.From && f.From <= change.To+changeSlack.Milliseconds()
			switch {
			case f.Kind == kindUsage, !sharesKey:
			case change.Title == titleLease && isOwnLoss && beganMeanwhile:
				f.Summary += fmt.Sprintf(" The lease changed from %s to %s before that.", change.Was, change.Is)
			case beganWithIt:
				f.Detail += "\nAt the same time: " + change.Summary
				brief := fmt.Sprintf(" At about that time, the lock changed from %s to %s.", change.Was, change.Is)
				if isOfSlots && !f.Neutral && !strings.Contains(f.Summary, brief) {
					f.Summary += brief
				}
			}
		}
	}
}
