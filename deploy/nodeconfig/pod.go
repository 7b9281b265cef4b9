package nodeconfig

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"reflect"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/internal/base/wakeup"
)

const (
	// secretCheck is how often a pod looks for a new version of its Secrets.
	secretCheck = 2 * time.Second
	// secretRetry is how often it reads them again while it doesn't use them. A certificate may have become valid.
	secretRetry = 10 * time.Second
)

// podRecord is the part of a record that only a pod has. Its credentials are always in Taken.
type podRecord struct {
	// Ahead is the Unix time at which Taken came from the installed files or another node. It is 0 after the mounted
	// Secret has delivered that revision.
	Ahead int64 `json:"ahead,omitempty"`
	// Revoked identifies the credentials that the node once had, oldest first. See accessOf.
	Revoked []string `json:"revoked,omitempty"`
	// Certificate and Key are the last provided ones that the node has accepted.
	Certificate []byte `json:"certificate,omitempty"`
	Key         []byte `json:"key,omitempty"`
}

// InPod reports whether the node takes its credentials from a mounted Secret.
func (l *Loaded) InPod() bool { return l.record != nil && l.record.Pod != nil }

// isPod reports whether a node with these installed files and this record, which may be nil, runs in a pod.
// A pod from a template without the mount must not forget its revocations.
func (l *Loaded) isPod(found *record) bool {
	wasPod := found != nil && found.Pod != nil && !l.Config.Cluster.AllowApply
	return wasPod || l.installation.mount(credentialsSuffix).version() != ""
}

// withSecrets returns the configuration of a pod: its installed settings, with the newest credentials and the provided
// certificate. earlier may be nil. A Secret that the node can't use is not an error, but an entry of refusals.
func (l *Loaded) withSecrets(earlier *record) (*Loaded, error) {
	r := l.installation.newRecord()
	r.Pod = &podRecord{}
	if earlier != nil {
		r.Taken = earlier.Taken
	}
	if earlier != nil && earlier.Pod != nil {
		*r.Pod = *earlier.Pod
	}

	badCertificate := l.takeCertificate(r.Pod)
	current, err := l.with(r)

	installed, unusable := current.withInstalledCredentials()
	if unusable == nil {
		current, err = installed, nil
	}
	mounted, badCredentials := current.withMountedCredentials()
	if badCredentials == nil {
		current, err = mounted, nil
	}

	current.refuse(credentialsSuffix, badCredentials)
	current.refuse(certificatesSuffix, badCertificate)
	return current, err
}

// refuse notes why the node doesn't use a Secret, unless err is nil or the kubelet is only late.
func (l *Loaded) refuse(suffix string, err error) {
	if err == nil || errors.Is(err, errLate) {
		return
	}
	l.refusals = append(l.refusals, fmt.Sprintf("%s: %s", l.installation.mount(suffix), shortened(err)))
}

// overlayPod puts the record's files in the place of the installed ones. Nobody can edit those, so nothing is merged.
func (l *Loaded) overlayPod() error {
	replace := func(name string, data []byte) { l.overlay.lists[absolute(l.installation.path(name))] = data }
	if l.record.Pod.Certificate != nil {
		replace(providedCert, l.record.Pod.Certificate)
		replace(providedKey, l.record.Pod.Key)
	}
	if l.taken() == nil {
		return nil
	}

	for name, data := range listsOf(l.taken()) {
		list, err := parseList(name, data)
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		replace(name, formatList(slices.DeleteFunc(list, isRemoval)))
	}
	l.Revision = l.taken().Revision
	return nil
}

// NextSecretCheck returns a channel that receives a value when CheckSecrets is due. It is nil outside a pod.
func (m *Manager) NextSecretCheck() <-chan time.Time {
	if !m.running.Load().InPod() {
		return nil
	}
	return time.After(wakeup.Until(secretCheck))
}

// CheckSecrets reloads a pod's server if its mounted Secrets have changed. It logs its result.
func (m *Manager) CheckSecrets(ctx context.Context) {
	err := m.acquire(ctx)
	if err != nil {
		return // the server is stopping
	}
	defer m.release()
	before := m.running.Load()

	versions := before.installation.mountVersions() // first, so that a change during the load causes another one
	isWaiting := len(before.refusals) > 0 || before.record.Pod.Ahead != 0
	isRetryDue := isWaiting && time.Since(m.secretsRead) >= secretRetry
	if versions == m.secretVersions && !isRetryDue {
		return
	}
	m.secretVersions, m.secretsRead = versions, time.Now()

	l, err := m.loadAgain()
	hasSameFiles := err == nil && reflect.DeepEqual(l.record, before.record)
	if !hasSameFiles {
		err = m.use(l, err)
		if err == nil {
			m.logChange(slog.LevelInfo, "reloaded the mounted Secrets", before, l)
		}
		return
	}

	hasSameReport := slices.Equal(l.refusals, before.refusals) && slices.Equal(l.waitingSettings, before.waitingSettings)
	if !hasSameReport {
		m.running.Store(l)
		m.settle(l)
	}
}
