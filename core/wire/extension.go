package wire

import "time"

// Hello is the name with which OpIdentify asks for the extension (docs/internals/PROTOCOL.md, section 6). A
// server without it takes this for a name, and doesn't answer.
const Hello = "\x00ticketing extension"

// Ops of the extension.
const (
	// OpExtended starts a frame of the extension. Its kind is another op.
	OpExtended Op = 'X'
	// OpLong replaces OpExtended in a request whose body exceeds MaxBody.
	OpLong Op = 'Y'
	// OpState tells whether the node serves, its feature level, and the identity of its cluster.
	OpState Op = 'S'
	// OpQueued gives a waiting acquire its stamp. The answer follows later.
	OpQueued Op = 'Q'
	// OpFailed means that one request had no effect. The session continues.
	OpFailed Op = 'F'
	// OpDone means that an acquire was skipped, because its job has succeeded in this period.
	OpDone Op = 'D'
	// OpObserve asks who holds a key. As a reply, it lists the holders. With a token, it watches that grant for a stop.
	OpObserve Op = 'O'
	// OpWatch reports a run of a job that holds no lock. As a reply, it confirms the report.
	OpWatch Op = 'W'
	// OpDeclare says that a file starts a job. Without a key, it withdraws one that the file no longer has. As a reply, it confirms that.
	OpDeclare Op = 'J'
)

// Limits of the extension.
const (
	// MaxBody is the longest body of an extended request in bytes.
	MaxBody = 2048
	// MaxReleaseBody is that of OpLong. Only a request with an Output needs it.
	MaxReleaseBody = MaxBody + MaxOutput
	// MaxSimilar is the longest list of similar jobs in bytes. With the key, it fits into MaxBody.
	MaxSimilar = 1800
	// MaxReplyBody is that of a reply. Only OpObserve exceeds MaxBody.
	MaxReplyBody = 32 << 10
	// MaxLongWait is the longest wait of an extended acquire.
	MaxLongWait = 365 * 24 * time.Hour
	// MaxCooldown is the longest cooldown and the longest minimum.
	MaxCooldown = 7 * 24 * time.Hour
	// MaxReserve is the longest time for which one renewal can reserve a lock.
	MaxReserve = 7 * 24 * time.Hour
	// MaxMessage is the longest code or message of a reply in bytes.
	MaxMessage = 256
	// MaxTraceState is the longest TraceState in bytes.
	MaxTraceState = 512
	// MaxSource is how many bytes a server keeps from the end of a Source.
	MaxSource = 96
	// CrowdedPercent is the share of the connections above which no further one may start to wait with
	// a claim. The rest is for holders that reconnect.
	CrowdedPercent = 90
	// BaseLevel is the lowest feature level at which a server grants locks. It equals lock.BaseLevel.
	BaseLevel = 11
)

// The slow pace of a watched run.
const (
	// SignInterval is the longest time between two reports of a run in progress.
	SignInterval = time.Minute
	// SignLease is their lease. It ends after three missed reports, and before a fourth.
	SignLease = 3*SignInterval + 20*time.Second
)

// Codes of OpFailed.
const (
	// CodeInvalid means that a field is missing, malformed or out of range.
	CodeInvalid = "invalid"
	// CodeUnsupported means that the server doesn't know the kind or a critical field.
	CodeUnsupported = "unsupported"
	// CodeLevel means that the request needs a higher feature level.
	CodeLevel = "level"
	// CodeSuperseded means that the claim was sent with a later attempt, or was cancelled.
	CodeSuperseded = "superseded"
	// CodeDenied means that the key's namespace doesn't allow the request for this client token.
	CodeDenied = "denied"
	// CodeOverQuota means that the key's namespace has as many locks or waiters as it may.
	CodeOverQuota = "over_quota"
	// CodeZone means that the job's record has another time zone.
	CodeZone = "zone"
	// CodeClock means that the client's clock is far from the server's, or the start in the future.
	// It also means that a wrong clock has left a time in the job's record that is still in the future.
	CodeClock = "clock"
	// CodeSchedule means that the server can't read the schedule, or doesn't know its zone.
	CodeSchedule = "schedule"
	// CodeJobsFull means that the table of job records is full.
	CodeJobsFull = "jobs_full"
	// CodeNoTakeover means that a run of the same period has ended with ExitRemoteWork or ExitStoppedChildren.
	CodeNoTakeover = "no_takeover"
	// CodeDropped means that an admin has removed the acquire from its queue, or is releasing its claim's grant.
	CodeDropped = "dropped"
	// CodeInMemory means that the server would forget a period's success when it restarts.
	CodeInMemory = "in_memory"
	// CodeOutdated means that the job's record was removed after the watched run began, or that the record can't tell
	// whether it has counted a Resent result.
	CodeOutdated = "outdated"
)

