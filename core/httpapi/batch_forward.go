package httpapi

import (
	"context"
	"sync"

	"github.com/ticketing-io/ticketing/core/wire"
)

// splitRenewals is how many entries of all batches a follower sends at once to a leader that doesn't know batches. That
// leader has room for 384 renewals, and two followers together must leave some of that to other clients.
const splitRenewals = 160

// forwardBatch returns the leader's reply to a batch. A leader before version 0.10.0 refuses it without any effect, and
// then gets each entry as a single renewal.
func (s *Server) forwardBatch(ctx context.Context, t *task, u *uplink) reply {
	memory := s.batches.memory.open()
	defer memory.close()
	hasRoom := memory.add(t.batchSize())
	if !hasRoom {
		return noMemory.reply()
	}
	whole := u.forward(ctx, t.call)
	if whole.Code != wire.CodeUnsupported {
		return whole
	}

	rs := newResults(len(t.request.locks))
	for _, a := range u.forwardEntries(ctx, t) {
		if a.Status == 0 {
			a = unknown.reply()
		}
		rs.add(a)
	}
	return rs.reply()
}

// forwardEntries returns a reply for each entry of a batch. It is zero if ctx or the stream ended before the entry
// was sent.
func (u *uplink) forwardEntries(ctx context.Context, t *task) []reply {
	replies := make([]reply, len(t.request.locks))
	share := u.split.join(len(replies))
	defer share.leave()
	var calls sync.WaitGroup
	r := new(request)
	for i, entry := range t.request.locks {
		hasSlot := share.take(ctx.Done(), u.ctx.Done())
		if !hasSlot {
			break
		}
		c, err := t.parseEntry(entry, r)
		if err != nil {
			replies[i] = failure(wire.CodeInvalid, err.Error())
			share.free()
			continue
		}
		c.Body = singleBody(r)
		calls.Go(func() {
			defer share.free()
			replies[i] = u.forward(ctx, c)
		})
	}
	share.withdraw()
	calls.Wait()
	return replies
}

// singleBody returns the body of a single renewal.
func singleBody(r *request) []byte {
	return encode(struct {
		Key   string `json:"key"`
		Token uint64 `json:"token,string"`
		Lease string `json:"lease"`
		Name  string `json:"name,omitempty"`
	}{r.key, r.token, r.Lease.String(), r.name})
}
