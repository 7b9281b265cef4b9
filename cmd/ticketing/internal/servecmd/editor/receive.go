package editor

import (
	"cmp"
	"context"
	"errors"
	"path"
	"time"

	"github.com/ticketing-io/ticketing/admin/api/edit"
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/core/config/revision"
	"github.com/ticketing-io/ticketing/deploy"
	"github.com/ticketing-io/ticketing/deploy/bundle/description"
	"github.com/ticketing-io/ticketing/deploy/nodeconfig"
)

// This file has what each node does for the console's node, which it doesn't trust.

// offError marks an answer that means that editing is off, rather than broken.
type offError struct{ error }

// Unwrap returns the answer.
func (e offError) Unwrap() error { return e.error }

var errOff = offError{rejected("changes in the console are turned off",
	"To turn them on, add console_changes = true at the top of cluster.toml, and run: ticketing generate render DIR --apply")}

// editableSpec returns the Spec in the node's description, or an error if editing is off.
func (e *Editor) editableSpec() (deploy.Spec, error) {
	data, err := e.Files.Description()
	if errors.Is(err, nodeconfig.ErrApplyOff) || errors.Is(err, nodeconfig.ErrNoDescription) {
		return deploy.Spec{}, offError{err}
	}
	if err != nil {
		return deploy.Spec{}, rejected("the console can't change the settings: "+err.Error(), "")
	}
	return specIfEditable(data)
}

func specIfEditable(data []byte) (deploy.Spec, error) {
	d, err := description.Parse(data)
	if err != nil {
		return deploy.Spec{}, rejected(err.Error(), "Apply the newest bundle again.")
	}
	spec, err := deploy.ParseSpec([]byte(d.Files[deploy.SpecFile]))
	if err != nil {
		return deploy.Spec{}, rejected("cannot read the cluster's description: "+err.Error(), "Upgrade this node to the version that made it.")
	}
	if !spec.ConsoleChanges {
		return deploy.Spec{}, errOff
	}
	return spec, nil
}

// Describe implements edit.Editor.
func (e *Editor) Describe(r edit.DescriptionRequest) (edit.Description, error) {
	if _, err := e.editableSpec(); err != nil {
		return edit.Description{}, err
	}
	if r.Copied != 0 {
		if err := e.Files.MarkCopied(r.Copied); err != nil {
			return edit.Description{}, err
		}
	}
	data, err := e.Files.Description()
	return edit.Description{Data: data}, err
}

// Receive implements edit.Editor.
func (e *Editor) Receive(ctx context.Context, o edit.Offer) (edit.Receipt, error) {
	var sent revision.Revision
	plan, err := e.Files.ApplyFromConsole(ctx, o.Step, func(own []byte) (map[string][]byte, error) {
		b, err := e.checked(own, o.Description)
		if err != nil {
			return nil, err
		}
		sent, err = b.Revision()
		if err != nil {
			return nil, err
		}
		return e.ownFiles(b)
	})
	return edit.Receipt{Kept: plan.Kept, Revision: sent.String(), Added: namesOf(plan.Added), Revoked: namesOf(plan.Revoked)}, err
}

// checked returns the bundle of an offered description, if a console may replace the node's own with it.
func (e *Editor) checked(own, offered []byte) (*deploy.Bundle, error) {
	if _, err := specIfEditable(own); err != nil {
		return nil, err
	}
	offered, err := withDatesOf(own, offered)
	if err != nil {
		return nil, err
	}
	before, errBefore := e.pull(own)
	after, errAfter := e.pull(offered)
	if err := cmp.Or(errBefore, errAfter); err != nil {
		return nil, err
	}
	return after, deploy.CheckConsoleChange(before, after, time.Now())
}

// withDatesOf returns the offered description with the node's own dates. A render renews them, and a node that was installed
// with a new date wouldn't wait for the locks of a cluster that has lost its data.
func withDatesOf(own, offered []byte) ([]byte, error) {
	before, errBefore := description.Parse(own)
	after, errAfter := description.Parse(offered)
	if err := cmp.Or(errBefore, errAfter); err != nil {
		return nil, err
	}
	for name := range after.Files {
		if path.Base(name) == revision.MadeFile {
			after.Files[name] = before.Files[name]
		}
	}
	return after.Encode()
}

func (e *Editor) pull(data []byte) (*deploy.Bundle, error) {
	return deploy.Pull(nil, data, deploy.PullOptions{Version: e.Version})
}

// ownFiles returns this node's files, which include the description.
func (e *Editor) ownFiles(b *deploy.Bundle) (map[string][]byte, error) {
	contents, err := b.Contents()
	if err != nil {
		return nil, err
	}
	files := contents.Files[e.Self]
	switch {
	case files == nil:
		return nil, errors.New("this node was removed from the bundle")
	case files[description.File] == nil:
		return nil, description.ErrTooLarge
	}
	return files, nil
}

func namesOf(credentials []apitypes.BundleCredential) (names []string) {
	for _, c := range credentials {
		names = append(names, c.String())
	}
	return names
}
