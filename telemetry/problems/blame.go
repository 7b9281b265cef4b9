package problems

import (
	"cmp"
	"math"
	"slices"

	"github.com/ticketing-io/ticketing/core/grouping"
	"github.com/ticketing-io/ticketing/internal/base/units"
)

// This file finds out who kept a request waiting.

const (
	// maxExamined limits the waits of an episode whose blockers are searched in the sample.
	maxExamined = 100
	// maxChain limits the links of a chain of waits, and maxAlso the lesser culprits.
	maxChain = 3
	maxAlso  = 5
	// A hold ends with a wait if it ends within endsWithin after the waiter has given up.
	endsWithin = 250
)

// blame has the holds that others have waited for. The weight of each is the waiting that it caused.
type blame []*Hold

// indexBlockers fills blocked and named. The holds have the earliest end first.
func (j *judgment) indexBlockers(holds []*Hold, waits []*Harm) {
	j.blocked, j.named = map[string][]*Hold{}, map[uint64]*Hold{}
	for _, w := range waits {
		j.blocked[w.Key] = nil
		if w.Behind.Token != 0 {
			j.named[w.Behind.Token] = nil
		}
	}
	for _, h := range holds {
		list, isAwaited := j.blocked[h.Key]
		if !isAwaited {
			continue
		}
		j.blocked[h.Key] = append(list, h)
		if _, isNamed := j.named[h.Token]; isNamed {
			j.named[h.Token] = h
		}
	}
	for _, w := range slices.Backward(waits) { // the last wait has seen most of the hold
		if w.Behind.Token != 0 && j.named[w.Behind.Token] == nil {
			j.named[w.Behind.Token] = w.blockerAsRecorded()
		}
	}
}

// blockerAsRecorded stands in for a hold that the sample lacks. Its end is unknown.
func (w *Harm) blockerAsRecorded() *Hold {
	c := Call{Key: w.Key, Pattern: w.Pattern, Namespace: w.Namespace, Token: w.Behind.Token, Weight: 1, IsOpen: true}
	c.Span, c.Client = units.Span{From: w.To - w.Behind.Held, To: w.To}, grouping.Client(w.Behind.Holder)
	c.Process, c.Program = cmp.Or(w.Behind.Holder.Name, c.Client), grouping.Program(c.Client)
	return &Hold{Call: c}
}

// suspects returns the hold that the server has named as a wait's cause, or else the sample of its key's holds.
// It returns nothing if the server has recorded another cause.
func (j *judgment) suspects(w *Harm) []*Hold {
	switch {
	case w.Behind.Token != 0:
		return []*Hold{j.named[w.Behind.Token]}
	case w.Known != nil && w.Known.Kind != "":
		return nil
	}
	return j.blocked[w.Key]
}

// examined returns all harms, unless too many of them need a search. Then it spreads a sample over the list.
func examined(harms []*Harm) (sample []*Harm) {
	unnamed := where(harms, func(w *Harm) bool { return w.Behind.Token == 0 })
	for i := 0; i < len(harms); i += 1 + len(unnamed)/maxExamined {
		sample = append(sample, harms[i])
	}
	return sample
}

// lastHeard returns when a lost hold was granted or last renewed.
func (h *Hold) lastHeard() units.Millis {
	if h.Renewals == 0 || h.Lease == 0 {
		return h.From
	}
	return max(h.From, h.To-h.Lease)
}

// blockersOf returns the holds that kept some requests waiting. A request that didn't wait has waited a millisecond.
// A lost hold counts as an ordinary one if much of the waiting came while its holder was still renewing it.
func (j *judgment) blockersOf(waits ...*Harm) (blockers blame) {
	copies, afterRenewals := map[*Hold]*Hold{}, map[*Hold]float64{}
	for _, w := range waits {
		waiting := units.Span{From: min(w.From, w.To-1), To: w.To}
		for _, h := range j.suspects(w) {
			shared, weight := h.Shared(waiting), w.Weight
			if shared.Length() <= 0 {
				continue
			}
			if copies[h] == nil {
				copies[h] = new(*h)
				copies[h].Weight = 0
				blockers = append(blockers, copies[h])
			}
			if w.Behind.Token == 0 {
				weight *= h.Weight
			}
			copies[h].Weight += weight * float64(shared.Length())
			if h.isLost() {
				afterRenewals[copies[h]] += weight * float64(max(0, shared.To-max(shared.From, h.lastHeard())))
			}
		}
	}
	for h, waiting := range afterRenewals {
		if waiting < clearlyMost*h.Weight {
			h.Ending = Released
		}
	}
	return blockers
}

