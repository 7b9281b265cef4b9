package replica

import (
	"errors"
	"fmt"

	"github.com/ticketing-io/ticketing/core/replica/internal/store"
)

// Errors of this package. After any of them except ErrUnknown, nothing has changed.
var (
	// ErrNotLeader means that this node does not serve. Send the request to the leader.
	ErrNotLeader = errors.New("this node is not the leader")
	// ErrUnknown means that the operation may have succeeded, or may still succeed.
	ErrUnknown = errors.New("outcome unknown")
	// ErrRemoved means that this node was removed from its cluster. That is permanent.
	ErrRemoved = errors.New("this node was removed from the cluster")
	// ErrEmptied means that this node has lost votes and entries that it acknowledged as a
	// voter.
	ErrEmptied = errors.New("this node is a voter of the cluster, but its data is missing")
	// ErrLogGone means that a durable single server has lost its locks and tokens.
	ErrLogGone = errors.New("the log is missing from the data directory")
	// ErrDamaged means that a file in the data directory is missing or has changed. The error names it. A
	// cluster node must be replaced, and a single server needs Salvage.
	ErrDamaged = store.ErrDamaged
	// ErrNotData means that the data directory belongs to another server or program.
	ErrNotData = errors.New("not the data directory of this server")
	// ErrInUse means that another process has locked the data directory.
	ErrInUse = errors.New("data directory is in use by another process")
	// ErrNotFresh means that a snapshot can't be restored, because that would lose grants.
	ErrNotFresh = errors.New("the cluster has already granted locks")
	// ErrBadSnapshot means that a snapshot is damaged or incomplete.
	ErrBadSnapshot = errors.New("invalid or incomplete snapshot")
	// ErrTooNew means that this version can't read a committed entry or a snapshot.
	ErrTooNew = errors.New("written by a newer version of this program")

	errDiverged = errors.New("this node's state differs from that of the majority")
	errStopped  = errors.New("node is stopping")
	errStalled  = errors.New("disk is not responding") // the raft instance ends
	errHung     = errors.New("disk is not responding") // raft didn't stop either: the process must exit
)

// Refusal is returned for a rejected membership change or leadership transfer. Nothing
// has changed.
type Refusal struct{ Text string }

// Error returns the reason.
func (r *Refusal) Error() string { return r.Text }

func refuse(format string, args ...any) error { return &Refusal{fmt.Sprintf(format, args...)} }
