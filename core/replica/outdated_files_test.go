package replica

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

// putBack copies the files whose names start with prefix over a data directory, except for hidden ones.
// With removes, it first deletes those that the directory has.
func putBack(t *testing.T, from, to, prefix string, removes bool) {
	each := func(dir string, do func(name string)) {
		noError(t, fs.WalkDir(os.DirFS(dir), ".", func(name string, e fs.DirEntry, err error) error {
			if err == nil && !e.IsDir() && strings.HasPrefix(name, prefix) && !strings.HasPrefix(name, ".") {
				do(name)
			}
			return err
		}))
	}
	if removes {
		each(to, func(name string) { noError(t, os.Remove(filepath.Join(to, name))) })
	}
	each(from, func(name string) { noError(t, os.WriteFile(filepath.Join(to, name), contentOf(t, from, name), 0o600)) })
}

func TestPartOfACopyGetsAGracePeriod(t *testing.T) {
	for name, c := range map[string]struct {
		prefix                 string
		age, serves            time.Duration // before and after the grant that the copy lacks
		isOverlay, stopsClean  bool
		isFromAnEarlierVersion bool
	}{
		"all but hidden files":         {age: longOutage},
		"after a clean stop":           {age: longOutage, stopsClean: true},
		"only the log":                 {age: longOutage, prefix: "log/"},
		"over the present files":       {age: longOutage, isOverlay: true},
		"a young copy":                 {serves: aliveInterval + 2*aliveCheck},
		"an earlier version":           {serves: aliveInterval + 2*aliveCheck, isFromAnEarlierVersion: true},
		"an earlier version, over all": {serves: longOutage, isFromAnEarlierVersion: true, isOverlay: true},
	} {
		t.Run(name, func(t *testing.T) {
			withAgingServer(t, func(s *agingServer) {
				s.order(lock.KindRelease, s.order(lock.KindGrant, 0).Token)
				time.Sleep(2 * aliveCheck)
				synctest.Wait()
				copied := t.TempDir()
				noError(t, os.CopyFS(copied, os.DirFS(s.options.DataDir)))
				if c.isFromAnEarlierVersion {
					noError(t, os.Remove(aliveIn(copied).inLog.path))
				}

				time.Sleep(c.age)
				s.order(lock.KindGrant, 0)
				time.Sleep(c.serves)
				if c.stopsClean {
					s.end(t)
				} else {
					s.crash()
				}
				putBack(t, copied, s.options.DataDir, c.prefix, !c.isOverlay)
				s.start()
				s.wantGrace(sampleLease)

				time.Sleep(sampleLease + 2*aliveCheck)
				s.crash()
				s.start()
				s.wantGrace(0)
			})
		})
	}
}

func TestPartOfACopyWaitsForALongerLeaseThanItHasSeen(t *testing.T) {
	withAgingServer(t, func(s *agingServer) {
		s.order(lock.KindRelease, s.order(lock.KindGrant, 0).Token)
		time.Sleep(2 * aliveCheck)
		synctest.Wait()
		copied := t.TempDir()
		noError(t, os.CopyFS(copied, os.DirFS(s.options.DataDir)))

		time.Sleep(longOutage)
		grant := lock.Command{Kind: lock.KindGrant, Key: "long", Owner: 1, Lease: 3 * sampleLease}
		s.service.ProposeCommand(grant, func(lock.Result, error) {})
		time.Sleep(2 * aliveCheck)
		s.crash()
		putBack(t, copied, s.options.DataDir, "", true)
		s.start()
		s.wantGrace(grant.Lease)
	})
}

func TestSignOfLifeFromAfterARollbackOfTheVersionCounts(t *testing.T) {
	withAgingServer(t, func(s *agingServer) {
		s.order(lock.KindGrant, 0)
		time.Sleep(2 * aliveCheck)
		s.crash()
		time.Sleep(time.Hour)
		recent := aliveRecord{Format: aliveFormat, At: time.Now(), Term: s.Status().LastTerm, Running: true}
		noError(t, aliveIn(s.options.DataDir).hidden.Write(recent.encode()))
		s.start()
		s.wantGrace(0)
	})
}
