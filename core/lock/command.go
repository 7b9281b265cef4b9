package lock

import (
	"strings"
	"time"
)

const (
	// MaxKey is the longest key in bytes (docs/internals/PROTOCOL.md, section 2).
	MaxKey = 128
	// MaxHolderName is the longest Holder.Name in bytes.
	MaxHolderName = 128
	// MaxHolderAddr is the longest Holder.Addr in bytes. An IPv6 address with a zone and a
	// port fits.
	MaxHolderAddr = 64
)

// Holder identifies the holder of a lock for operators. It has no effect on locking.
type Holder struct {
	Name string // host, program and process as sent by the client, or the name of its client token; may be empty
	Addr string // remote address of the connection; may be empty
}

// Is reports whether client is the holder's name, or its address without the port.
func (h Holder) Is(client string) bool {
	port := strings.LastIndexByte(h.Addr, ':')
	return client == h.Name || port > 0 && client == strings.Trim(h.Addr[:port], "[]")
}

// Kind is the kind of a command.
type Kind uint8

// These numbers are stored in logs on disk, so they never change and are never reused.
const (
	// KindGrant acquires a key.
	KindGrant Kind = 1
	// KindRelease ends the grant of a key if the token matches.
	KindRelease Kind = 2
	// KindRenew extends the grant of a key if the token matches.
	KindRenew Kind = 3
	// KindMember adds a member, changes its addresses, or removes it permanently.
	KindMember Kind = 4
	// KindLevel raises the feature level. It never lowers it.
	KindLevel Kind = 5
	// KindRecover skips tokens and starts the grace period, because grants may be lost. It belongs
	// into an entry that starts an epoch, so that no earlier time counts towards the period.
	KindRecover Kind = 6
	// KindStage adds a part of a backup for KindRestore. An entry that starts an epoch discards the
	// parts after its commands.
	KindStage Kind = 7
	// KindRestore adopts the staged backup if nothing was ever granted, or if it undoes a KindLoss. It then acts
	// like KindRecover.
	KindRestore Kind = 8
	// KindClaim is KindGrant with a claim, and optionally a minimum.
	KindClaim Kind = 9
	// KindRevoke ends the grant or the cooldown that has the token or the claim, and voids its minimum.
	// With an attempt, it does so only if no later one has received the grant.
	KindRevoke Kind = 10
	// KindCool is KindRelease with a cooldown.
	KindCool Kind = 11
	// KindOverdue ends the cooldowns and pauses whose wall-clock end has passed.
	KindOverdue Kind = 12
	// KindStart is KindClaim for the run of a job. Like KindShare and KindRun, it comes only from earlier versions.
	KindStart Kind = 13
	// KindFinish is KindCool with a report.
	KindFinish Kind = 14
	// KindAwait notes that the run of a period waits for its key.
	KindAwait Kind = 15
	// KindReset erases the period's end and the zone of a job that isn't running.
	KindReset Kind = 16
	// KindForget removes the record of a job that is neither running nor paused.
	KindForget Kind = 17
	// KindShare is KindClaim with slots or a note. An exclusive one can also be the run of a job.
	KindShare Kind = 18
	// KindRun is KindShare for the run of a job whose Schedule needs ScheduleLevel.
	KindRun Kind = 19
	// KindAsk is KindAwait for such a Schedule.
	KindAsk Kind = 20
	// KindInterrupt is KindFinish for the ending Interrupted.
	KindInterrupt Kind = 21
	// KindClear is KindReset, and also erases the times that are in the future. If the record's Plan has
	// one, that of the command replaces it.
	KindClear Kind = 22
	// KindHold is KindClaim that can be Stoppable, and can have any Options.
	KindHold Kind = 23
	// KindStop asks the holder of a stoppable grant to end its work. With a Cooldown, it also pauses the job
	// for at least that time.
	KindStop Kind = 24
	// KindPause pauses a job for the time in Cooldown.
	KindPause Kind = 25
	// KindResume ends the pause of a job.
	KindResume Kind = 26
	// KindLife gives the state a Lineage, unless it has that generation or a higher one. After a command of the
	// same entry that was Refused, it is refused too.
	KindLife Kind = 27
	// KindClock raises the token counter to Token, but not above MaxClockToken.
	KindClock Kind = 28
	// KindNotice notes a start of a job that has got no grant. With Yields, it is also a KindAsk.
	KindNotice Kind = 29
	// KindWatch reports a watched run: that it is in progress, or with a Report, its end.
	KindWatch Kind = 30
	// KindDeclare adds or replaces a Declaration, and makes the Plan of the command the job's.
	KindDeclare Kind = 31
	// KindWithdraw removes a Declaration. The Plan of the command is that of the remaining ones.
	KindWithdraw Kind = 32
	// KindLoss reports that the state began at Wall without its earlier records. A Wall of 0 ends the report.
	KindLoss Kind = 33
	// KindReport is KindWatch that can be late. Its run gets no deadline in the table: the leader takes its further reports.
	KindReport Kind = 34
	// KindGiveUp ends a run of KindReport whose reports have stopped, as Lost or Finished.
	KindGiveUp Kind = 35
	// KindRemove is KindForget with Wall. The reports of earlier runs can't bring the record back.
	KindRemove Kind = 36
	// KindLeave takes the Host of a Declaration out of a record. The Plan of the command is that of the remaining declarations.
	// If the Declaration is Watched, it removes a record that is OnlyWatchedBy that host, even during a run or a pause.
	KindLeave Kind = 37
	// KindDescribe replaces the Description of a record.
	KindDescribe Kind = 38
	// KindReserve is KindRenew that makes the grant a reservation. Its Lease doesn't become that of the grant.
	KindReserve Kind = 39
	// KindFinishInTime is KindFinish or KindInterrupt for work that ended within its lease. If the lease has expired
	// since, it still records the report, unless a later run has begun.
	KindFinishInTime Kind = 40

	lastKind = KindFinishInTime
)

