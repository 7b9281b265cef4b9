package api

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/core/display"
	"github.com/ticketing-io/ticketing/core/service"
)

// deadlockSteps is how many steps of a cycle its sentence names.
const deadlockSteps = 8

// Deadlock is a cycle of clients that wait for each other. Releasing Key with Token ends it.
type Deadlock struct {
	Notice
	Key    string `json:"key"`
	Token  string `json:"token"`
	Client string `json:"client"`
}

// deadlockFinder is the optional part of Locks that finds deadlocks.
type deadlockFinder interface{ Deadlocks() []service.Deadlock }

var _ deadlockFinder = (*service.Service)(nil)

// addDeadlocks adds the clients' deadlocks to the health. It must follow all problems of the server.
func (a *API) addDeadlocks(h *Health) {
	finder, ok := a.Locks.(deadlockFinder)
	if !ok {
		return
	}
	for _, cycle := range finder.Deadlocks() {
		d := DeadlockOf(cycle)
		h.Deadlocks = append(h.Deadlocks, d)
		h.addNotice(StateDegraded, d.Notice)
	}
}

// OnlyDeadlocks reports whether the servers are healthy, and only clients are deadlocked.
func (h *Health) OnlyDeadlocks() bool {
	return len(h.Deadlocks) > 0 && len(h.Deadlocks) == len(h.Problems)
}

// DeadlockOf describes a cycle. The text stays the same while the cycle lasts.
func DeadlockOf(cycle service.Deadlock) Deadlock {
	hidden := slices.Clone(cycle)
	for i := range hidden {
		hidden[i].Holds, hidden[i].WaitsFor = hiddenKey, hiddenKey
	}
	d := describeCycle(cycle)
	d.WithoutKeys = new(describeCycle(hidden).Notice)
	return d
}

func describeCycle(cycle service.Deadlock) Deadlock {
	name := func(s service.Step) string { return cmp.Or(s.Holder.Name, s.Holder.Addr) }
	var steps []string
	for _, s := range cycle[:min(len(cycle), deadlockSteps)] {
		steps = append(steps, fmt.Sprintf("%s holds %q and waits for %q", name(s), s.Holds, s.WaitsFor))
	}
	if more := len(cycle) - len(steps); more > 0 {
		steps = append(steps, fmt.Sprintf("the cycle continues with %d more", more))
	}
	d := Deadlock{Key: cycle[0].Holds, Token: decimal(cycle[0].Token), Client: name(cycle[0])}
	d.Message = "deadlock: " + strings.Join(steps, ", while ")
	release := d.Client + ", then release its lock: ticketing locks release " + grantArguments(cycle[0])
	d.Hint = "To end it, stop " + release
	if at := slices.IndexFunc(cycle, func(s service.Step) bool { return s.Stoppable }); at >= 0 {
		stop := "ticketing locks stop " + grantArguments(cycle[at])
		d.Hint = "To end it, ask " + name(cycle[at]) + " to stop (" + stop + "). If that fails, end the process of " + release
	}
	return d
}

// grantArguments names the grant of a step on a command line.
func grantArguments(s service.Step) string {
	if strings.HasPrefix(s.Holds, "-") {
		return "--token " + decimal(s.Token) + " -- " + display.ShellWord(s.Holds)
	}
	return display.ShellWord(s.Holds) + " --token " + decimal(s.Token)
}
