package events

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/ticketing-io/ticketing/internal/base/units"
)

// Operator says who carried out an action, and on what. Like the audit log, it needs the role operator.
type Operator struct {
	User   string `json:"user"`
	Target string `json:"target,omitempty"` // beside the key

	// The history stores these inside Target and the event's text. See Complete.
	Action  string       `json:"action,omitempty"`
	Outcome string       `json:"outcome,omitempty"`
	Reason  string       `json:"reason,omitempty"`
	Pause   units.Millis `json:"pause_ms,omitempty"`
	Token   string       `json:"token,omitempty"` // with Pause: of the grant that was stopped
}

// Complete returns a copy that has all fields, also if the action comes from the history. text is that of its event.
// o may be nil.
func (o *Operator) Complete(text string) (whole Operator) {
	if o != nil {
		whole = *o
	}
	if whole.Action == "" {
		whole.Action, whole.Outcome, whole.Reason = splitAction(text)
		whole.Pause, whole.Token = pauseOf(whole.Fields())
	}
	return whole
}

// HasPublicReason reports whether all users may read the reason for an action. That of a stop or a pause is sent to
// clients anyway. The others are meant for the audit log, so they need the role operator.
func HasPublicReason(action string) bool { return action == "stop" || action == "pause-job" }

// PublicText returns the text of an event as all users may read it, which is without a reason for the audit log.
func PublicText(kind Kind, text string) string {
	if kind != Action {
		return text
	}
	name, outcome, _ := splitAction(text)
	if HasPublicReason(name) || outcome == "" {
		return text
	}
	return name + ", " + outcome
}

// splitAction splits the text of an action as the history stores it, such as "stop, done: stuck".
func splitAction(text string) (name, outcome, reason string) {
	name, rest, _ := strings.Cut(text, ", ")
	outcome, reason, _ = strings.Cut(rest, ": ")
	return name, outcome, reason
}

// TargetOf returns the stored form of an action's parameters, such as "for_ms 60000, machine web1". It has no key.
func TargetOf(fields map[string]string) string {
	var list []string
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		if name != "key" {
			list = append(list, name+" "+fields[name])
		}
	}
	return strings.Join(list, ", ")
}

// targetNames are the parameters that a Target can have.
var targetNames = strings.Fields(`added admin change client confirm connection cooldowns excluded failed for_ms id
	machine now pause_ms pending prefix raft receiver released revoked shorten to token up_to_token waiter`)

// Fields returns the parameters in Target. A value can be a list, so only a name that sorts later begins the next one.
func (o *Operator) Fields() map[string]string {
	fields, last := map[string]string{}, ""
	for part := range strings.SplitSeq(o.Target, ", ") {
		name, value, hasValue := strings.Cut(part, " ")
		isAddedToken := last == "added" && (name == "admin" || name == "client")
		if hasValue && !isAddedToken && name > last && slices.Contains(targetNames, name) {
			fields[name], last = value, name
		} else if last != "" {
			fields[last] += ", " + part
		}
	}
	return fields
}

// pauseOf returns the pause in the parameters of an action, and the fencing token of the grant that it stopped.
// Without a pause, both are zero.
func pauseOf(fields map[string]string) (pause units.Millis, token string) {
	ms, err := strconv.ParseInt(cmp.Or(fields["pause_ms"], fields["for_ms"]), 10, 64)
	if err != nil {
		return 0, ""
	}
	return units.Millis(ms), fields["token"]
}
