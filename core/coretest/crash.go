package coretest

import (
	"math/rand/v2"
	"time"

	"github.com/hashicorp/raft"
)

// writeKind is a kind of write to a disk.
type writeKind int

const (
	appendWrite writeKind = iota
	deleteWrite
	valueWrite
	snapshotWrite
	noteWrite
	writeKinds
)

// maxCrashRates are the highest probabilities of a crash during a write. They are higher for rarer writes.
var maxCrashRates = [writeKinds]float64{appendWrite: 0.004, deleteWrite: 0.08, valueWrite: 0.06, snapshotWrite: 0.05, noteWrite: 0.2}

// syncs is how many syncs the real store needs for a write.
var syncs = [writeKinds]time.Duration{appendWrite: 1, deleteWrite: 4, valueWrite: 3, snapshotWrite: 7, noteWrite: 2}

// write is a write in progress.
type write struct {
	kind    writeKind
	logs    []*raft.Log  // of an appendWrite
	do      func() error // changes the disk
	crashed chan struct{}
}

// crashPoints decides whether the process crashes during a write. The disk calls it with its lock held.
type crashPoints func(writeKind, *rand.Rand) bool

func randomCrashPoints(random *rand.Rand) crashPoints {
	rates := randomRates(random, maxCrashRates[:])
	return func(kind writeKind, random *rand.Rand) bool { return random.Float64() < rates[kind] }
}

// Crash ends all stores of the current run. Each unfinished write happens or not. Of unfinished entries, a
// random prefix is kept, and the rest may leave a torn tail. Half of the crashes lose a batch whose sync has
// failed, as a reboot does.
func (d *Disk) Crash() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.run++
	d.opened = 0
	if d.unsynced != nil && d.random.IntN(2) == 0 {
		d.unsynced = nil
	}
	for w := range d.writing {
		if w.kind == appendWrite {
			kept := d.random.IntN(len(w.logs) + 1)
			_ = d.appendBatch(w.logs[:kept]) // nobody is left to receive an error
			if !d.torn && kept < len(w.logs) && d.random.IntN(2) == 0 {
				d.torn, d.cut = true, d.random.IntN(4) > 0
			}
		} else if d.random.IntN(2) == 0 {
			_ = w.do()
		}
		close(w.crashed)
		delete(d.writing, w)
	}
	d.resumeLocked()
}

// damageTail destroys the last batch of a closed log, although the node may have acknowledged it. To the node,
// that looks like a torn write. It reports whether there was such a batch.
func (d *Disk) damageTail() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.opened > 0 || d.torn || d.unsynced != nil || d.batch <= d.first {
		return false
	}
	for i := d.batch; i <= d.last; i++ {
		if d.log[i].Type == raft.LogConfiguration {
			return false
		}
	}
	d.damaged = append(d.damaged, d.deleteRange(d.batch, d.last)...)
	d.torn = true
	return true
}

// repair returns a function that removes the torn tail of the log, or nil if it has none. It also reports
// whether that tail is certainly from a power cut.
func (d *Disk) repair(run int) (remove func() error, cut bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if !d.torn {
		return nil, false
	}
	return func() error {
		return d.write(run, &write{kind: deleteWrite, do: func() error { d.torn, d.cut, d.batch = false, false, 0; return nil }})
	}, d.cut
}
