package story

import (
	"cmp"
	"strconv"
	"strings"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/audit"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
	"github.com/ticketing-io/ticketing/telemetry/problems"
)

// deed is what an action does: its verb in the present and in the past, and the rest of the sentence.
type deed struct{ does, did, what string }

var deeds = map[string]deed{
	"force-release":          {"release", "released", "the lock by force"},
	"release-all":            {"release", "released", "several locks by force"},
	"end-cooldown":           {"end", "ended", "the cooldown"},
	"stop":                   {"ask", "asked", "the holder to stop"},
	"pause-job":              {"pause", "paused", "the job"},
	"resume-job":             {"resume", "resumed", "the job"},
	"reset-job":              {"reset", "reset", "the job"},
	"forget-job":             {"remove", "removed", "the job"},
	"drop-waiter":            {"remove", "removed", "a waiter from the queue"},
	"close-connection":       {"close", "closed", "a connection"},
	"drain":                  {"drain", "drained", "a node"},
	"transfer":               {"transfer", "transferred", "the leadership"},
	"add-member":             {"add", "added", "a node"},
	"promote-member":         {"promote", "promoted", "a node to voter"},
	"remove-member":          {"remove", "removed", "a node"},
	"stop-expecting-backups": {"tell", "told", "the server to stop expecting daily backups"},
	"finalize-upgrade":       {"finalize", "finalized", "the upgrade"},
	"snapshot":               {"make", "made", "a backup"},
	"restore-snapshot":       {"restore", "restored", "a backup"},
	"download-backup":        {"download", "downloaded", "a backup"},
	"download-support":       {"download", "downloaded", "a support archive"},
	"test-receiver":          {"send", "sent", "a test notification"},
	"waive-grace-period":     {"waive", "waived", "the grace period"},
	"generate":               {"create", "created", "a bundle"},
	"apply-bundle":           {"apply", "applied", "a bundle"},
	"change-settings":        {"change", "changed", "the settings"},
	"finish-settings":        {"finish", "finished", "a settings change"},
	"receive-settings":       {"pass on", "passed on", "a settings change"},
	"download-description":   {"download", "downloaded", "the cluster's description"},
	"pull-bundle":            {"pull", "pulled", "the bundle"},
	"configure-appliance":    {"configure", "configured", "the appliance"},
	"restart-appliance":      {"ask", "asked", "an appliance to restart"},
	"install-update":         {"install", "installed", "an update"},
	"take-restart-turn":      {"reserve", "reserved", "the turn to restart a node"},
	"restart-node":           {"restart", "restarted", "a node"},
}

// labels name the parameters that a reader cares about. The others, such as IDs, are only in the event's fields.
var labels = [][2]string{
	{"change", "Change"}, {"machine", "Host"}, {"prefix", "Keys that begin with"}, {"to", "New leader"},
	{"receiver", "Receiver"}, {"failed", "Failed receivers"}, {"released", "Locks released"},
	{"excluded", "Locks in other teams' namespaces, which stayed"}, {"added", "Tokens added"},
	{"revoked", "Tokens revoked"}, {"pending", "Nodes that still lack it"},
}

// OfAction returns the words for an admin's action at a Unix time. o has only what the user may see.
func OfAction(o events.Operator, at units.Millis) apitypes.Words {
	target := o.Fields()
	d, isKnown := deeds[o.Action]
	if !isKnown {
		d = deed{"use", "used", o.Action}
	}
	what := objectOf(o.Action, target, d.what)
	pause := when(o.Pause > 0, " for "+spoken(o.Pause))
	var sequel string
	if o.Action == "stop" {
		sequel = when(o.Pause > 0, ", and paused the job"+pause)
	} else {
		what += pause
	}

	who := cmp.Or(o.User, problems.AnAdmin)
	attempt := who + " tried to " + d.does + " " + what
	w := say("action", notable, who+" "+d.did+" "+what+sequel, when(o.Reason != "", "Reason: “"+o.Reason+"”."))
	switch o.Outcome {
	case audit.Pending:
		w.Text = who + " began to " + d.does + " " + what + ", but the work had to stop first"
	case audit.Rejected:
		w.Text = attempt + ", which was rejected"
	case audit.Unknown:
		w.Text = attempt + ", with an unknown result"
	case audit.Requested:
		w.Text = attempt + ", and the audit log has no result"
	default:
		if o.Pause > 0 {
			w.Until = at + o.Pause
		}
	}

	for _, label := range labels {
		if value := target[label[0]]; value != "" {
			w.Notes = append(w.Notes, label[1]+": "+sentence(value))
		}
	}
	if target["now"] != "" {
		w.Notes = append(w.Notes, "Without waiting for the work to stop.")
	}
	return w
}

// objectOf puts the names from an action's parameters into the rest of its sentence.
func objectOf(action string, target map[string]string, what string) string {
	client, id := target["client"], target["id"]
	switch {
	case action == "drop-waiter" && client != "":
		return client + " from the queue"
	case action == "release-all" && client != "":
		return "the locks of " + client + " by force"
	case strings.HasPrefix(what, "a node") && id != "":
		return "node " + id + strings.TrimPrefix(what, "a node")
	}
	return what + when(id != "", " ("+id+")")
}

// OfAuditLine returns the words for a line of the audit log.
func OfAuditLine(line *audit.Line) apitypes.Words {
	pause, _ := strconv.ParseInt(cmp.Or(line.Target["pause_ms"], line.Target["for_ms"]), 10, 64) // 0 if it has none
	return OfAction(events.Operator{
		User: line.User, Target: events.TargetOf(line.Target), Pause: units.Millis(pause),
		Action: line.Action, Outcome: line.Outcome, Reason: line.Reason,
	}, units.UnixMillis(line.At))
}
