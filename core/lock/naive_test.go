package lock

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"reflect"
	"slices"
	"time"
)

// naive is a simple model of the machine. It uses only maps and scans them for every entry.
type naive struct {
	now     time.Duration
	epochs  []time.Duration // elapsed of each epoch's latest entry, from epoch 1 on
	grace   time.Duration   // remaining grace period
	seeded  bool
	reseed  bool   // the next epoch's First sets the token counter again, because of a recovery
	fresh   bool   // no token was granted or skipped
	skipped uint64 // number of skipped tokens
	token   uint64 // the last one granted or skipped
	level   uint32
	current map[string]Grant
	ended   map[uint64]Grant // by token: expired, but not reported yet
	members map[string]Member
	removed []string
	jobs    map[string]uint64        // the token of each job's last run
	pauses  map[string]time.Duration // their deadlines
}

func newNaive() *naive {
	return &naive{
		level: 1, fresh: true, current: make(map[string]Grant), ended: make(map[uint64]Grant), members: make(map[string]Member),
		jobs: make(map[string]uint64), pauses: make(map[string]time.Duration),
	}
}

func (n *naive) clone() *naive {
	c := *n
	c.epochs, c.removed = slices.Clone(n.epochs), slices.Clone(n.removed)
	c.current, c.ended, c.members = maps.Clone(n.current), maps.Clone(n.ended), maps.Clone(n.members)
	c.jobs, c.pauses = maps.Clone(n.jobs), maps.Clone(n.pauses)
	return &c
}

func (n *naive) apply(e *Entry) []Result {
	n.advance(e)
	for key, g := range n.current {
		if g.Deadline <= n.now {
			delete(n.current, key)
			g.Job = n.jobs[key] == g.Token
			n.ended[g.Token] = g
		}
	}
	maps.DeleteFunc(n.pauses, func(_ string, deadline time.Duration) bool { return deadline <= n.now })
	results := make([]Result, 0, len(e.Commands))
	for i := range e.Commands {
		results = append(results, n.command(&e.Commands[i]))
	}
	return results
}

func (n *naive) advance(e *Entry) {
	if e.First != 0 {
		n.epochs = append(n.epochs, e.Elapsed)
		if !n.seeded || n.reseed {
			n.seeded, n.reseed = true, false
			n.token = max(n.token, sum(e.First-1, n.skipped))
		}
		return
	}
	if e.Epoch == 0 || e.Epoch != uint64(len(n.epochs)) {
		return
	}
	elapsed := &n.epochs[e.Epoch-1]
	if passed := e.Elapsed - *elapsed; passed > 0 {
		*elapsed = e.Elapsed
		n.now += passed
		n.grace = max(n.grace-passed, 0)
	}
}

func sum(a, b uint64) uint64 {
	if a+b < a {
		return math.MaxUint64
	}
	return a + b
}

func (n *naive) command(c *Command) Result {
	n.level = max(n.level, c.Kind.Level())
	switch c.Kind {
	case KindStop, KindPause, KindResume:
		return Result{Status: n.intervene(c)}
	case KindMember:
		return Result{Status: n.member(*c.Member)}
	case KindLevel:
		n.level = max(n.level, c.Level)
		return Result{Status: Done}
	}
	g, held := n.current[c.Key]
	_, paused := n.pauses[c.Key]
	switch {
	case c.Kind == KindRelease && held && g.Token == c.Token:
		delete(n.current, c.Key)
		return Result{
			Status: Released, Owner: g.Owner, Holder: g.Holder, Held: n.now - g.Since, Renewals: g.Renewals,
			Stop: g.Stop, Job: n.jobs[c.Key] == g.Token, Lease: g.Lease, Unrenewed: max(0, g.Lease-(g.Deadline-n.now)),
		}
	case c.Kind == KindRenew && held && g.Token == c.Token:
		g.Lease, g.Deadline = c.Lease, max(g.Deadline, n.now+c.Lease)
		g.Renewals++
		n.current[c.Key] = g
		return Result{
			Status: Renewed, Owner: g.Owner, Holder: g.Holder, Held: n.now - g.Since, Left: g.Deadline - n.now, Renewals: g.Renewals,
			Stop: g.Stop,
		}
	case c.Kind == KindRelease || c.Kind == KindRenew:
		return Result{Status: NotCurrent}
	case n.grace > 0:
		return Result{Status: InGracePeriod}
	case held, paused:
		return Result{Status: Held}
	case !n.seeded || n.token == math.MaxUint64:
		return Result{Status: Exhausted}
	}
	n.token++
	n.fresh = false
	n.current[c.Key] = Grant{
		Key: c.Key, Token: n.token, Owner: c.Owner, Holder: c.Holder, Since: n.now, Deadline: n.now + c.Lease, Lease: c.Lease,
		Stoppable: c.Stoppable,
	}
	if c.Options != nil {
		n.jobs[c.Key] = n.token
	}
	return Result{Status: Granted, Token: n.token, Job: c.Options != nil}
}

