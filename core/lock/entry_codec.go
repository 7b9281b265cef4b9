package lock

import (
	"fmt"
	"math"
	"slices"
)

// version returns the format of the entry, which is the highest level that its commands need. So
// older versions can read it unless it uses a newer feature.
//
// The format is the first byte. First, Epoch and Elapsed follow (8 bytes each), then the number of
// commands (4) and the commands. Each command is its kind (1) and these fields:
//
//	grant    key, owner (8), lease (8), holder
//	release  key, token (8)
//	renew    key, token (8), lease (8)
//	member   removed (1), ID, client address, admin address
//	level    level (4)
//
// Format 2 adds:
//
//	recover  grace (8), jump (8), skipped (8)
//	stage    length (4), part
//	restore  as recover
//
// Format 3 adds:
//
//	claim    as grant, then claim (16), attempt (4), minimum (8), wall (8)
//	revoke   key, token (8), claim (16), attempt (4)
//	cool     key, token (8), cooldown (8), wall (8)
//	overdue  wall (8)
//
// Format 4 adds:
//
//	start    as claim, then the schedule: period (8), start (8), end (8), zone, overdue (8)
//	finish   as cool, then ending (1), code (4)
//	await    key, wall (8), schedule
//	reset    key
//	forget   key
//
// Format 5 adds:
//
//	share    as claim, then slots (4), note, job (1), and the schedule of a job
//
// Format 6 adds:
//
//	run        as claim, then slots (4), note, the schedule, and its ticks: plan, tick (8), earliest (8), chosen (1),
//	           again (1), no overdue (1)
//	ask        as await, then the ticks
//	interrupt  as cool, then code (4)
//	clear      key, wall (8), plan
//
// A plan is its ID (8), and unless that is 0: text, zone, late after (8), holder, since (8), tick (8), next (8),
// late at (8), rival (1).
//
// Format 7 adds:
//
//	hold    as claim, then stoppable (1), whether it has options (1), and if so: slots (4), note, job (1); for a job:
//	        the schedule, its ticks, warn after (8), alert after (4)
//	stop    key, token (8), pause (8), wall (8), by, reason
//	pause   key, pause (8), wall (8), by, reason
//	resume  key, wall (8)
//
// Format 8 adds:
//
//	life   origin (8), life (8), generation (8), the number of continued IDs (1), those IDs (8 each)
//	clock  token (8)
//
// Format 9 adds:
//
//	notice    key, holder, wall (8), the schedule, its ticks, drift (1), yields (1)
//	watch     as notice, then ID (8), ran (8), lease (8), ending (1), code (4), warn after (8), alert after (4)
//	declare   key, wall (8), plan, and the declaration: host, file, schedule, zone, late after (8), watched (1),
//	          version (8), at (8), since (8)
//	withdraw  as declare
//
// Format 10 adds:
//
//	loss     wall (8)
//	describe key, label, caveat
//	report   as watch, then ago (8), resent (1)
//	give up  key, ID (8), ran (8), ending (1), code (4)
//	remove   key, wall (8)
//
// Format 12 adds:
//
//	reserve         as renew
//	finish in time  as finish, then ago (8)
func (e *Entry) version() byte {
	level := uint32(firstLevel)
	for i := range e.Commands {
		level = max(level, e.Commands[i].Kind.Level())
	}
	return byte(level)
}

// minCommandSize is the size of the smallest command in bytes.
const minCommandSize = 1 + 1

// AppendEntry appends the encoding of the entry to dst. It panics if DecodeEntry would
// reject the result, for instance because a key is too long or a time is negative.
func AppendEntry(dst []byte, e *Entry) []byte {
	dst = append(dst, e.version())
	dst = appendUint64(dst, e.First)
	dst = appendUint64(dst, e.Epoch)
	dst = appendTime(dst, e.Elapsed)
	dst = appendUint32(dst, uint32(len(e.Commands)))
	for i := range e.Commands {
		dst = appendCommand(dst, &e.Commands[i])
	}
	return dst
}

