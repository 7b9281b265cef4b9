package instance

import (
	"context"
	"time"

	"github.com/ticketing-io/ticketing/cmd/internal/support"
	"github.com/ticketing-io/ticketing/internal/base/diskspace"
	"github.com/ticketing-io/ticketing/internal/base/wakeup"
)

// spaceInterval is the time between two measurements of the free disk space.
const spaceInterval = time.Second

// startSpaceChecks measures the free disk space now, and then in the background, so that no status or scrape waits for a disk.
// stop doesn't wait for a measurement either, because a hung disk must not delay the shutdown.
func (i *Instance) startSpaceChecks() (stop func()) {
	dir := support.DataDir(&i.Node)
	if dir == "" {
		return func() {}
	}
	i.checkSpace(dir)
	ctx, cancel := context.WithCancel(context.Background())
	go func() {
		ticker := wakeup.NewTicker(spaceInterval)
		defer ticker.Stop()
		for {
			select {
			case <-ticker.C:
				i.checkSpace(dir)
			case <-ctx.Done():
				return
			}
		}
	}()
	return cancel
}

func (i *Instance) checkSpace(dir string) {
	last := *i.space.Load()
	next := diskspace.Measure(dir, last)
	i.space.Store(&next)
	switch {
	case next.IsLow && !last.IsLow:
		i.Logger.Warn("disk space is low: free some, or enlarge the disk", "directory", next.Dir, "free_bytes", next.Free)
	case last.IsLow && next.Free >= diskspace.Enough:
		i.Logger.Info("there is enough disk space again")
	}
	changesWarning := next != last && (next.IsLow || last.IsLow)
	if changesWarning {
		i.PublishFacts()
	}
}

func (i *Instance) spaceMetrics() (free int64, low, known bool) {
	space := i.space.Load()
	return space.Free, space.IsLow, space.IsKnown()
}
