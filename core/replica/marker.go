package replica

import (
	"bytes"
	"encoding/json"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/base/safedecode"
)

// When a mount is missing or comes back, the data directory changes as a whole, so nothing inside it can tell. A node
// therefore keeps a marker outside that directory (Options.Marker), with the life that it served last and its skipped
// tokens. marker_olderdata.go has what a node does if its data is older than its marker.
//
// Invariant: a marker's Rank and Skipped only rise, and a leader writes its marker before it serves. A marker
// that is missing, damaged or can't be written is ignored, because the data directory is complete without it.

const (
	// markerFormat is the format of one marker. Format 1 is any other text, and only says that the node has served.
	markerFormat = 2
	// markerTimeout is how long a node waits for a write of its marker, which can be on another disk than its data.
	markerTimeout = 2 * time.Second
	// markerHeading is the marker's first line, for an admin who finds the file. The second line is JSON.
	markerHeading = "This server has served. It uses this file to notice when its data directory is lost or replaced by an older one.\n"
)

// marker is what a node remembers outside its data directory.
type marker struct {
	// Format is 0 if the node has no marker.
	Format int `json:"format"`
	// Node is the ID of the node that wrote it. A machine can be used again for another node.
	Node string `json:"node_id"`
	// Origin and Life are those of the cluster that the node served last, and Rank is the rank of that data: see marker_olderdata.go.
	Origin uint64 `json:"origin,omitempty"`
	Life   uint64 `json:"life,omitempty"`
	Rank   uint64 `json:"rank"`
	// Skipped is the highest number of skipped tokens that the node has seen in any life.
	Skipped uint64 `json:"skipped"`
	// Members has the IDs and raft addresses of the other members of that life.
	Members []Member `json:"members,omitempty"`

	isIdle bool // only for writing a record; see marker_address.go
}

// storedMarker is a marker with its checksum. The file is rewritten in place, so a crash can leave a mix of two markers.
type storedMarker struct {
	marker
	Checksum string `json:"checksum"`
}

func (m marker) encode() []byte {
	stored := storedMarker{marker: m}
	return append([]byte(markerHeading), encodeMarkerLine(&stored, &stored.Checksum)...)
}

func (m marker) equal(other marker) bool { return bytes.Equal(m.encode(), other.encode()) }

// decodeMarker never fails. Any text that it can't verify counts as format 1.
func decodeMarker(data []byte) marker {
	if len(data) == 0 {
		return marker{}
	}
	var stored storedMarker
	isIntact := decodeMarkerLine(data, 2, &stored, &stored.Checksum)
	if !isIntact {
		return marker{Format: 1}
	}
	return stored.marker
}

// encodeMarkerLine sets checksum, which points to a field of value, and returns value as a line of JSON.
func encodeMarkerLine(value any, checksum *string) []byte {
	data, _ := json.Marshal(value) // it has only numbers and strings
	*checksum, _ = noteSum(data)
	data, _ = json.Marshal(value)
	return append(data, '\n')
}

// decodeMarkerLine decodes a line of the file, counted from 1, and verifies checksum, which points to a field of value.
func decodeMarkerLine(data []byte, number int, value any, checksum *string) (isIntact bool) {
	var line []byte
	for range number {
		line, data, _ = bytes.Cut(data, []byte("\n"))
	}
	sum, errSum := noteSum(line)
	errFields := safedecode.Records.JSON(line, value)
	return errSum == nil && errFields == nil && *checksum == sum
}

// loadMarker reads the marker when the process starts.
func (r *Replica) loadMarker() {
	if r.opts.Marker == nil {
		return
	}
	own, err := readOwnMarker(r.opts.Marker, r.opts.NodeID)
	if err != nil {
		r.log.Warn("cannot read the marker file, so this server won't notice if its data is from before a restore", "error", err)
		r.opts.Marker = nil // a write could lower its numbers
		return
	}
	r.marker = own
}

func (r *Replica) currentMarker() marker {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.marker
}

// updateMarker writes the marker if the node's life, members or skipped tokens have changed. Only the leading loop calls it.
// After a failure, the next call tries again.
func (ri *raftInstance) updateMarker() {
	r := ri.r
	old, own := r.currentMarker(), r.currentNote()
	var epoch, skipped uint64
	r.view(func(m *lock.Machine) { epoch, skipped = m.Epoch(), m.Skipped() })
	hasServed := epoch > 0
	if r.opts.Marker == nil || !hasServed || own.predates(old) {
		return
	}

	r.writeMarker(marker{
		Origin: own.lineage().Origin, Life: own.lineage().Life, Rank: max(old.Rank, own.rank()),
		Skipped: max(old.Skipped, skipped), Members: ri.otherMembers(),
	})
}

// markNewData records that this node is about to start a cluster on an empty data directory. Every founder does so before the
// cluster can grant a lock. So all of them notice if their earlier data comes back, even one that never learned of a leader.
func (r *Replica) markNewData(rank uint64) {
	old := r.currentMarker()
	hasServed := old.Format != 0
	if hasServed {
		r.writeMarker(marker{Rank: rank, Skipped: old.Skipped})
	}
}

// writeMarker stores a marker if it differs from the last one. It never lowers Rank or Skipped. It waits for at most
// markerTimeout per write, and starts no second write while one hangs.
func (r *Replica) writeMarker(next marker) {
	next.Format, next.Node = markerFormat, r.opts.NodeID
	next.isIdle = r.stoppedIdle.Load()
	hasOwnRecord := r.markerStored.Load() // the marker that was read may be unowned, or from other settings
	if hasOwnRecord && next.equal(r.currentMarker()) {
		return
	}
	write := r.beginMarkerWrite()
	if write == nil {
		return
	}

	last := r.currentMarker()
	next.Rank = max(next.Rank, last.Rank)
	next.Skipped = max(next.Skipped, last.Skipped)
	go func() {
		defer close(write.done)
		defer r.markerWriting.Store(nil)
		r.storeMarker(next)
	}()
	write.wait()
}

// markerWrite is a write of the marker that is in progress.
type markerWrite struct {
	done     chan struct{}
	deadline time.Time
}

func (w *markerWrite) wait() { waitClosed(w.done, time.Until(w.deadline)) }

// beginMarkerWrite waits until no other write is in progress. It returns nil if one has missed its deadline.
func (r *Replica) beginMarkerWrite() *markerWrite {
	for {
		own := &markerWrite{make(chan struct{}), time.Now().Add(markerTimeout)}
		hasBegun := r.markerWriting.CompareAndSwap(nil, own)
		if hasBegun {
			return own
		}
		other := r.markerWriting.Load()
		if other == nil {
			continue
		}
		if time.Until(other.deadline) <= 0 {
			return nil
		}
		other.wait()
	}
}

// storeMarker logs the first of several failures in a row.
func (r *Replica) storeMarker(next marker) {
	err := writeOwnMarker(r.opts.Marker, next)
	hadFailed := r.markerFailed.Swap(err != nil)
	if err == nil {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.marker = next
		r.markerStored.Store(true)
		return
	}
	if !hadFailed {
		r.log.Warn("cannot write the marker file, so this server may not notice if it loses its data: let the service write this file",
			"error", err)
	}
}
