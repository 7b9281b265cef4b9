package nodeconfig

import (
	"context"
	"crypto/x509"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"sync/atomic"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/config/facts"
	"github.com/ticketing-io/ticketing/core/config/outbound"
	"github.com/ticketing-io/ticketing/core/config/revision"
)

// busyWait is how long a request waits for the start, a reload or another apply.
const busyWait = 10 * time.Second

var errBusy = errors.New("the node is starting, restarting or applying another configuration: try again")

// Server is the running server that a Manager configures.
type Server interface {
	// Reload applies the settings that can change while the server runs. After an error, nothing has changed.
	Reload(config.Config, *outbound.Network) error
	// SetReloadFailed records the result of a reload for the health.
	SetReloadFailed(failed bool)
	// PublishFacts calls Manager.Describe, and tells the other nodes.
	PublishFacts()
}

// Appliance stores the files of a node that runs on an appliance, where only root can write them.
type Appliance interface {
	// Unpack returns the node's files from those of a request, or an error if the appliance can't take them.
	Unpack(request map[string][]byte) (map[string][]byte, error)
	// NeedBoot returns the changed files that the appliance installs only from an attached volume, when it starts.
	NeedBoot(files map[string][]byte) []string
	// Install replaces the installed files by those of a request. It can fail after it has stored them.
	// Its error is an *answer.Problem.
	Install(ctx context.Context, request map[string][]byte) (stored bool, err error)
}

// Manager owns the configuration of a server, from its start to its end. It implements api.Bundles.
type Manager struct {
	sources   config.Sources
	appliance Appliance // nil on other machines
	restart   chan (<-chan struct{})

	started atomic.Pointer[Loaded]
	running atomic.Pointer[Loaded] // the last one that the server has taken

	// busy has an element during each change. It guards the data directory's files and the fields below.
	busy       chan struct{}
	server     Server // nil until it has started
	log        *slog.Logger
	restarting bool
	// secretVersions are those that CheckSecrets has last read, and secretsRead is when.
	secretVersions string
	secretsRead    time.Time
}

// NewManager returns a Manager. appliance is nil on other machines. Call Start first.
func NewManager(sources config.Sources, appliance Appliance) *Manager {
	return &Manager{sources: sources, appliance: appliance, restart: make(chan (<-chan struct{}), 1), busy: make(chan struct{}, 1)}
}

// acquire waits until the running server can be changed. Call release afterwards, unless it fails.
func (m *Manager) acquire(ctx context.Context) error {
	select {
	case m.busy <- struct{}{}:
	case <-ctx.Done():
		return errBusy
	}
	if m.server == nil || m.restarting {
		m.release()
		return errBusy
	}
	return nil
}

// acquireSoon is acquire for a request, which must not wait for long.
func (m *Manager) acquireSoon() error {
	ctx, cancel := context.WithTimeout(context.Background(), busyWait)
	defer cancel()
	return m.acquire(ctx)
}

func (m *Manager) release() { <-m.busy }

// Reload loads the configuration again and applies the settings that can change while the server runs. It
// returns the others that have changed. It logs its result.
func (m *Manager) Reload(ctx context.Context) (needRestart []string, err error) {
	if err := m.acquire(ctx); err != nil {
		return nil, err
	}
	defer m.release()

	l, err := m.loadAgain()
	if err := m.use(l, err); err != nil {
		return nil, err
	}
	return m.needRestart(l), nil
}

// loadAgain is load for a running server, which must not lose what it has received.
func (m *Manager) loadAgain() (*Loaded, error) {
	running := m.running.Load()
	if running.InPod() {
		installed, _ := LoadInstalled(m.sources) // withSecrets reports the errors that remain
		return installed.withSecrets(running.record)
	}

	l, err := load(m.sources)
	if err != nil {
		return l, err
	}
	if m.hasLostFiles(l) {
		return l, errors.New("the files from ticketing apply are missing or damaged: apply the bundle again")
	}
	return l.keeping(running.record)
}

// hasLostFiles reports whether a configuration lacks the received files without a new installation. The running
// server still has their content, which is better than credentials that may have been revoked.
func (m *Manager) hasLostFiles(l *Loaded) bool {
	running := m.running.Load()
	return running.Received() && !l.Received() && !l.installation.supersedes(running.record)
}

// use makes the server use a configuration, unless loading it has failed.
func (m *Manager) use(l *Loaded, err error) error {
	if err == nil {
		LogWarnings(m.log, l.Warnings)
		err = m.server.Reload(l.Config, l.Outbound)
	}
	m.server.SetReloadFailed(err != nil)
	if err != nil {
		m.logFailure(err)
		return err
	}

	before := m.running.Swap(l)
	if revision.Follows(before.CredentialRevision(), l.CredentialRevision()) {
		m.log.Warn("an older revision was installed: credentials that were revoked since then work again",
			"revision", l.CredentialRevision().String(), "before", before.CredentialRevision().String())
	}
	m.rememberRevocations(before, l)
	m.settle(l)
	return nil
}

