package nodeconfig

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/deploy/bundle/threeway"
	"github.com/ticketing-io/ticketing/internal/base/certs"
)

// This file finds the harm that an installation would do.

// Refusal says why an installation must not go on, unless the admin insists.
type Refusal struct{ Reason, Cure string }

// refusalOf returns why the merged files of a bundle must not be installed, or nil.
func (l *Loaded) refusalOf(bundle installation, merged map[string][]byte) *Refusal {
	own, next := l.CredentialRevision(), bundle.load()
	// install.sh demands --replace-keys for that, as after the loss of a bundle.
	isNewBundle := own.Cluster != next.Revision.Cluster && !l.trusts(next)
	// An appliance installs its volume at each start, and keeps what it has taken from other nodes.
	isBoot := l.installation.isAppliance() && next.Revision.ID == l.Revision.ID
	rotated := l.rotatedClients(merged)

	var r Refusal
	switch {
	case own.IsZero(), isNewBundle, isBoot:
		return nil
	case !next.Revision.Descends(own):
		r.Reason = fmt.Sprintf("the node has revision %s from another copy of the bundle, and this one has revision %s", own, next.Revision)
		if own.Descends(next.Revision) {
			r.Reason = fmt.Sprintf("the bundle is outdated: it has revision %s, and the node already has %s", next.Revision, own)
		}
		for _, what := range l.revived(bundle, merged) {
			r.Reason += "\n  would become valid: " + what
		}
		r.Cure = `Use the current bundle, because this one would undo its changes. "ticketing generate pull" fetches it.`
	case len(rotated) > 0 && l.takesApplyOf(next):
		r.Reason = rotationText(rotated)
		r.Cure = `When the client's machines have their new files, run "ticketing apply", and then install again.`
	default:
		return nil
	}

	if l.installation.isAppliance() {
		r.Cure += ` To install anyway, upload the file with "ticketing appliance configure --replace".`
	} else {
		r.Cure += " To install anyway: ticketing generate installer BUNDLE " + next.Config.Cluster.NodeID + " | ssh root@HOST sh -s -- --replace"
	}
	return &r
}

// isAppliance reports whether an appliance has installed the files from a volume.
func (in installation) isAppliance() bool { return exists(in.path(VolumeFile)) }

// rotatedClients returns the clients that stay, but lose their token. A node that has lost its data returns none: it
// may have the tokens of long ago.
func (l *Loaded) rotatedClients(merged map[string][]byte) (names []string) {
	if !l.store.hasData() || l.Unconfirmed() != "" {
		return nil
	}
	before, _ := parseTokens(l.listInEffect(tokensFile)) // addFile has reported the errors of both lists
	after, _ := parseTokens(merged[tokensFile])
	for _, token := range before {
		if hasID(after, token.id) && !hasSecret(after, token) {
			names = append(names, token.id) // never a secret: a token without a name can't keep its ID
		}
	}
	return names
}

// hasSecret reports whether a list has the secret of a token, under any name.
func hasSecret(list []entry, token entry) bool {
	return slices.ContainsFunc(list, func(e entry) bool { return secretOf(e) == secretOf(token) })
}

// secretOf returns the secret of a client token, with the end of its line.
func secretOf(token entry) string { return token.text[strings.LastIndex(token.text, " ")+1:] }

// takesApplyOf reports whether both configurations allow apply, and whether it could connect to the running node.
func (l *Loaded) takesApplyOf(next *Loaded) bool {
	isAllowed := l.Config.Cluster.AllowApply && next.Config.Cluster.AllowApply
	own, err := certs.Parse(l.pem(l.Config.Cluster.Cert))
	isValid := err == nil && certs.Now().Before(own.End()) // no certificate outlives its CA
	return isAllowed && isValid && l.trusts(next) && next.trusts(l)
}

func rotationText(clients []string) string {
	return "this bundle ends the rotation of the client token " + strings.Join(clients, ", ") + ": jobs that still have the old one lose their locks"
}

// rotationWarning names the tokens whose rotation a later revision ends.
func (l *Loaded) rotationWarning(bundle installation, merged map[string][]byte) string {
	rotated := l.rotatedClients(merged)
	if len(rotated) == 0 || !bundle.revision.Descends(l.CredentialRevision()) {
		return ""
	}
	return "WARNING: " + rotationText(rotated) + ".\n"
}

// olderWarning names the credentials that come back if a bundle doesn't descend from the node's revision.
func (l *Loaded) olderWarning(bundle installation, merged map[string][]byte) string {
	own, next := l.CredentialRevision(), bundle.revision
	if own.IsZero() || next.Descends(own) {
		return ""
	}

	var text strings.Builder
	if l.taken() != nil && own.Descends(next) {
		fmt.Fprintf(&text, "WARNING: this bundle has revision %d. The node keeps the newer credentials of revision %d, which it has taken "+
			"from another node.\nRun \"ticketing apply\" with the current bundle.\n", next.Number, own.Number)
		return text.String()
	}

	origin := "another bundle, or a copy with other changes"
	cure := `install the node again from the right bundle, with --replace: "ticketing apply" would be refused`
	if own.Descends(next) {
		origin = "a newer copy of this bundle"
		cure = `run "ticketing apply" with the current bundle, or install the node again from it`
	}

	fmt.Fprintf(&text, "WARNING: the node has revision %d from %s. Revision %d replaces it.\n", own.Number, origin, next.Number)
	for _, what := range l.revived(bundle, merged) {
		fmt.Fprintf(&text, "  becomes valid: %s\n", what)
	}
	fmt.Fprintf(&text, "Clients and users that this bundle lacks lose their access. If this was a mistake, %s.\n", cure)
	return text.String()
}

// revived describes what gives access after an installation, and doesn't now.
func (l *Loaded) revived(bundle installation, merged map[string][]byte) (list []string) {
	tokens, _ := parseTokens(merged[tokensFile]) // both lists are results of a merge
	users, _ := parseCredentials(merged[credentialsFile])
	tokensNow, _ := parseTokens(l.listInEffect(tokensFile))
	usersNow, _ := parseCredentials(l.listInEffect(credentialsFile))

	for _, t := range tokens {
		if !hasSecret(tokensNow, t) {
			list = append(list, "the token of the client "+strings.TrimPrefix(t.label, apitypes.ClientCredential+" "))
		}
	}
	known := threeway.Texts(usersNow)
	for _, u := range users {
		if known[u.id] != u.text && !isRemoval(u) {
			list = append(list, fmt.Sprintf("the console user '%s' with the role '%s'", u.id, u.credential.Role))
		}
	}
	for _, w := range l.CredentialRevision().Withdrawn {
		if !bundle.revision.Withdrawn.Covers(w.Name, w.Through) {
			list = append(list, "the operator certificate of "+w.Name)
		}
	}

	const clusterCA = "tls/cluster-ca.pem"
	trusted, _ := l.delivered(clusterCA) // only a merged file can fail
	if !bytes.Equal(bundle.content(clusterCA), trusted) {
		list = append(list, "another cluster CA, with its operators. The node may lose contact with its cluster")
	}
	return list
}
