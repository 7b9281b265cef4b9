package nodeconfig

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/admin/api/edit"
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/core/config/outbound"
	"github.com/ticketing-io/ticketing/core/config/revision"
	"github.com/ticketing-io/ticketing/deploy/bundle/description"
	"github.com/ticketing-io/ticketing/internal/base/durable"
)

// maxStagedFiles is the number of files in descriptionsDir at which a node deletes those of abandoned changes.
const maxStagedFiles = 32

// Render returns a node's files for a change from the console, or an error if the change isn't allowed. own is the description
// of the files in effect.
type Render func(own []byte) (map[string][]byte, error)

// ApplyFromConsole is Apply for one step of a change from the console. Its error is an *answer.Problem.
func (m *Manager) ApplyFromConsole(ctx context.Context, step edit.Step, render Render) (apitypes.BundlePlan, error) {
	if err := m.acquireSoon(); err != nil {
		return apitypes.BundlePlan{}, m.rejected(err)
	}
	defer m.release()
	if err := m.checkAllowed(); err != nil {
		return apitypes.BundlePlan{}, m.rejected(err)
	}

	running := m.running.Load()
	files, sent, err := running.rendered(render)
	if err != nil {
		return apitypes.BundlePlan{}, m.rejected(err)
	}
	if sent.ID == running.Revision.ID { // other files under the same ID would be a change that nobody can see
		return apitypes.BundlePlan{}, nil
	}
	plan, err := m.apply(ctx, apitypes.BundleRequest{Files: files, DryRun: true}, nil)
	if err != nil {
		return apitypes.BundlePlan{}, err
	}
	if others := otherEffects(&plan); others != nil {
		return apitypes.BundlePlan{}, Rejected("it would also change " + strings.Join(others, ", "))
	}
	if step == edit.Check {
		return plan, nil
	}
	if err := running.stageDescription(sent.ID, files[description.File]); err != nil {
		return apitypes.BundlePlan{}, Rejected("cannot store the description: " + err.Error())
	}
	if step == edit.Stage {
		return plan, nil
	}
	return m.apply(ctx, apitypes.BundleRequest{Files: files}, nil)
}

// rendered returns the files of a change, and their revision.
func (l *Loaded) rendered(render Render) (files map[string][]byte, sent revision.Revision, err error) {
	own, _ := l.description() // it is reported as missing
	d, err := description.Parse(own)
	if err != nil || d.Revision.ID != l.Revision.ID {
		return nil, sent, fmt.Errorf("it lacks the description of its revision %s", l.Revision)
	}
	files, err = render(own)
	if err != nil {
		return nil, sent, err
	}
	sent, err = revision.Parse(files[revision.File])
	return files, sent, err
}

// otherEffects returns the settings and files in a plan that the console may not change. Even an allowed description can
// have such effects, because another version of the program may have rendered the files in use.
func otherEffects(plan *apitypes.BundlePlan) (names []string) {
	editable := []string{"namespace", "webhook.receiver", "webhook.url_file", "webhook.cluster_name"}
	for _, s := range plan.Settings {
		if !slices.Contains(editable, s.Key) {
			names = append(names, s.Key)
		}
	}
	for _, name := range plan.Files {
		isReceiverSecret := strings.HasPrefix(name, "webhook-") && name != outbound.File
		if !isMerged(name) && !isReceiverSecret {
			names = append(names, name)
		}
	}
	return names
}

// stageDescription stores the description of a change from the console before any node uses it.
func (l *Loaded) stageDescription(id string, data []byte) error {
	entries, _ := os.ReadDir(l.store.descriptionPath("")) // it may not exist yet
	if len(entries) >= maxStagedFiles {
		if err := l.store.sweepDescriptions(l.Revision.ID, l.CredentialRevision().ID); err != nil {
			return err
		}
	}
	if err := l.store.mark(id, edit.CopyNeeded); err != nil {
		return err
	}
	return l.store.addDescription(id, data)
}

// checkAdminRemains returns an error if no admin could sign in with a token. That can follow from edits on the node.
func checkAdminRemains(next *Loaded) error {
	canSignIn := func(c access.Credential) bool { return isAdmin(c) && !c.Expired(time.Now()) }
	if !slices.ContainsFunc(next.Credentials, canSignIn) {
		return errors.New("no valid admin token with the role admin would remain")
	}
	return nil
}

// MarkCopied records that an admin has a copy of a revision, if that is the node's newest. Its error is an *answer.Problem.
func (m *Manager) MarkCopied(number int) error {
	if err := m.acquireSoon(); err != nil {
		return Rejected(err.Error())
	}
	defer m.release()
	l := m.running.Load()
	newest := l.CredentialRevision()
	if newest.Number != number {
		return nil
	}
	if err := l.store.mark(newest.ID, edit.CopyMade); err != nil {
		return Rejected("cannot record the copy: " + err.Error())
	}
	return nil
}

// markName returns the name of the empty file that records edit.CopyNeeded or edit.CopyMade for a revision.
func markName(id, state string) string { return id + ".copy-" + state }

func (s store) mark(id, state string) error {
	if err := s.makeDir(descriptionsDir); err != nil {
		return err
	}
	return durable.WriteFile(s.descriptionPath(markName(id, state)), nil)
}

// copyState returns api.Bundle.Copy.
func (l *Loaded) copyState() string {
	for _, state := range []string{edit.CopyMade, edit.CopyNeeded} {
		if exists(l.store.descriptionPath(markName(l.CredentialRevision().ID, state))) {
			return state
		}
	}
	return edit.CopyUnknown
}
