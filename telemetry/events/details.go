package events

import (
	"math"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/base/units"
)

// Details are the facts that most grants don't have. Events and the history share them by pointer, so
// they never change.
type Details struct {
	Outcome    string `json:"outcome,omitempty"` // the name of a lock.Ending
	ExitCode   uint32 `json:"exit_code,omitempty"`
	Signal     uint32 `json:"signal,omitempty"`
	Slots      uint32 `json:"slots,omitempty"`   // 0 if it is exclusive
	LossTime   uint32 `json:"loss_ms,omitempty"` // with Loss: for how long that cause had lasted, or 0; here it takes no room
	Note       string `json:"note,omitempty"`
	ReleasedBy Client `json:"released_by,omitzero"` // only if that was not the holder
	Trace      string `json:"trace_id,omitempty"`   // only of an unusual event

	Source  string `json:"source,omitempty"`  // the file and line that acquired the lock; only for the console and the admin API
	Errored bool   `json:"errored,omitempty"` // the holder's block ended with an error; false doesn't mean that it succeeded

	GaveUp       bool         `json:"gave_up,omitempty"`       // the holder had counted the lock as lost when it sent its release
	StillRunning bool         `json:"still_running,omitempty"` // its work may not have ended by its release
	Loss         Loss         `json:"loss,omitempty"`          // why the holder lost the lock, if that is known
	Idle         uint32       `json:"idle_ms,omitempty"`       // of a late release: its work had ended at least this long before
	WaitLimit    units.Millis `json:"wait_limit_ms,omitempty"` // of a timeout: the wait that the client had asked for
}

// Client is the JSON form of a lock.Holder.
type Client struct {
	Client  string `json:"client"`
	Address string `json:"address"`
}

// For returns the details as operators see them for an event of this kind. d may be nil.
func (d *Details) For(kind Kind) (shown Details) {
	if d != nil {
		shown = *d
	}
	if kind == Expired {
		shown.Outcome = lock.Lost.String()
	}
	return shown
}

// traced adds a trace ID to new details, which may be nil.
func (d *Details) traced(trace string) *Details {
	if trace == "" {
		return d
	}
	if d == nil {
		d = new(Details)
	}
	d.Trace = trace
	return d
}

// withRemarks adds what the holder's library has reported to new details, which may be nil.
func (d *Details) withRemarks(e *service.End) *Details {
	if e.Source == "" && !e.Errored {
		return d
	}
	if d == nil {
		d = new(Details)
	}
	d.Source, d.Errored = e.Source, e.Errored
	return d
}

// withLoss adds what a release says about a lost lock to new details, which may be nil.
func (d *Details) withLoss(e *service.ReleaseEvent) *Details {
	all := d.For("")
	all.GaveUp, all.StillRunning = e.GaveUp, all.StillRunning || e.GaveUp && e.Idle == 0
	all.Loss, all.LossTime = Loss(e.Loss), uint32(min(e.LossTime.Milliseconds(), math.MaxUint32))
	if e.Late != nil {
		all.Idle = uint32(min(e.Late.Idle.Milliseconds(), math.MaxUint32))
	} else if e.InTime && !e.Current { // an admin has ended the grant, perhaps only with its lease
		all.Idle = uint32(min(e.Idle.Milliseconds(), math.MaxUint32))
	}
	if all == (Details{}) {
		return nil
	}
	return new(all)
}

// withReason adds the reason for an expiry, if it is known, to new details, which may be nil.
func (d *Details) withReason(why wire.Loss) *Details {
	if why == 0 {
		return d
	}
	all := d.For("")
	all.Loss = Loss(why)
	return &all
}

// withWaitLimit adds the limit of a wait to details, which may be nil.
func (d *Details) withWaitLimit(limit time.Duration) *Details {
	all := d.For("")
	all.WaitLimit = units.MillisOf(limit)
	return &all
}

// shareDetails returns nil for an exclusive lock without a note.
func shareDetails(s lock.Share) *Details {
	if s == (lock.Share{}) {
		return nil
	}
	return &Details{Slots: s.Slots, Note: s.Note}
}

// releaseDetails returns nil for an ordinary release. A release is unusual if the work went wrong, or if it
// came from another program. Scripts often acquire and release with separate processes.
func releaseDetails(e *service.ReleaseEvent) (d *Details, unusual bool) {
	other := e.By != e.Holder && e.By != (lock.Holder{}) && !reconnected(e.Holder, e.By) && !lacksName(e)
	if !other && e.Report.Ending == 0 && e.Slots == 0 {
		return nil, false
	}
	d = ReportDetails(e.Report)
	d.Slots = e.Slots
	if other {
		d.ReleasedBy = Client{e.By.Name, e.By.Addr}
		unusual = IsOtherProgram(e.Holder, e.By)
	}
	return d, unusual || e.Report.Ending > lock.Succeeded
}

// lacksName reports whether a release came from the holder's host, and it or the acquire gave no name. Nothing then
// suggests a second client.
func lacksName(e *service.ReleaseEvent) bool {
	return host(e.By) == host(e.Holder) && (e.By.Name == e.TokenName || e.Holder.Name == e.TokenName)
}

// IsOtherProgram reports whether a lock was released by another program or host than its holder's. A script acquires
// and releases with two processes. by is zero for the holder itself.
func IsOtherProgram(holder, by lock.Holder) bool {
	hasOtherName := Program(by.Name) != Program(holder.Name)
	return by != (lock.Holder{}) && (hasOtherName || host(by) != host(holder))
}

// reconnected reports whether two connections seem to be of one client. A name with a process ID is enough
// for that. Other names can be those of client tokens, which many machines share.
func reconnected(a, b lock.Holder) bool {
	return a.Name == b.Name && (Program(a.Name) != a.Name || host(a) == host(b))
}

func host(h lock.Holder) string {
	if port := strings.LastIndexByte(h.Addr, ':'); port >= 0 {
		return h.Addr[:port]
	}
	return h.Addr
}

// Program returns a client's name without its process ID: "web-3 report" for "web-3 report[4121]".
func Program(name string) string { return lock.Holder{Name: name}.Program() }
