//go:build linux || darwin

package runreport

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

func mustOpen(t *testing.T, dirs ...string) *store {
	t.Helper()
	s, err := createStore(dirs)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.close)
	return s
}

func mustWrite(t *testing.T, path string, data []byte) {
	t.Helper()
	err := os.WriteFile(path, data, 0o600)
	if err != nil {
		t.Fatal(err)
	}
}

func newResult(key string, ended moment) *result {
	x := wire.Fields{Lease: wire.SignLease, Options: wire.Options{Run: 1, Outcome: wire.OutcomeSucceeded}}
	return &result{name: "web-1 job[1]", key: key, fields: x, ended: ended}
}

func putResult(t *testing.T, s *store, destination, key string, ended moment) {
	_, err := s.put(destination, newResult(key, ended), false)
	if err != nil {
		t.Error(err)
	}
}

func TestTheStoreIsPrivateAndHasNoToken(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.job("first", "")
		w.setDown(true)
		w.job("k", "")
		w.pass(time.Minute)
		files, _ := filepath.Glob(w.Dirs[0] + "/*")
		for _, file := range files {
			info, _ := os.Stat(file)
			data, _ := os.ReadFile(file)
			if info.Mode() != 0o600 || bytes.Contains(data, []byte(w.Client.Token)) {
				t.Errorf("%s has the mode %s and the content %q", file, info.Mode(), data)
			}
		}
		if len(files) != 4 {
			t.Errorf("got %q, want a result, the cluster, the trouble and the lock", files)
		}
	})
}

func TestTheStoreAvoidsDirectoriesThatOthersCouldUse(t *testing.T) {
	top := t.TempDir()
	at := func(name string) string { return filepath.Join(top, name) }
	for _, err := range []error{
		os.Mkdir(at("target"), 0o700), os.Symlink("target", at("link")), os.Mkdir(at("open"), 0o700), os.Chmod(at("open"), 0o755),
		os.Mkdir(at("foreign"), 0o700), os.WriteFile(at("file"), nil, 0o700),
	} {
		if err != nil {
			t.Fatal(err)
		}
	}
	dirs := []string{at("link"), at("open"), at("file"), at("no-home/.local/state/results")}
	err := os.Chown(at("foreign"), os.Geteuid()+1, -1)
	if err == nil { // only root can
		dirs = append(dirs, at("foreign"), at("foreign/.local/state/results"))
	}

	want := at(".local/state/results")
	got := mustOpen(t, append(dirs, want)...).dir()
	if got != want {
		t.Errorf("got %s", got)
	}
}

func TestStoreDirsPreferWhatLasts(t *testing.T) {
	env := map[string]string{"STATE_DIRECTORY": "/var/lib/a:/var/lib/b", "XDG_STATE_HOME": "relative", "HOME": "/srv/u"}
	got := strings.Join(StoreDirs(func(name string) string { return env[name] }), " ")
	want := fmt.Sprintf("/var/lib/a/%[1]s /srv/u/.local/state/%[1]s /var/tmp/%[1]s-%[2]d /tmp/%[1]s-%[2]d /dev/shm/%[1]s-%[2]d",
		"ticketing-results", os.Geteuid())
	if got != want {
		t.Errorf("got %s", got)
	}
}

func TestAFullStoreDropsItsOldestResultWithALine(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		s := mustOpen(t, w.Dirs[0])
		putResult(t, s, "d", "oldest", w.now())
		oldest := string(s.results("d")[0])
		for i := range MaxResults - 1 {
			err := s.root.Link(oldest, fmt.Sprintf("1%019d-0-d%s", i, kindResult))
			if err != nil {
				t.Fatal(err)
			}
		}
		w.down = true
		w.job("k", "its limit of 5000 results")
		left := s.list(entry.isResult)
		if len(left) != MaxResults || string(left[0]) == oldest {
			t.Errorf("%d results are left, from %s on", len(left), left[0])
		}
	})
}

func TestDamagedAndNewerFilesCostALineAndHoldNothingUp(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		s := mustOpen(t, w.Dirs[0])
		path := func(n int) string {
			return fmt.Sprintf("%s/%020d-0-%s%s", s.dir(), n, destinationOf(w.Client), kindResult)
		}
		mustWrite(t, path(1), bytes.Replace(newResult("k", w.now()).encode(), []byte("web-1"), []byte("web-2"), 1))
		w.job("a", "the file is damaged")
		w.job("b", "")

		mustWrite(t, path(2), []byte("ticketing-report 3 anything"))
		w.setDown(true)
		w.job("c", "a newer version")
		w.setDown(false)
		w.pass(time.Minute)
		w.wantResults("a", "b", "c")
		old := time.Now().Add(-MaxAge - time.Second)
		err := os.Chtimes(path(2), old, old)
		if err != nil || w.senders != 0 {
			t.Fatalf("got %v, and %d senders", err, w.senders)
		}
		w.job("d", "is not recorded: a newer version")
		w.job("e", "")
	})
}

func TestTheStoreRemembersALimitedNumberOfClusters(t *testing.T) {
	s := mustOpen(t, filepath.Join(t.TempDir(), "store"))
	for i := range maxDestinations + 3 {
		s.remember(entry(fmt.Sprint(i, kindCluster)), cluster{})
	}
	s.tidy(clock(nil).now())
	left := s.list(ofKind(kindCluster))
	if len(left) != maxDestinations {
		t.Errorf("%d are left", len(left))
	}
}

func TestTheLongestResultFitsIntoAFile(t *testing.T) {
	r := newResult(strings.Repeat("k", wire.MaxKey), clock(nil).now())
	r.name, r.fields.Output = strings.Repeat("\x01", wire.MaxKey), strings.Repeat("o", wire.MaxReleaseBody)
	if len(r.encode()) > maxFileSize {
		t.Errorf("it has %d bytes", len(r.encode()))
	}
}

func FuzzResultFile(f *testing.F) {
	r := newResult("k", moment{})
	f.Add(r.encode(), wire.Request{Op: wire.OpWatch, Key: r.key, Ext: &r.fields}.Append(nil))
	f.Fuzz(func(t *testing.T, file, frame []byte) {
		for _, data := range [][]byte{file, encodeFile(storedResult{Name: "n", Request: frame})} {
			first, err := decodeResult(data)
			if err != nil {
				continue
			}
			second, err := decodeResult(first.encode())
			if err != nil || !reflect.DeepEqual(first.fields, second.fields) {
				t.Errorf("%+v became %+v, %v", first, second, err)
			}
		}
	})
}
