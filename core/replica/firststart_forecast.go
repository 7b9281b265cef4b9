package replica

import (
	"fmt"
	"log/slog"
	"path/filepath"

	"github.com/hashicorp/raft"
)

// ForecastPause returns a warning if the next start with these options will cause a grace period, and otherwise "". It
// returns an error if it can't read the files, or if the node can't start with them.
//
// It changes nothing, so the node may be running. It doesn't open the log, and so can't see damage that no start has
// found yet, or the rest of a grace period that has begun.
func ForecastPause(o Options) (string, error) {
	if o.Single {
		o.asSingle()
	}
	o.Notes = noteInDir{filepath.Join(o.DataDir, noteFile)}
	r := &Replica{opts: o, log: slog.New(slog.DiscardHandler)}
	r.loadMarker() // before the note, because a running node raises the note's rank first
	var err error
	if r.note, err = o.loadNote(); err != nil {
		return "", err
	}
	if err := r.hints.load(o.DataDir); err != nil {
		return "", err
	}

	r.followLastServer()
	cause, grace := r.causeOfPause(), o.Timers.gracePeriod(false)
	alive := readAliveRecord(aliveIn(o.DataDir))
	isInDoubt := r.note.HadState && r.note.Plan == nil && alive.afterStart(r.wallClock(), raft.Log{}, false).InDoubt
	if cause == "" && isInDoubt {
		cause = "the server did not stop cleanly, and its data may be outdated"
		grace = graceAfterCrash(alive.longestLease(), grace)
	}
	if cause == "" {
		return "", nil
	}
	condition := ""
	isAlone := len(o.Members) == 1 && len(r.marker.Members) == 0
	if !isAlone {
		condition = ", unless the other nodes keep serving"
	}
	const warning = "expect a grace period at the next start%s: %s. " +
		"No locks are granted for %.0f seconds, and running jobs can lose theirs"
	return fmt.Sprintf(warning, condition, cause, grace.Seconds()), nil
}

// causeOfPause returns why this node can't serve at once, or "". It uses the same tests as a start.
func (r *Replica) causeOfPause() string {
	n := r.note
	switch {
	case n.Plan != nil && n.Plan.Waive:
		return ""
	case n.Plan != nil:
		return "a recovery is planned"
	case !n.HadState:
		return r.causeOfPauseWhenEmpty()
	case n.predates(r.marker) && !r.followsIdleStop.Load():
		return "the data is older than what this server has run with before, as after you put back a copy"
	case r.followsDisplacement():
		return "the data directory has replaced that of a running server"
	case !n.whole():
		return "the end of the log may be lost"
	case r.isTakingOver() && r.signOfEarlierLife() != "":
		return dataOfSingle + ", but " + r.signOfEarlierLife()
	}
	return ""
}

func (r *Replica) causeOfPauseWhenEmpty() string {
	joinsRunningCluster := len(r.opts.Members) == 0
	hasWaited := r.note.Prepared != "" && !r.note.Founding.OwesWait
	sign := r.signOfEarlierLife()
	switch {
	case joinsRunningCluster:
		return ""
	case sign != "" && !hasWaited:
		return dataIsEmpty + ", but " + sign
	case r.hints.granted.value.Load() != nil:
		return signDiscarded
	}
	return ""
}
