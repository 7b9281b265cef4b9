package nodeconfig

import (
	"cmp"
	"fmt"
	"os"
	"time"

	"github.com/ticketing-io/ticketing/core/config/revision"
)

const (
	// newFor is how long a node's files count as those of a new server.
	newFor = 24 * time.Hour
	// maxClockLag is how far the clock may be behind that of the machine that made the files, as for certificates.
	maxClockLag = time.Hour
)

// EarlierLife returns a sign outside the data directory that this server may have served before, or "". It reads
// the files and the clock anew, because a node may have waited long for its members. Start must have been called.
func (m *Manager) EarlierLife() string { return m.started.Load().earlierLife(time.Now()) }

// HasServed reports whether the sign of EarlierLife is more than the age of the files.
func (m *Manager) HasServed() bool { return m.started.Load().signOfService() != "" }

func (l *Loaded) earlierLife(now time.Time) string {
	if l.installation.file == "" {
		return l.signOfService()
	}
	return cmp.Or(l.signOfService(), l.installation.signOfAge(now))
}

// signOfService returns a sign that this installation has had other data, or "".
func (l *Loaded) signOfService() string {
	marker := l.markerPath()
	served, err := os.Stat(marker)
	if err == nil && served.Size() > 0 {
		return "this machine has served before (" + marker + ")"
	}

	in := l.installation
	if in.file == "" {
		return ""
	}
	// This also covers installations whose unit doesn't let the server write ServedFile.
	lostTwin := in.expectsTwin(l.store) && l.Unconfirmed() == dataDiscarded
	if lostTwin || l.store.wasEmptied() {
		return "it was emptied or replaced after the installation"
	}
	return ""
}

// signOfAge returns a sign unless the files are known to be new, or have no date at all.
func (in installation) signOfAge(now time.Time) string {
	data, err := readOptional(in.path(revision.MadeFile))
	if err == nil && data == nil {
		return ""
	}
	var made time.Time
	if err == nil {
		made, err = revision.ParseMade(data)
	}

	switch age := now.Sub(made); {
	case err != nil:
		return fmt.Sprintf("the age of this node's files is unknown (%v)", err)
	case age > newFor:
		return "this node's files are more than a day old (made at " + made.Format(time.RFC3339) + ")"
	case age < -maxClockLag:
		return "the clock is behind, so the age of this node's files is unknown (made at " + made.Format(time.RFC3339) + ")"
	}
	return ""
}
