package listing

import (
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/finding"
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
	f := findingAbout(finding.BadJob, "backup@a")
	f.HarmSince = time.UnixMilli(1_000_000)
	rows := listingOf(3_000_000, together, alone).Problems(finding.List{f})
	if len(rows) != 1 || !rows[0].Current {
		t.Errorf("got %+v", rows)
	}
}

func TestALinkKeepsItsHostOrEntryAmongOthersWithTheSameCause(t *testing.T) {
	lateEntry := func(name string) finding.Finding {
		f := finding.Finding{Kind: finding.EntryIncident, Incident: &apitypes.OpenIncident{ID: name}}
		f.Group, f.Keys = name, []string{name + "@a", name + "@b"}
		return f
	}
	for name, test := range map[string]struct {
		episodes []*problems.Episode
		open     finding.List
	}{
		"hosts": {
			[]*problems.Episode{
				harmOfEntry("1", problems.FailedRun, "backup", 2_000_000, "a"),
				harmOfEntry("2", problems.FailedRun, "backup", 1000, "b"),
			},
			finding.List{findingAbout(finding.BadJob, "backup@a"), findingAbout(finding.BadJob, "backup@b")},
		},
		"entries": {
			[]*problems.Episode{
				harmOfEntry("1", problems.JobAlert, "backup", 1000, "a", "b"),
				harmOfEntry("2", problems.JobAlert, "export", 1000, "a", "b"),
			},
			finding.List{lateEntry("backup"), lateEntry("export")},
		},
	} {
		l := listingOf(3_000_000, test.episodes...)
		rows := l.Problems(test.open)
		if len(l.judged) != 1 || len(rows) != 2 {
			t.Fatalf("%s: got %+v", name, rows)
		}
		for i, row := range rows {
			if got := l.presentOf(row.ID, l.judged[0], rows); got.Concern != row.Concern {
				t.Errorf("%s: the link of %s opens %+v", name, row.Where, got)
			}
			afterRecovery := l.Problems(test.open[1-i : 2-i])
			got := l.presentOf(row.ID, l.judged[0], afterRecovery)
			if got.Of.IsCurrent(l.Now) || got.Of.Includes(test.episodes[1-i]) {
				t.Errorf("%s: after its recovery, the link of %s opens %+v", name, row.Where, got.Of.Row(l.Span, l.Now))
			}
		}
	}
}

func TestAHostSharesItsEntrysRowOnlyIfItHasTheSameTrouble(t *testing.T) {
	for state, want := range map[jobs.State]int{jobs.Failing: 1, jobs.Slow: 2} {
		open := finding.List{findingAbout(finding.BadJob, "backup@a"), findingAbout(finding.BadJob, "backup@b")}
		open[1].JobState = state
		l := listingOf(3_000_000, harmOfEntry("1", problems.FailedRun, "backup", 1000, "a", "b"))
		if rows := l.Problems(open); len(rows) != want || (rows[0].Concern == nil) != (want == 1) {
			t.Errorf("%s: got %+v", state, rows)
		}
	}
}
