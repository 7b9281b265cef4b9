package api

import (
	"fmt"
	"net/url"
	"time"

	"github.com/ticketing-io/ticketing/core/display"
	"github.com/ticketing-io/ticketing/internal/jobs"
	"github.com/ticketing-io/ticketing/internal/manual/explain"
)

// likeness is what bad jobs without an incident have in common. Its site has either a line or a machine.
type likeness struct {
	prefix string
	state  jobs.State
	site   jobs.Site
}

// fold is the bad jobs without an incident that share one item. Unlike a jobs.Group, it decides nothing.
type fold struct {
	likeness
	jobs []*jobs.Status
}

// addFolds adds the bad jobs without an incident.
func (s *survey) addFolds(bad []*jobs.Status, now time.Time) {
	folds := inTurns(foldsOf(bad), func(f *fold) []*jobs.Status { return f.jobs })
	s.counts.Others += len(folds)
	for _, f := range folds[:min(len(folds), maxConcerns)] {
		s.items = append(s.items, s.foldConcern(f, now))
	}
	s.addRest("job", len(folds), false, "problems of jobs without an incident", showJobs)
}

// foldsOf puts each watched job with its line or with its machine, whichever has more jobs in its state. It keeps the order.
func foldsOf(bad []*jobs.Status) (folds []*fold) {
	ofLine := func(j *jobs.Status) likeness { return likeness{j.Prefix, j.State, jobs.Site{Line: j.Line}} }
	ofMachine := func(j *jobs.Status) likeness { return likeness{j.Prefix, j.State, jobs.Site{Machine: j.Machine}} }
	sizes := map[likeness]int{}
	for _, j := range bad {
		sizes[ofLine(j)]++
		sizes[ofMachine(j)]++
	}

	known := map[likeness]*fold{}
	for _, j := range bad {
		like := ofLine(j)
		if sizes[ofMachine(j)] > sizes[like] {
			like = ofMachine(j)
		}
		f := known[like]
		if f == nil || j.Machine == "" {
			f = &fold{likeness: like}
			known[like], folds = f, append(folds, f)
		}
		f.jobs = append(f.jobs, j)
	}
	return folds
}

func (s *survey) foldConcern(f *fold, now time.Time) concern {
	if len(f.jobs) == 1 {
		return s.jobConcern(f.jobs[0], now)
	}

	state, topic := f.state.Words(), explain.State(string(f.state))
	if f.site.Line != "" {
		c := lineConcern(f.site.Line)
		c.Label, c.Headline = state, fmt.Sprintf("%s is %s on %d machines", f.jobs[0].LineTitle(), state, len(f.jobs))
		c.Lines = oneLine(topic, "on %s", someOf(namesOf(f.jobs, machineOf)))
		return c
	}
	c := machineConcern(f.site.Machine)
	c.Label, c.Headline = state, fmt.Sprintf("%d jobs of machine %s are %s", len(f.jobs), f.site.Machine, state)
	c.Lines = oneLine(topic, "%s", someOf(namesOf(f.jobs, lineOf)))
	return c
}

// lineConcern returns an item that leads to a line.
func lineConcern(line string) concern {
	return concern{
		Kind: "line", Links: []pageLink{{"Show its machines", "jobs?line=" + url.QueryEscape(line)}},
		Commands: []command{{"Details:", "ticketing jobs --match " + display.ShellWord(line+"@")}},
	}
}

// machineConcern returns an item that leads to a machine.
func machineConcern(machine string) concern {
	return concern{
		Kind: "machine", Links: []pageLink{{"Show the machine", "jobs?machine=" + url.QueryEscape(machine)}},
		Commands: []command{{"Details:", "ticketing jobs " + machineFlag(machine)}},
	}
}

func machineFlag(machine string) string { return "--machine " + display.ShellWord(machine) }