func (m *Manager) logFailure(err error) {
	faults, ok := errors.AsType[config.Faults](err)
	if !ok {
		m.log.Error("reload failed; the previous configuration stays in effect", "error", err)
		return
	}
	for _, f := range faults {
		m.log.Error("invalid setting in the new configuration", "source", f.Source, "setting", f.Key, "error", f.Text)
	}
	m.log.Error("reload failed; the previous configuration stays in effect", "errors", len(faults))
}

// LogWarnings logs the warnings of a configuration.
func LogWarnings(log *slog.Logger, warnings config.Warnings) {
	for _, w := range warnings {
		log.Warn(w.Text, "source", w.Source, "setting", w.Key)
	}
}

// settle records and reports a configuration that the server has taken. The server has locked the data directory.
func (m *Manager) settle(l *Loaded) {
	m.server.PublishFacts()
	if l.record == nil {
		return
	}

	m.log.Info("using a revision of the bundle", "revision", l.Revision.String(), "source", sourceOf(l))
	if why := l.Returned(); why != "" {
		m.log.Error("cannot start with the new settings; using the "+string(l.record.Fallback)+" ones", "error", why)
	}
	if why := l.Unconfirmed(); why != "" {
		m.log.Error("this node may accept credentials that were revoked; run ticketing apply with the newest bundle", "reason", why)
	}
	for _, name := range l.unusedLists() {
		m.log.Warn("this node doesn't use a file of the bundle, so it may accept tokens that were revoked there",
			"file", name, "instead", l.listPaths()[name])
	}
	for _, why := range l.refusals {
		m.log.Error("refused a mounted Secret; the previous credentials or certificates stay in effect", "error", why)
	}
	if err := save(l); err != nil {
		m.log.Warn("cannot record the configuration in the data directory", "error", err)
	}
}

// save writes the record of a configuration, and deletes what it makes unnecessary.
func save(l *Loaded) error {
	stored, _ := l.store.readRecord() // a damaged one is replaced
	if !reflect.DeepEqual(stored, l.record) {
		if err := l.store.writeRecord(l.record); err != nil {
			return err
		}
	}

	err := errors.Join(l.store.sweep(l.record), l.store.markReceived(l.Received() || l.taken() != nil))
	if l.installation.hasTwin(l.store) {
		err = errors.Join(err, os.Remove(filepath.Join(string(l.store), twinFile)))
	}
	return err
}

func (m *Manager) needRestart(l *Loaded) []string {
	keys := append([]string{}, config.NeedRestart(m.started.Load().Config, l.Config)...)
	return append(keys, l.waitingSettings...)
}

func sourceOf(l *Loaded) string {
	if l.Received() {
		return apitypes.BundleReceived
	}
	return apitypes.BundleInstalled
}

// Status describes the configuration in effect. For the settings that need a restart, it reads the files, so that
// the answer doesn't depend on whether a reload has finished.
func (m *Manager) Status() apitypes.Bundle {
	l := m.running.Load()
	status := apitypes.Bundle{
		Node: l.Config.Cluster.NodeID, Allowed: l.Config.Cluster.AllowApply && !l.InPod(), Source: sourceOf(l),
		Returned: l.Returned(), Unconfirmed: l.Unconfirmed(),
	}
	if !l.Revision.IsZero() {
		status.Revision, status.Copy = &l.Revision, l.copyState()
		status.ConsoleFallback = true // see ConsoleCertificates
		status.UnusedFiles = l.unusedLists()
	}
	if l.HasTaken() {
		taken := l.CredentialRevision()
		status.Taken, status.TakenRevision = taken.Encode(), taken.Number
	}

	next, err := load(m.sources)
	if err != nil {
		next = l
	}
	status.NeedRestart = m.needRestart(next)
	return status
}

// Describe adds what the other nodes must know about the configuration in effect.
func (m *Manager) Describe(f *facts.Facts) {
	l := m.running.Load()
	f.Returned, f.Unconfirmed = l.Returned(), l.Unconfirmed()
	f.Credentials, f.Tokens = l.credentialDigest(), l.tokenDigest()
	f.NeedRestart = m.needRestart(l)
	f.InPod, f.Refused = l.InPod(), strings.Join(l.refusals, "; ")
	if !l.Revision.IsZero() {
		f.Revision = revision.Short(l.Revision)
	}
	if l.HasTaken() {
		f.Taken = &facts.Label{Number: l.CredentialRevision().Number, ID: l.CredentialRevision().ID}
	}
}

// Withdrawn reports whether the revision in effect has withdrawn an operator's certificate.
func (m *Manager) Withdrawn(operator *x509.Certificate) bool {
	return m.running.Load().withdraws(operator)
}

// Restored makes a node doubt its credentials if it took its empty data directory for a first start: a cluster that
// restores a backup has run before.
func (m *Manager) Restored() {
	if m.acquireSoon() != nil {
		return // only an apply takes that long, and it confirms the credentials
	}
	defer m.release()
	l := *m.running.Load()
	if l.record == nil || !l.record.Assumed {
		return
	}
	r := *l.record
	r.Assumed, r.Unconfirmed = false, backupRestored
	l.record = &r
	m.running.Store(&l)
	m.settle(&l)
}
