//go:build e2e && !race

package notify

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

// This file judges the month of many machines. What must page, and why, follows only from what the
// machines did. The board is read only to compare it with the receivers.

// handful is how many alerts a failure of all machines may raise.
const handful = 5

type fleetTick struct {
	at, sendAt, arrived time.Duration
	ending              lock.Ending
	// The true causes of a result that is missing and of a failure. Each may be nil.
	silencedBy, failedBy *cause
	silence              silence
	isCloned             bool // a clone has reported it too
}

// isLate reports whether a tick's result is missing, and has had its time.
func (t *fleetTick) isLate(now time.Duration) bool { return t.arrived > now && now >= t.at+resultWait }

func (t *fleetTick) hasFailed(now time.Duration) bool {
	return t.arrived <= now && t.ending == lock.Failed
}

type fleetJob struct {
	cronLine
	machine *fleetMachine
	broken  *cause
	pause   span
	ticks   []*fleetTick // since the last one whose success has arrived
	stored  []*fleetTick
	group   string // the ID of its incident's group, or ""

	sharedTicks        int           // that both the machine and its present clone have reported
	clonedAt           time.Duration // the last tick that a clone has reported
	problem            trueProblem
	isFailureAnnounced bool
}

// episode is a cause that has the fleet to itself, with the number of pages that it deserves.
type episode struct {
	name                     string
	pagesBefore, least, most int
}

type fleetTruth struct {
	now   time.Duration
	jobs  []*fleetJob
	heard map[string]time.Duration // by namespace and machine

	incidents map[string]string // PagerDuty's: the ID of the group, by dedup key
	alerts    map[string]string // Alertmanager's: the labels, by key

	causes            []*cause
	announcedSilences map[silence]bool
	announcedClones   map[string]*cause // by namespace and machine
	longestWait       time.Duration     // of a problem for its alert
	// overlooks is a planted mistake: the new incidents that notify nobody. It may be nil.
	overlooks func(*event) bool

	faults                    []string
	runs, pages, alertsOpened int
	kinds                     map[jobs.GroupKind]bool
}

func newFleetTruth() fleetTruth {
	return fleetTruth{
		heard: map[string]time.Duration{}, incidents: map[string]string{}, alerts: map[string]string{}, kinds: map[jobs.GroupKind]bool{},
		announcedSilences: map[silence]bool{}, announcedClones: map[string]*cause{},
	}
}

func (t *fleetTruth) faultf(format string, args ...any) {
	t.faults = append(t.faults, clock(t.now)+": "+fmt.Sprintf(format, args...))
}

func namespaceOf(key string) string { return key[:strings.IndexByte(key, '/')+1] }

func (j *fleetJob) site() string { return namespaceOf(j.name) + j.machine.name }

// blameSilence notes the cause that keeps a job's results from arriving now, if there is one.
func (j *fleetJob) blameSilence(now time.Duration) {
	for _, c := range []*cause{j.machine.dead, j.machine.cutOff} {
		for _, tick := range j.ticks {
			if c.has(now) && tick.arrived == never && tick.silencedBy == nil {
				tick.silencedBy = c
			}
		}
	}
}

func (t *fleetTruth) arrive(j *fleetJob, tick *fleetTick) {
	tick.arrived, t.heard[j.site()] = min(tick.arrived, t.now), t.now
	if tick.ending == lock.Succeeded {
		j.isFailureAnnounced = j.isFailureAnnounced && slices.ContainsFunc(j.ticks, func(other *fleetTick) bool {
			return other.at > tick.at && other.hasFailed(t.now)
		})
		j.ticks = slices.DeleteFunc(j.ticks, func(other *fleetTick) bool { return other.at <= tick.at })
	}
}

