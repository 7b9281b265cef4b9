package nodeconfig

import (
	"context"
	"errors"
	"fmt"

	"github.com/ticketing-io/ticketing/internal/revision"
)

// Wants returns the revision of the credentials in effect, and whether the node takes later ones from other nodes.
// Without TLS, anybody could claim to be a member.
func (m *Manager) Wants() (has revision.Revision, ok bool) {
	l := m.running.Load()
	return l.CredentialRevision(), l.takesCredentials()
}

func (l *Loaded) takesCredentials() bool {
	return l.Config.Cluster.AllowApply && l.Config.Cluster.Cert != "" && l.record != nil && !l.Revision.IsZero()
}

// Offer returns the credentials in effect as the bundle delivered them, if their revision follows another. Otherwise
// it returns nil.
func (m *Manager) Offer(after revision.Revision) *revision.Credentials {
	l := m.running.Load()
	if l.Config.Cluster.Cert == "" || !revision.Follows(l.CredentialRevision(), after) || !l.knowsDelivered() {
		return nil
	}
	c, err := l.bundleCredentials()
	if err != nil {
		return nil // the copy of the settings is damaged, which the next apply reports
	}
	return c
}

// Take puts the credentials from another node into effect, for this run of the server and for later ones. It does nothing
// unless their revision follows that of the node's credentials. Like an apply, it also reloads the installed files.
func (m *Manager) Take(ctx context.Context, from string, c *revision.Credentials) error {
	if err := m.acquire(ctx); err != nil {
		return err
	}
	defer m.release()
	before := m.running.Load()
	if !before.takesCredentials() || !revision.Follows(c.Revision, before.CredentialRevision()) {
		return nil
	}

	next, err := m.loadAgain()
	if err != nil {
		return err
	}
	if !next.takesCredentials() {
		return errors.New("the installed files no longer allow that: reload the server")
	}
	if revision.Follows(c.Revision, next.CredentialRevision()) { // the files on disk can be newer than those in effect
		next, err = next.taking(c)
	}
	if err != nil {
		return err
	}
	if err := m.use(next, nil); err != nil {
		return err
	}

	if next.taken() == c {
		plan := planOf(before, next)
		m.log.Warn("took newer credentials from another node; run ticketing apply for the other files", "member", from,
			"revision", c.Revision.String(), "added", fmt.Sprint(plan.Added), "revoked", fmt.Sprint(plan.Revoked))
	}
	return nil
}
