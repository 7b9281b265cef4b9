package contention

import (
	"cmp"
	"slices"
	"time"
)

const (
	// maxMeters is how many keys are measured at once.
	maxMeters = 128
	// KeySpan is how long a key is measured after its last wait or view, and how long the results are kept.
	KeySpan = time.Hour
	// cooling is the part of its heat that a meter loses with each collection: half of it in about 20 s.
	cooling = 64
	// maxSamples is how many durations are added to histograms together.
	maxSamples = 1024
	// viewedHeat protects the meter of a key for some minutes after a view.
	viewedHeat = time.Hour
)

// meter measures the use of a key, also while nobody waits.
type meter struct {
	// Since the last collection.
	measured, busy, held, wait time.Duration
	grants, timeouts           int64
	waits, holds               Histogram

	heat   time.Duration // recent waiting; the coldest meters give way to other keys
	wanted time.Duration // when the key last had a waiter or a viewer
}

func (m *meter) pass(passed time.Duration, holders, waiters int) {
	m.measured += passed
	m.busy += passed * time.Duration(min(holders, 1))
	m.held += passed * time.Duration(holders)
	m.wait += passed * time.Duration(waiters)
}

// sample is a duration that is not yet in its histogram.
type sample struct {
	in *Histogram
	d  time.Duration
}

// observe adds a duration to a histogram later. One at a time, each would miss the processor's cache, which
// was half of the ledger's cost.
func (l *Ledger) observe(h *Histogram, d time.Duration) {
	l.samples = append(l.samples, sample{h, d})
	if len(l.samples) == maxSamples {
		l.flushSamples()
	}
}

func (l *Ledger) flushSamples() {
	for _, s := range l.samples {
		s.in.observe(s.d.Microseconds())
	}
	l.samples = l.samples[:0]
}

// readMeter returns the use of the key since the last call.
func (a *Account) readMeter() KeyUse {
	a.ledger.flushSamples()
	m := &a.meter
	use := KeyUse{
		Key: a.key, Namespace: a.namespace, Grants: m.grants, Timeouts: m.timeouts, Waits: m.waits, Holds: m.holds,
		Measured: microseconds(m.measured), Busy: microseconds(m.busy), Held: microseconds(m.held), Wait: microseconds(m.wait),
	}
	if m.wait > 0 {
		m.wanted = a.at
	}
	*m = meter{heat: m.heat - m.heat/cooling + m.wait, wanted: m.wanted}
	return use
}

// startMeter measures a key if there is room.
func (l *Ledger) startMeter(a *Account) {
	if !a.measured && len(l.measured) < maxMeters {
		a.measured, a.meter = true, meter{wanted: a.at}
		l.measured = append(l.measured, a)
	}
}

// stopMeters leaves the keep hottest meters. It closes the other accounts, unless they have waiters.
func (l *Ledger) stopMeters(now time.Duration, keep int) {
	l.flushSamples() // a closed account is used again
	slices.SortFunc(l.measured, func(a, b *Account) int { return cmp.Compare(b.meter.heat, a.meter.heat) })
	all := l.measured
	l.measured = all[:0]
	for i, a := range all {
		if i < keep && now-a.meter.wanted < KeySpan {
			l.measured = append(l.measured, a)
			continue
		}
		a.measured = false
		if a.isUnused(now) {
			l.close(a)
		}
	}
	clear(all[len(l.measured):])
}

// Measure measures the key of an account for a viewer, even if nobody waits for it.
func (a *Account) Measure(now time.Duration) {
	a.advance(now)
	if !a.measured {
		a.ledger.stopMeters(now, maxMeters-1)
		a.ledger.startMeter(a)
	}
	a.meter.wanted, a.meter.heat = now, max(a.meter.heat, viewedHeat)
}
