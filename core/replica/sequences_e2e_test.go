//go:build e2e

package replica

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"
)

// These tests try every sequence of DEPTH admin steps on real replicas, with real files and in fake time. A step changes
// some stopped hosts (sequences_steps_e2e_test.go), and then runs all of them (sequences_run_e2e_test.go).
// To see the logs of one sequence, set SEQUENCE to its text.

// outcome is what clients see of a run.
type outcome string

const (
	granted    outcome = "grants safely"
	noGrant    outcome = "grants nothing"
	twoHolders outcome = "two holders"
	lowerToken outcome = "lower token"
	refused    outcome = "refuses the restore or recovery"
)

// mistake is a case in which Guarantees admits two holders, in the words of that page.
type mistake string

const (
	noSign        mistake = "It starts on an empty directory, and finds"
	copyOfLastRun mistake = "A node crashes, and you roll its data back to a copy that was made since its last start"
	noMarker      mistake = "Older data comes back, and `has-served` is missing or damaged, or was emptied or rolled back"
)

func TestEverySequenceOfAdminStepsOnASingleServer(t *testing.T) {
	trySequences(t, []string{"a"}, []plannedRun{{}, {isClean: true}, {isBrief: true}, {restores: true}, {restores: true, isBrief: true}})
}

// The sets of hosts are the worst of each size, because c misses the last grant of a run, and b starts late.
func TestEverySequenceOfAdminStepsOnThreeNodes(t *testing.T) {
	trySequences(t, []string{"a", "ac", "abc"}, []plannedRun{{}, {isClean: true}, {isBrief: true}, {restores: true}})
}

// The copy adopts the recovery's generation, which is also the rank of the volume.
func TestVolumeIsOutdatedAfterACopyFromBeforeARecoveryHasServed(t *testing.T) {
	play(t, turn{step: recoverStep, ids: "abc"}, turn{step: "stand in a copy", ids: "a"}, turn{step: "remount", ids: "a"})
}

// A reset is deliberate and doesn't count as a loss. The first run ends before the founding does.
func TestRollbackIsNoticedInAClusterWhoseFoundingWasInterrupted(t *testing.T) {
	play(t, turn{"reset", "abc", plannedRun{isBrief: true}}, turn{"restart", "abc", plannedRun{isClean: true}},
		turn{step: "roll back the data", ids: "abc"})
}

// turn is a step on some hosts, and the run after it.
type turn struct {
	step, ids string
	run       plannedRun
}

// play checks one sequence on three nodes that is longer than those that CI enumerates.
func play(t *testing.T, turns ...turn) {
	w, dir := firstWorld(t, "abc"), quickDir(t)
	for _, next := range turns {
		i := slices.IndexFunc(adminSteps, func(s adminStep) bool { return s.name == next.step })
		w, _ = w.after(adminSteps[i], next.ids)
		got := w.run(t, dir, next.run)
		endedEarly := next.run.isBrief && got == noGrant
		if got != granted && !endedEarly {
			t.Fatalf("%s: %s", w.steps, got)
		}
	}
}

// search is the state of one of these tests.
type search struct {
	targets []string // the sets of hosts that a step can change; the last has all
	runs    []plannedRun

	mu      sync.Mutex
	counts  map[string]int
	harmful map[mistake]bool
}

func trySequences(t *testing.T, targets []string, runs []plannedRun) {
	depth, err := strconv.Atoi(cmp.Or(os.Getenv("DEPTH"), "2"))
	noError(t, err)
	s := search{targets: targets, runs: runs, counts: map[string]int{}, harmful: map[mistake]bool{}}
	first := firstWorld(t, targets[len(targets)-1])
	t.Run("first step", func(t *testing.T) {
		for _, step := range adminSteps {
			t.Run(step.name, func(t *testing.T) {
				t.Parallel()
				s.explore(t, quickDir(t), first, step, depth)
			})
		}
	})
	for _, what := range slices.Sorted(maps.Keys(s.counts)) {
		t.Logf("count: %d %s", s.counts[what], what)
	}

	page := strings.Join(strings.Fields(string(contentOf(t, "../../docs/reference", "guarantees.md"))), " ")
	for _, m := range []mistake{noSign, copyOfLastRun, noMarker} {
		if !strings.Contains(page, string(m)) {
			t.Errorf("Guarantees doesn't say %q", m)
		}
		if !s.harmful[m] && os.Getenv("SEQUENCE") == "" {
			t.Errorf("no sequence had two holders in this admitted case: %s", m)
		}
	}
}

// quickDir returns a directory in memory if there is one, because the tests sync their files very often.
func quickDir(t *testing.T) string {
	dir, err := os.MkdirTemp("/dev/shm", "sequences")
	if err != nil {
		return t.TempDir()
	}
	t.Cleanup(func() { noError(t, os.RemoveAll(dir)) })
	return dir
}

