package servecmd

import (
	"context"
	"runtime/debug"
	"runtime/metrics"
	"time"
)

// By default, Go lets the heap double before it collects the garbage. So on a node with full stores, a few queries
// would need as much memory again as those stores, although the queries keep none of it.

const (
	// maxGarbage is how far a large heap may grow between two collections.
	maxGarbage = 192 << 20
	// The percentages are those of GOGC. The lower one keeps a huge heap from being collected all the time.
	usualGCPercent, minGCPercent = 100, 25
	// garbageInterval is how often the server adapts to the size of its heap.
	garbageInterval = time.Second
)

// limitGarbage makes the process collect its garbage more often while its heap is large, until ctx ends.
func limitGarbage(ctx context.Context) {
	live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	current := usualGCPercent
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(garbageInterval):
		}
		metrics.Read(live)
		wanted := gcPercent(live[0].Value.Uint64())
		if wanted != current { // each change pauses the process
			debug.SetGCPercent(wanted)
			current = wanted
		}
	}
}

// gcPercent returns the value of GOGC for a heap with this many live bytes.
func gcPercent(live uint64) int {
	if live <= maxGarbage {
		return usualGCPercent
	}
	return max(int(usualGCPercent*maxGarbage/live), minGCPercent)
}
