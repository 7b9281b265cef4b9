package history

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"github.com/ticketing-io/ticketing/internal/base/display"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
)

// KindPileUp is the kind of the entry for the waits that had one cause.
const KindPileUp events.Kind = "pile_up"

// A key that is simply busy would have an entry for each short hold. So a series of at least sustainedHolds holds that each made fewer
// than plainWaiters wait for less than plainWait ms counts as one queue.
const (
	sustainedHolds = 5
	plainWaiters   = 5
	plainWait      = 5 * units.SecondMillis
)

// These times are in µs.
const (
	// queuePause is the longest time without a long wait that doesn't end a queue.
	queuePause = units.MinuteMicros
	// A lasting cause gets a new entry at each quarter of an hour, once the entry has lasted shortestEntry. So a question about
	// a past time gets the counts of that time, and the entries don't change when older ones are evicted.
	quarterHour   = 15 * units.MinuteMicros
	shortestEntry = 5 * units.MinuteMicros
)

// pileUpPrefix begins the ID of a pile-up. The rest is the time of the first event in the log that it contains.
const pileUpPrefix = "pile-up-"

// PileUp is two or more waits for one key with one cause. Queries derive it from the kept waits and the tallies. So it is the
// same on all nodes, whichever leaders have seen its waits.
type PileUp struct {
	ID       string
	Waiters  int
	Timeouts int
	Listed   int // the waiters that were kept
	Longest  units.Millis
	Began    units.Micros // Unix time at which the first wait began
	OwnWait  units.Millis // only with the end of a grant: how long its client had waited, in ms
}

// culprit is what the waits of a pile-up have in common. Without a token, their times must also be close.
type culprit struct {
	key   string
	kind  events.CauseKind
	token uint64
}

func culpritOf(e *Event) culprit { return culprit{e.Key, e.Cause.Kind, e.Cause.Token} }

func (e *Event) canPileUp() bool { return e.Cause != nil && !e.Standby && e.Topic() == TopicWait }

// pile collects waits and tallies.
type pile struct {
	PileUp
	cause events.Cause
	parts []*Event
	first units.Micros // the least Event.logged
	ended units.Micros
}

func pileOf(parts ...*Event) *pile {
	p := &pile{cause: *parts[0].Cause, parts: parts, first: parts[0].logged, PileUp: PileUp{Began: parts[0].began()}}
	for _, e := range parts {
		t := Tally{Waiters: 1, Longest: e.Waited}
		if e.Kind == events.Timeout {
			t.Timeouts = 1
		}
		if e.Tally != nil {
			t = *e.Tally
		} else {
			p.Listed++
		}
		p.Waiters += t.Waiters
		p.Timeouts += t.Timeouts
		p.Longest, p.Began = max(p.Longest, t.Longest), min(p.Began, e.began())
		p.first, p.ended = min(p.first, e.logged), max(p.ended, e.ended())
		p.cause.Held, p.cause.Explains = max(p.cause.Held, e.Cause.Held), max(p.cause.Explains, e.Cause.Explains)
		p.cause.Writer = cmp.Or(p.cause.Writer, e.Cause.Writer)
	}
	p.ID = pileUpPrefix + strconv.FormatInt(int64(p.first), 10)
	return p
}

func (p *pile) isPlain() bool {
	return p.cause.Kind == events.CauseHolder && p.Waiters < plainWaiters && p.Longest < plainWait
}

// pileUps returns the entries for the pile-ups among joined waits and tallies, and links these to them.
// Waits before completeSince may be missing.
func pileUps(all []Event, holds map[uint64]*Event, completeSince units.Micros) (entries []Event) {
	byCulprit := map[culprit][]*Event{}
	for i := range all {
		e := &all[i]
		if e.logged != 0 && e.canPileUp() {
			who := culpritOf(e)
			byCulprit[who] = append(byCulprit[who], e)
		}
	}

	for _, p := range pilesOf(byCulprit) {
		if p.Waiters < 2 && p.Listed == p.Waiters {
			continue
		}
		for _, e := range p.parts {
			e.PileUp = &p.PileUp
		}
		hold, ended := holds[p.cause.Token]
		if ended && p.cause.Kind == events.CauseHolder {
			p.cause.Held = hold.Held
		}
		entries = append(entries, p.entry(ended, p.Began >= completeSince))
	}
	return entries
}

// explainTallied gives a cause to the long waits that only the journal lists, because their pile-up has merely counted them.
// It leaves out a wait that may be in tallies with different causes.
func explainTallied(all []Event) {
	tallies := map[string][]*Event{}
	for i := range all {
		if e := &all[i]; e.Tally != nil && e.Cause != nil {
			tallies[e.Key] = append(tallies[e.Key], e)
		}
	}
	for i := range all {
		e := &all[i]
		isLongWait := e.Kind == events.Granted && !e.Standby && e.Waited >= units.MillisOf(events.SlowWait)
		if isLongWait && e.logged == 0 && e.Cause == nil {
			e.Cause = causeInTallies(e, tallies[e.Key])
		}
	}
}

func causeInTallies(wait *Event, tallies []*Event) *events.Cause {
	var found *Event
	for _, t := range tallies {
		mayCount := t.began() <= wait.began() && wait.At <= t.ended()
		if !mayCount {
			continue
		}
		if found != nil && culpritOf(found) != culpritOf(t) {
			return nil
		}
		found = t
	}
	if found == nil {
		return nil
	}
	cause := *found.Cause
	cause.Explains, cause.Writer = min(cause.Explains, wait.Waited), "" // these two were another waiter's
	return &cause
}

