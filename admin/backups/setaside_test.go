package backups

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

// cluster is a state machine with a clock, and a directory for its backups.
type cluster struct {
	t          *testing.T
	m          *lock.Machine
	dir        string
	now, began time.Time // began is the start of the epoch
}

func newCluster(t *testing.T) *cluster {
	c := &cluster{t: t, m: lock.New(), dir: t.TempDir(), now: noonOf(0)}
	c.restart()
	c.apply(lock.Command{Kind: lock.KindLevel, Level: lock.Level})
	c.beginLife()
	return c
}

func (c *cluster) wall() time.Duration { return time.Duration(c.now.UnixNano()) }

// restart begins an epoch, whose tokens follow the clock.
func (c *cluster) restart() {
	c.began = c.now
	first := uint64(c.now.UnixMicro())
	c.m.Apply(&lock.Entry{First: first}, &lock.Outcome{})
	c.apply(lock.Command{Kind: lock.KindClock, Token: first})
}

func (c *cluster) apply(command lock.Command) lock.Result {
	var out lock.Outcome
	c.m.Apply(&lock.Entry{Epoch: c.m.Epoch(), Elapsed: c.now.Sub(c.began), Commands: []lock.Command{command}}, &out)
	return out.Results[0]
}

func (c *cluster) beginLife() {
	generation := uint64(c.now.UnixMilli())
	identity := lock.Identity{Origin: 1, Life: generation, Generation: generation}
	c.apply(lock.Command{Kind: lock.KindLife, Lineage: &lock.Lineage{Identity: identity}})
}

// run lets a time pass, and then runs a job.
func (c *cluster) run(key string, after time.Duration) {
	c.t.Helper()
	c.now = c.now.Add(after)
	r := c.apply(lock.Command{Kind: lock.KindStart, Key: key, Owner: 1, Lease: time.Minute, Wall: c.wall(), Options: &lock.Options{Job: true}})
	if r.Status != lock.Granted || !r.Job {
		c.t.Fatalf("no run of %s: %+v", key, r)
	}
	c.apply(lock.Command{Kind: lock.KindFinish, Key: key, Token: r.Token, Wall: c.wall(), Report: lock.Report{Ending: lock.Succeeded}})
}

func (c *cluster) save(path string) (data []byte) {
	c.t.Helper()
	data = backupOf(c.m, c.now)
	if _, err := Store(path, data, c.now); err != nil {
		c.t.Fatal(err)
	}
	return data
}

// rollBack returns to an earlier state without any sign of that, like a disk that is rolled back to a snapshot.
func (c *cluster) rollBack(data []byte) {
	c.t.Helper()
	var err error
	if c.m, err = lock.Read(bytes.NewReader(data)); err != nil {
		c.t.Fatal(err)
	}
	c.restart()
}

func (c *cluster) files() (all [][]byte) {
	names, _ := filepath.Glob(filepath.Join(c.dir, "*"))
	for _, name := range names {
		data, _ := os.ReadFile(name)
		all = append(all, data)
	}
	return all
}

func (c *cluster) wantKept(what string, backup []byte) {
	c.t.Helper()
	if !slices.ContainsFunc(c.files(), func(data []byte) bool { return bytes.Equal(data, backup) }) {
		c.t.Errorf("%s was overwritten", what)
	}
}

func TestNormalUseKeepsSevenFiles(t *testing.T) {
	c := newCluster(t)
	for day := range 60 {
		c.run("daily", 0)
		for range 24 {
			c.run("hourly", time.Hour)
		}
		switch day % 10 {
		case 1:
			c.run("temporary", 0)
		case 4:
			c.apply(lock.Command{Kind: lock.KindRemove, Key: "temporary", Wall: c.wall()})
		case 5:
			c.restart()
		case 7: // a move, or a recovery that loses nothing
			c.beginLife()
		case 9: // a restore of the newest backup
			c.rollBack(c.save(c.dir))
			c.beginLife()
		}
		c.save(c.dir)
	}
	if got := len(c.files()); got != 7 {
		t.Errorf("got %d files", got)
	}
}

// The cluster's time and tokens have overtaken those of the backup, so only the records show what is lost.
func TestBackupWithLostRecordsOutlastsNewRuns(t *testing.T) {
	for name, lose := range map[string]func(c *cluster){
		"a run": func(c *cluster) { c.run("invoices", time.Minute) },
		"a job": func(c *cluster) { c.run("new", time.Minute) },
		"a pause": func(c *cluster) {
			c.apply(lock.Command{Kind: lock.KindPause, Key: "other", Wall: c.wall(), Cooldown: time.Hour, Cause: &lock.Cause{By: "alice"}})
		},
		"a cooldown": func(c *cluster) {
			r := c.apply(lock.Command{Kind: lock.KindGrant, Key: "monthly", Owner: 1, Lease: time.Minute})
			c.apply(lock.Command{Kind: lock.KindCool, Key: "monthly", Token: r.Token, Cooldown: 30 * 24 * time.Hour, Wall: c.wall()})
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t)
			c.run("other", 0)
			for range lock.MaxRuns {
				c.run("invoices", time.Minute)
			}
			older := backupOf(c.m, c.now)
			lose(c)
			good := c.save(c.dir)

			c.rollBack(older)
			for range 21 {
				c.run("invoices", 24*time.Hour)
				c.save(c.dir)
			}
			c.wantKept("the backup with "+name, good)
			if got := len(c.files()); got != 8 {
				t.Errorf("got %d files, want the week and one more", got)
			}
		})
	}
}

