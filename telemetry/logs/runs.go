package logs

import (
	"log/slog"
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
)

// Runs logs the runs of jobs that fail. Beyond burst lines, a round only has their number.
type Runs struct {
	rounds
	log *slog.Logger

	mu      sync.Mutex
	pending []failedRun
	others  int
}

// failedRun has no output, because that can contain secrets.
type failedRun struct {
	lock.Run
	key, trace string
	reason     lossReason
}

// NewRuns starts a Runs. The caller must call Close.
func NewRuns(log *slog.Logger) *Runs {
	r := &Runs{log: log}
	r.start(r.write)
	return r
}

// Ended records a run if it has failed. trace is the ID of its trace, or "". It does not block.
func (r *Runs) Ended(e *service.RunEvent, trace string) {
	if !e.Failed() {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.pending) == burst {
		r.others++
		return
	}
	line := failedRun{Run: e.Run, key: e.Key, trace: trace}
	if e.Release != nil {
		line.reason = lossReason{e.Release.Loss, e.Release.LossTime}
	}
	r.pending = append(r.pending, line)
	r.request()
}

func (r *Runs) write() {
	r.mu.Lock()
	pending, others := r.pending, r.others
	r.pending, r.others = nil, 0
	r.mu.Unlock()
	for i := range pending {
		r.log.Warn("job run failed", pending[i].attributes()...)
	}
	if others > 0 {
		r.log.Warn("further job runs failed", "count", others)
	}
}

func (f *failedRun) attributes() []any {
	plain := f.Plain()
	list := []any{"key", f.key, "outcome", plain.Ending.String()}
	switch {
	case plain.Code == 0:
	case plain.Ending == lock.Failed:
		list = append(list, "exit_code", plain.Code)
	default:
		list = append(list, "signal", plain.Code)
	}
	list = append(list, "client", f.Holder, "run", f.Token, "watched", f.Watch != 0)
	list = append(list, "ended", time.Unix(0, int64(f.End)).UTC(), "duration", (f.End - f.Start).Round(time.Millisecond))
	list = f.reason.appendTo(list)
	if f.trace != "" {
		list = append(list, "trace_id", f.trace)
	}
	return list
}
