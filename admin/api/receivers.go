package api

import (
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/core/config"
)

// addReceivers says who learns of a problem. Having no receiver is a choice, so it doesn't change the health.
func (a *statusRoutes) addReceivers(o *apitypes.Overview) {
	receivers, heartbeat := a.Receivers()
	o.Notifies = receiversText(receivers, heartbeat)
	o.HasReceivers = len(receivers) > 0
	if o.Team != nil {
		o.Team.Notifies, o.Team.HasReceivers = teamReceiversText(receivers, o.Team.Manages)
	}
}

// receiversText names no namespace, because a support archive may have to hide those.
func receiversText(receivers []config.Receiver, heartbeat bool) string {
	var names []string
	for _, r := range receivers {
		details := r.Format
		if r.Namespaces != nil {
			details += ", some namespaces"
		}
		names = append(names, r.Name+" ("+details+")")
	}

	text := strings.Join(names, ", ")
	switch {
	case names == nil:
		text = "nobody: no receiver is set"
	case !slices.ContainsFunc(receivers, getsEverything):
		text += "; no receiver is set for other jobs or the server's health"
	}
	if heartbeat {
		return text + "; the heartbeat is on"
	}
	return text + "; no heartbeat"
}

// teamReceiversText names only the receivers of the managed namespaces.
func teamReceiversText(receivers []config.Receiver, manages []string) (text string, hasReceivers bool) {
	var names []string
	uncovered := slices.Clone(manages)
	for _, r := range receivers {
		receives := func(prefix string) bool { return slices.Contains(r.Namespaces, prefix) }
		if slices.ContainsFunc(manages, receives) {
			names = append(names, r.Name+" ("+r.Format+")")
			uncovered = slices.DeleteFunc(uncovered, receives)
		}
	}

	switch {
	case slices.ContainsFunc(receivers, getsEverything):
		names = append(names, "the receivers of the whole server")
	case names == nil:
		return "nobody: your namespaces have no receiver", false
	case len(uncovered) > 0:
		return strings.Join(names, ", ") + "; no receiver is set for " + strings.Join(uncovered, ", "), true
	}
	return strings.Join(names, ", "), true
}

func getsEverything(r config.Receiver) bool { return r.Namespaces == nil }