func (n *naive) intervene(c *Command) Status {
	g, held := n.current[c.Key]
	old, paused := n.pauses[c.Key]
	next := n.now + c.Cooldown
	switch {
	case c.Kind == KindStop && (!held || g.Token != c.Token):
		return NotCurrent
	case c.Kind == KindStop && !g.Stoppable:
		return Refused
	case n.jobs[c.Key] == 0 && (c.Kind != KindStop || c.Cooldown > 0):
		return NoRecord
	case c.Kind == KindResume && !paused:
		return NotCurrent
	case c.Kind == KindResume:
		delete(n.pauses, c.Key)
	case c.Kind == KindPause:
		n.pauses[c.Key] = next
	default:
		g.Stop = cmp.Or(g.Stop, &Stop{By: c.Cause.By, Reason: c.Cause.Reason, At: c.Wall})
		n.current[c.Key] = g
		if c.Cooldown > 0 && next >= old {
			n.pauses[c.Key] = next
		}
	}
	return Done
}

func (n *naive) member(m Member) Status {
	_, known := n.members[m.ID]
	removed := slices.Contains(n.removed, m.ID)
	switch {
	case m.ID == "" || !m.Removed && (removed || !known && len(n.members) == MaxMembers):
		return Refused
	case !m.Removed:
		n.members[m.ID] = m
	case !removed:
		delete(n.members, m.ID)
		n.removed = append(n.removed, m.ID)
		n.removed = n.removed[max(len(n.removed)-MaxRemoved, 0):]
	}
	return Done
}

func (n *naive) list() []Member {
	var all []Member
	for _, m := range n.members {
		all = append(all, m)
	}
	for _, id := range n.removed {
		all = append(all, Member{ID: id, Removed: true})
	}
	slices.SortFunc(all, func(a, b Member) int { return cmp.Compare(a.ID, b.ID) })
	return all
}

func (n *naive) recover(grace time.Duration) {
	n.token, n.skipped, n.reseed, n.fresh = sum(n.token, TokenJump), sum(n.skipped, TokenJump), true, false
	n.grace = max(n.grace, grace)
	if grace == 0 {
		n.grace = 0
	}
}

func (n *naive) adopt(file *naive) {
	n.reseed = n.reseed || file.reseed
	n.now, n.grace = file.now, max(n.grace, file.grace)
	n.current, n.ended, n.jobs, n.pauses = file.current, file.ended, file.jobs, file.pauses
	if more := file.skipped - n.skipped; file.skipped > n.skipped {
		n.token, n.skipped = sum(n.token, more), file.skipped
	}
	n.token = max(n.token, file.token)
	n.seeded, n.fresh = n.seeded || file.seeded, n.fresh && file.fresh
}

// report checks the grants that an entry reported as removed.
func (n *naive) report(ended []Grant, commands int) error {
	if len(ended) > MaxEnded+commands {
		return fmt.Errorf("one entry removed %d grants, want at most %d", len(ended), MaxEnded+commands)
	}
	for i, g := range ended {
		if !reflect.DeepEqual(n.ended[g.Token], g) {
			return fmt.Errorf("%v was reported as expired, but is current or was already reported", g)
		}
		delete(n.ended, g.Token)
		// The grants after the sweep were replaced by commands, and have the order of the
		// commands.
		if 0 < i && i < MaxEnded && ended[i-1].Deadline > g.Deadline && len(ended) <= MaxEnded {
			return fmt.Errorf("%v was reported before %v", ended[i-1], g)
		}
	}
	if len(ended) < MaxEnded && len(n.ended) > 0 {
		return fmt.Errorf("%d expired grants are still in the table, although the entry removed only %d", len(n.ended), len(ended))
	}
	return nil
}
