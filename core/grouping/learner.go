package grouping

import (
	"maps"
	"slices"
)

const (
	// maxSeen limits the patterns that a Learner remembers of one owner, and maxAllSeen those of all.
	maxSeen    = 1024
	maxAllSeen = 8192
	// maxRounds is how often learned patterns are searched for names again, as "wiki/acme/page/*" has one.
	maxRounds = 3
	// An owner's patterns are searched again when their number has grown by this fraction.
	regrowthPart = 16
)

// Learner finds Wildcards in the groups that it sees. Its zero value is ready for use. It is not safe for concurrent use.
type Learner struct {
	Wildcards Wildcards // Learn replaces the map instead of changing it, so it can be shared

	owners map[Owner]*evidence
	seen   int
}

// evidence is what a Learner has seen of one owner.
type evidence struct {
	uses     uses
	searched int      // how many patterns there were at the last search
	adopted  []string // since then
}

func (l *Learner) evidenceOf(o Owner) *evidence {
	if l.owners == nil {
		l.owners = map[Owner]*evidence{}
	}
	if l.owners[o] == nil && l.seen < maxAllSeen {
		l.owners[o] = &evidence{uses: uses{}}
		l.seen++
	}
	return l.owners[o]
}

// See notes that a group was used n times.
func (l *Learner) See(g Group, n int64) {
	e := l.evidenceOf(g.Owner)
	if e == nil || g.IsRest() {
		return
	}
	if _, isKnown := e.uses[g.Pattern]; !isKnown {
		if len(e.uses) >= maxSeen || l.seen >= maxAllSeen {
			return
		}
		l.seen++
	}
	e.uses[g.Pattern] += n
}

// Adopt notes a pattern that another Learner has learned.
func (l *Learner) Adopt(g Group) {
	e := l.evidenceOf(g.Owner)
	if e != nil && len(e.adopted) < maxSeen && !slices.Contains(e.adopted, g.Pattern) {
		e.adopted = append(e.adopted, g.Pattern)
	}
}

// Learn updates the Wildcards, and reports whether they have changed. It then forgets the patterns that have reached their limit.
func (l *Learner) Learn() bool {
	changed := Wildcards{}
	wasFull := l.seen >= maxAllSeen
	l.seen = 0
	for o, e := range l.owners {
		before := l.Wildcards[o]
		after := e.extend(o, before)
		if !slices.EqualFunc(before, after, func(a, b rule) bool { return a.pattern == b.pattern }) {
			changed[o] = after
		}
		if wasFull || len(e.uses) >= maxSeen {
			delete(l.owners, o)
		} else {
			l.seen += 1 + len(e.uses)
		}
	}
	if len(changed) == 0 {
		return false
	}
	for o, rules := range l.Wildcards {
		if changed[o] == nil && len(changed) < maxOwners {
			changed[o] = rules
		}
	}
	l.Wildcards = changed
	return true
}

// extend returns an owner's rules with those that the evidence calls for.
func (e *evidence) extend(o Owner, rules Rules) Rules {
	slices.Sort(e.adopted)
	for _, pattern := range e.adopted {
		rules = rules.with(e.uses.ruleFor(Group{o, pattern}))
	}
	e.adopted = nil
	hasGrown := len(e.uses) > e.searched+e.searched/regrowthPart
	if len(e.uses) < manyNames || !hasGrown {
		return rules
	}
	for range maxRounds {
		e.uses = e.uses.regrouped(rules)
		found := findNames(o.Namespace, slices.Sorted(maps.Keys(e.uses)))
		if len(found) == 0 {
			break
		}
		for _, pattern := range found {
			rules = rules.with(e.uses.ruleFor(Group{o, pattern}))
		}
	}
	e.searched = len(e.uses)
	return rules
}
