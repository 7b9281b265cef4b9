package problems

import (
	"cmp"

	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/requests"
)

// changeKinds has the released kind of change for the symptoms that the request counts show.
var changeKinds = map[Symptom]string{
	Lost: "expired", Rejected: "failed", Timeout: "failed", FailedTry: "failed", Cancelled: "cancelled",
	Wait: "wait", HoldsChanged: "hold", RateChanged: "rate",
}

// ChangesOf returns the episodes in the form of the request report, in the same order. Their texts have no names.
func ChangesOf(episodes []*Episode, now units.Millis) []requests.Change {
	changes := []requests.Change{}
	for _, e := range episodes {
		if c := e.change(); c.Kind != "" {
			c.Ongoing = e.IsCurrent(now)
			changes = append(changes, c)
		}
	}
	return changes
}

func (e *Episode) change() requests.Change {
	c := requests.Change{Span: e.Span, Kind: changeKinds[e.Symptom], Harmful: !e.IsHarmless()}
	if e.Symptom == OfServer {
		if e.Fact.SlowsCommits {
			c.Kind, c.Text = "commit", "The server's commits were slow."
		}
		return c
	}
	c.Namespace, c.Pattern, c.Count = e.Namespace, e.Pattern, e.size()
	if len(e.Programs) > 0 {
		c.Program = e.Programs[0]
	}
	c.Text, c.Key = Part{e}.Harm(), e.Cause.Key
	c.Sustained = e.Symptom == Timeout && e.Cause.WaitLimit >= second
	if e.Symptom.IsWaiting() && e.Cause.Measure == HoldTime {
		c.Holder = cmp.Or(e.Cause.Client, e.Cause.Program)
	} else {
		c.Client = e.Cause.Client
	}
	if e.Cause.Program == c.Program {
		c.Rollout = e.Cause.Rollout
	}
	if e.Symptom == Unprotected && e.Cause.Measure == HoldTime {
		c.Kind = "hold"
	}
	if c.Kind == "hold" || c.Kind == "rate" {
		unnamed := *e
		unnamed.Cause = Cause{Measure: e.Cause.Measure, Is: e.Cause.Is, Was: e.Cause.Was, Holds: e.Cause.Holds}
		c.Text, c.Fell = Capitalized(unnamed.shiftText("the program"))+".", e.Cause.Is < e.Cause.Was
	}
	return c
}