func byBlame(a, b *Hold) int { return cmp.Compare(b.Weight, a.Weight) }

// ownWait returns the wait for another key in which a holder spent most of the time that matters here, or nil.
// If a client doesn't report which locks it holds, the wait must begin and end at about the same times as the hold.
func (c *comparison) ownWait(h *Hold) *Harm {
	if h.Length() < second {
		return nil
	}
	for _, w := range c.waits[h.Process] {
		part, whole, least := w.Span, w.Covering(h.Span), clearlyMost
		if len(w.Holding) > 0 {
			part, whole, least = w.Shared(c.Span), h.Shared(c.Span), most
		}
		mayHold := len(w.Holding) == 0 || slices.Contains(w.Holding, h.Token)
		coincides := float64(part.Shared(h.Span).Length()) >= least*float64(whole.Length())
		if w.Key != h.Key && w.Length() >= second && coincides && mayHold {
			return w
		}
	}
	return nil
}

// headOfChain follows the blockers' own waits for as long as those explain most of the waiting.
func (c *comparison) headOfChain(blockers blame) (head blame, chain []Link) {
	for len(chain) < maxChain {
		var waits []*Harm
		for _, h := range blockers {
			if w := c.ownWait(h); w != nil {
				waits = append(waits, new(*w))
				lastOf(waits).Weight = h.Weight
			}
		}
		next := c.blockersOf(examined(waits)...)
		if len(next) == 0 || weightOf(waits) < most*weightOf(blockers) {
			break
		}
		program := mainValue(waits, byProgram, 0)
		holder := cmp.Or(mainValue(waits, byClient, clearlyMost), program)
		awaited := cmp.Or(mainValue(waits, byKey, clearlyMost), mainValue(waits, byPattern, 0))
		chain, blockers = append(chain, Link{holder, program, awaited}), next
	}
	return blockers, chain
}

// isCycle reports whether a chain has returned to one of its links.
func isCycle(chain []Link) bool {
	return len(chain) > 1 && slices.Contains(chain[:len(chain)-1], lastOf(chain))
}

// blames reports whether a hold is one of the culprit's.
func (c *Cause) blames(h *Hold) bool {
	isOtherClient := c.Client != "" && h.Client != c.Client
	isOtherHold := c.Token != 0 && h.Token != c.Token
	return h.Program == c.Program && !isOtherClient && !isOtherHold
}

// apportion counts the waits that spent at least half of their time behind a cause's culprit, and names who blocked
// the others.
func (c *comparison) apportion(cause *Cause, waits []*Harm) {
	var explained, all float64
	var others []*Call
	for _, w := range waits {
		blockers := c.blockersOf(w)
		if len(cause.Chain) > 0 && 2*shareOf(blockers, cause.blames) < 1 {
			blockers, _ = c.headOfChain(blockers)
		}
		all += w.Weight
		switch {
		case 2*shareOf(blockers, cause.blames) >= 1:
			explained += w.Weight
		case len(blockers) > 0:
			other := slices.MinFunc(slices.DeleteFunc(blockers, cause.blames), byBlame)
			other.Weight = w.Weight
			others = append(others, &other.Call)
		}
	}
	if math.Round(explained) == math.Round(all) {
		return
	}
	cause.Explains, cause.Of = int64(math.Round(explained)), int64(math.Round(all))
	programs := ranked(others, byProgram)
	for _, program := range programs[:min(len(programs), maxAlso)] {
		own := having(others, byProgram, program)
		who := Culprit{Program: program, Client: mainValue(own, byClient, 1), Key: mainValue(own, byKey, 1)}
		cause.Also = append(cause.Also, Share{who, int64(math.Round(weightOf(own)))})
	}
}

// endsItsBlocker reports whether a hold ended just after its waiter had given up, as if it had waited for that waiter.
func (j *judgment) endsItsBlocker(w *Harm) bool {
	return w.Symptom == Timeout && w.Length() >= second && slices.ContainsFunc(j.suspects(w), func(h *Hold) bool {
		return h.From <= w.From && !h.IsOpen && units.Span{From: w.To, To: w.To + endsWithin}.Has(h.To)
	})
}

// holdsItsBlocker reports whether a waiter has said that it holds the very lock that it waits for.
func (w *Harm) holdsItsBlocker() bool { return slices.Contains(w.Holding, w.Behind.Token) }

// isBehindItsProcess reports whether the server has named a hold of the waiter's own process as the cause.
func (w *Harm) isBehindItsProcess() bool {
	return w.Behind.Holder.Name != "" && w.Behind.Holder.Name == w.Process
}
