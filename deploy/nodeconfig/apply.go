package nodeconfig

import (
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/deploy/bundle/description"
	"github.com/ticketing-io/ticketing/internal/base/certs"
)

// insecureKey is fixed for an apply too, because only the owner of a machine may open it to everybody.
const insecureKey = "insecure"

// Apply validates the files of a request from an operator. Unless it is a dry run, it stores them and reloads
// the server. Its error is an *answer.Problem.
func (m *Manager) Apply(ctx context.Context, request apitypes.BundleRequest, operator []*x509.Certificate) (apitypes.BundlePlan, error) {
	if err := m.acquireSoon(); err != nil {
		return apitypes.BundlePlan{}, m.rejected(err)
	}
	defer m.release()
	if err := m.checkAllowed(); err != nil {
		return apitypes.BundlePlan{}, m.rejected(err)
	}
	return m.apply(ctx, request, operator)
}

// apply is Apply for a caller that has acquired the Manager. operator is nil for a change from the console.
func (m *Manager) apply(ctx context.Context, request apitypes.BundleRequest, operator []*x509.Certificate) (apitypes.BundlePlan, error) {
	defer m.sweep()

	running := m.running.Load()
	files, keyless := running.withoutKeylessCertificates(request.Files)
	next, err := m.prepare(files, operator)
	if err != nil {
		return apitypes.BundlePlan{}, m.rejected(err)
	}
	plan := planOf(running, next)
	if running.lacksDescription(next.Revision, files[description.File]) {
		plan.Files = append(plan.Files, description.File)
	}
	plan.NeedRestart = m.needRestart(next)
	plan.NeedInstall = m.needInstall(next, files)
	plan.NeedKey = keyless
	if request.DryRun {
		return plan, nil
	}

	if err := m.commit(ctx, next, files); err != nil {
		return apitypes.BundlePlan{}, err
	}
	plan.Done = true
	return plan, nil
}