func appendCommand(dst []byte, c *Command) []byte {
	dst = append(dst, byte(c.Kind))
	switch c.Kind {
	case KindGrant, KindClaim, KindStart, KindShare, KindRun, KindHold:
		dst = appendKey(dst, c.Key)
		dst = appendUint64(dst, c.Owner)
		dst = appendLease(dst, c.Lease)
		if dst = appendHolder(dst, &c.Holder); c.Kind == KindGrant {
			return dst
		}
		dst = appendWall(appendLease(appendClaim(dst, c.Claim, c.Attempt), c.Cooldown), c.Wall)
		if c.Kind == KindHold {
			return appendHold(dst, c)
		}
		if c.Kind == KindRun {
			dst = appendShare(dst, c.Options.Share)
			return appendTicks(appendSchedule(dst, &c.Options.Schedule), &c.Options.Schedule)
		}
		if c.Kind == KindShare {
			dst = appendBool(appendShare(dst, c.Options.Share), c.Options.Job)
		}
		if c.Kind == KindStart || c.Kind == KindShare && c.Options.Job {
			dst = appendSchedule(dst, &c.Options.Schedule)
		}
		return dst
	case KindAwait:
		return appendSchedule(appendWall(appendKey(dst, c.Key), c.Wall), &c.Options.Schedule)
	case KindAsk:
		dst = appendWall(appendKey(dst, c.Key), c.Wall)
		return appendTicks(appendSchedule(dst, &c.Options.Schedule), &c.Options.Schedule)
	case KindInterrupt:
		dst = appendUint64(appendKey(dst, c.Key), c.Token)
		dst = appendWall(appendLease(dst, c.Cooldown), c.Wall)
		return appendUint32(dst, c.Report.Code)
	case KindClear:
		return appendPlan(appendWall(appendKey(dst, c.Key), c.Wall), &c.Options.Plan)
	case KindStop:
		return appendPause(appendUint64(appendKey(dst, c.Key), c.Token), c)
	case KindPause:
		return appendPause(appendKey(dst, c.Key), c)
	case KindResume, KindRemove:
		return appendWall(appendKey(dst, c.Key), c.Wall)
	case KindNotice:
		return appendNotice(appendKey(dst, c.Key), c)
	case KindWatch:
		return appendWatch(appendNotice(appendKey(dst, c.Key), c), c)
	case KindReport:
		return appendLateness(appendWatch(appendNotice(appendKey(dst, c.Key), c), c), c)
	case KindDescribe:
		return appendDescription(appendKey(dst, c.Key), c.Description)
	case KindGiveUp:
		return appendGiveUp(appendKey(dst, c.Key), c)
	case KindDeclare, KindWithdraw, KindLeave:
		dst = appendPlan(appendWall(appendKey(dst, c.Key), c.Wall), &c.Options.Plan)
		return appendDeclaration(dst, c.Declaration)
	case KindReset, KindForget:
		return appendKey(dst, c.Key)
	case KindRevoke:
		return appendClaim(appendUint64(appendKey(dst, c.Key), c.Token), c.Claim, c.Attempt)
	case KindCool, KindFinish:
		if dst = appendWall(appendLease(appendUint64(appendKey(dst, c.Key), c.Token), c.Cooldown), c.Wall); c.Kind == KindCool {
			return dst
		}
		if c.Report.Ending >= Succeeded && c.Report.Ending <= CutShort {
			return appendReport(dst, c.Report)
		}
	case KindFinishInTime:
		return appendInTime(dst, c)
	case KindOverdue, KindLoss:
		return appendWall(dst, c.Wall)
	case KindRelease:
		return appendUint64(appendKey(dst, c.Key), c.Token)
	case KindRenew, KindReserve:
		return appendLease(appendUint64(appendKey(dst, c.Key), c.Token), c.Lease)
	case KindMember:
		return appendMember(dst, c.Member)
	case KindLife:
		return appendLineage(dst, c.Lineage)
	case KindClock:
		return appendUint64(dst, c.Token)
	case KindLevel:
		if c.Level <= Level {
			return appendUint32(dst, c.Level)
		}
	case KindRecover, KindRestore:
		return appendUint64(appendUint64(appendLease(dst, c.Recovery.Grace), c.Recovery.Jump), c.Recovery.Skipped)
	case KindStage:
		if len(c.Part) <= MaxPart {
			return append(appendUint32(dst, uint32(len(c.Part))), c.Part...)
		}
	}
	panic("lock: an unknown kind, level or ending, or too long a part, can't be encoded")
}

// DecodeEntry decodes src into e and reuses e.Commands. The entry doesn't refer to src
// afterwards. Errors match ErrTooNew or ErrCorrupt, and leave e in an undefined state.
func DecodeEntry(src []byte, e *Entry) error {
	d := decoder{src: src}
	version := d.byte()
	switch {
	case version > Level:
		return fmt.Errorf("entry: unknown format %d: %w", version, ErrTooNew)
	case version < firstLevel:
		return fmt.Errorf("entry: %w", ErrCorrupt)
	}
	e.First, e.Epoch, e.Elapsed = d.uint64(), d.uint64(), d.time(math.MaxInt64)
	count := int(d.uint32())
	e.Commands = e.Commands[:0]
	if count > len(d.src)/minCommandSize {
		return fmt.Errorf("entry: %d commands in %d bytes: %w", count, len(d.src), ErrCorrupt)
	}
	e.Commands = slices.Grow(e.Commands, count)[:count]
	for i := range e.Commands {
		if err := d.command(&e.Commands[i]); err != nil {
			return fmt.Errorf("entry: command %d of %d: %w", i+1, count, err)
		}
	}
	if d.bad || len(d.src) > 0 || version != e.version() {
		return fmt.Errorf("entry: %w", ErrCorrupt)
	}
	return nil
}

