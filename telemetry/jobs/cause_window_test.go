package jobs

import (
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/calendar/schedule"
	"github.com/ticketing-io/ticketing/core/lock"
)

// oneOutage is a history that knows a single outage.
type oneOutage struct {
	Causes
	times lock.Outage
}

func (o oneOutage) OutageDuring(from, to time.Duration) (id string, times lock.Outage) {
	if o.times.To <= from || o.times.From > to {
		return "", lock.Outage{}
	}
	return "outage-1", o.times
}

func TestOnlyAnOutageInTheTimeToAskExplainsATick(t *testing.T) {
	ticks, err := schedule.Parse("30 4 * * *", "UTC")
	if err != nil {
		t.Fatal(err)
	}
	p := parsePlan(&lock.Plan{ID: ticks.ID(), Text: "30 4 * * *", Zone: "UTC", LateAfter: 15 * time.Minute})
	tick := time.Date(2027, 1, 1, 4, 30, 0, 0, time.UTC)
	recorded := []lock.Outage{{From: unix(tick) - time.Minute, To: unix(tick) + 20*time.Minute}}
	for after, explains := range map[time.Duration]bool{0: true, 14 * time.Minute: true, 10 * time.Hour: false} {
		from := unix(tick) + after
		run := p.series(tick, tick, recorded)
		Explain(&run, "export", oneOutage{times: lock.Outage{From: from, To: from + time.Minute}})
		if (run.LostIn != nil) != explains {
			t.Errorf("an outage %v after the tick: got %q", after, run.Text)
		}
	}
}

func TestHostsAreNotBlamedForAPeriodWithAnOutage(t *testing.T) {
	const start, blame = 2*day + 2*time.Hour, "no host started it"
	const excuse = "no request arrived for a period that overlaps the outage of 1 h at 1970-01-03 02:00:00 UTC"
	for outage, want := range map[lock.Outage]string{
		{From: start, To: start + time.Hour}:   excuse,
		{From: start, To: start + time.Second}: blame,
		{From: day, To: day + time.Hour}:       blame,
	} {
		runs := runsOf(daily(on(1, lock.Succeeded)), nil, Time(start+day), oneOutage{times: outage})
		if got := runs[len(runs)-1].Text; got != want {
			t.Errorf("with the outage %v: got %q, want %q", outage, got, want)
		}
	}
}
