package nodeconfig

import (
	"crypto/rand"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/config/revision"
)

// This file keeps a node from accepting what it has seen revoked, after it has lost the revision that did so.

// revocation says that a credential was no longer valid in a revision.
type revocation struct {
	credential string // from credentialID or operatorID
	cluster    string
	revision   string // its ID
}

// credentialID identifies the token of an entry of tokensFile or credentialsFile. It leaves out the name, which
// changes in a rotation, and which a new client or user can have again.
func credentialID(name string, e entry) string {
	const length = 32
	if name == tokensFile {
		return "client:" + sumOf([]byte(secretOf(e)))[:length]
	}
	return "admin:" + sumOf(e.credential.Hash[:])[:length]
}

const operatorPrefix = "operator:"

func operatorID(w revision.Withdrawal) string {
	return fmt.Sprintf("%s%s:%d", operatorPrefix, w.Name, w.Through.Unix())
}

// knows reports whether the credentials in effect take a revocation into account. If they still have its token,
// an admin has added that again.
func (l *Loaded) knows(r revocation) bool {
	revoking := revision.Revision{Cluster: r.cluster, ID: r.revision}
	return r.revision == l.replaced || l.CredentialRevision().Descends(revoking)
}

// forgotten returns the credentials that were revoked in a revision which the node has lost.
func (l *Loaded) forgotten() map[string]bool {
	ids := map[string]bool{}
	for _, r := range l.revocations {
		if r.cluster == l.CredentialRevision().Cluster && !l.knows(r) {
			ids[r.credential] = true
		}
	}
	return ids
}

// hasForgottenOperator reports whether a lost revision has withdrawn an operator's certificate with this start.
func (l *Loaded) hasForgottenOperator(name string, start time.Time) bool {
	for id := range l.forgotten() {
		var through int64
		rest, isOfName := strings.CutPrefix(id, operatorPrefix+name+":")
		_, err := fmt.Sscan(rest, &through)
		if isOfName && err == nil && start.Unix() <= through {
			return true
		}
	}
	return false
}

// credentialRevisionOf returns the ID of the revision whose credentials a record has put into effect. It returns ""
// if the record's files are damaged, because an installer doesn't know that revision either.
func (s store) credentialRevisionOf(r *record) string {
	files, err := s.readFiles(r)
	switch {
	case err != nil:
		return ""
	case r.Taken != nil:
		return r.Taken.Revision.ID
	case len(files) == 0:
		return r.Installed
	}
	received, _ := revision.Parse(files[revision.File]) // the node has checked it on arrival
	return received.ID
}

// validLists returns the names of the installed lists that can be read.
func (l *Loaded) validLists() []string {
	isInvalid := func(name string) bool { return l.checkList(name) != nil }
	return slices.DeleteFunc([]string{tokensFile, credentialsFile}, isInvalid)
}

// unknownToken is a client token that nobody has.
var unknownToken = sync.OnceValue(rand.Text)

// dropForgotten removes the forgotten tokens from the lists in effect, and returns their labels.
func (l *Loaded) dropForgotten() (labels []string) {
	forgotten := l.forgotten()
	if len(forgotten) == 0 {
		return nil
	}
	for _, name := range l.validLists() {
		all, _ := parseList(name, l.listInEffect(name)) // validLists has checked it
		var valid, dropped []entry
		for _, e := range slices.DeleteFunc(all, isRemoval) {
			if forgotten[credentialID(name, e)] {
				dropped, labels = append(dropped, e), append(labels, e.label)
			} else {
				valid = append(valid, e)
			}
		}
		if len(dropped) == 0 {
			continue
		}
		if len(valid) == 0 {
			valid = []entry{standIn(name, dropped[0])}
		}
		l.overlay.lists[absolute(l.installation.path(name))] = formatList(valid)
	}
	return labels
}

// standIn returns an entry that gives nobody access. With an empty list, a server is open or doesn't start,
// and this node must run to get its newer credentials.
func standIn(name string, dropped entry) entry {
	if name == tokensFile {
		return entry{text: "all-revoked " + unknownToken() + "\n"}
	}
	e, _ := userEntry(Removal(dropped.credential)) // its name was valid before
	return e
}

// clientTokens returns the client tokens in effect, without a standIn.
func (l *Loaded) clientTokens() []config.Token {
	isStandIn := func(t config.Token) bool { return string(t.Secret()) == unknownToken() }
	return slices.DeleteFunc(slices.Clone(l.Config.ClientTokens), isStandIn)
}

// noteForgotten tells the admin about the result of dropForgotten.
func (l *Loaded) noteForgotten(labels []string) {
	for _, label := range labels {
		l.Kept = append(l.Kept, label+" (rejected, because a revision that this bundle lacks has revoked it)")
		l.warn("the node rejects the %s, which was revoked in a revision that its files lack; "+
			"run ticketing apply with the newest bundle, or replace that token", label)
	}
}

// nextRevocations returns what the node must remember while it uses this configuration, the most important first.
// before is the configuration that it replaces, or nil. needsFile is true if the installed files alone would
// bring a credential back.
func (l *Loaded) nextRevocations(before *Loaded) (list []revocation, needsFile bool) {
	own := l.CredentialRevision()
	valid, installed, earlier := map[string]bool{}, map[string]bool{}, map[string]bool{}
	for _, name := range l.validLists() {
		addIDs(valid, name, l.listInEffect(name))
		addIDs(installed, name, l.installation.content(name))
		if before != nil {
			addIDs(earlier, name, before.contents[name])
		}
	}

	isListed := map[string]bool{}
	add := func(r revocation) {
		if !isListed[r.credential] {
			isListed[r.credential], list = true, append(list, r)
		}
	}
	revoke := func(id string) {
		if !valid[id] {
			add(revocation{id, own.Cluster, own.ID})
		}
	}
	for _, id := range slices.Sorted(maps.Keys(installed)) {
		revoke(id)
	}
	needsFile = len(list) > 0
	for _, w := range own.Withdrawn {
		revoke(operatorID(w))
		needsFile = needsFile || !l.installation.revision.Withdrawn.Covers(w.Name, w.Through)
	}
	for _, id := range slices.Sorted(maps.Keys(earlier)) {
		revoke(id)
	}
	for _, r := range l.revocations {
		switch {
		case !l.knows(r):
			add(r)
		case !strings.HasPrefix(r.credential, operatorPrefix): // the revision lists the operators itself
			revoke(r.credential)
		}
	}
	return list, needsFile
}

func addIDs(ids map[string]bool, name string, data []byte) {
	list, _ := parseList(name, data) // an invalid one gives nobody access
	for _, e := range slices.DeleteFunc(list, isRemoval) {
		ids[credentialID(name, e)] = true
	}
}

// rememberRevocations stores what a configuration has revoked. Call it before settle, which deletes the record of
// a replaced installation.
func (m *Manager) rememberRevocations(before, l *Loaded) {
	if l.record == nil || l.InPod() || l.CredentialRevision().IsZero() {
		return
	}
	list, needsFile := l.nextRevocations(before)
	err := l.installation.writeRevocations(list, needsFile)
	if err != nil {
		m.log.Warn("cannot record revoked tokens outside the data directory, so they would work again after its loss; "+
			"install the node again from the newest bundle", "error", err)
	}
}
