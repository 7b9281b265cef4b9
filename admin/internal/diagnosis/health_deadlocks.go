package diagnosis

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/ticketing-io/ticketing/admin/finding"
	"github.com/ticketing-io/ticketing/core/grouping"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/internal/base/display"
)

// deadlockSteps is how many steps of a cycle its sentence names.
const deadlockSteps = 8

// DeadlockOf describes a cycle. Its message stays the same while the cycle lasts.
func DeadlockOf(cycle service.Deadlock) finding.Finding {
	hidden := slices.Clone(cycle)
	for i := range hidden {
		hidden[i].Holds, hidden[i].WaitsFor = finding.Hidden, finding.Hidden
	}
	grant := func(at int) any {
		return finding.Private{Fact: grantArguments(cycle[at]), Public: grantArguments(hidden[at])}
	}
	f := finding.Finding{Kind: finding.Deadlock, Facts: finding.Facts{
		"cycle":  finding.Private{Fact: finding.Name(cycleText(cycle)), Public: cycleText(hidden)},
		"holder": nameOf(cycle[0].Holder), "grant": grant(0),
	}}
	f.Token = cycle[0].Token
	for _, step := range cycle[:min(len(cycle), deadlockSteps)] {
		f.Keys, f.Programs = append(f.Keys, step.Holds), append(f.Programs, grouping.ProgramOf(step.Holder))
	}
	if at := slices.IndexFunc(cycle, isStoppable); at >= 0 {
		f.Case, f.Facts["stoppable"], f.Facts["stop"] = finding.Stoppable, nameOf(cycle[at].Holder), grant(at)
	}
	return f
}

func isStoppable(s service.Step) bool { return s.Stoppable }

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

func nameOf(h lock.Holder) string { return cmp.Or(h.Name, h.Addr) }

// grantArguments names the grant of a step on a command line.
func grantArguments(s service.Step) string {
	if strings.HasPrefix(s.Holds, "-") {
		return "--token " + decimal(s.Token) + " -- " + display.ShellWord(s.Holds)
	}
	return display.ShellWord(s.Holds) + " --token " + decimal(s.Token)
}

func decimal(n uint64) string { return strconv.FormatUint(n, 10) }
