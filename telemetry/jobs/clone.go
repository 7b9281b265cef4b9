package jobs

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

// A clone is a machine that has got the wrapped crontab of another one, so both report under the same keys. The successes
// of each would hide the failures and the death of the other.

// cloneTicks is for how many ticks both machines must report. One may be a run by hand, or the day on which a machine was renamed.
const cloneTicks = 2

// originalOf returns the machine that the key of a wrapped crontab entry names, if another machine has reported the job too.
// Otherwise it is zero.
func originalOf(j *lock.Job) lock.Asker {
	at := strings.LastIndexByte(j.Key, '@')
	isWrapped := j.OnlyWatched && j.Plan.ID != 0 && at > 0 && endsWithHash(j.Key[:at])
	if !isWrapped || len(j.Askers) < 2 {
		return lock.Asker{}
	}
	return j.Asker(SiteOf(j).Machine)
}

// otherReporters returns the machines that report the job of another one, and have not missed a tick since.
func otherReporters(j *lock.Job, now *Clock) (list []lock.Asker) {
	original := originalOf(j)
	if original.Host == "" {
		return nil
	}
	p := parsePlan(&j.Plan)
	for _, a := range j.Askers {
		if a.Host == original.Host || p.ticks == nil {
			continue
		}
		next := unix(p.ticks.Next(Time(a.Tick)))
		if !now.Passed(next + p.LateAfter) {
			list = append(list, a)
		}
	}
	return list
}

// clonesOf returns the sorted names of the clones that report a job beside its original.
func clonesOf(j *lock.Job, now *Clock) (hosts []string) {
	original := originalOf(j)
	isCrowded := len(j.Askers)*(cloneTicks+1) > lock.MaxRuns // the record has no room for the runs of enough ticks
	for _, a := range otherReporters(j, now) {
		sharesLatestTick := a.Returns && original.Returns && a.Tick == original.Tick
		if sharedTicks(j, original.Host, a.Host) >= cloneTicks || isCrowded && sharesLatestTick {
			hosts = append(hosts, a.Host)
		}
	}
	slices.Sort(hosts)
	return hosts
}

// sharedTicks counts the ticks for which the record has a run of each of two machines.
func sharedTicks(j *lock.Job, one, other string) int {
	all, shared := entries(j), map[time.Duration]bool{}
	for _, r := range all {
		isOthers := func(o lock.Run) bool { return o.For == r.For && hostOf(o.Holder) == other }
		if r.PlanID != 0 && hostOf(r.Holder) == one && slices.ContainsFunc(all, isOthers) {
			shared[r.For] = true
		}
	}
	return len(shared)
}

// clone names a machine that reports the first job of a ClonedMachine group, and counts the others.
func (t *IncidentGroup) clone() string {
	others := slices.DeleteFunc(hostsOf(t.Jobs[0].Job), func(host string) bool { return host == t.Name })
	if len(others) == 0 {
		return "another host"
	}
	return firstOf(others)
}

func firstOf(hosts []string) string {
	if len(hosts) > 1 {
		return fmt.Sprintf("%s (and %d more)", hosts[0], len(hosts)-1)
	}
	return hosts[0]
}

func cloneReason(j *lock.Job, clones []string) string {
	const text = "%s uses the same job key as %s, so each host's successes hide the other's failures"
	return fmt.Sprintf(text, firstOf(clones), originalOf(j).Host)
}

// cloneFix says how to give a clone its own keys.
const cloneFix = `On the clone, run "crontab -l | ticketing crontab check". It prints the key that each entry should have. ` +
	`Change the keys, and then run "crontab -l | ticketing crontab check --declare".`