// CodeCrowded is the code of OpBusy if the waiter would occupy one of the last connections.
const CodeCrowded = "crowded"

// CodeLost is the code of OpNotCurrent, and of the answer to a watch whose grant is not current, if the server has
// lost the grant: its data never had the token, or a restore or recovery has put it in doubt.
const CodeLost = "lost"

// CodeForced replaces CodeLost if an admin has released the grant, or is waiting for its holder to do so.
const CodeForced = "forced"

// CodeGracePeriod is the code of OpBusy during a grace period. It replaces CodeLost if the server refuses a renewal
// only because its data may be outdated.
const CodeGracePeriod = "grace_period"

// CodeLate is the code of a release's confirmation if the lease had expired, and only the run's result was recorded.
const CodeLate = "late"

// Claim is the random secret that makes an acquire safe to send again.
type Claim [16]byte

// String hides the secret.
func (Claim) String() string { return "(claim)" }

// Stamp is a waiter's place in its queue. Lower ones, compared as bytes, go first.
type Stamp [16]byte

// Trace is a W3C trace context: trace ID (16), span ID (8) and flags (1).
type Trace [25]byte

// Fields are what an extended frame has beside its ID, key and token. A zero field is not sent.
// Durations are rounded up to milliseconds.
type Fields struct {
	Lease    time.Duration // acquire, renew
	Wait     time.Duration // acquire, observe
	Claim    Claim         // acquire, cancel
	Attempt  uint64        // acquire with a claim: 1, and higher with each send
	Stamp    Stamp         // acquire with a claim; OpQueued, OpBusy
	Minimum  time.Duration // acquire with a claim: the key stays unavailable this long after the grant
	Cooldown time.Duration // release; OpTimeout: how long the key still cools down
	Level    uint64        // OpState
	Serving  bool          // OpState
	Waited   time.Duration // acquire: since its first attempt
	Trace    Trace         // acquire, renew, release, report
	// TraceState is the W3C tracestate of Trace. Observers ignore an invalid one.
	TraceState string
	// Origin, Life and Generation are the identity of the cluster in OpState. They are zero if the node announces none.
	Origin, Life, Generation uint64
	// Age is for how long the cluster has had that origin, at least.
	Age time.Duration
	// Ago is the time since the end of a watched run. Resent means that an earlier copy of its result may have arrived.
	Ago    time.Duration
	Resent bool
	// Span has the IDs that a client has chosen for the span of its run. Traced says in a grant that the server will export it.
	Span   Trace
	Traced bool
	// Errored says in a release that the work under the lock ended with an error. Unlike Outcome, it decides nothing.
	Errored bool
	// GaveUp says in a release that the client had counted the lock as lost before the work ended.
	GaveUp bool
	// Loss says in a release with GaveUp why the lock was lost, and LossTime for how long that cause had lasted.
	Loss     Loss
	LossTime time.Duration
	// Idle says in a release how long ago the work ended. It is 0 if the work may still be running, or the client doesn't say.
	Idle time.Duration
	// InTime says in a release with Idle that the work ended before the client's own count of the lease did.
	InTime bool
	// Source says in a renewal which file and line acquired the lock, such as "orders.py:42". It can have any bytes.
	Source string
	// HeldBy and HeldFor describe a holder of the key in OpTimeout. See Blocker.
	HeldBy  string
	HeldFor time.Duration
	// Reserve replaces Lease in a renewal that reserves the lock. In the replies OpRenew, OpTimeout and OpObserve, it is
	// the time that a reservation has left.
	Reserve time.Duration
	Options
	JobInfo
	Intervention
	Declaration

	// Code and Message are the reason of OpFailed and OpBusy; see also CodeLost. In a decoded request, a Code
	// means that the request is invalid, and must be answered with OpFailed.
	Code, Message string
}
