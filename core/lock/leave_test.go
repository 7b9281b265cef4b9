package lock

import (
	"slices"
	"testing"
	"time"
)

func leaveOf(key, host string, isOwn bool) Command {
	return Command{Kind: KindLeave, Key: key, Wall: someDay + time.Second, Options: new(Options),
		Declaration: &Declaration{Host: host, Watched: isOwn}}
}

func declarationOf(key, host, file string, watched bool) Command {
	d := &Declaration{Host: host, File: file, Watched: watched}
	return Command{Kind: KindDeclare, Key: key, Wall: someDay, Options: minutely(1, someDay), Declaration: d}
}

func pauseOfAnHour(key string) Command {
	return Command{Kind: KindPause, Key: key, Wall: someDay, Cooldown: time.Hour, Cause: new(Cause)}
}

func TestAMachinesOwnJobLeavesDuringItsRunAndItsPause(t *testing.T) {
	m := startedAt(1, reportOf("k", someDay, 0), pauseOfAnHour("k"))
	result := reportOf("k", someDay, Failed)
	result.Wall, result.Notice.Ran = someDay+time.Minute, time.Minute
	got := statuses(m, leaveOf("k", "web-1", true), result)
	if !slices.Equal(got, []Status{Done, NoRecord}) || m.Job("k") != nil || m.jobs.pauses.any() {
		t.Errorf("got %v and %+v", got, m.Job("k"))
	}
}

func TestAJobThatIsNotAMachinesOwnStaysExpectedWhenThatLeaves(t *testing.T) {
	for name, c := range map[string]struct {
		before Command
		isOwn  bool
		others int
	}{
		"declared with the lock":      {declarationOf("k", "web-1", "b", false), true, 0},
		"declared by another machine": {declarationOf("k", "web-2", "a", true), true, 1},
		"the leader says so":          {declarationOf("k", "web-1", "b", true), false, 0},
	} {
		m := startedAt(1, c.before, declarationOf("k", "web-1", "a", true), reportOf("k", someDay, Succeeded), pauseOfAnHour("k"))
		old := m.Job("k")
		got := statuses(m, leaveOf("k", "web-1", c.isOwn), leaveOf("k", "web-1", c.isOwn))
		j := m.Job("k")
		if !slices.Equal(got, []Status{Done, NotCurrent}) || j == nil {
			t.Fatalf("%s: got %v and %+v", name, got, j)
		}
		isKept := j.Plan == old.Plan && j.Pause == old.Pause && slices.Equal(j.Runs, old.Runs) && !j.Retired
		if !isKept || len(j.Askers) != 0 || len(j.Declarations) != c.others {
			t.Errorf("%s: got %+v", name, j)
		}
	}
}
