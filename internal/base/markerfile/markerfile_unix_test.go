//go:build unix

package markerfile

import (
	"os"
	"path/filepath"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Error(err)
	}
}

func fileWith(t *testing.T, content string) File {
	f := File{Path: filepath.Join(t.TempDir(), "has-served")}
	check(t, os.WriteFile(f.Path, []byte(content), 0o600))
	return f
}

func wantContent(t *testing.T, f File, want string) {
	t.Helper()
	if got, err := f.Read(); string(got) != want || err != nil {
		t.Errorf("got %q and %v, want %q", got, err, want)
	}
}

// appendSlowly appends an x, and pauses between reading and writing.
func appendSlowly(t *testing.T, f File, pause time.Duration) {
	check(t, f.Update(func(old []byte) []byte {
		time.Sleep(pause)
		return append(old, 'x')
	}))
}

func TestConcurrentUpdatesLoseNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := fileWith(t, "")
		var servers sync.WaitGroup
		for range 3 {
			servers.Go(func() { appendSlowly(t, f, time.Second) })
		}
		servers.Wait()
		wantContent(t, f, "xxx")
	})
}

func TestReadWaitsForAnUpdate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := fileWith(t, "")
		go appendSlowly(t, f, readTimeout/2)
		synctest.Wait()
		wantContent(t, f, "x")
	})
}

func TestFrozenServerBlocksOnlyUpdates(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := fileWith(t, "old")
		var frozen sync.WaitGroup
		defer frozen.Wait()
		frozen.Go(func() { appendSlowly(t, f, time.Hour) })
		synctest.Wait()
		if err := f.Write([]byte("new")); err == nil {
			t.Error("the write ignored the lock")
		}
		wantContent(t, f, "old")
	})
}

func TestConfigurationKeepsItsNameThroughLinks(t *testing.T) {
	dir := t.TempDir()
	t.Chdir(dir)
	want := NewServer(filepath.Join(dir, "a.toml"), filepath.Join(dir, "data"), ":1")
	check(t, os.WriteFile("version2.toml", nil, 0o600))
	check(t, os.Symlink("version2.toml", "a.toml"))
	check(t, os.Symlink(dir, "alias"))
	for _, prefix := range []string{"", "./", "alias/"} {
		if got := NewServer(prefix+"a.toml", prefix+"data/", ":1"); got != want {
			t.Errorf("%q: got %+v, want %+v", prefix, got, want)
		}
	}
}

func TestAddressesOverlapUnlessTheyAreCertainlyApart(t *testing.T) {
	for _, c := range []struct {
		a, b string
		want bool
	}{
		{"127.0.0.1:1", "127.0.0.1:1", true},
		{"127.0.0.1:1", ":1", true},
		{"127.0.0.1:1", "[::]:1", true},
		{"127.0.0.1:1", "localhost:1", true},
		{"127.0.0.1:1", "127.0.0.2:1", false},
		{":1", ":2", false},
		{":0", ":0", false},
	} {
		if addressesOverlap(c.a, c.b) != c.want || addressesOverlap(c.b, c.a) != c.want {
			t.Errorf("%s and %s: want %v", c.a, c.b, c.want)
		}
	}
}
