package service

import (
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
)

func (m *machine) declareAs(d lock.Description) {
	m.w.t.Helper()
	x := wire.Fields{Declaration: wire.Declaration{File: "crontab", Caveat: d.Caveat}}
	x.Version, x.Schedule, x.Zone, x.Label = 1, "@hourly", "UTC", d.Label
	m.askToDeclare("k", x, Declared)
}

func (w *world) wantDescription(want lock.Description) {
	w.t.Helper()
	w.commitAll()
	w.s.lock(nil)
	defer w.s.unlock()
	got := w.s.table.description("k")
	if got != want {
		w.t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestADeclarationReplacesTheWholeDescription(t *testing.T) {
	withMachines(t, func(w *world, a, _ *machine) {
		for _, d := range []lock.Description{{Label: "pg_dump", Caveat: "pipe"}, {Label: "pg_dump"}, {}} {
			a.declareAs(d)
			w.wantDescription(d)
		}
	})
}

func labeled(label string) wire.Fields {
	x := cron("@hourly")
	x.Label = label
	return x
}

func TestARunReplacesOnlyTheLabelAndOnlyIfItHasOne(t *testing.T) {
	withMachines(t, func(w *world, a, _ *machine) {
		a.succeed(labeled("first"))
		w.wantDescription(lock.Description{Label: "first"})

		a.declareAs(lock.Description{Label: "declared", Caveat: "pipe"})
		w.pass(time.Hour)
		a.begin(labeled("watched")).tell(wire.OutcomeSucceeded)
		w.wantDescription(lock.Description{Label: "watched", Caveat: "pipe"})

		w.pass(time.Hour)
		a.succeed(labeled(""))
		a.begin(labeled("")).tell(wire.OutcomeSucceeded)
		w.wantDescription(lock.Description{Label: "watched", Caveat: "pipe"})
	})
}

func TestALateResultReplacesNoNewerLabel(t *testing.T) {
	withMachines(t, func(w *world, a, _ *machine) {
		late := a.begin(labeled("old"))
		w.pass(time.Minute)
		a.declareAs(lock.Description{Label: "new"})
		late.tell(wire.OutcomeSucceeded)
		w.wantDescription(lock.Description{Label: "new"})
	})
}
