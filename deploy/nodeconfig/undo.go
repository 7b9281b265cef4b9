package nodeconfig

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/core/config/revision"
	"github.com/ticketing-io/ticketing/internal/base/certs"
)

// Undoes lists what an appliance would undo by installing these files, or nothing if they descend from its revision.
// It returns an error if the node is busy, or if CheckUpload refuses such files anyway.
func (m *Manager) Undoes(files map[string][]byte) ([]string, error) {
	if err := m.acquireSoon(); err != nil {
		return nil, err
	}
	defer m.release()

	running := m.running.Load()
	own := running.CredentialRevision()
	sent, _ := revision.Parse(files[revision.File]) // files of a bundle without revisions have none
	if own.IsZero() || sent.Descends(own) {
		return nil, nil
	}
	list := []string{revisionChange(own, sent)}

	const unknown = "The node can't compare the files. Tokens that you have revoked may work again."
	files, _, err := acceptedOf(files)
	if err != nil || running.record == nil {
		return append(list, unknown), nil
	}
	defer m.sweep()
	r, err := running.stage(files)
	if err != nil {
		return append(list, unknown), nil
	}
	replacing := *running
	replacing.replaced = own.ID
	next, err := replacing.with(r)
	if err := CheckUpload(running, next, err, certs.Now()); err != nil {
		return nil, next.withBundleNames(err)
	}
	return append(list, undoneBy(planOf(running, next))...), nil
}

func revisionChange(own, sent revision.Revision) string {
	if own.Descends(sent) {
		return fmt.Sprintf("The node goes back from revision %d to revision %d.", own.Number, sent.Number)
	}
	return fmt.Sprintf("The node replaces revision %d with files from another copy of the bundle.", own.Number)
}

// undoneBy describes a plan in sentences, starting with the credentials that it brings back.
func undoneBy(plan apitypes.BundlePlan) (list []string) {
	add := func(format string, c apitypes.BundleCredential) {
		kind := strings.Replace(c.Kind, apitypes.AdminCredential, "admin token", 1)
		list = append(list, fmt.Sprintf(format, kind, c.Name))
	}
	for _, c := range plan.Added {
		add("The old %s %q becomes valid.", c)
	}
	for _, c := range plan.Revoked {
		add("The current %s %q stops working.", c)
	}
	for _, c := range plan.Changed {
		add("The rights of the %s %q change.", c)
	}
	for _, s := range plan.Settings {
		list = append(list, fmt.Sprintf("The setting %s changes from %s to %s.", s.Key, cmp.Or(s.From, "none"), cmp.Or(s.To, "none")))
	}
	if others := slices.DeleteFunc(plan.Files, isMerged); len(others) > 0 {
		list = append(list, "These files change: "+strings.Join(others, ", ")+".")
	}
	return list
}
