package api

import (
	"slices"
	"sync"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/internal/base/scope"
	"github.com/ticketing-io/ticketing/telemetry/events"
	"github.com/ticketing-io/ticketing/telemetry/history"
)

// maxVictims is how many victims the entry of an outage names.
const maxVictims = 100

// withVictims adds the victims with keys in a scope to the events that are outages.
func (a *historyRoutes) withVictims(list []apitypes.TimelineEvent, within scope.Scope) []apitypes.TimelineEvent {
	causes, records := a.Memory.History.Causes(), sync.OnceValue(a.Locks.Jobs)
	for _, e := range list {
		if e.Kind != string(events.Outage) {
			continue
		}
		o := history.FindOutage(causes.Outages(), e.ID)
		if o != nil { // otherwise it is ongoing
			a.addVictims(e.Outage, causes.Victims(*o, records()), within)
		}
	}
	return list
}

func (a *historyRoutes) addVictims(o *apitypes.Outage, victims []history.Victim, within scope.Scope) {
	victims = slices.DeleteFunc(victims, func(v history.Victim) bool { return !within.Contains(v.Key) })
	if len(victims) == 0 {
		return
	}
	o.OutageVictims = &apitypes.OutageVictims{VictimCount: len(victims)}
	for _, v := range victims[:min(len(victims), maxVictims)] {
		_, isKept := a.Runs.Find(v.Key, v.Token)
		o.Victims = append(o.Victims, apitypes.Victim{Key: v.Key, Token: decimal(v.Token), Client: v.Client, Run: isKept || v.Watched})
	}
}
