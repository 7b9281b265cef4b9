package wire

import (
	"encoding/binary"
	"math"
	"time"
)

// Limits of the Options.
const (
	// MaxPeriod is the longest period of a job.
	MaxPeriod = 7 * 24 * time.Hour
	// MaxOverdue is the longest Overdue. It suits a yearly job.
	MaxOverdue = 400 * 24 * time.Hour
	// MaxZone is the longest Zone in bytes.
	MaxZone = 96
	// MaxSchedule is the longest Schedule in bytes.
	MaxSchedule = 256
	// DefaultLateAfter is the LateAfter of a request without one.
	DefaultLateAfter = 5 * time.Minute
	// MaxLateAfter is the longest LateAfter.
	MaxLateAfter = 365 * 24 * time.Hour
	// Unlimited is the Slots of a shared lock.
	Unlimited = math.MaxUint32
	// MaxNote is the longest Note in bytes.
	MaxNote = 256
	// MaxFile is the longest Declaration.File in bytes.
	MaxFile = 128
	// MaxLabel is the longest Label in bytes.
	MaxLabel = 96
	// MaxCaveat is the longest Declaration.Caveat in bytes.
	MaxCaveat = 16
	// MaxHolding is the largest number of tokens in Holding.
	MaxHolding = 16
	// MaxListed is the largest number of Holders in a reply.
	MaxListed = 64
	// MaxObserveWait is the longest wait of OpObserve.
	MaxObserveWait = time.Minute
	// MaxObservers is how many OpObserve can be unanswered on all connections.
	MaxObservers = 10_000

	// maxShift is how much longer a change of the local time can make a period.
	maxShift = 24 * time.Hour
	// maxUnixMilli is in the year 2109.
	maxUnixMilli = 1 << 42
)

// Values of Options.Outcome.
const (
	OutcomeSucceeded = iota + 1
	OutcomeFailed
	OutcomeSignalled
	OutcomeTimedOut
	OutcomeCutShort
	OutcomeInterrupted
)

// A client adds one of these to Options.Exit if it has stopped the work, and no other run may start in the same period.
const (
	ExitRemoteWork      = 1 << 16 // the work was started elsewhere, and may still be running
	ExitStoppedChildren = 2 << 16 // the command had succeeded, but its child processes were stopped, or one failed
)

// ExitFailedChild is added to ExitStoppedChildren, together with the exit code of a child process that has failed.
const ExitFailedChild = 1 << 15

// Options are the fields for jobs, shared locks and observers. Times are Unix milliseconds.
type Options struct {
	Period    time.Duration // acquire: the job succeeds once per period of this nominal length
	Start     uint64        // with Period or Schedule: when the run was started or scheduled
	PeriodEnd uint64        // with Period: the end of the period that contains Start; replies: see JobInfo
	Zone      string        // with Period: name and offsets, such as "Europe/Berlin +01:00/+02:00"; with Schedule: the name is enough
	Clock     uint64        // with Period or Schedule: the client's time at this attempt
	Overdue   time.Duration // acquire: the job should succeed at least this often
	Job       bool          // acquire with a claim: keep a record if that is possible
	Outcome   uint64        // release
	Exit      uint64        // release: the exit code or the signal
	Holding   Tokens        // acquire: the grants that the caller keeps while it waits

	Schedule  string        // acquire: the job succeeds once per tick of this cron expression
	LateAfter time.Duration // with Schedule: how soon after a tick a machine should ask
	Scheduled bool          // with Period or Schedule: the caller has chosen Start, so it is never early
	Again     bool          // with Period or Schedule: run although the period is done
	NoOverdue bool          // acquire: remove the record's Overdue

	Stoppable  bool          // acquire with a claim: the holder ends its work when an operator asks it to stop
	SkipPaused bool          // acquire: don't wait while the job is paused
	WarnAfter  time.Duration // run of a job: it is slow after this time; 0 means the default
	AlertAfter uint64        // run of a job: failures alert once this many periods in a row have one; 0 means 1
	Output     string        // release: the last output of the work, any bytes

	Run        uint64 // watch: a random number that is the same in all reports of a run
	Unattended bool   // with Schedule: a scheduler has started it, and should do so only once for each tick
	Label      string // run of a job, declare: what people call the job

	Slots uint64 // acquire: how many may hold the key at once; 0 means 1
	Note  string // acquire: for observers; OpTimeout: see Blocker

	Version uint64  // observe: the state that the client knows; its reply: the current one; declare: see Declaration
	Count   uint64  // reply to observe, OpTimeout: the number of holders
	Holders Holders // reply to observe: the oldest of them
}

