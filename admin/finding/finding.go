// Package finding describes the conditions that hold now. A detector returns a Finding, and the table of kinds has its
// words and its effects. The health, the attention and the alerts are all derived from a List, and never the reverse.
package finding

import (
	"cmp"
	"fmt"
	"strconv"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
	"github.com/ticketing-io/ticketing/telemetry/problems"
)

// Finding is one condition that holds now.
type Finding struct {
	Kind *Kind
	Subject
	Since time.Time // zero if it isn't known
	Facts Facts

	Case        Words     // replaces those of the kind's words that it has
	HarmSince   time.Time // earlier harm to the subject isn't part of it
	IsUnplanned bool      // the facts rule out planned work, so Kind.HeldFor doesn't apply
	Effects     List      // what follows from it, or has the same name

	// These are only for jobs.
	JobState jobs.State
	Headline string
	Incident *apitypes.OpenIncident
	Run      problems.Run // the failed one that the words describe

	// These say where to look, and what an admin can do.
	Links    []apitypes.PageLink
	Commands []apitypes.Command
	Sources  []apitypes.HoldSource
	Stop     *apitypes.StopTarget
	Pause    *apitypes.PauseTarget
}

// Subject is what a finding is about. It is empty for the whole server.
type Subject struct {
	Node      string
	Limit     string
	Namespace string
	Group     string // the host or the crontab entry of several jobs
	Keys      []string

	Token    uint64 // of the grant that is in the way
	Holder   string // of that grant, without its process ID
	Client   string // whom a row names
	Programs []string
}

// Rest returns the finding that counts those of a kind beyond a limit. what is a plural.
func Rest(of *Kind, what string, shown, total int) Finding {
	count := fmt.Sprint(total-shown, " more")
	words := Words{Title: count, Label: count, Says: fmt.Sprintf("only %d of %d %s are shown", shown, total, what)}
	return Finding{Kind: &Kind{Group: of.Group, Severe: of.Severe, Neutral: of.Neutral, Words: words}}
}

// Name identifies a finding while its words change, as in "node/b". It contains no key, and is "" for one that isn't
// in the health.
func (f *Finding) Name() string {
	subject := cmp.Or(f.Node, f.Limit)
	if f.Kind.About == OfCycle {
		subject = strconv.FormatUint(f.Token, 10)
	}
	if f.Kind.Name == "" || subject == "" {
		return f.Kind.Name
	}
	return f.Kind.Name + "/" + subject
}

// Key returns the key of a finding about a single lock or job, or "".
func (f *Finding) Key() string {
	if len(f.Keys) == 1 && (f.Kind.About == OfJob || f.Kind.About == OfWaits) {
		return f.Keys[0]
	}
	return ""
}

// Where returns the subject as a row shows it.
func (f *Finding) Where() string {
	if f.Kind.About == OfJobs {
		return f.Group
	}
	return cmp.Or(f.Node, f.Limit, f.Namespace, cmp.Or(f.Keys...))
}

// IsAboutNodes reports whether the finding says that a node is down, or what follows from that.
func (f *Finding) IsAboutNodes() bool { return f.Kind.About == OfCluster || f.Kind.About == OfMember }

// IsSevere reports whether work isn't being done.
func (f *Finding) IsSevere() bool { return f.Kind.Severe }

// HeldFor returns how long the finding must last before it notifies, because planned work may have caused it.
func (f *Finding) HeldFor() time.Duration {
	if f.IsUnplanned {
		return 0
	}
	return f.Kind.HeldFor
}

// Words returns the words of the finding's case, and otherwise those of its kind.
func (f *Finding) Words() Words {
	w := f.Case.Or(f.Kind.Words)
	if f.JobState == "" {
		return w
	}
	w.Label = cmp.Or(w.Label, f.JobState.Words())
	if f.JobState == jobs.Failing {
		w.Title += " failed"
	} else {
		w.Title += " " + w.Label
	}
	return w
}
