package replica

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"

	"github.com/ticketing-io/ticketing/internal/durable"
)

const (
	noteFile = "node.json"
	lockFile = "lock"
	// maxNote is the maximum size of a note in bytes.
	maxNote = 1 << 16
)

// note is what a node remembers outside raft's log and snapshots, so that it can detect
// that they were lost. It is stored in node.json.
type note struct {
	NodeID string `json:"node_id"`
	// Prepared is the listDigest of the members with which this node prepared the first
	// start of the cluster. It is empty before that.
	Prepared string `json:"prepared,omitempty"`
	// HadState is true once the node has had a log or a snapshot. If both are missing
	// later, they were lost.
	HadState bool `json:"began,omitempty"`
	// Removed is true when this node was removed from the cluster.
	Removed bool `json:"removed,omitempty"`
	// Diverged is true when this node's state differed from that of the majority.
	Diverged bool `json:"diverged,omitempty"`
	// Plan is the recovery that the next start carries out.
	Plan *plan `json:"recovery_plan,omitempty"`
}

// check returns an error if a node with this ID can't use the data directory.
func (n note) check(id string) error {
	switch {
	case n.NodeID != "" && n.NodeID != id && n.NodeID == singleID:
		return fmt.Errorf("%w: it belongs to a single server, not to cluster node %q", ErrNotData, id)
	case n.NodeID != "" && n.NodeID != id:
		return fmt.Errorf("%w: it belongs to cluster node %q, not to %q", ErrNotData, n.NodeID, id)
	case n.Removed:
		return fmt.Errorf("%w: to add it again, use a new ID and an empty data directory", ErrRemoved)
	}
	return nil
}

func (r *Replica) currentNote() note {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.note
}

// Notes stores a node's note, a short JSON text.
type Notes interface {
	// Read returns the last note, or nil if there is none.
	Read() ([]byte, error)
	// Write replaces the note. It returns when the note would survive a crash.
	Write([]byte) error
}

// readNote reads the note, or returns a zero one if there is none.
func readNote(from Notes) (n note, err error) {
	data, err := from.Read()
	if err != nil || data == nil {
		return n, err
	}
	if err := json.Unmarshal(data, &n); err != nil {
		return n, fmt.Errorf("read %s: %w", noteFile, err)
	}
	return n, nil
}

func (n note) write(to Notes) error {
	data, err := json.MarshalIndent(n, "", "  ")
	if err == nil {
		err = to.Write(append(data, '\n'))
	}
	if err != nil {
		return fmt.Errorf("write %s: %w", noteFile, err)
	}
	return nil
}

// noteInDir is a file with a note.
type noteInDir struct{ path string }

func (f noteInDir) Read() ([]byte, error) {
	file, err := os.Open(f.path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", noteFile, err)
	}
	defer file.Close()
	data, err := io.ReadAll(io.LimitReader(file, maxNote))
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", noteFile, err)
	}
	return data, nil
}

func (f noteInDir) Write(data []byte) error { return durable.WriteFile(f.path, data) }
