package problems

import (
	"maps"
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/rollouts"
)

const (
	// Of the calls that are alike in one Step, a Window keeps up to keptAlike, and keptRare of those
	// that matter singly.
	keptAlike = 16
	keptRare  = 64
	// noticeableHold is the length from which holds are sampled apart from quick ones, which could crowd them out.
	noticeableHold = 250
	// maxGroups limits the groups of calls that are alike in one Step, and maxClients the clients.
	maxGroups  = 1024
	maxClients = 1024
	// maxSamples limits a Window. Beyond it, the oldest steps go.
	maxSamples = 60_000
)

// Window keeps a sample of the holds and failed tries of the last Lookback, so that a judgment costs about the same at
// any rate. Each sample is weighted, so the sums for a pattern and a program stay exact. Its zero value is empty.
type Window struct {
	steps map[int64]*windowStep
	// Since is the time before which the size limit has dropped calls, or 0.
	Since units.Millis
}

type windowStep struct {
	groups     map[alike]*group
	clients    map[string]string // the program of each
	isOverfull bool
}

// alike is what the calls of a group share.
type alike struct {
	pattern, program string
	ending           Ending
	isLong, isTry    bool
	isContended      bool // it has waited or blocked, or was long enough to do so
}

// group keeps each stride-th call.
type group struct {
	kept         []*Hold
	seen, stride int
	weight       float64
}

// Add offers a hold that has ended, or a tally of failed tries. It keeps no reference to it.
func (w *Window) Add(h *Hold, isTry bool) {
	if h.To < w.Since {
		return
	}
	s := w.step(int64(h.To / Step))
	if _, isKnown := s.clients[h.Client]; !isKnown && len(s.clients) < maxClients {
		s.clients[strings.Clone(h.Client)] = h.Program
	}
	id := alike{pattern: h.Pattern, program: h.Program, ending: h.Ending, isLong: h.Length() >= second, isTry: isTry}
	id.isContended = h.hasWaited() || h.HasBlocked || h.Length() >= noticeableHold
	limit, room := keptAlike, maxGroups
	if id.isLong || h.Ending > Errored {
		limit = keptRare
	}
	if h.Ending != Released {
		room *= 2
	}
	g := s.groups[id]
	switch {
	case g == nil && len(s.groups) >= room:
		s.isOverfull = true
		return
	case g == nil:
		g = &group{stride: 1}
		id.pattern = strings.Clone(id.pattern)
		s.groups[id] = g
	}
	g.add(h, limit)
}

func (w *Window) step(number int64) *windowStep {
	if w.steps == nil {
		w.steps = map[int64]*windowStep{}
	}
	if w.steps[number] == nil {
		w.trim(units.Millis(number) * Step)
		w.steps[number] = &windowStep{groups: map[alike]*group{}, clients: map[string]string{}}
	}
	return w.steps[number]
}

func (g *group) add(h *Hold, limit int) {
	if g.seen%g.stride == 0 && len(g.kept) == limit {
		for i := range limit / 2 {
			g.kept[i] = g.kept[2*i]
		}
		g.kept, g.stride = g.kept[:limit/2], 2*g.stride
	}
	if g.seen%g.stride == 0 {
		kept := *h
		kept.Call = h.detached()
		g.kept = append(g.kept, &kept)
	}
	g.seen++
	g.weight += h.Weight
}

// detached returns a copy whose texts aren't part of a large block of records.
func (c *Call) detached() Call {
	kept := *c
	for _, text := range []*string{&kept.Key, &kept.Pattern, &kept.Process, &kept.Client, &kept.Source} {
		*text = strings.Clone(*text)
	}
	return kept
}

// Drop removes the step that has a time and all later ones, so that they can be added again.
func (w *Window) Drop(after units.Millis) {
	maps.DeleteFunc(w.steps, func(number int64, _ *windowStep) bool { return number >= int64(after/Step) })
}

// Rename calls a function for each sample, which may change its pattern.
func (w *Window) Rename(rename func(*Call)) {
	for _, s := range w.steps {
		for _, g := range s.groups {
			for _, h := range g.kept {
				rename(&h.Call)
			}
		}
	}
}

// Fill adds the samples to an Input whose Now is set, with the clients and their rollouts. It forgets older ones.
func (w *Window) Fill(in *Input) {
	w.trim(in.Now)
	in.FirstSeen = map[string]units.Millis{}
	var fleets rollouts.Finder
	for _, number := range slices.Sorted(maps.Keys(w.steps)) {
		s, during := w.steps[number], units.Span{From: units.Millis(number) * Step, To: units.Millis(number+1) * Step}
		for _, client := range slices.Sorted(maps.Keys(s.clients)) {
			fleets.See(s.clients[client], client, during.From, during.To)
			if in.FirstSeen[client] == 0 {
				in.FirstSeen[client] = during.From
			}
		}
		if s.isOverfull {
			in.Incomplete = append(in.Incomplete, during)
		}
		for id, g := range s.groups {
			g.fill(in, id.isTry)
		}
	}
	if w.Since > 0 {
		in.Incomplete = append(in.Incomplete, units.Span{To: w.Since})
	}
	in.Rollouts = fleets.Rollouts()
}

func (g *group) fill(in *Input, isTry bool) {
	for _, h := range g.kept {
		if g.stride > 1 {
			h.Weight = g.weight / float64(len(g.kept))
		}
		if isTry {
			in.Harms = append(in.Harms, &Harm{Call: h.Call, Symptom: FailedTry, MayBeRoutine: true})
		} else {
			in.Holds = append(in.Holds, h)
		}
	}
}

func (w *Window) trim(now units.Millis) {
	samples := 0
	for _, number := range slices.Backward(slices.Sorted(maps.Keys(w.steps))) {
		for _, g := range w.steps[number].groups {
			samples += len(g.kept)
		}
		switch {
		case units.Millis(number)*Step < now-Lookback:
			delete(w.steps, number)
		case samples > maxSamples && number < int64(now/Step)-1:
			w.Since = max(w.Since, units.Millis(number+1)*Step)
			delete(w.steps, number)
		}
	}
}
