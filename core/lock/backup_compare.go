package lock

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"time"
)

const (
	// keptRuns is how many later runs it takes before a record may have dropped a run. It is below MaxRuns, because missed periods
	// and overlapping runs take up room too.
	keptRuns = MaxRuns - 4
	// crowdedJobs and crowdedWatchedJobs are the numbers of records from which each room may have dropped some for new ones.
	crowdedJobs        = MaxJobs * 9 / 10
	crowdedWatchedJobs = MaxWatchedJobs * 9 / 10
)

// BackupCovers reports whether a backup can take the place of an existing one of the same origin. It can't if the existing one has
// something that its cluster has lost since, as after the restore of an older backup or the rollback of a disk. Records that
// the cluster has dropped in normal operation, such as old runs and removed jobs, don't count as lost.
//
// It reads the jobs one at a time, so it needs far less memory than Read. It doesn't verify the checksums.
func BackupCovers(backup, existing io.Reader) (bool, error) {
	covers, err := backupCovers(newSnapshotReader(backup), newSnapshotReader(existing))
	if err != nil {
		return false, fmt.Errorf("compare snapshots: %w", err)
	}
	return covers, nil
}

func backupCovers(backup, existing snapshotReader) (bool, error) {
	own, errOwn := backup.headOfAnyFormat()
	old, errOld := existing.headOfAnyFormat()
	if err := errors.Join(errOwn, errOld); err != nil {
		return false, err
	}
	isBehind := own.clock.now < old.clock.now || own.tokens.last < old.tokens.last || own.lineage.Generation < old.lineage.Generation
	switch {
	case isBehind:
		return false, nil
	case max(own.level, old.level) > Level: // only the heads can be read
		return own.lineage.Life == old.lineage.Life, nil
	case old.level < ClaimLevel: // it has neither cooldowns nor jobs
		return true, nil
	}

	known, err := backup.outline(&own)
	if err != nil {
		return false, err
	}
	coversJobs := true
	table, err := existing.scan(&old, func(j *Job) { coversJobs = coversJobs && known.coversJob(j) })
	if err != nil {
		return false, err
	}
	return coversJobs && known.coversCooldowns(table), nil
}

// scan reads what follows the head, and passes each job to visit. It returns a machine with the rest of the state.
func (r *snapshotReader) scan(h *head, visit func(*Job)) (*Machine, error) {
	m := New()
	m.clock, m.tokens, m.level = h.clock, h.tokens, h.level
	if err := r.members(m, h.members, h.removed); err != nil {
		return nil, err
	}
	if err := r.grants(m, h.grants); err != nil {
		return nil, err
	}
	for range h.jobs {
		var j *Job
		if err := r.record("job", func(d *decoder) { j = d.job(m.level) }); err != nil {
			return nil, err
		}
		visit(j)
	}
	return m, r.removals(m)
}

// outline is as much of a backup as a comparison needs.
type outline struct {
	taken     time.Duration // Unix time
	table     *Machine      // without its jobs
	jobs      map[string]jobOutline
	watched   int // how many of the jobs are in the room for watched ones
	removedAt map[string]time.Duration
}

type jobOutline struct {
	created, used, paused time.Duration
	tokens                []uint64        // of all runs that the record has
	starts                []time.Duration // of Job.Runs
}

func (r *snapshotReader) outline(h *head) (o *outline, err error) {
	o = &outline{taken: h.wall(), jobs: map[string]jobOutline{}, removedAt: map[string]time.Duration{}}
	o.table, err = r.scan(h, func(j *Job) {
		o.jobs[j.Key] = outlineOf(j)
		if h.level >= FleetLevel && j.neverLocked() {
			o.watched++
		}
	})
	if err != nil {
		return nil, err
	}
	for _, removed := range o.table.jobs.removals {
		o.removedAt[removed.key] = removed.at
	}
	return o, nil
}

func outlineOf(j *Job) jobOutline {
	o := jobOutline{created: j.Created, used: j.Used, paused: j.Pause.Since}
	for _, run := range j.allRuns() {
		o.tokens = append(o.tokens, run.Token)
	}
	for _, run := range j.Runs {
		o.starts = append(o.starts, run.Start)
	}
	return o
}

// coversJob reports whether the outline has all of an earlier record that it would have kept.
func (o *outline) coversJob(old *Job) bool {
	own, exists := o.jobs[old.Key]
	isSameRecord := exists && own.created == old.Created
	if !isSameRecord {
		return o.mayHaveDropped(old)
	}
	isAsRecent := own.used >= old.Used && own.paused >= old.Pause.Since
	return isAsRecent && !slices.ContainsFunc(old.Runs, own.hasLost)
}

// mayHaveDropped reports whether normal operation can explain that a record is gone.
func (o *outline) mayHaveDropped(old *Job) bool {
	removals := o.table.jobs.removals
	wasRemoved := o.removedAt[old.Key] >= old.Created
	mayHaveForgottenRemoval := len(removals) == maxRemovals && removals[0].at >= old.Created
	isCrowded := len(o.jobs)-o.watched >= crowdedJobs || o.watched >= crowdedWatchedJobs
	return wasRemoved || mayHaveForgottenRemoval || isCrowded
}

// hasLost reports whether the record lacks a run that later ones can't have displaced.
func (o jobOutline) hasLost(run Run) bool {
	if run.Ending == Missed || slices.Contains(o.tokens, run.Token) {
		return false
	}
	later := 0
	for _, start := range o.starts {
		if start > run.Start {
			later++
		}
	}
	return later < keptRuns
}

// coversCooldowns reports whether the outline has the cooldowns of an earlier table that have not ended yet.
func (o *outline) coversCooldowns(old *Machine) bool {
	if o.table.level < ScheduleLevel { // its time is unknown
		return true
	}
	for key, g := range old.grants {
		stillRuns := g.cooling() && g.terms.wallEnd > o.taken+MaxSkew
		if stillRuns && o.table.grants[key] == nil {
			return false
		}
	}
	return true
}
