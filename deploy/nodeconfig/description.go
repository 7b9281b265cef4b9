package nodeconfig

import (
	"bytes"
	"path/filepath"

	"github.com/ticketing-io/ticketing/admin/api/edit"
	"github.com/ticketing-io/ticketing/core/config/revision"
	"github.com/ticketing-io/ticketing/deploy/bundle/description"
	"github.com/ticketing-io/ticketing/internal/base/durable"
)

// descriptionsDir has the received descriptions, named by the IDs of their revisions. It isn't in storeDir,
// which has only the files that the record lists.
const descriptionsDir = ".descriptions"

// The errors of Description on a node that works as it was set up.
var (
	ErrApplyOff      error = Rejected("this server isn't set up for changing or downloading its settings remotely")
	ErrNoDescription error = Rejected("this node has no copy of its bundle's settings")
)

// Description returns the description of the credentials in effect if the node has it, or else that of its files.
// Its error is an *answer.Problem.
func (m *Manager) Description() ([]byte, error) {
	if err := m.acquireSoon(); err != nil {
		return nil, Rejected(err.Error())
	}
	defer m.release()
	if m.checkAllowed() != nil {
		return nil, ErrApplyOff
	}

	l := m.running.Load()
	data, err := readOptional(l.store.descriptionPath(l.CredentialRevision().ID))
	if data == nil {
		data, err = l.description()
	}
	if err != nil {
		return nil, Rejected("cannot read the description: " + err.Error())
	}
	if data == nil {
		return nil, ErrNoDescription
	}
	return data, nil
}

// description returns the received or installed description of l.Revision, or nil.
func (l *Loaded) description() ([]byte, error) {
	data, err := readOptional(l.store.descriptionPath(l.Revision.ID))
	if data == nil && l.Revision.ID == l.installation.revision.ID {
		return readOptional(l.installation.path(description.File))
	}
	return data, err
}

// lacksDescription reports whether a node that already has a revision still needs the description that was sent with it.
func (l *Loaded) lacksDescription(sent revision.Revision, data []byte) bool {
	stored, _ := l.description() // an unreadable one is replaced
	return sent.ID == l.Revision.ID && len(data) > 0 && !bytes.Equal(stored, data)
}

func (s store) descriptionPath(id string) string {
	return filepath.Join(string(s), descriptionsDir, id)
}

// addDescription stores the description of a revision. It does nothing for an empty one, as from an older bundle.
func (s store) addDescription(id string, data []byte) error {
	if len(data) == 0 {
		return nil
	}
	if err := s.makeDir(descriptionsDir); err != nil {
		return err
	}
	return durable.WriteFile(s.descriptionPath(id), data)
}

// sweepDescriptions deletes the descriptions and marks of all other revisions.
func (s store) sweepDescriptions(ids ...string) error {
	needed := map[string]bool{}
	for _, id := range ids {
		needed[id], needed[markName(id, edit.CopyNeeded)], needed[markName(id, edit.CopyMade)] = true, true, true
	}
	return sweepDir(s.descriptionPath(""), needed)
}
