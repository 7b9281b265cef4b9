package diagnosis

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/ticketing-io/ticketing/admin/events"
	"github.com/ticketing-io/ticketing/admin/history"
	"github.com/ticketing-io/ticketing/internal/grouping"
	"github.com/ticketing-io/ticketing/internal/recent"
)

// hold is a hold from the journal, with the names under which it is grouped.
type hold struct {
	*history.Hold
	use
}

// use is a program together with one of its key patterns.
type use struct{ program, pattern string }

func (h *hold) time() recent.Occurrence { return recent.Occurrence{From: h.From, To: h.To, Count: 1} }

func keyOfHold(h *hold) string     { return h.Key }
func processOfHold(h *hold) string { return h.Client }
func clientOfHold(h *hold) string  { return events.Program(h.Client) }
func programOfHold(h *hold) string { return h.program }
func patternOfHold(h *hold) string { return h.pattern }
func sourceOfHold(h *hold) string  { return h.Source }

// indexHolds groups the journal's holds. Each group has the earliest end first.
func (v *review) indexHolds() {
	programs, patterns := map[string]string{}, map[use]string{}
	holds := make([]hold, len(v.past.Holds))
	v.holds = make([]*hold, len(holds))
	for i, h := range v.past.Holds {
		program, isKnown := programs[h.Client]
		if !isKnown {
			program = grouping.Program(h.Client)
			programs[h.Client] = program
		}
		plain := use{program, v.plainPattern(h.Key)}
		pattern, isKnown := patterns[plain]
		if !isKnown {
			pattern = v.patternFor(program, h.Key)
			patterns[plain] = pattern
		}
		holds[i] = hold{h, use{program, pattern}}
		v.holds[i] = &holds[i]
	}
	ofJobs := filtered(v.holds, func(h *hold) bool { return v.past.Jobs[h.Key] != nil })
	v.holdsOfJob = groupBy(ofJobs, keyOfHold)
	v.runsOfScript = runsByScript(v.holds)
	v.holdsOfProgram = groupBy(v.holds, programOfHold)
	v.holdsOfPattern = groupBy(v.holds, patternOfHold)
}

// holdsOfKey returns a key's holds. Apart from jobs, a review asks about so few keys that an index would cost more than it saves.
func (v *review) holdsOfKey(key string) []*hold {
	if v.past.Jobs[key] != nil {
		return v.holdsOfJob[key]
	}
	return filtered(v.holds, func(h *hold) bool { return h.Key == key })
}

// openHolds returns a key's current holds as if they ended now.
func (v *review) openHolds(key string) (list []*hold) {
	if v.past.HoldersOf == nil {
		return nil
	}
	for _, g := range v.past.HoldersOf(key) {
		h := &history.Hold{Key: key, Token: g.Token, Client: cmp.Or(g.Client, g.Address), From: g.Granted / 1000, To: v.past.Now}
		h.Slots, h.Renewals = g.Details.For(g.End).Slots, g.Renewals
		program := grouping.Program(h.Client)
		list = append(list, &hold{h, use{program, v.patternFor(program, key)}})
	}
	return list
}

// openHoldsOfFirst returns the current holds of the first maxFactNames keys.
func (v *review) openHoldsOfFirst(keys []string) (list []*hold) {
	for _, key := range keys[:min(len(keys), maxFactNames)] {
		list = append(list, v.openHolds(key)...)
	}
	return list
}

// addHolds adds what only the individual holds show.
func (v *review) addHolds() {
	if since := v.past.HoldsSince; since > v.From {
		const text = "Only the newest holds are checked for application errors, changed settings and misspelled keys."
		v.Gaps = append(v.Gaps, recent.Gap{From: v.From, To: min(since, v.To), Text: text, Partial: true})
	}
	var facts []recent.Fact
	for _, list := range v.holdsOfPattern {
		facts = append(facts, newProgramFacts(list)...)
		for _, own := range groupBy(list, programOfHold) {
			facts = append(facts, v.foreignReleaseFacts(own)...)
			facts = append(facts, v.cooldownFacts(own)...)
		}
	}
	for _, list := range v.holdsOfProgram {
		facts = append(facts, v.programErrorFacts(list)...)
		facts = append(facts, v.keyFormFacts(list)...)
		facts = append(facts, v.settingFacts(list)...)
	}
	v.addNewest(append(facts, v.spellingFacts()...))
}

