package diagnosis

import (
	"slices"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/manual/explain"
	"github.com/ticketing-io/ticketing/core/grouping"
	"github.com/ticketing-io/ticketing/telemetry/stuck"
)

// addStuckLocks adds the stuck locks that no deadlock or hung job explains. They replace the items of their queues.
func (s *survey) addStuckLocks() {
	total := 0
	for _, l := range s.Stuck {
		key := l.Grant.Key
		if s.explained[key] || !s.within.Contains(key) {
			continue
		}
		s.explained[key] = true
		total++
		if total <= s.most(maxConcerns) {
			s.items = append(s.items, s.stuckConcern(&l))
		}
	}
	link := apitypes.PageLink{Text: "Show the timeouts", Page: "history?kind=timeout"}
	s.addRest("queue", total, false, "stuck locks", link)
}

// stuckConcern is severe once the lock alerts.
func (s *survey) stuckConcern(l *stuck.Lock) apitypes.Concern {
	k := l.Grant
	c := apitypes.Concern{Kind: "queue", Label: "stuck", Severe: l.Alerts(), Key: k.Key, Title: "Stuck lock"}
	c.Lines = []apitypes.Notice{{Topic: explain.StuckLock, Message: l.Describe(), Hint: stuck.Advice}}
	c.Links = []apitypes.PageLink{{Text: "Show the lock", Page: keyPage("key", k.Key)}}
	c.Who, c.Since = grouping.Client(k.Holder), l.First
	c.Programs = slices.Clone(l.Programs)
	if holder := grouping.ProgramOf(k.Holder); !slices.Contains(c.Programs, holder) {
		c.Programs = append(c.Programs, holder)
	}
	addSource(&c, k, k.Token)
	if k.Stoppable && k.Stop == nil {
		c.Stop = s.stopTargetOf(k.Key, k.Token, k.Holder)
	}
	return c
}
