package nodeconfig

import (
	"context"
	"errors"
	"fmt"
	"log/slog"

	"github.com/ticketing-io/ticketing/core/config/revision"
)

// Wants returns the revision of the credentials in effect, and whether the node takes later ones from other nodes.
// Without TLS, anybody could claim to be a member.
func (m *Manager) Wants() (has revision.Revision, ok bool) {
	l := m.running.Load()
	return l.CredentialRevision(), l.takesCredentials()
}

func (l *Loaded) takesCredentials() bool {
	isAllowed := l.Config.Cluster.AllowApply || l.InPod()
	return isAllowed && l.Config.Cluster.Cert != "" && l.record != nil && !l.Revision.IsZero()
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
	m.secretVersions = "" // a pod must compare its Secrets with these credentials
	if err != nil {
		return err
	}
	if err := m.use(next, nil); err != nil {
		return err
	}

	if next.taken() != c {
		return nil
	}
	level, text := slog.LevelWarn, "took newer credentials from another node; run ticketing apply for the other files"
	if next.InPod() { // one kubelet is always the first
		level, text = slog.LevelInfo, "took newer credentials from another node"
	}
	m.logChange(level, text, before, next, "member", from)
	return nil
}

// logChange logs the credentials that differ between two configurations.
func (m *Manager) logChange(level slog.Level, text string, before, next *Loaded, args ...any) {
	plan := planOf(before, next)
	args = append(args, "revision", next.CredentialRevision().String(), "added", fmt.Sprint(plan.Added), "revoked", fmt.Sprint(plan.Revoked))
	m.log.Log(context.Background(), level, text, args...)
}
