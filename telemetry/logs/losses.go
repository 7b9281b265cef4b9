package logs

import (
	"log/slog"
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/core/wire"
)

// Losses logs expired leases and lost locks. Each kind has burst lines in a round, and then only their number, so a
// program that lets its leases run out hides no lost lock.
type Losses struct {
	rounds
	log     *slog.Logger
	keyName func(key string) string

	mu                                sync.Mutex
	expired, lost, givenUp, explained lossList
}

// lossList has the lines of one kind for the next round.
type lossList struct {
	pending []loss
	others  int
}

type loss struct {
	key, trace  string
	token       uint64
	holder      lock.Holder
	lease, held time.Duration
	request     string // the one that came too late; "" for an expiry
	lateBy      time.Duration
	inTime      bool // see service.LateRequest.InTime
	reason      lossReason
}

// lossReason is why a holder has lost its lock, as its release says.
type lossReason struct {
	loss   wire.Loss
	lasted time.Duration
}

// appendTo appends the fields of the reason, if there is one.
func (r lossReason) appendTo(fields []any) []any {
	if r.loss != 0 {
		fields = append(fields, "reason", r.loss.String())
	}
	if r.lasted != 0 {
		fields = append(fields, "reason_lasted", r.lasted)
	}
	return fields
}

// NewLosses starts a Losses, which logs each key as keyName returns it. The caller must call Close.
func NewLosses(log *slog.Logger, keyName func(key string) string) *Losses {
	l := &Losses{log: log, keyName: keyName}
	l.start(l.write)
	return l
}

// Expired records an expired lease, unless Runs logs it. trace is the ID of its trace, or "". It does not block.
func (l *Losses) Expired(e *service.LeaseEvent, trace string) {
	if !e.Job {
		line := loss{key: e.Key, trace: trace, token: e.Token, holder: e.Holder, lease: e.Lease, held: e.Held - e.Lag}
		line.reason.loss = e.Loss
		l.add(&l.expired, line)
	}
}

// Lost is like Expired, for a lost lock. It also takes a release that brings the reason for an earlier loss.
func (l *Losses) Lost(e *service.LateRequest, trace string) {
	line := loss{key: e.Key, trace: trace, token: e.Token, holder: e.Holder, lease: e.Lease, held: e.Held}
	line.reason = lossReason{e.Loss, e.LossTime}
	explainsEarlierLoss := e.Loss != 0 && !e.LostLock()
	if explainsEarlierLoss {
		l.add(&l.explained, line)
		return
	}
	if e.GaveUp {
		l.add(&l.givenUp, line)
		return
	}
	line.request, line.lateBy, line.inTime = "release", e.After, e.InTime()
	if e.Renewal {
		line.request = "renew"
	}
	l.add(&l.lost, line)
}

func (l *Losses) add(list *lossList, line loss) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(list.pending) == burst {
		list.others++
		return
	}
	list.pending = append(list.pending, line)
	l.request()
}

func (l *Losses) write() {
	l.mu.Lock()
	expired, lost, givenUp, explained := l.expired, l.lost, l.givenUp, l.explained
	l.expired, l.lost, l.givenUp, l.explained = lossList{}, lossList{}, lossList{}, lossList{}
	l.mu.Unlock()
	l.writeList(expired, "lease expired before the lock was released", "further leases expired")
	l.writeList(lost, "lock lost: its holder's request arrived after the lease had expired", "further locks were lost")
	l.writeList(givenUp, "lock lost: its holder gave it up", "further locks were given up")
	l.writeList(explained, "a holder has reported why it lost its lock", "further holders have reported their reasons")
}

func (l *Losses) writeList(list lossList, message, summary string) {
	for _, line := range list.pending {
		fields := []any{
			"key", l.keyName(line.key), "client", line.holder.Name, "address", line.holder.Addr, "fencing_token", line.token,
			"lease", line.lease, "held", line.held.Round(time.Millisecond),
		}
		if line.request != "" {
			fields = append(fields, "request", line.request, "late_by", line.lateBy.Round(time.Millisecond))
		}
		if line.inTime {
			fields = append(fields, "work_ended_in_time", true)
		}
		fields = line.reason.appendTo(fields)
		if line.trace != "" {
			fields = append(fields, TraceID, line.trace)
		}
		l.log.Warn(message, fields...)
	}
	if list.others > 0 {
		l.log.Warn(summary, "count", list.others)
	}
}
