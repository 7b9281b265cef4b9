package runcmd

import (
	"fmt"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/help"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/runflags"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/runcmd/supervisor"
	"github.com/ticketing-io/ticketing/core/calendar/period"
)

// StopTimes lists for some leases when run signals its command if no server answers.
func StopTimes() string {
	var lines []string
	for _, lease := range []time.Duration{time.Second, 5 * time.Second, client.DefaultHoldLease, period.LongestLease} {
		plan := supervisor.PlanFor(lease, runflags.DefaultKillAfter)
		text := fmt.Sprintf("SIGTERM %s before, SIGKILL %s before", plan.Term, plan.Kill)
		lines = append(lines, help.Definition(fmt.Sprintf("--lease %.0fs", lease.Seconds()), text))
	}
	return strings.Join(lines, "\n")
}
