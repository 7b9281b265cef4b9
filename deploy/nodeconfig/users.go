package nodeconfig

import (
	"crypto/sha256"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/core/config"
)

// removedAt is the expiry that marks a Removal.
var removedAt = time.Unix(0, 0).UTC()

// Removal returns the entry by which an installed file removes a user whom the node has received. A deleted line
// can't, because the file may never have had one. The entry has expired, so it also works for releases that take
// it for a credential. Its hash identifies the user's token, which no bundle brings back while the entry exists.
func Removal(user access.Credential) access.Credential {
	hash := sha256.Sum256(user.Hash[:])
	return access.Credential{Name: user.Name, Role: access.Metrics, Hash: hash, Expires: removedAt}
}

// IsRemoval reports whether an entry is a Removal.
func IsRemoval(c access.Credential) bool { return c.Expires.Equal(removedAt) }

func isRemoval(e entry) bool { return IsRemoval(e.credential) }

// withoutRemoved drops the users that have a Removal in the installed list.
func withoutRemoved(list, installed []entry) []entry {
	removals := map[[sha256.Size]byte]bool{}
	for _, e := range installed {
		if isRemoval(e) {
			removals[e.credential.Hash] = true
		}
	}
	return slices.DeleteFunc(slices.Clone(list), func(e entry) bool { return removals[Removal(e.credential).Hash] })
}

// MergedUsers returns the admin credentials in effect, if a node merges this file with those that it has received.
// Otherwise isMerged is false, and the file alone counts.
func MergedUsers(file string) (list []access.Credential, isMerged bool, err error) {
	l, _ := load(config.Sources{File: filepath.Join(filepath.Dir(file), SettingsFile)}) // other errors don't change the users
	ours, _ := os.Stat(file)
	theirs, _ := os.Stat(l.Config.Admin.CredentialsFile)
	if l.record == nil || !os.SameFile(ours, theirs) {
		return nil, false, nil
	}

	_, err = l.store.readRecord()
	isInstalled := l.installation.stamp != "" // and not a bundle that lies on a node's machine
	if isInstalled && errors.Is(err, os.ErrPermission) {
		return nil, false, err
	}
	text, isMerged := l.Config.MergedContent(l.Config.Admin.CredentialsFile)
	if !isMerged {
		return nil, false, nil
	}
	list, err = access.Parse(text)
	return slices.DeleteFunc(list, IsRemoval), true, err
}