// Grants reports whether a command of this kind can take a token.
func (k Kind) Grants() bool {
	switch k {
	case KindGrant, KindClaim, KindStart, KindShare, KindRun, KindHold:
		return true
	}
	return false
}

// Command is one operation of an entry.
type Command struct {
	Kind   Kind
	Key    string
	Token  uint64        // KindRelease, KindRenew: the token of the grant; KindClock
	Owner  uint64        // KindGrant: chosen by the client, stored with the grant
	Lease  time.Duration // KindGrant, KindRenew, KindReserve: counts from the time of the entry
	Holder Holder        // KindGrant
	Member *Member       // KindMember
	Level  uint32        // KindLevel

	Stoppable bool          // KindHold
	Attempt   uint32        // KindClaim, KindRevoke
	Claim     Claim         // KindClaim, KindRevoke
	Cooldown  time.Duration // KindCool; KindClaim: the minimum; KindStop, KindPause: the pause
	Wall      time.Duration // KindClaim, KindCool, KindOverdue, KindStop, KindPause, KindResume: the leader's Unix time

	Options *Options // KindStart, KindAwait, KindShare, KindRun, KindAsk, KindClear; KindHold: may be nil
	Cause   *Cause   // KindStop, KindPause
	Report  Report   // KindFinish: an ending up to CutShort; KindInterrupt: Interrupted

	Recovery *Recovery // KindRecover, KindRestore
	Part     string    // KindStage: at most MaxPart bytes
	Lineage  *Lineage  // KindLife

	Description *Description // KindDescribe

	// The kinds of WatchLevel also have Wall and Options. The first two have Holder, and KindWatch has Lease and Report.
	// KindFinishInTime has a Notice with only Ago.
	Notice      *Notice      // KindNotice, KindWatch, KindReport; KindGiveUp has only Watch and Ran, and a Report
	Declaration *Declaration // KindDeclare, KindWithdraw, KindLeave
}

// Options are what the levels above ClaimLevel add to an acquire.
type Options struct {
	Job bool // the key gets a record
	Schedule
	Share
	Alerts // only KindHold, KindWatch and KindReport have them
}

func (c *Command) share() Share {
	hasShare := c.Kind == KindShare || c.Kind == KindRun || c.Kind == KindHold && c.Options != nil
	if !hasShare {
		return Share{}
	}
	return c.Options.Share
}

func (c *Command) alerts() Alerts {
	if c.Kind != KindHold && c.Kind != KindWatch && c.Kind != KindReport {
		return Alerts{}
	}
	return c.Options.Alerts
}

func (c *Command) isJob() bool { return c.Options != nil && c.Options.Job && c.share().Slots <= 1 }

// Entry is a time and the commands that run at this time, in order. It is the unit of
// replication.
//
// An epoch is the time in which one leader serves. Elapsed is the monotonic time since the
// start of the epoch, as of when the leader sealed the entry. The machine advances its time
// by the difference to the previous entry of the epoch. The first entry of an epoch doesn't
// advance the time, and neither does an entry of any other epoch. So the machine's time
// never runs ahead of real time, and no lease is shorter than requested.
type Entry struct {
	// First starts a new epoch if it is not 0. The machine numbers the epochs itself, so it
	// ignores Epoch in this entry. First is the leader's Unix time in microseconds, and
	// becomes the first token of the first epoch (docs/internals/PROTOCOL.md, section 3). After
	// Machine.Recover, the next epoch sets the token counter again: to First plus the
	// number of all skipped tokens, unless the counter is already higher.
	First    uint64
	Epoch    uint64
	Elapsed  time.Duration // never negative
	Commands []Command
}

// Status is the outcome of one command. Held, Exhausted, NotCurrent, InGracePeriod and
// Refused mean that it had no effect.
type Status uint8