func pilesOf(byCulprit map[culprit][]*Event) (piles []*pile) {
	byTime := map[culprit][]*pile{}
	for who, waits := range byCulprit {
		if who.token == 0 {
			for _, e := range waits {
				byTime[who] = append(byTime[who], pileOf(e))
			}
			continue
		}
		p := pileOf(waits...)
		if p.isPlain() {
			queue := culprit{key: who.key, kind: events.CauseQueue}
			byTime[queue] = append(byTime[queue], p)
		} else {
			piles = append(piles, p)
		}
	}

	for who, list := range byTime {
		for _, series := range seriesOf(list, who.kind) {
			piles = append(piles, combined(series)...)
		}
	}
	return piles
}

// seriesOf divides piles into those that follow each other closely.
func seriesOf(list []*pile, kind events.CauseKind) (all [][]*pile) {
	slices.SortFunc(list, func(a, b *pile) int { return cmp.Or(cmp.Compare(a.Began, b.Began), cmp.Compare(a.first, b.first)) })
	pause := retryPause
	if kind == events.CauseQueue || kind == events.CauseMixed {
		pause = queuePause
	}
	var ended, cut units.Micros
	for _, p := range list {
		if len(all) == 0 || p.Began > ended+pause || p.Began >= cut {
			all = append(all, nil)
			ended, cut = 0, ((p.Began+shortestEntry)/quarterHour+1)*quarterHour
		}
		all[len(all)-1] = append(all[len(all)-1], p)
		ended = max(ended, p.ended)
	}
	return all
}

// combined makes one pile of a series. If it has only a few holds, these stay on their own.
func combined(series []*pile) []*pile {
	var holds []*pile
	var parts []*Event
	for _, p := range series {
		if p.cause.Token != 0 {
			holds = append(holds, p)
		} else {
			parts = append(parts, p.parts...)
		}
	}
	if len(holds) >= sustainedHolds {
		for _, p := range holds {
			parts = append(parts, p.parts...)
		}
		queue := pileOf(parts...)
		queue.cause = events.Cause{Kind: events.CauseQueue, Explains: queue.cause.Explains, Writer: queue.cause.Writer}
		return []*pile{queue}
	}
	if len(parts) == 0 {
		return holds
	}
	return append(holds, pileOf(parts...))
}

func (p *pile) entry(holdEnded, complete bool) Event {
	e := Event{At: p.ended, Kind: KindPileUp, Key: p.parts[0].Key, Waited: p.Longest, Cause: &p.cause, PileUp: &p.PileUp}
	if p.cause.Kind == events.CauseHolder {
		e.Client, e.Address, e.Held = p.cause.Client, p.cause.Address, p.cause.Held
	}
	e.Text = p.what(e.Key, holdEnded) + ", and " + p.whoWaited(complete)
	if p.cause.Kind != events.CauseHolder {
		e.Text += " for up to " + spoken(p.Longest)
	}
	if p.cause.Writer != "" {
		e.Text += "; readers were queued behind the writer " + p.cause.Writer
	}
	return e
}

// whoWaited continues the sentence about a pile-up. In a lasting queue, a few clients wait again and again.
func (p *pile) whoWaited(complete bool) string {
	waits := strconv.Itoa(p.Waiters)
	if !complete {
		waits = "at least " + waits
	}
	clients, waitedAgain := p.clients()
	switch {
	case !waitedAgain:
		return waits + " waited"
	case !complete || p.Listed < p.Waiters:
		return "clients waited " + waits + " times"
	case clients == 1:
		return "one client waited " + waits + " times"
	}
	return fmt.Sprintf("%d clients waited %s times", clients, waits)
}

// clients counts the clients of the kept waits, and reports whether one of them began a wait after it had ended another.
func (p *pile) clients() (count int, waitedAgain bool) {
	type times struct{ firstEnd, lastStart units.Micros }
	byClient := map[[2]string]times{}
	for _, e := range p.parts {
		if e.Tally != nil {
			continue
		}
		who := [2]string{e.Client, hostOf(e.Address)}
		t := byClient[who]
		t = times{min(e.At, cmp.Or(t.firstEnd, e.At)), max(e.began(), t.lastStart)}
		byClient[who] = t
		waitedAgain = waitedAgain || t.lastStart > t.firstEnd
	}
	return len(byClient), waitedAgain
}

// what begins the sentence about a pile-up.
func (p *pile) what(key string, holdEnded bool) string {
	who := cmp.Or(p.cause.Client, p.cause.Address)
	switch p.cause.Kind {
	case events.CauseHolder:
		length := spoken(p.cause.Held)
		if !holdEnded {
			length = "at least " + length
		}
		return fmt.Sprintf("%s held %s for %s", cmp.Or(who, "a client"), key, length)
	case events.CauseCommit:
		return "the server was slow to write the grants of " + key + " to its log"
	case events.CauseQueue:
		if p.cause.Slots > 0 {
			return fmt.Sprintf("all %d slots of %s were in use", p.cause.Slots, key)
		}
		return fmt.Sprintf("%s had a queue behind several holders for %s", key, spoken((p.ended - p.Began).Millis()))
	case events.CauseCooldown:
		if who == "" {
			return key + " was cooling down"
		}
		return key + " was cooling down after " + who
	case events.CausePause:
		return "an admin had paused " + key
	case events.CauseNoLeader:
		return "no server was granting " + key
	}
	return "no single cause explains the waits for " + key
}

// spoken formats a length in ms for a sentence: "4 min 10 s".
func spoken(ms units.Millis) string {
	return display.Spoken(ms.Duration())
}
