package diagnosis

import (
	"fmt"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/manual/explain"
	"github.com/ticketing-io/ticketing/core/config/revision"
)

const catchUpHint = "If the change was made in the console, finish it in Settings. Otherwise run: ticketing apply BUNDLE"

// behindWarnings returns a warning for each node that lacks the newest revision among the nodes. They are not
// problems, because nodes differ during every installation, and scripts that restart nodes wait for health.
func behindWarnings(nodes []nodeFacts) (warnings []apitypes.Notice) {
	var newest revision.Revision
	var newestNode string
	var inPods bool
	for _, n := range nodes {
		if n.Revision != nil && n.Revision.Number > newest.Number {
			newest, newestNode, inPods = *n.Revision, n.id, n.InPod
		}
	}
	if newest.IsZero() {
		return nil
	}

	for _, n := range nodes {
		var has revision.Revision
		if n.Revision != nil {
			has = *n.Revision
		}
		if has.ID == newest.ID {
			continue
		}

		w := apitypes.Notice{
			Name:    apitypes.KindBehind,
			Kind:    apitypes.KindBehind,
			Topic:   explain.Bundle,
			Message: fmt.Sprintf("node %s is behind: it has revision %s of the bundle, and node %s has %s", n.id, has, newestNode, newest),
			Hint:    "It may reject new tokens and accept revoked ones. " + catchUpHint,
		}
		if n.CredentialRevision().ID == newest.ID {
			w.Hint = "It has taken the newest credentials from another node, but lacks the other changes. " + catchUpHint
		}
		if has.Number == newest.Number {
			w.Message = fmt.Sprintf("nodes %s and %s have files from different copies of the bundle: revisions %s and %s",
				newestNode, n.id, newest, has)
			w.Hint = "They may accept different tokens. Choose one copy with ticketing generate pull BUNDLE --prefer NODE, " +
				"repeat the changes that it lacks, and run: ticketing apply BUNDLE"
		}
		if inPods {
			w.Hint = "They may accept different tokens. If this lasts, run kubectl apply -k and restart.sh with the newest copy of the bundle."
		}
		warnings = append(warnings, w)
	}
	return warnings
}
