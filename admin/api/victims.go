package api

import (
	"slices"
	"sync"

	"github.com/ticketing-io/ticketing/internal/base/scope"
	"github.com/ticketing-io/ticketing/telemetry/events"
	"github.com/ticketing-io/ticketing/telemetry/history"
)

// maxVictims is how many victims the entry of an outage names.
const maxVictims = 100

// OutageVictims are the victims of an outage.
type OutageVictims struct {
	Victims     []Victim `json:"victims"` // the first ones, by their keys
	VictimCount int      `json:"victim_count"`
}

// Victim is a grant that an outage has ended, or a watched run whose result it has lost.
type Victim struct {
	Key    string `json:"key"`
	Token  string `json:"token"`
	Client string `json:"client"`
	Run    bool   `json:"run,omitempty"` // GET /run knows its key and token
}

// withVictims adds the victims with keys in a scope to the events that are outages.
func (a *API) withVictims(list []TimelineEvent, within scope.Scope) []TimelineEvent {
	causes, records := a.Memory.History.Causes(), sync.OnceValue(a.allJobs)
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

func (a *API) addVictims(o *Outage, victims []history.Victim, within scope.Scope) {
	victims = slices.DeleteFunc(victims, func(v history.Victim) bool { return !within.Contains(v.Key) })
	if len(victims) == 0 {
		return
	}
	o.OutageVictims = &OutageVictims{VictimCount: len(victims)}
	for _, v := range victims[:min(len(victims), maxVictims)] {
		_, isKept := a.Runs.Find(v.Key, v.Token)
		o.Victims = append(o.Victims, Victim{Key: v.Key, Token: decimal(v.Token), Client: v.Client, Run: isKept || v.Watched})
	}
}