const (
	// Granted: the key was granted with the token in the result.
	Granted Status = iota + 1
	// Held: the key has no room for another grant or is paused, or the job to reset is running.
	Held
	// Exhausted: no token is available, because no epoch has started yet or because none is
	// left. In the second case, no key can ever be granted again, but releases still work.
	Exhausted
	// Released: the grant was current and has ended.
	Released
	// Renewed: the grant was extended. It ends with its new lease or at its previous
	// deadline, whichever is later.
	Renewed
	// NotCurrent: the key has no current grant with this token, or the job to resume is not paused.
	NotCurrent
	// InGracePeriod: the grace period after a restore or a recovery is not over (Machine.Recover).
	// Releases still work, but no reservation is made or renewed.
	InGracePeriod
	// Done: the command for a member, the level, a restore, a recovery, a life, the clock or a job's record was applied.
	Done
	// Refused: the member is invalid, its ID was removed before, or there are already
	// MaxMembers members. Or the backup is invalid, too large or above the level, or a lock was
	// granted before the restore. Or a grant that is not exclusive was released with a cooldown.
	// Or the grant to stop is not stoppable, or the job to forget is paused. Or the record may have
	// counted and displaced a Resent result. Or the grant to reserve is not exclusive, or is the run of a job.
	Refused
	// Reclaimed: the claim already had the grant. It was renewed, and belongs to this attempt now.
	Reclaimed
	// Superseded: the same or a later attempt of the claim has the grant, or one with other slots. Nothing
	// has changed.
	Superseded
	// Cooling: an earlier release of this token has started the cooldown or made the report. Nothing has changed.
	Cooling
	// CooldownEnded: KindRevoke has ended a cooldown.
	CooldownEnded
	// Skipped: the job has already succeeded in this period, so nothing was granted.
	Skipped
	// OtherZone: the job's record has another time zone, so nothing was granted.
	OtherZone
	// JobsFull: the job needs a record and none can make room, so nothing was granted.
	JobsFull
	// NoRecord: the key to pause or to resume has no job record, or that of a report was removed since its run
	// began. Nothing has changed.
	NoRecord
	// RecordedLate: the grant had expired, and the report has replaced the loss of its run. Nothing else has changed.
	RecordedLate
)

// Result is the outcome of one command with its details.
type Result struct {
	Status   Status
	Reserved bool   // Renewed, Reclaimed, Released: the grant is a reservation
	Job      bool   // Granted, Released: the grant is the run of a job; KindWatch: the run has ended with this command
	Slots    uint32 // of the grant that was released or renewed
	Token    uint64 // Granted, Reclaimed, what KindRevoke has ended, and the number of a watched run

	// The grant that was released or renewed.
	Owner    uint64
	Holder   Holder
	Held     time.Duration // since the grant
	Left     time.Duration // Renewed, Reclaimed: until the deadline; Released: the cooldown
	Renewals uint64        // how often the grant was renewed
	Stop     *Stop         // nil unless an operator has asked it to stop

	// These are set only for a holder's release.
	Lease     time.Duration // as requested last
	Unrenewed time.Duration // how much of it has passed
}

// Outcome is the effect of an entry.
type Outcome struct {
	// Epoch is the machine's epoch after the entry.
	Epoch uint64
	// Now is the machine's time at the entry.
	Now time.Duration
	// Index and Term are the position of the entry in the raft log. The caller of Apply
	// sets them. They are 0 without a log.
	Index, Term uint64
	// Results has one result per command, in the same order.
	Results []Result
	// Ended has the expired grants that this entry removed from the table.
	Ended []Grant
	// Cooled has the keys whose cooldown has passed with this entry.
	Cooled []string
	// Changes has every grant and cooldown that was added or removed, except by a restore.
	Changes []Change
	// Intervened has the keys whose pause began, changed or ended, or that have a grant that was asked to stop.
	Intervened []string
	// Runs has the runs of jobs that this entry has ended, with or without the lock, in that order.
	Runs []RunEnd
	// Dropped has the keys of the watched jobs that have made room for others.
	Dropped []string
}

// RunEnd is the end of a run. A run that the table has given up ends again if its result arrives after all.
type RunEnd struct {
	Key string
	Run Run
	// Applied is how many of the entry's commands were applied before it. If a command has ended the run, that is its index.
	Applied int
}

// Change says that a key has one grant or cooldown more (1) or less (-1).
type Change struct {
	Key string
	By  int
}

// Grant is a lock that a client holds, or the last grant of a key that is cooling down.
type Grant struct {
	Key      string
	Token    uint64
	Owner    uint64
	Holder   Holder
	Since    time.Duration // machine time of the grant
	Deadline time.Duration // machine time at which the lease expires
	Lease    time.Duration // as requested last, by the acquire or a renewal
	Renewals uint64        // how often the grant was renewed

	Claim     Claim
	Reserved  bool          // it is a reservation, so its Deadline can be days away, whatever its Lease is
	Stoppable bool          // its holder acts on a Stop
	Job       bool          // only in Outcome.Ended: it was the run of a job
	Stop      *Stop         // nil unless an operator has asked it to stop; it must not be changed
	Cooling   bool          // nobody holds the key, and Deadline is the end of the cooldown
	WallEnd   time.Duration // Unix time at which its minimum or cooldown ends; 0 without one

	Share
	Holders int // only from Machine.Current, for a key that is not held exclusively
}