// longHoldFactor is how many times as long as nearly all other holds of its pattern a long hold takes.
const longHoldFactor = 10

// addLongHolds adds the renewed holds of a minute or more that no other fact covers. The request counts miss those of rarely used keys.
func (v *review) addLongHolds() {
	var facts []recent.Fact
	for _, all := range v.holdsOfPattern {
		h := longestHold(all, v.From, v.To)
		if h == nil || h.Length() < settledTime.Milliseconds() || v.past.Jobs[h.Key] != nil {
			continue
		}
		similar := len(filtered(all, func(other *hold) bool { return longHoldFactor*other.Length() > h.Length() }))
		isCovered := slices.ContainsFunc(v.Facts, func(f recent.Fact) bool {
			isOccasionalError := f.Kind == "errors" && f.Neutral
			return !isOccasionalError && (hasKey(f.Keys, h.Key) || f.Where == h.pattern) && f.HappenedIn(h.From, h.To)
		})
		if similar >= settledHolds || isCovered || h.Renewals == 0 || v.mayBeLeader(h) {
			continue
		}
		f := holdsFact("requests", "Long hold", []*hold{h})
		f.Neutral, f.Summary = true, v.holdStory(h)
		later := filtered(endedIn(all, h.To+1, v.past.Now), func(other *hold) bool { return other.Key == h.Key })
		if len(later) > 0 {
			f.Detail = recent.Count(len(later), "hold") + " followed. " + whoAcquired(later)
		}
		facts = append(facts, f)
	}
	v.addNewest(facts)
}

// mayBeLeader reports whether a program seems to hold a key all the time, by passing it from one lasting hold to the next.
// The holds after the range are unknown, so a hold that outlasts it needs earlier ones to compare with.
func (v *review) mayBeLeader(h *hold) bool {
	if h.To > v.To && len(endedIn(v.holdsOfPattern[h.pattern], 0, h.From)) < settledHolds {
		return true
	}
	slack := changeSlack.Milliseconds()
	return slices.ContainsFunc(slices.Concat(v.holdsOfPattern[h.pattern], v.openHolds(h.Key)), func(other *hold) bool {
		isLasting := other.Renewals > 0 || other.To == v.past.Now
		isPeer := other != h && other.Key == h.Key && other.program == h.program
		return isPeer && isLasting && other.time().Overlaps(h.From-slack, h.To+slack)
	})
}

// addNewest adds the newest facts of each title that reach into the range, and notes a gap if it leaves out a problem.
func (v *review) addNewest(facts []recent.Fact) {
	slices.SortFunc(facts, func(x, y recent.Fact) int { return cmp.Or(cmp.Compare(y.To, x.To), cmp.Compare(x.Place, y.Place)) })
	places, isListed := map[string]int{}, map[string]bool{}
	var unlisted recent.Fact
	for _, f := range facts {
		switch {
		case !f.HappenedIn(v.From, v.To):
		case isListed[f.ID()]:
			v.addOrJoin(f)
		case places[f.Title] < maxPlaces:
			places[f.Title]++
			isListed[f.ID()] = true
			f.Headline = f.Title + ": " + f.Where
			v.addOrJoin(f)
		case !f.Neutral:
			unlisted.Cover(f.From, f.To)
		}
	}
	v.addGap(unlisted.From, unlisted.To, "There were more problems than can be listed. Choose a shorter time range.")
}

// groupBy keeps the order within each group. It adds neighbors with the same name at once, because most lists have few names.
func groupBy[T any, K comparable](list []T, nameOf func(T) K) map[K][]T {
	groups := map[K][]T{}
	for len(list) > 0 {
		name, n := nameOf(list[0]), 1
		for n < len(list) && nameOf(list[n]) == name {
			n++
		}
		groups[name] = append(groups[name], list[:n]...)
		list = list[n:]
	}
	return groups
}

func filtered[T any](list []T, isWanted func(T) bool) (wanted []T) {
	for _, element := range list {
		if isWanted(element) {
			wanted = append(wanted, element)
		}
	}
	return wanted
}

