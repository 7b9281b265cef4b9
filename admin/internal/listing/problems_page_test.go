package listing

import (
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
	"github.com/ticketing-io/ticketing/telemetry/problems"
)

// harmOfEntry returns a crontab entry's episode on some hosts, at a Unix time.
func harmOfEntry(id string, symptom problems.Symptom, entry string, at units.Millis, hosts ...string) *problems.Episode {
	e := harmAt(symptom, problems.NotStarted, entry)
	e.ID, e.Span, e.Noticed, e.Keys = id, units.Span{From: at, To: at}, at, nil
	e.Counts[0].Span = e.Span
	for _, host := range hosts {
		e.Keys = append(e.Keys, entry+"@"+host)
	}
	return e
}

func TestAHostThatFailedAloneEarlierKeepsItsEntrysRowCurrent(t *testing.T) {
	alone := harmOfEntry("1", problems.FailedRun, "backup", 1000, "a")
	together := harmOfEntry("2", problems.FailedRun, "backup", 2_000_000, "a", "b")
	c := concernAbout("job", "backup@a")
	c.Since = time.UnixMilli(1_000_000)
	c.SetJobState(jobs.Failing)
	rows := listingOf(3_000_000, together, alone).Problems(&apitypes.Attention{Items: []apitypes.Concern{c}})
	if len(rows) != 1 || !rows[0].Current {
		t.Errorf("got %+v", rows)
	}
}

func TestALinkKeepsItsHostOrEntryAmongOthersWithTheSameCause(t *testing.T) {
	lateEntry := func(name string) apitypes.Concern {
		c := concernAbout("line", "")
		c.Where, c.Keys, c.Since = name, []string{name + "@a", name + "@b"}, time.UnixMilli(1000)
		c.Incident = &apitypes.OpenIncident{ID: name}
		return c
	}
	for name, test := range map[string]struct {
		episodes []*problems.Episode
		concerns []apitypes.Concern
	}{
		"hosts": {
			[]*problems.Episode{
				harmOfEntry("1", problems.FailedRun, "backup", 2_000_000, "a"),
				harmOfEntry("2", problems.FailedRun, "backup", 1000, "b"),
			},
			[]apitypes.Concern{concernAbout("job", "backup@a"), concernAbout("job", "backup@b")},
		},
		"entries": {
			[]*problems.Episode{
				harmOfEntry("1", problems.JobAlert, "backup", 1000, "a", "b"),
				harmOfEntry("2", problems.JobAlert, "export", 1000, "a", "b"),
			},
			[]apitypes.Concern{lateEntry("backup"), lateEntry("export")},
		},
	} {
		l := listingOf(3_000_000, test.episodes...)
		rows := l.Problems(&apitypes.Attention{Items: test.concerns})
		if len(l.judged) != 1 || len(rows) != 2 {
			t.Fatalf("%s: got %+v", name, rows)
		}
		for i, row := range rows {
			if got := presentOf(row.ID, l.judged[0], rows, l.Now); got.Concern != row.Concern {
				t.Errorf("%s: the link of %s opens %+v", name, row.Where, got)
			}
			afterRecovery := l.Problems(&apitypes.Attention{Items: test.concerns[1-i : 2-i]})
			got := presentOf(row.ID, l.judged[0], afterRecovery, l.Now)
			if got.Of.IsCurrent(l.Now) || got.Of.Includes(test.episodes[1-i]) {
				t.Errorf("%s: after its recovery, the link of %s opens %+v", name, row.Where, got.Of.Row(l.Span, l.Now))
			}
		}
	}
}

func TestAHostSharesItsEntrysRowOnlyIfItHasTheSameTrouble(t *testing.T) {
	for state, want := range map[jobs.State]int{jobs.Failing: 1, jobs.Slow: 2} {
		c := concernAbout("job", "backup@a")
		c.SetJobState(state)
		l := listingOf(3_000_000, harmOfEntry("1", problems.FailedRun, "backup", 1000, "a", "b"))
		if rows := l.Problems(&apitypes.Attention{Items: []apitypes.Concern{c}}); len(rows) != want {
			t.Errorf("%s: got %+v", state, rows)
		}
	}
}
