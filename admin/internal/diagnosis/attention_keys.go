package diagnosis

import (
	"fmt"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/finding"
	"github.com/ticketing-io/ticketing/core/grouping"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

// waitersOf returns the effect on the waiters of a key whose holder hangs. They get no finding of their own.
func (s *survey) waitersOf(key string) finding.List {
	s.explained[key] = true
	switch n := s.Key(key).Waiters; n {
	case 0:
		return nil
	case 1:
		return finding.List{{Kind: finding.QueuedRuns, Facts: finding.Facts{"runs": "1 more run is"}}}
	default:
		return finding.List{{Kind: finding.QueuedRuns, Facts: finding.Facts{"runs": fmt.Sprint(n, " more runs are")}}}
	}
}

// isOpen reports whether a key is in the scope, and no finding explains it yet.
func (s *survey) isOpen(key string) bool { return !s.explained[key] && s.within.Contains(key) }

func (s *survey) addQueues() {
	long := where(s.Waits.Keys, func(k *service.Awaited) bool { return s.isOpen(k.Key.Key) && !k.Reserved })
	addSome(s, long, maxConcerns, s.queueFinding, finding.LongWait, "keys with a long wait", showQueues)
}

// queueFinding describes a queue by its longest wait, with the cause that the ledger has decided for it.
func (s *survey) queueFinding(awaited *service.Awaited) finding.Finding {
	k, w := awaited.Key, awaited.First
	f := finding.Finding{Kind: finding.LongWait, Links: linkTo("Show the queue", keyPage("key", k.Key))}
	f.Keys, f.Client, f.Programs = []string{k.Key}, grouping.Client(w.Holder), []string{grouping.ProgramOf(w.Holder)}
	f.Facts = finding.Facts{
		"waiter": finding.Name(nameOf(w.Holder)), "waited": finding.Age(w.Waited),
		"waiters": max(1, k.Waiters), "why": "",
	}
	if w.Cause.Kind != "" {
		f.Facts["why"] = " because " + w.Cause.String()
	}
	if w.Cause.Kind == service.CauseHolder && k.Held && k.Token == w.Cause.Token {
		s.blame(&f, k)
	}
	if w.Unlimited() && k.Held && !s.IsJob(k.Key) {
		f.Effects = append(f.Effects, finding.Finding{Kind: finding.MayBeStandby})
	}
	return f
}

// blame names the grant that is in the way and the one that its holder waits for, and offers to stop its holder.
func (s *survey) blame(f *finding.Finding, k service.Key) {
	f.Token, f.Holder = k.Token, grouping.Client(k.Holder)
	addSource(f, k, k.Token)
	if end, isFound := s.Waits.EndOfChain(k); isFound && s.within.Contains(end.Key) {
		f.Effects = append(f.Effects, finding.Finding{Kind: finding.HolderWaits, Facts: holdFacts(end)})
	}
	if k.Stoppable && k.Stop == nil {
		f.Stop = s.stopTargetOf(k.Key, k.Token, k.Holder)
	}
}

// addSource adds the source of a grant, if that is known and the grant still holds the key.
func addSource(f *finding.Finding, k service.Key, token uint64) {
	if k.Token == token && k.Source != "" {
		f.Sources = append(f.Sources, apitypes.HoldSource{Key: k.Key, Client: nameOf(k.Holder), Source: k.Source})
	}
}

// stopTargetOf describes a grant whose holder acts on a stop.
func (s *survey) stopTargetOf(key string, token uint64, holder lock.Holder) *apitypes.StopTarget {
	mayBePaused := s.IsJob(key) && s.Key(key).Pause == nil
	return &apitypes.StopTarget{Key: key, Token: decimal(token), Client: nameOf(holder), Stoppable: true, Job: mayBePaused}
}

// stopTargetOfRun describes the oldest run of a job.
func (s *survey) stopTargetOfRun(record *lock.Job) *apitypes.StopTarget {
	run := jobs.OldestRun(record)
	t := s.stopTargetOf(record.Key, run.Token, lock.Holder{Name: run.Holder})
	t.Watched = run.Watch != 0
	t.Stoppable = t.Watched || s.Key(record.Key).Stoppable
	return t
}