// allShare reports whether all holds have the same name.
func allShare(list []*hold, nameOf func(*hold) string) bool {
	return !slices.ContainsFunc(list, func(h *hold) bool { return nameOf(h) != nameOf(list[0]) })
}

// inOrder returns groups of holds in the order of their first ones.
func inOrder(groups map[string][]*hold) [][]*hold {
	return slices.SortedFunc(maps.Values(groups), func(x, y []*hold) int {
		return cmp.Or(cmp.Compare(x[0].To, y[0].To), cmp.Compare(x[0].Token, y[0].Token))
	})
}

// endedIn returns the part of a sorted list that ended in a range.
func endedIn(list []*hold, from, to int64) []*hold {
	byEnd := func(h *hold, at int64) int { return cmp.Compare(h.To, at) }
	first, _ := slices.BinarySearchFunc(list, from, byEnd)
	length, _ := slices.BinarySearchFunc(list[first:], to+1, byEnd)
	return list[first : first+length]
}

// alongside returns the holds of a list that ended between the first and the last of some others.
func alongside(list, others []*hold) []*hold { return endedIn(list, others[0].To, lastOf(others).To) }

func lastOf[T any](list []T) T { return list[len(list)-1] }

// longestHold returns the longest hold that reaches into a range, or nil.
func longestHold(list []*hold, from, to int64) (longest *hold) {
	for _, h := range list {
		if h.time().Overlaps(from, to) && (longest == nil || h.Length() > longest.Length()) {
			longest = h
		}
	}
	return longest
}

// holdsFact returns a fact that counts some holds of one program and pattern. Its first link shows all of them.
func holdsFact(kind, title string, list []*hold) recent.Fact {
	f, last := recent.Fact{Kind: kind}, lastOf(list)
	for _, h := range list {
		f.AddToSecond(h.time())
	}
	f.Name(title, last.pattern, "hold")
	f.Place += " " + last.program
	f.Who, f.Programs, f.Keys = last.program, []string{last.program}, []string{last.pattern}
	if allShare(list, clientOfHold) {
		f.Who = clientOfHold(last)
	}
	isOfOnePattern := allShare(list, patternOfHold) && last.pattern != anyKey
	if isOfOnePattern {
		f.LinkTo("Show the requests", "requests", "pattern", last.pattern, "program", last.program)
	} else {
		f.LinkTo("Show the requests", "requests", "program", last.program)
	}
	if allShare(list, keyOfHold) {
		f.Where, f.Keys = last.Key, []string{last.Key}
		leadToKey(&f, recent.Occurrence{From: f.From, To: f.To}, last.Key)
	} else {
		f.Links = append(f.Links, last.time().Evidence(showExample, "key", "key", last.Key))
	}
	return f
}

// whoAcquired says in a sentence which clients acquired some locks, and where in their code.
func whoAcquired(list []*hold) string {
	text := "These locks were acquired by " + recent.List(namesIn(list, clientOfHold))
	if sources := union(nil, namesIn(list, sourceOfHold)); len(sources) > 0 {
		text += ", in " + recent.List(sources)
	}
	return text + "."
}

// holdStory describes a hold in whole sentences.
func (v *review) holdStory(h *hold) string {
	text := fmt.Sprintf("%s held %s for %s", clientOfHold(h), h.Key, spokenMillis(h.Length()))
	if h.Renewals > 0 {
		text += ", and renewed it " + recent.Count(int(h.Renewals), "time")
	}
	text += "."
	if h.Source != "" {
		text += " It was acquired in " + h.Source
		if usual := namesIn(v.holdsOfPattern[h.pattern], sourceOfHold)[0]; usual != h.Source && usual != "" {
			text += ", while most such locks are acquired in " + usual
		}
		text += "."
	}
	if h.Note != "" {
		text += fmt.Sprintf(" Its note was %q.", h.Note)
	}
	if h.Errored {
		text += " Its work ended in an error."
	}
	if h.Cooldown > 0 {
		text += " A cooldown of " + spokenMillis(h.Cooldown) + " followed."
	}
	return text
}