func (d *decoder) command(c *Command) error {
	*c = Command{Kind: Kind(d.byte())}
	switch c.Kind {
	case KindGrant, KindClaim, KindStart, KindShare, KindRun, KindHold:
		c.Key, c.Owner, c.Lease, c.Holder = d.key(), d.uint64(), d.time(maxLease), d.holder()
		if c.Kind != KindGrant {
			c.Claim, c.Attempt, c.Cooldown, c.Wall = d.claim(), d.uint32(), d.time(maxLease), d.time(maxTime)
		}
		if c.Kind == KindHold {
			d.hold(c)
			break
		}
		if c.Kind == KindStart {
			c.Options = &Options{Job: true}
		} else if c.Kind == KindShare {
			c.Options = &Options{Share: d.share(), Job: d.bool()}
		} else if c.Kind == KindRun {
			c.Options = &Options{Share: d.share(), Job: true}
		}
		if c.Options != nil && c.Options.Job {
			c.Options.Schedule = d.schedule()
		}
		if c.Kind == KindRun {
			d.ticks(&c.Options.Schedule)
		}
	case KindAwait, KindAsk:
		c.Key, c.Wall, c.Options = d.key(), d.time(maxTime), &Options{Job: true, Schedule: d.schedule()}
		if c.Kind == KindAsk {
			d.ticks(&c.Options.Schedule)
		}
	case KindInterrupt:
		c.Key, c.Token, c.Cooldown, c.Wall = d.key(), d.uint64(), d.time(maxLease), d.time(maxTime)
		c.Report = Report{Interrupted, d.uint32()}
	case KindClear:
		c.Key, c.Wall, c.Options = d.key(), d.time(maxTime), &Options{Schedule: Schedule{Plan: d.plan()}}
	case KindStop:
		c.Key, c.Token = d.key(), d.uint64()
		d.pause(c)
	case KindPause:
		c.Key = d.key()
		d.pause(c)
	case KindResume, KindRemove:
		c.Key, c.Wall = d.key(), d.time(maxTime)
	case KindNotice:
		c.Key = d.key()
		d.notice(c)
	case KindWatch:
		c.Key = d.key()
		d.notice(c)
		d.watch(c)
	case KindReport:
		c.Key = d.key()
		d.notice(c)
		d.watch(c)
		d.lateness(c)
	case KindDescribe:
		c.Key, c.Description = d.key(), new(d.description())
	case KindGiveUp:
		c.Key = d.key()
		d.giveUp(c)
	case KindDeclare, KindWithdraw, KindLeave:
		c.Key, c.Wall, c.Options = d.key(), d.time(maxTime), &Options{Schedule: Schedule{Plan: d.plan()}}
		c.Declaration = new(d.declaration())
	case KindReset, KindForget:
		c.Key = d.key()
	case KindRevoke:
		c.Key, c.Token, c.Claim, c.Attempt = d.key(), d.uint64(), d.claim(), d.uint32()
	case KindCool, KindFinish:
		c.Key, c.Token, c.Cooldown, c.Wall = d.key(), d.uint64(), d.time(maxLease), d.time(maxTime)
		if c.Kind == KindFinish {
			c.Report = d.report(Succeeded, CutShort)
		}
	case KindFinishInTime:
		d.inTime(c)
	case KindOverdue, KindLoss:
		c.Wall = d.time(maxTime)
	case KindRelease:
		c.Key, c.Token = d.key(), d.uint64()
	case KindRenew, KindReserve:
		c.Key, c.Token, c.Lease = d.key(), d.uint64(), d.time(maxLease)
	case KindMember:
		m := d.member()
		c.Member = &m
	case KindLife:
		c.Lineage = new(d.lineage())
	case KindClock:
		c.Token = d.uint64()
	case KindLevel:
		c.Level = d.uint32()
	case KindRecover, KindRestore:
		c.Recovery = &Recovery{Grace: d.time(maxLease), Jump: d.uint64(), Skipped: d.uint64()}
	case KindStage:
		n := d.uint32()
		if n > MaxPart {
			return ErrCorrupt
		}
		c.Part = string(d.take(int(n)))
	}
	switch {
	case d.bad || c.Kind == 0:
		return ErrCorrupt
	case c.Kind > lastKind:
		return fmt.Errorf("unknown command kind %d: %w", c.Kind, ErrTooNew)
	case c.Level > Level:
		return fmt.Errorf("unknown feature level %d: %w", c.Level, ErrTooNew)
	}
	return nil
}
