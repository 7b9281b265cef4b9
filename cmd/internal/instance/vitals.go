package instance

import (
	"context"
	"encoding/json"
	"net/url"
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/admin/forward"
	"github.com/ticketing-io/ticketing/admin/inventory"
	"github.com/ticketing-io/ticketing/core/node"
	"github.com/ticketing-io/ticketing/core/replica"
	"github.com/ticketing-io/ticketing/core/server"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/internal/base/wakeup"
	"github.com/ticketing-io/ticketing/telemetry/history"
	"github.com/ticketing-io/ticketing/telemetry/metrics"
	"github.com/ticketing-io/ticketing/telemetry/recent"
	"github.com/ticketing-io/ticketing/telemetry/share"
)

const (
	// collectDelay is how long after the end of a slot the leader asks for it.
	collectDelay = time.Second
	// collectTime is how long it waits for the answers.
	collectTime = 5 * time.Second
)

// connectionObserver passes the events of both ports to the metrics, the meter and the inventory.
type connectionObserver struct {
	*metrics.Connections
	meter     *recent.Meter
	sightings *inventory.Sightings
}

func (o connectionObserver) ClientLeft(c server.ClosedConnection) {
	o.meter.ClientLeft(c)
	o.sightings.ClientLeft(c)
	if c.HTTP && c.Err != nil {
		o.HTTPHandshakeFailed()
	}
}

// replicaObserver passes the times of the log to the metrics and to the meter.
type replicaObserver struct {
	replica.Observer
	meter *recent.Meter
}

func (i *Instance) replicaObserver() replica.Observer {
	if i.telemetry.Replica() == nil {
		return nil
	}
	return replicaObserver{i.telemetry.Replica(), &i.stores.Meter}
}

func (o replicaObserver) Stored(entries int, took time.Duration) {
	o.Observer.Stored(entries, took)
	o.meter.Synced(took)
}

func (o replicaObserver) Committed(commands int, took time.Duration) {
	o.Observer.Committed(commands, took)
	o.meter.Committed(took)
}

// collectVitals copies the followers' slots while this node leads, until the context ends. Package share copies in the other direction.
func collectVitals(ctx context.Context, into *recent.Store, n *node.Node, others *forward.Forwarder) {
	cursors := map[string]*int64{}
	for {
		select {
		case <-time.After(wakeup.Until(recent.SlotTime) + collectDelay):
		case <-ctx.Done():
			return
		}
		st := n.State()
		if !st.Leads() {
			continue
		}

		var asking sync.WaitGroup
		for _, m := range n.Members() {
			if m.ID == st.ID {
				continue
			}
			if cursors[m.ID] == nil {
				cursors[m.ID] = new(int64)
			}
			cursor := cursors[m.ID]
			asking.Go(func() { *cursor = copyVitals(ctx, into, others, m.Member, *cursor) })
		}
		asking.Wait()
	}
}

// copyVitals copies the slots that a node has stored after a stamp, and returns how far it got. What it can't get shows as a gap.
func copyVitals(ctx context.Context, into *recent.Store, others *forward.Forwarder, m replica.Member, stamp int64) int64 {
	ctx, cancel := context.WithTimeout(ctx, collectTime)
	defer cancel()
	stamp = min(stamp, time.Now().UnixMicro())            // the node's clock may have been ahead before its restart
	future := units.UnixMicros(time.Now().Add(time.Hour)) // leaves out the history and the charts
	cursor := share.Cursor{Cursor: history.Cursor{Events: future, Keys: future}, Points: int64(future)}
	for more := true; more; {
		cursor.Tables = &share.ByName[int64]{recent.TableName: stamp}
		after, _ := json.Marshal(cursor) // all fields can be encoded
		var p share.Part
		err := others.Ask(ctx, m, "/memory", url.Values{"after": {string(after)}}, &p)
		part, changed := p.Tables[recent.TableName]
		if err != nil || !changed {
			break
		}
		_ = into.Merge(part.Rows) // asking for the same rows again wouldn't help
		stamp, more = part.Next, part.More
	}
	return stamp
}
