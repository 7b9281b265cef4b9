package logs

import (
	"log/slog"
	"sync"

	"github.com/ticketing-io/ticketing/core/service"
)

// Denials logs the requests that namespaces deny. A round has one line for each client token, namespace
// and operation, so a flood of one kind hides no other. Beyond burst lines, it only has their number.
type Denials struct {
	rounds
	log *slog.Logger

	mu      sync.Mutex
	pending []denial
	others  int
}

// denial is the first of several similar ones.
type denial struct {
	service.Denial
	count int
}

// NewDenials starts a Denials. The caller must call Close.
func NewDenials(log *slog.Logger) *Denials {
	d := &Denials{log: log}
	d.start(d.write)
	return d
}

// Denied records a denial. It does not block.
func (d *Denials) Denied(e *service.Denial) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for i := range d.pending {
		if p := &d.pending[i]; p.Namespace == e.Namespace && p.Identity == e.Identity && p.Op == e.Op {
			p.count++
			return
		}
	}
	if len(d.pending) == burst {
		d.others++
		return
	}
	d.pending = append(d.pending, denial{*e, 1})
	d.request()
}

func (d *Denials) write() {
	d.mu.Lock()
	pending, others := d.pending, d.others
	d.pending, d.others = nil, 0
	d.mu.Unlock()
	for _, p := range pending {
		d.log.Warn("request denied: the namespace doesn't allow this client token", "namespace", p.Namespace.Prefix, "operation", p.Op,
			"token_name", p.Identity, "client", p.Holder.Name, "address", p.Holder.Addr, "key", p.Key, "count", p.count)
	}
	if others > 0 {
		d.log.Warn("further requests denied", "count", others)
	}
}