// JobInfo is what OpAcquire, OpQueued, OpTimeout and OpDone tell a run with a period or a schedule. Times
// are Unix milliseconds.
//
// With a schedule, these replies also have Options.PeriodEnd: the end of the tick's period. With a period,
// only OpDone has it: the end that the record stores.
type JobInfo struct {
	Tick uint64 // with a schedule: the tick to which the start belongs

	// Only OpDone has these. They describe the success that belongs to the latest tick or start.
	SucceededAt    uint64 // when it ended, by the leader's clock
	SucceededBy    string // its holder
	SucceededFor   uint64 // its tick, or its start if it had no schedule
	SucceededAgain bool   // it had Again, so the skip is never Expected
	// Expected means that the success had the same period or schedule, and belongs to the same period. With a
	// schedule, the start is also within LateAfter of its tick. Only such a skip may be silent.
	Expected bool

	// These are set if the record had another period or schedule than the request.
	OtherPeriod   time.Duration
	OtherSchedule string
	OtherZone     string // of OtherSchedule
	OtherHolder   string // the last client that asked with OtherSchedule
	// Conflict means that machines disagree: a replaced schedule or zone has come back.
	Conflict bool

	// Needless means that the start was Unattended, and that its machine has already succeeded for its tick.
	Needless bool
	// BehindRun means in OpTimeout that another run of the job has the key.
	BehindRun bool
}

// Declaration has the fields of OpDeclare, beside Schedule, Zone and LateAfter. Version is a random number that is the same
// for all requests about one state of a file.
type Declaration struct {
	File      string // names the file among those of the client's machine
	Watched   bool   // the job's runs hold no lock
	Caveat    string // a code for why the job's exit code isn't that of its work
	Withdrawn string // reply to a request without a key: the key that was withdrawn, or "" if none is left

	FindSimilar bool   // don't store the declaration, but list the jobs that could be the same under another key
	Similar     string // reply to that: their keys, separated by spaces
}

// Tokens is an encoded list of tokens.
type Tokens string

// With returns the list with another token. Beyond MaxHolding, it drops the first.
func (t Tokens) With(token uint64) Tokens {
	return Tokens(binary.BigEndian.AppendUint64([]byte(t[max(0, len(t)-8*(MaxHolding-1)):]), token))
}

// List returns the tokens.
func (t Tokens) List() (list []uint64) {
	for b := []byte(t); len(b) >= 8; b = b[8:] {
		list = append(list, binary.BigEndian.Uint64(b))
	}
	return list
}

// Holder is what an observer learns about a grant.
type Holder struct {
	Token      uint64
	Slots      uint32 // at least 1
	Name, Note string
}

// Holders is an encoded list of holders.
type Holders string

const holderHeader = 8 + 4 + 2 + 2 // token, slots, lengths of name and note

// EncodeHolders encodes at most MaxListed holders.
func EncodeHolders(list []Holder) Holders {
	var b []byte
	for _, h := range list {
		b = binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint64(b, h.Token), h.Slots)
		b = binary.BigEndian.AppendUint16(binary.BigEndian.AppendUint16(b, uint16(len(h.Name))), uint16(len(h.Note)))
		b = append(append(b, h.Name...), h.Note...)
	}
	return Holders(b)
}

// List returns the holders.
func (h Holders) List() []Holder {
	list, _ := h.parse()
	return list
}

func (h Holders) parse() (list []Holder, ok bool) {
	for len(h) >= holderHeader {
		head := []byte(h[:holderHeader])
		note := holderHeader + int(binary.BigEndian.Uint16(head[12:]))
		end := note + int(binary.BigEndian.Uint16(head[14:]))
		if end > len(h) {
			break
		}
		list = append(list, Holder{binary.BigEndian.Uint64(head), binary.BigEndian.Uint32(head[8:]), string(h[holderHeader:note]), string(h[note:end])})
		h = h[end:]
	}
	return list, h == ""
}
