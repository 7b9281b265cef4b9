package replica

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/replica/internal/store"
	"github.com/ticketing-io/ticketing/internal/base/durable"
)

const (
	noteFile = "node.json"
	lockFile = "lock"
	// maxNote is the maximum size of a note in bytes.
	maxNote = 1 << 16
	// noteSumFormat starts the checksum of a note.
	noteSumFormat = 1
)

// note is what a node remembers outside raft's log and snapshots, so that it can detect
// that they were lost. It is stored in node.json.
type note struct {
	NodeID string `json:"node_id"`
	// Prepared is the listDigest of the members with which this node prepared the first
	// start of the cluster. It is empty before that.
	Prepared string `json:"prepared,omitempty"`
	// Founding is what this node knew at that start. See firststart_founding.go.
	Founding Founding `json:"founding,omitzero"`
	// HadState is true once the node has had a log or a snapshot. If both are missing
	// later, they were lost.
	HadState bool `json:"began,omitempty"`
	// Removed is true when this node was removed from the cluster.
	Removed bool `json:"removed,omitempty"`
	// Diverged is true when this node's state differed from that of the majority.
	Diverged bool `json:"diverged,omitempty"`
	// Directory is a random ID. With it, a member that has missed the beginning of a life proves that it belongs to it.
	Directory uint64 `json:"directory,omitempty"`
	// Lineage is that of this node's cluster, or nil before it has one. See identity_life.go.
	Lineage *lock.Lineage `json:"lineage,omitempty"`
	// Rank tells this data from its older copies, and from the data of earlier clusters. See marker_olderdata.go.
	Rank uint64 `json:"rank,omitempty"`
	// Undone is set when this node has gone back to this data after it had served later data.
	Undone *Undone `json:"undone,omitempty"`
	// Successor is set when this node has found a later life of its cluster.
	Successor *Successor `json:"successor,omitempty"`
	// Recovered is set when this node has taken part in an operator's recovery.
	Recovered *recovered `json:"recovered,omitempty"`
	// Plan is the recovery that the next start carries out.
	Plan *plan `json:"recovery_plan,omitempty"`
	// Tail is not TailIntact while this node may lack entries that it acknowledged.
	Tail Tail `json:"tail,omitempty"`
	// LongTail is true if those may be more than one write.
	LongTail bool `json:"long_tail,omitempty"`
	// Lossless is true if Tail is not TailIntact, but this node has lost nothing that it acknowledged, and
	// has not joined an election of nodes that may have. Only the return to TailIntact lets it rise again.
	Lossless bool `json:"-"` // see storedNote
	// Skipped is how many tokens were skipped when this node last began to serve.
	Skipped *uint64 `json:"skipped,omitempty"`
	// Salvaging is true while Salvage replaces the files.
	Salvaging bool `json:"salvaging,omitempty"`

	list uint64 // the listID of the configured members, for the introduction; it is not stored
}

// storedNote is a note with its checksum. Old files have none.
type storedNote struct {
	note
	// LosslessTail replaces Tail if the node is lossless.
	LosslessTail Tail    `json:"lossless_tail,omitempty"`
	Checksum     *string `json:"checksum,omitempty"`
}

var errBadNote = errors.New("invalid content or wrong checksum")

// noteSum returns the checksum of the other fields of a note, including those of newer versions.
func noteSum(data []byte) (string, error) {
	var fields map[string]json.RawMessage
	if err := json.Unmarshal(data, &fields); err != nil {
		return "", err
	}
	delete(fields, "checksum")
	sorted, err := json.Marshal(fields)
	return fmt.Sprintf("%d %08x", noteSumFormat, crc32.ChecksumIEEE(sorted)), err
}

// loadNote returns the note, and an error if this node can't start with it.
func (o *Options) loadNote() (note, error) {
	switch n, err := readNote(o.Notes); {
	case errors.Is(err, errBadNote):
		return n, fmt.Errorf("read %s: %w", noteFile, store.Damaged(filepath.Join(o.DataDir, noteFile), "%v", err))
	case err != nil:
		return n, err
	case n.Salvaging && (o.Single || n.NodeID == singleID):
		return n, store.Damaged(o.DataDir, "its recovery was interrupted")
	case n.NodeID == singleID && o.mayTakeOver():
		return n, o.checkTakeover(n)
	default:
		return n, n.check(o.NodeID)
	}
}

// check returns an error if a node with this ID can't use the data directory.
func (n note) check(id string) error {
	switch {
	case n.NodeID != "" && n.NodeID != id && n.NodeID == singleID:
		return fmt.Errorf("%w: it belongs to a single server, not to cluster node %q: only a one-node cluster can take it over", ErrNotData, id)
	case n.NodeID != "" && n.NodeID != id:
		return fmt.Errorf("%w: it belongs to cluster node %q, not to %q", ErrNotData, n.NodeID, id)
	case n.Removed:
		return fmt.Errorf("%w: to add it again, use a new ID and an empty data directory", ErrRemoved)
	}
	return nil
}

// retirement returns why this node stays out of service for good, or nil. Only an operator's recovery ends that.
func (n note) retirement() error {
	switch {
	case n.Plan != nil:
		return nil
	case n.Diverged:
		return errDiverged
	case n.Successor != nil:
		return n.Successor.err()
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
	var stored storedNote
	sum, err := noteSum(data)
	if err != nil || json.Unmarshal(data, &stored) != nil {
		return n, errBadNote
	}
	strict := json.NewDecoder(bytes.NewReader(data))
	strict.DisallowUnknownFields() // such as a checksum with a damaged name
	if stored.Checksum == nil && strict.Decode(new(note)) != nil || stored.Checksum != nil && *stored.Checksum != sum {
		return n, errBadNote
	}
	if stored.LosslessTail != TailIntact {
		stored.Tail, stored.Lossless = stored.LosslessTail, true
	}
	return stored.note, nil
}

func (n note) encode() ([]byte, error) {
	stored := storedNote{note: n}
	if n.Lossless {
		stored.Tail, stored.LosslessTail = TailIntact, n.Tail
	}
	data, err := json.Marshal(stored)
	if err != nil {
		return nil, err
	}
	sum, err := noteSum(data)
	if err != nil {
		return nil, err
	}
	stored.Checksum = &sum
	return json.MarshalIndent(stored, "", "  ")
}

func (n note) write(to Notes) error {
	data, err := n.encode()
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