// receive is PagerDuty and Alertmanager.
func (t *fleetTruth) receive(format string, e *event) {
	switch format {
	case config.FormatPagerDuty:
		key := dedupKey(e)
		if t.incidents[key] == "" && e.Phase == opens {
			t.pages++
			if t.overlooks == nil || !t.overlooks(e) {
				t.announce(e)
			}
		}
		t.incidents[key] = e.Group
		if e.Phase == closes {
			delete(t.incidents, key)
		}
	case config.FormatAlertmanager:
		key, labels := e.key(), fmt.Sprint(labelsOf(e))
		switch {
		case t.alerts[key] == "":
			t.alertsOpened++
		case t.alerts[key] != labels:
			t.faultf("the alert %s became %s", t.alerts[key], labels)
		}
		t.alerts[key] = labels
		if e.Phase == closes {
			delete(t.alerts, key)
		}
	}
}

// checkAgreement checks that the pagers have what the console reads.
func (t *fleetTruth) checkAgreement(list []*jobs.Status) {
	var groups []string
	groupOf := map[string]string{}
	for _, group := range jobs.IncidentGroups(list) {
		groups, t.kinds[group.Kind] = append(groups, group.ID), true
		for _, s := range group.Jobs {
			groupOf[s.Key] = group.ID
			if namespaceOf(s.Key) != group.Prefix || s.Incident.Group != group.Jobs[0].Incident.Group {
				t.faultf("%s has %+v in the group %+v", s.Key, s.Incident.Group, group.Group)
			}
		}
	}
	for _, j := range t.jobs {
		j.group = groupOf[j.key(j.machine.name)]
	}

	slices.Sort(groups)
	paged, alerted := slices.Sorted(maps.Values(t.incidents)), slices.Sorted(maps.Keys(t.alerts))
	if !slices.Equal(groups, paged) {
		t.faultf("the console has %q, and PagerDuty %q", groups, paged)
	}
	if !slices.Equal(slices.Sorted(maps.Keys(groupOf)), alerted) {
		t.faultf("the console has %v, and Alertmanager %q", groupOf, alerted)
	}
}

func (t *fleetTruth) checkMetrics(keys []string) {
	alerted := slices.Sorted(maps.Keys(t.alerts))
	if !slices.Equal(keys, alerted) {
		t.faultf("the metrics have %q, and Alertmanager %q", keys, alerted)
	}
}

// isForgiven reports whether a pause explains a tick: it has no result and lies before the pause's end, or has had its incident before it.
func (t *fleetTruth) isForgiven(j *fleetJob, tick *fleetTick) bool {
	return tick.at <= j.pause.to && (tick.arrived < j.pause.from || tick.arrived > t.now)
}

// checkJobs checks that each period without a success belongs to an incident or to an exception, and each incident to such a period.
func (t *fleetTruth) checkJobs() {
	for _, j := range t.jobs {
		may, must := t.now <= j.clonedAt+j.gap+resultWait, false
		for _, tick := range j.ticks {
			wasLate := tick.arrived > tick.at+resultWait && t.now >= tick.at+resultWait
			may = may || wasLate || tick.hasFailed(t.now)
			must = must || !t.isForgiven(j, tick) && (tick.isLate(t.now) || tick.hasFailed(t.now))
		}
		switch {
		case j.group != "" && (!may || j.pause.has(t.now)):
			t.faultf("needless: the incident of %s", j)
		case j.group == "" && must && !j.pause.has(t.now):
			t.faultf("silent: %s, since %s", j, clock(j.ticks[0].at))
		}
	}
}

func (t *fleetTruth) checkEpisode(e *episode) {
	pages := t.pages - e.pagesBefore
	if pages < e.least || pages > e.most || len(t.incidents) > 0 {
		t.faultf("%s: %d pages, want %d to %d; still open: %v", e.name, pages, e.least, e.most, t.incidents)
	}
}

func (t *fleetTruth) checkEnd(openInChat int) {
	if len(t.incidents) > 0 || len(t.alerts) > 0 || openInChat > 0 {
		t.faultf("open: %v in PagerDuty, %v in Alertmanager, %d in the chat", t.incidents, t.alerts, openInChat)
	}
}
