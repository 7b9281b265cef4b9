package nodeconfig

import (
	"path/filepath"

	"github.com/ticketing-io/ticketing/internal/base/durable"
)

// emptiedFile is an empty file in the data directory. It says that the directory had lost its twin before an apply.
const emptiedFile = ".emptied"

// The reasons for which a node can't know whether a credential was revoked.
const (
	dataDiscarded  = "its data directory was emptied or replaced"
	backupRestored = "a backup was restored into its new data directory"
	filesLost      = "it cannot read the files that it has received"
	takenUnusable  = "its files don't fit the credentials that it has taken from another node"
)

// newRecord returns the record of a node that has received nothing since its installation.
func (in installation) newRecord() *record {
	return &record{Format: recordFormat, Stamp: in.stamp, Installed: in.revision.ID, Previous: in.previous()}
}

// supersedes reports whether the files were installed after a record was written. A stamp or a revision that
// was only deleted is not a new installation.
func (in installation) supersedes(r *record) bool {
	newStamp := in.stamp != "" && in.stamp != r.Stamp
	newRevision := !in.revision.IsZero() && in.revision.ID != r.Installed
	return newStamp || newRevision
}

// hasTwin reports whether the data directory is the one that the last run of install.sh has seen.
func (in installation) hasTwin(s store) bool {
	data, _ := readOptional(filepath.Join(string(s), twinFile)) // an unreadable twin proves nothing
	stamp, _ := parseStamp(data)
	return stamp != "" && stamp == in.stamp
}

// expectsTwin reports whether install.sh has left a twin of its stamp in a directory of that name.
func (in installation) expectsTwin(s store) bool {
	return in.twinDir != "" && filepath.Clean(in.twinDir) == filepath.Clean(string(s))
}

// current returns the record that is valid for the installation, given the one in the data directory or nil.
func (in installation) current(s store, found *record) *record {
	if found != nil && !in.supersedes(found) {
		return found
	}

	r := in.newRecord()
	onlyNewRevision := found != nil && found.Stamp == in.stamp
	switch {
	case in.hasTwin(s), onlyNewRevision:
		// An operator has just installed these files.
	case in.expectsTwin(s):
		r.Unconfirmed = dataDiscarded
	case found != nil:
		// The same, with an installer that can't reach the data directory.
	case s.hadReceived():
		r.Unconfirmed = filesLost
	case s.wasDiscarded():
		r.Unconfirmed = dataDiscarded
	default:
		r.Assumed = true
	}
	return r
}

// wasDiscarded reports whether the directory has lost the data of a node that has granted locks. Every
// documented way to discard them keeps .granted (see core/replica).
func (s store) wasDiscarded() bool {
	return exists(filepath.Join(string(s), ".granted")) && !s.hasData()
}

// hasData reports whether a server has run in the data directory.
func (s store) hasData() bool { return exists(filepath.Join(string(s), "node.json")) }

// keepSignOfService writes emptiedFile if a new configuration would end a node's only sign that it has served. An apply
// confirms the credentials and may then restart the empty node, which must still wait for its earlier locks.
func keepSignOfService(running, next *Loaded) error {
	losesSign := running.signOfService() != "" && next.signOfService() == ""
	if !losesSign {
		return nil
	}
	return durable.WriteFile(filepath.Join(string(next.store), emptiedFile), nil)
}

func (s store) wasEmptied() bool { return s != "" && exists(filepath.Join(string(s), emptiedFile)) }
