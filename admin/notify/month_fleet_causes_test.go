//go:build e2e && !race

package notify

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

// This file checks that no cause goes unannounced. Each problem has the cause that the simulation gave it, and counts as
// announced only when the text of a new PagerDuty incident names it. Updates notify nobody, so they don't count.

const (
	// longestHiding is how long a problem may stay unannounced while a similar one is announced and unresolved.
	longestHiding = time.Hour + fleetStep
	// alertDelay is how long it may stay unannounced otherwise.
	alertDelay = 2 * fleetStep
)

type problemKind int

const (
	noProblem problemKind = iota
	missingResult
	reportedFailure
	sharedKey
)

// cause is one disturbance of the month.
type cause struct {
	name string
	span
	hasHarmed, wasAnnounced bool
}

// silence identifies one time in which nothing arrived from a machine, however many causes overlap in it.
type silence struct {
	site      string
	lastHeard time.Duration
}

// trueProblem is what is wrong with a job, and why.
type trueProblem struct {
	kind    problemKind
	cause   *cause
	silence silence // of a missingResult

	since       time.Duration
	hiddenUntil time.Duration // the last time at which an announced problem could stand in for it
}

// problemOf returns the problem of a job that needs an alert. A reported failure outranks a missing result, and both outrank a clone.
func (t *fleetTruth) problemOf(j *fleetJob) (p trueProblem) {
	if j.pause.has(t.now) {
		return p
	}
	for _, tick := range slices.Backward(j.ticks) {
		switch {
		case t.isForgiven(j, tick):
		case tick.hasFailed(t.now):
			return trueProblem{kind: reportedFailure, cause: tick.failedBy}
		case tick.isLate(t.now):
			p = trueProblem{kind: missingResult, cause: tick.silencedBy, silence: tick.silence}
		}
	}
	if len(j.ticks) == 0 && j.sharedTicks >= 2 && j.machine.clone.has(t.now) {
		return trueProblem{kind: sharedKey, cause: j.machine.clone}
	}
	return p
}

func (t *fleetTruth) isAnnounced(j *fleetJob) bool {
	switch j.problem.kind {
	case missingResult:
		return t.announcedSilences[j.problem.silence]
	case sharedKey:
		return t.announcedClones[j.site()] == j.problem.cause
	}
	return j.isFailureAnnounced
}

var machineName = regexp.MustCompile(`web-\d+`)

// announce reads a new incident as the person on call does.
func (t *fleetTruth) announce(e *event) {
	named := machineName.FindAllString(e.Text, -1)
	for _, j := range t.jobs {
		switch {
		case namespaceOf(j.name) != e.Prefix || !slices.Contains(named, j.machine.name):
		case strings.Contains(e.Text, "has a clone"):
			t.announcedClones[j.site()] = j.machine.clone
		case e.State == string(jobs.Late) && !strings.Contains(e.Text, " fails on "):
			t.announceSilence(j)
			j.isFailureAnnounced = j.isFailureAnnounced || strings.Contains(e.Text, j.name) && strings.Contains(e.Text, "last run: failed")
		case strings.Contains(e.Text, j.name):
			j.isFailureAnnounced = true
		}
	}
}

func (t *fleetTruth) announceSilence(j *fleetJob) {
	for _, tick := range j.ticks {
		if tick.isLate(t.now) {
			t.announcedSilences[tick.silence] = true
		}
	}
}

func (t *fleetTruth) isStillSilent(j *fleetJob) bool {
	return j.problem.kind == missingResult && t.heard[j.site()] == j.problem.silence.lastHeard
}

// mayHide reports whether the announced problem of one job may delay the alert for another. Machines that are back hide no
// machine that is silent, unless both lack the same crontab entry.
func (t *fleetTruth) mayHide(announced, j *fleetJob) bool {
	isSimilar := announced.problem.kind == j.problem.kind && namespaceOf(announced.name) == namespaceOf(j.name)
	if !isSimilar || j.problem.kind == sharedKey || !t.isAnnounced(announced) {
		return false
	}
	sharesSilence := j.problem.kind == missingResult && (t.isStillSilent(announced) || !t.isStillSilent(j))
	return sharesSilence || announced.name == j.name
}

// checkCauses checks that each problem is announced in time.
func (t *fleetTruth) checkCauses() {
	for _, j := range t.jobs {
		next := t.problemOf(j)
		if next.kind != j.problem.kind || next.silence != j.problem.silence {
			next.since, next.hiddenUntil = t.now, t.now
			j.problem = next
		}
	}
	for _, j := range t.jobs {
		p := &j.problem
		if p.kind == noProblem {
			continue
		}
		p.cause.hasHarmed = true
		if t.isAnnounced(j) {
			p.cause.wasAnnounced = true
			continue
		}
		if slices.ContainsFunc(t.jobs, func(other *fleetJob) bool { return t.mayHide(other, j) }) {
			p.hiddenUntil = t.now
		}
		t.longestWait = max(t.longestWait, t.now-p.since+fleetStep)
		if t.now > min(p.since+longestHiding, p.hiddenUntil+alertDelay) {
			t.faultf("unannounced: %s from %s, which has affected %s since %s", p.cause.name, p.cause.span, j, clock(p.since))
		}
	}
}

// causeSummary counts the causes that have led to a problem, those that an alert has named, and those that began during another.
func (t *fleetTruth) causeSummary() string {
	var harmful, announced, overlapping int
	for i, c := range t.causes {
		if !c.hasHarmed {
			continue
		}
		harmful++
		if c.wasAnnounced {
			announced++
		}
		if slices.ContainsFunc(t.causes[:i], func(earlier *cause) bool { return earlier.hasHarmed && earlier.has(c.from) }) {
			overlapping++
		}
	}
	return fmt.Sprintf("causes %d, overlapping %d, announced %d, longest wait %s", harmful, overlapping, announced, t.longestWait)
}
