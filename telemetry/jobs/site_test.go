package jobs

import (
	"testing"

	"github.com/ticketing-io/ticketing/core/lock"
)

// watchedOn returns a watched job for which some machines have asked repeatedly.
func watchedOn(key string, hosts ...string) *lock.Job {
	j := &lock.Job{Key: key, OnlyWatched: true}
	for _, host := range hosts {
		j.Askers = append(j.Askers, lock.Asker{Host: host, Returns: true})
	}
	return j
}

func TestTheMachineAndTheLineOfAJob(t *testing.T) {
	const line = "certbot-0a1b2c3d"
	with := func(j *lock.Job, change func(*lock.Job)) *lock.Job { change(j); return j }
	isPod := func(j *lock.Job) { j.Askers[0].Returns = false }
	isLocked := func(j *lock.Job) { j.OnlyWatched = false }
	isDeclared := func(j *lock.Job) { j.Declarations = []lock.Declaration{{Host: "web-1", Watched: true}} }
	wasLocked := func(j *lock.Job) { j.Runs = []lock.Run{{Token: 1, Report: lock.Report{Ending: lock.Succeeded}}} }
	isRetired := func(j *lock.Job) { j.Retired, j.Runs = true, []lock.Run{{Token: 1, Watch: 1, Holder: "web-1 sync[7]"}} }
	for name, c := range map[string]struct {
		job   *lock.Job
		want  Site
		isOwn bool
	}{
		"a wrapped line":          {watchedOn(line+"@web-1", "web-1"), Site{"web-1", line}, true},
		"only declared":           {with(watchedOn(line+"@web-1"), isDeclared), Site{"web-1", line}, true},
		"its first run":           {with(watchedOn(line+"@web-1", "web-1"), isPod), Site{"web-1", line}, true},
		"a short name in the key": {watchedOn("sync@WEB-1", "web-1.example.com"), Site{"web-1.example.com", "sync"}, true},
		"withdrawn":               {with(watchedOn("sync@web-1"), isRetired), Site{"web-1", "sync"}, true},
		"a renamed machine":       {watchedOn(line+"@old", "web-1"), Site{"web-1", line}, true},
		"a copied crontab":        {watchedOn(line+"@web-1", "web-2", "web-1"), Site{"web-1", line}, false},
		"wrapped in an image":     {watchedOn(line+"@builder", "web-2", "web-1"), Site{"builder", line}, false},
		"an address in the key":   {watchedOn("mail-ops@example.com", "web-1"), Site{"web-1", "mail-ops@example.com"}, true},
		"locked before":           {with(watchedOn("sync", "web-1"), wasLocked), Site{"web-1", "sync"}, false},
		"shared":                  {watchedOn("sync", "web-1", "web-2"), Site{}, false},
		"a pod":                   {with(watchedOn("sync", "pod-1"), isPod), Site{}, false},
		"locked":                  {with(watchedOn(line+"@web-1", "web-1"), isLocked), Site{}, false},
	} {
		got := SiteOf(c.job)
		isOwn := IsOwn(c.job, got.Machine)
		if got != c.want || isOwn != c.isOwn || IsOwn(c.job, "web-2") {
			t.Errorf("%s: got %+v, own: %v", name, got, isOwn)
		}
	}
}
