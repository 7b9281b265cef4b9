package events

import (
	"regexp"
	"strconv"
	"strings"
	"sync"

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
		whole.Pause, whole.Token = splitPause(whole.Target)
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

var pauseTarget = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^(?:for|pause)_ms (\d+)(?:, token (\d+)|, shorten \S+)?$`)
})

// splitPause returns the pause in the stored target of an action, and the fencing token of the grant that it stopped.
// Without a pause, both are zero.
func splitPause(target string) (pause units.Millis, token string) {
	match := pauseTarget().FindStringSubmatch(target)
	if match == nil {
		return 0, ""
	}
	ms, err := strconv.ParseInt(match[1], 10, 64)
	if err != nil {
		return 0, ""
	}
	return units.Millis(ms), match[2]
}
