package api

import (
	"math"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/internal/usage"
	"github.com/ticketing-io/ticketing/core/service"
)

const (
	// A count of the whole table is reused for usageAge, or for usageRest times as long as it took.
	usageAge  = time.Second
	usageRest = 20
)

type usageCache struct {
	sync.Mutex
	last    apitypes.Usage
	clients map[string]clientLocks // never changes once it is set
	until   time.Time
}

// scan calls each for the active keys with a prefix, with their grants or their cooldown.
func (a *reader) scan(prefix string, each func(k *service.Key, locks []service.Key)) {
	one := make([]service.Key, 1)
	a.Locks.EachKey(func(k service.Key) {
		switch one[0] = k; {
		case !strings.HasPrefix(k.Key, prefix):
		case k.Holders > 0:
			holders, _ := a.Locks.Holders(k.Key, 0, math.MaxInt)
			each(&one[0], holders)
		case k.Held || k.Cooldown > 0:
			each(&one[0], one)
		default:
			each(&one[0], nil)
		}
	})
}

func (a *lockRoutes) currentUsage() apitypes.Usage {
	a.counted.Lock()
	defer a.counted.Unlock()
	start := time.Now()
	if start.Before(a.counted.until) {
		return a.counted.last
	}
	var locks, waiters usage.Tally
	cooling := 0
	clients := map[string]clientLocks{}
	a.reader.scan("", func(k *service.Key, list []service.Key) {
		for i := range list {
			name := usage.ClientOf(list[i].Holder)
			locks.Add(k.Key, name)
			if k.Cooldown == 0 {
				clients[name] = clients[name].holding(k.Key, list[i].HeldFor)
			}
		}
		if k.Cooldown > 0 {
			cooling++
		}
		if k.Waiters > 0 {
			queue, _ := a.Locks.Queue(k.Key, 0, math.MaxInt)
			for i := range queue {
				name := usage.ClientOf(queue[i].Holder)
				waiters.Add(k.Key, name)
				clients[name] = clients[name].awaiting(k.Key, queue[i].Waited, queue[i].Standby)
			}
		}
	})
	a.counted.last = apitypes.Usage{Locks: locks.Summary(), Cooling: cooling, Waiters: waiters.Summary()}
	a.counted.clients = clients
	a.counted.until = start.Add(max(usageAge, usageRest*time.Since(start)))
	return a.counted.last
}

// forgetUsage makes the next request count again.
func (a *lockRoutes) forgetUsage() {
	a.counted.Lock()
	defer a.counted.Unlock()
	a.counted.until = time.Time{}
}

func (a *lockRoutes) usage(w http.ResponseWriter, _ *http.Request) error {
	answer.JSON(w, a.currentUsage())
	return nil
}