// firstWorld returns an installation that has served once. It has a backup, and up-to-date copies of its disks.
func firstWorld(t *testing.T, ids string) world {
	w := world{now: time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)}
	for _, id := range ids {
		w.hosts = append(w.hosts, host{id: string(id), settings: productionServer})
	}
	if got := w.run(t, quickDir(t), plannedRun{}); got != granted {
		t.Fatalf("a new installation: %s", got)
	}
	for i, h := range w.hosts {
		w.hosts[i].firstCopy = h.data
	}
	return w
}

// explore tries all sequences that continue a world with a step, and have at most depth more steps.
func (s *search) explore(t *testing.T, dir string, from world, step adminStep, depth int) {
	for _, target := range s.targets {
		changed, isPossible := from.after(step, target)
		for _, run := range s.runs {
			endsUnseen := depth == 1 && (run.isBrief || run.isClean) // how a run ends matters only to the next step
			restoresOverData := run.restores && !changed.lacksData()
			if !isPossible || endsUnseen || restoresOverData {
				continue
			}
			w := changed.clone()
			goesOn := s.try(t, dir, &w, run)
			if !goesOn || depth == 1 {
				continue
			}
			for _, next := range adminSteps {
				s.explore(t, dir, w, next, depth-1)
			}
		}
	}
}

// try runs a world and checks the outcome. It reports whether further steps can show anything new.
func (s *search) try(t *testing.T, dir string, w *world, run plannedRun) (goesOn bool) {
	w.steps += fmt.Sprintf(", %v;", run)
	if only := os.Getenv("SEQUENCE"); only != "" && !strings.HasPrefix(only, w.steps) {
		return false
	}
	admitted := w.admittedMistake()
	mayLowerTokens := w.mayLowerTokens(admitted)
	got := w.run(t, dir, run)

	s.mu.Lock()
	defer s.mu.Unlock()
	s.counts["sequences"]++
	isHarm := got == twoHolders || got == lowerToken
	isAdmitted := admitted != "" && (got == twoHolders || mayLowerTokens)
	isStuck := (got == noGrant && !run.isBrief || got == refused && len(w.changes) == 1) && w.mustGrant()
	switch {
	case isHarm && isAdmitted:
		s.harmful[admitted] = s.harmful[admitted] || got == twoHolders
		s.counts[string(got)+", as admitted"]++
	case isHarm, isStuck:
		t.Errorf("%s: SEQUENCE=%q", got, w.steps)
	case w.hasPaused && w.changedOnlyAMinority():
		t.Errorf("a needless grace period: SEQUENCE=%q", w.steps)
	default:
		s.counts[string(got)]++
	}

	isPromised := !isHarm && admitted == "" // after an admitted mistake, nothing is
	equalsFullRun := run.isBrief && got == granted
	return isPromised && got != refused && !equalsFullRun
}

// admittedMistake returns the case of Guarantees that applies to the next run, or "".
func (w *world) admittedMistake() mistake {
	hasSign := false
	for _, h := range w.hosts {
		if h.mistake != "" {
			return h.mistake
		}
		hasSign = hasSign || len(h.marker) > 0 || len(h.data) > 0
	}
	if !hasSign {
		return noSign
	}
	return ""
}

// mayLowerTokens reports whether Guarantees admits lower tokens after a mistake: if a jump was lost, or only some nodes
// were rolled back.
func (w *world) mayLowerTokens(m mistake) bool {
	knowsJumps := slices.ContainsFunc(w.hosts, func(h host) bool { return !h.isRetired && decodeMarker(h.marker).Skipped >= w.skipped })
	isPartial := m != noSign && slices.ContainsFunc(w.hosts, func(h host) bool { return h.mistake == "" })
	return !knowsJumps || isPartial
}

// changedOnlyAMinority reports whether the steps have left most hosts alone. A recovery concerns all hosts.
func (w *world) changedOnlyAMinority() bool {
	return !slices.ContainsFunc(w.changes, func(c change) bool { return 2*len(c.ids) > len(w.hosts) || c.step == recoverStep })
}

// mustGrant is false if a cluster may wait for an admin, because most of its nodes have lost their logs or differ.
func (w *world) mustGrant() bool {
	areAlike := !slices.ContainsFunc(w.changes, func(c change) bool { return len(c.ids) < len(w.hosts) })
	onlyRecovered := !slices.ContainsFunc(w.changes, func(c change) bool { return c.step != recoverStep })
	return len(w.hosts) == 1 || w.changedOnlyAMinority() || areAlike && !w.hasLostLog || onlyRecovered
}