// watch reports a run of a job that takes no lock.
func (c *cluster) watch(key string) {
	c.t.Helper()
	c.apply(lock.Command{
		Kind: lock.KindReport, Key: key, Wall: c.wall(), Lease: time.Minute, Options: &lock.Options{Job: true},
		Notice: &lock.Notice{Watch: 1}, Report: lock.Report{Ending: lock.Succeeded},
	})
	if c.m.Job(key) == nil {
		c.t.Fatalf("no record of %s", key)
	}
}

// removeMany creates and removes more jobs than a cluster remembers the removal of.
func (c *cluster) removeMany() {
	for range 5000 {
		c.run("temporary", time.Second)
		c.apply(lock.Command{Kind: lock.KindRemove, Key: "temporary", Wall: c.wall()})
	}
}

func TestLargeClusterKeepsTheBackupOfALostJob(t *testing.T) {
	for name, grow := range map[string]func(c *cluster){
		"many removals": (*cluster).removeMany,
		"many watched jobs": func(c *cluster) {
			for i := range lock.MaxJobs {
				c.watch(fmt.Sprint("watched-", i))
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t)
			grow(c)
			older := backupOf(c.m, c.now)
			c.run("new", time.Minute)
			good := c.save(c.dir)

			c.rollBack(older)
			c.run("other", 7*day)
			c.save(c.dir)
			c.wantKept("the backup with the job", good)
		})
	}
}

func TestJobsThatALargeClusterDropsSetNothingAside(t *testing.T) {
	for name, drop := range map[string]func(c *cluster){
		"a forgotten removal": func(c *cluster) {
			c.apply(lock.Command{Kind: lock.KindRemove, Key: "locked", Wall: c.wall()})
			c.removeMany()
		},
		"too many locked jobs": func(c *cluster) {
			for i := range lock.MaxJobs {
				c.run(fmt.Sprint("locked-", i), time.Second)
			}
		},
		"too many watched jobs": func(c *cluster) {
			c.now = c.now.Add(60 * day)
			for i := range lock.MaxWatchedJobs {
				c.watch(fmt.Sprint("watched-", i))
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t)
			file := filepath.Join(c.dir, "locks.snapshot")
			c.run("locked", 0)
			c.watch("watched")
			c.save(file)
			drop(c)
			c.save(file)
			hasDroppedOne := c.m.Job("locked") == nil || c.m.Job("watched") == nil
			if got := len(c.files()); got != 1 || !hasDroppedOne {
				t.Errorf("got %d files, and a job was dropped: %t", got, hasDroppedOne)
			}
		})
	}
}

func TestBackupOfLocksAloneIsKeptIfTheClusterIsBehindIt(t *testing.T) {
	c := newCluster(t)
	older := backupOf(c.m, c.now)
	c.now = c.now.Add(time.Hour)
	c.apply(lock.Command{Kind: lock.KindGrant, Key: "order", Owner: 1, Lease: time.Minute})
	good := c.save(c.dir)
	c.rollBack(older)
	c.save(c.dir)
	c.wantKept("the newer backup", good)
}

func TestFilesThatAreSetAsideKeepEachOthersRecords(t *testing.T) {
	c := newCluster(t)
	name := filepath.Join(c.dir, "locks.snapshot")
	c.run("invoices", 0)
	older := backupOf(c.m, c.now)
	var all [][]byte
	for range 4 {
		c.rollBack(older)
		c.run("invoices", time.Hour)
		all = append(all, c.save(name))
	}
	for _, backup := range all {
		c.wantKept("a backup with a run of its own", backup)
	}
}

func TestDamagedBackupReplacesNoneThatIsSetAside(t *testing.T) {
	c := newCluster(t)
	name := filepath.Join(c.dir, "locks.snapshot")
	older := backupOf(c.m, c.now)
	c.run("invoices", time.Hour)
	good := c.save(name)
	c.rollBack(older)
	c.save(name)

	damaged := slices.Clone(good)
	damaged[len(damaged)-1]++
	if err := os.WriteFile(name, damaged, 0o600); err != nil {
		t.Fatal(err)
	}
	c.save(name)
	c.wantKept("the intact backup", good)
}

func TestCopyOfAClusterThatSharesItsFileNeedsFewMore(t *testing.T) {
	original, drill := newCluster(t), newCluster(t)
	name := filepath.Join(original.dir, "locks.snapshot")
	original.run("invoices", 0)
	drill.now = drill.now.Add(time.Minute)
	drill.rollBack(original.save(name))
	for range 2 * maxSetAside {
		for _, c := range []*cluster{original, drill} {
			c.run("invoices", 24*time.Hour)
			c.save(name)
		}
	}
	if got := len(original.files()); got > 3 {
		t.Errorf("got %d files", got)
	}
}
