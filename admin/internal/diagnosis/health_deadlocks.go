package diagnosis

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/manual/explain"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/internal/base/display"
)

// deadlockSteps is how many steps of a cycle its sentence names.
const deadlockSteps = 8

// addDeadlocks adds the clients' deadlocks to the health. It must follow all problems of the server.
func (s *Server) addDeadlocks(h *apitypes.Health) {
	for _, cycle := range s.Deadlocks {
		d := DeadlockOf(cycle)
		h.Deadlocks = append(h.Deadlocks, d)
		h.AddProblem(apitypes.StateDegraded, d.Notice)
	}
}

// DeadlockOf describes a cycle. The text stays the same while the cycle lasts.
func DeadlockOf(cycle service.Deadlock) apitypes.Deadlock {
	hidden := slices.Clone(cycle)
	for i := range hidden {
		hidden[i].Holds, hidden[i].WaitsFor = hiddenKey, hiddenKey
	}
	d := describeCycle(cycle)
	d.Name, d.Topic = noticeName(causeDeadlock, d.Token), explain.Deadlock
	d.WithoutKeys = new(describeCycle(hidden).Notice)
	return d
}

func describeCycle(cycle service.Deadlock) apitypes.Deadlock {
	d := apitypes.Deadlock{Key: cycle[0].Holds, Token: decimal(cycle[0].Token), Client: nameOf(cycle[0].Holder)}
	d.Message = "deadlock: " + cycleText(cycle)
	release := d.Client + ", then release its lock: ticketing locks release " + grantArguments(cycle[0])
	d.Hint = "To end it, stop " + release
	step, found := stoppableStep(cycle)
	if found {
		stop := "ticketing locks stop " + grantArguments(step)
		d.Hint = "To end it, ask " + nameOf(step.Holder) + " to stop (" + stop + "). If that fails, end the process of " + release
	}
	return d
}

// cycleText says who holds and waits for what.
//
// The history stores this sentence, and history.Event.Cycle reads it.
func cycleText(cycle service.Deadlock) string {
	var steps []string
	for _, s := range cycle[:min(len(cycle), deadlockSteps)] {
		steps = append(steps, fmt.Sprintf("%s holds %q and waits for %q", nameOf(s.Holder), s.Holds, s.WaitsFor))
	}
	if more := len(cycle) - len(steps); more > 0 {
		steps = append(steps, fmt.Sprintf("the cycle continues with %d more", more))
	}
	return strings.Join(steps, ", while ")
}

// stoppableStep returns the first step whose holder acts on a stop.
func stoppableStep(cycle service.Deadlock) (step service.Step, found bool) {
	at := slices.IndexFunc(cycle, func(s service.Step) bool { return s.Stoppable })
	if at < 0 {
		return step, false
	}
	return cycle[at], true
}

func nameOf(h lock.Holder) string { return cmp.Or(h.Name, h.Addr) }

// grantArguments names the grant of a step on a command line.
func grantArguments(s service.Step) string {
	if strings.HasPrefix(s.Holds, "-") {
		return "--token " + decimal(s.Token) + " -- " + display.ShellWord(s.Holds)
	}
	return display.ShellWord(s.Holds) + " --token " + decimal(s.Token)
}

func decimal(n uint64) string { return strconv.FormatUint(n, 10) }