// needInstall returns the files of a request that only an installation can put into effect.
func (m *Manager) needInstall(next *Loaded, files map[string][]byte) []string {
	names := next.installation.uninstalled(files)
	if m.appliance != nil {
		names = append(names, m.appliance.NeedBoot(files)...)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

func (m *Manager) checkAllowed() error {
	l := m.running.Load()
	if l.InPod() {
		return errors.New("this node gets its files from Secrets: use kubectl apply -k")
	}
	if !l.Config.Cluster.AllowApply {
		return FixedError{"this node, because its configuration lacks " + allowKey + " = true"}
	}
	if l.record == nil {
		return FixedError{"this node, because no bundle with a revision has installed its files"}
	}
	return nil
}

// prepare stages and validates new files, and returns the configuration that they give.
func (m *Manager) prepare(request map[string][]byte, operator []*x509.Certificate) (_ *Loaded, err error) {
	if m.appliance != nil {
		request, err = m.appliance.Unpack(request)
		if err != nil {
			return nil, err
		}
	}
	files, sent, err := acceptedOf(request)
	if err != nil {
		return nil, err
	}

	// The files on disk can be newer than those in effect: after an edit, or if Compose mounts the bundle.
	running := m.running.Load()
	stored, err := load(m.sources) // the new files may cure its errors
	if stored.record == nil {
		return nil, cmp.Or[error](err, FixedError{"this node, because its installed files no longer allow that"})
	}
	if err := cmp.Or(checkDescent(running.CredentialRevision(), sent), checkDescent(stored.CredentialRevision(), sent)); err != nil {
		return nil, err
	}

	r, err := stored.stage(files)
	if err != nil {
		return nil, err
	}
	next, err := stored.with(r)
	err = m.check(stored, next, err, operator)
	if err != nil {
		return nil, next.withBundleNames(err)
	}
	return next, checkAllowance(files[SettingsFile])
}

// check returns an error unless next can replace the configuration. loadErr is the error of loading it.
func (m *Manager) check(stored, next *Loaded, loadErr error, operator []*x509.Certificate) error {
	// checkPaths comes first, because other errors could describe files that the operator may not read.
	if err := cmp.Or(checkPaths(stored, next), loadErr); err != nil {
		return err
	}
	more := []string{insecureKey}
	if m.appliance != nil {
		more = append(more, membersKey) // as in CheckUpload, which has the last word
	} else if err := checkGrowth(next); err != nil {
		return err
	}
	running := m.running.Load()
	return cmp.Or(
		checkFixed(&m.started.Load().Config, &next.Config, more...),
		checkCertificates(running, next, certs.Now()),
		checkOperator(running, next, operator),
	)
}

// withBundleNames returns an error that names staged files as the bundle does, because they are about to be deleted.
func (l *Loaded) withBundleNames(err error) error {
	if _, ok := errors.AsType[FixedError](err); ok {
		return err
	}
	var pairs []string
	for _, f := range l.record.Files {
		pairs = append(pairs, l.store.path(f.Stored), f.Name)
	}
	return errors.New(strings.NewReplacer(pairs...).Replace(err.Error()))
}

// commit puts a validated configuration into effect, for this run of the server and for later ones.
func (m *Manager) commit(ctx context.Context, next *Loaded, request map[string][]byte) (result error) {
	if err := next.store.addDescription(next.Revision.ID, request[description.File]); err != nil {
		return Unfinished(fmt.Errorf("store the description: %w", err))
	}
	r := next.record
	if m.appliance != nil {
		stored, err := m.appliance.Install(ctx, request)
		if !stored {
			return err
		}
		defer func() { result = cmp.Or(result, err) }() // a revocation must not wait for a time server
		in := next.installation
		in.revision = next.Revision
		r = in.newRecord()
	}

	if !next.Received() && !next.hasCopies {
		r.Sent = next.credentialDigest()
	}
	r.Previous = valuesOf(&m.started.Load().Config, m.needRestart(next))
	if err := keepSignOfService(m.running.Load(), next); err != nil {
		return Unfinished(fmt.Errorf("note that the data directory was emptied: %w", err))
	}
	if err := next.store.writeRecord(r); err != nil {
		return Unfinished(fmt.Errorf("store the configuration: %w", err))
	}
	l, err := load(m.sources)
	if err := m.use(l, err); err != nil {
		return Unfinished(fmt.Errorf("the configuration is stored, but not in effect: %w", err))
	}
	if err := l.store.sweepDescriptions(l.Revision.ID); err != nil {
		m.log.Warn("cannot delete unused files in the data directory", "error", err)
	}
	return nil
}

// sweep deletes staged files that have not come into effect.
func (m *Manager) sweep() {
	running := m.running.Load()
	keep := []*record{running.record}
	stored, _ := running.store.readRecord() // the files of a damaged one are of no use
	if stored != nil {
		keep = append(keep, stored)
	}
	if err := running.store.sweep(keep...); err != nil {
		m.log.Warn("cannot delete unused files in the data directory", "error", err)
	}
}

// Restart passes answered to Restarts, if the server could start again as the same node. Its error is an
// *answer.Problem.
func (m *Manager) Restart(answered <-chan struct{}) error {
	if err := m.acquireSoon(); err != nil {
		return m.rejected(err)
	}
	defer m.release()
	if err := m.checkAllowed(); err != nil {
		return m.rejected(err)
	}

	next, err := load(m.sources)
	if err != nil {
		return m.rejected(fmt.Errorf("the node could not start with its files: %w", err))
	}
	if err := checkFixed(&m.started.Load().Config, &next.Config, insecureKey); err != nil {
		return m.rejected(err)
	}
	m.restarting = true
	m.restart <- answered
	return nil
}

// Restarts receives a value when the server should stop, and start again with a new Manager. That value is closed
// when the operator has the answer.
func (m *Manager) Restarts() <-chan (<-chan struct{}) { return m.restart }

// rejected returns the answer for an error that has changed nothing.
func (m *Manager) rejected(err error) error {
	p := Rejected(err.Error())
	if _, ok := errors.AsType[FixedError](err); !ok {
		return p
	}
	p.Message = "ticketing apply " + p.Message
	if m.appliance != nil {
		p = p.WithHint(answer.NothingChanged, "Attach the node's appliance.iso to its machine, and restart it.")
	} else {
		p = p.WithHint(answer.NothingChanged, "Install the node's files on its machine with install.sh, and restart the server there. With Compose, recreate its container.")
	}
	return p
}

// Rejected returns the answer to an upload that has changed nothing.
func Rejected(message string) *answer.Problem {
	return answer.Problem{Status: http.StatusConflict, Code: answer.Rejected, Message: message}.WithHint(answer.NothingChanged, "")
}

// Unfinished returns the answer to an upload that may have taken effect in part.
func Unfinished(err error) *answer.Problem {
	return &answer.Problem{Status: http.StatusBadGateway, Code: answer.Unknown, Message: err.Error(), Hint: "Send the same files again."}
}
