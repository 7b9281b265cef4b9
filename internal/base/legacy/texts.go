package legacy

import (
	"strconv"
	"strings"

	"github.com/ticketing-io/ticketing/internal/base/lazy"
)

// Releases up to 0.3.0 send some facts only inside texts for people, and the history's format stores an action so. This
// file is the only code that reads such texts, and only where the field that has the fact is absent. The wording is that
// of the releases, so it must not follow today's.

const removed = "this node was removed from the cluster"

// SaysRemoved reports whether the reason of an unreachable member is that it rejects the asking node as removed.
func SaysRemoved(reason string) bool { return strings.Contains(reason, removed) }

// LeaderSaysRemoved reports whether the message of an error says that the leader rejects a node as removed.
func LeaderSaysRemoved(message, node string) bool {
	return SaysRemoved(message) && strings.Contains(message, " from node "+node+": ")
}

// SaysUnknownRoute reports whether the message of a "not found" is about the route, and not about a lock or member.
func SaysUnknownRoute(message string) bool {
	return strings.HasPrefix(message, "endpoint not found: ") || strings.HasSuffix(message, " of that path")
}

// SaysCertificateEnds reports whether a problem is the one that 0.2.0 has for a certificate that ends soon.
func SaysCertificateEnds(message string) bool {
	return strings.HasPrefix(message, "a certificate expires at ")
}

// SplitHint splits the hint of an error into the sentence that says that nothing was done, if any, and the rest.
func SplitHint(hint string) (effect, remedy string) {
	if !strings.HasPrefix(hint, "Nothing was ") {
		return "", hint
	}
	effect, remedy, _ = strings.Cut(hint, ".")
	return effect + ".", strings.TrimSpace(remedy)
}

// JobDetail returns the text of a job without its heading, if that only repeats the words of its state.
func JobDetail(state, text string) string {
	if state == "paused" {
		return strings.TrimPrefix(text, "paused ")
	}
	return strings.TrimPrefix(text, state+": ")
}

// SplitAction splits the text of an operator's action.
func SplitAction(text string) (name, outcome, reason string) {
	name, rest, _ := strings.Cut(text, ", ")
	outcome, reason, _ = strings.Cut(rest, ": ")
	return name, outcome, reason
}

var pauseTarget = lazy.MustCompile(`^(?:for|pause)_ms (\d+)(?:, token (\d+))?$`)

// SplitPause returns the pause in the target of an action, and the fencing token of the grant that it stopped.
// Without a pause, both are zero.
func SplitPause(target string) (ms int64, token string) {
	match := pauseTarget.FindStringSubmatch(target)
	if match == nil {
		return 0, ""
	}
	ms, err := strconv.ParseInt(match[1], 10, 64)
	if err != nil {
		return 0, ""
	}
	return ms, match[2]
}
