package datadir

import (
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/config"
)

func only(name, value string) func(string) (string, bool) {
	return func(asked string) (string, bool) { return map[string]string{name: value}[asked], asked == name }
}

// open returns the place of a server that has started. done stops it.
func open(t *testing.T, home, listen string) (d *Default, done func()) {
	t.Helper()
	d, err := Find(t.Context(), listen, only("HOME", home))
	if err != nil {
		t.Fatal(err)
	}
	done, err = d.Open()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(done)
	return d, done
}

func exists(name string) bool {
	_, err := os.Stat(name)
	return err == nil
}

func TestServersWithTheSameClientsShareAPlace(t *testing.T) {
	for _, starts := range []string{
		"127.0.0.1:7 localhost:7 LOCALHOST:07 [::ffff:127.0.0.1]:7",
		"127.0.0.1:7 :7 192.0.2.1:7 [::1]:7",
		"[::]:7 0.0.0.0:7 127.0.0.1:7",
		"[::1]:7 [0:0::1]:7",
	} {
		home, addresses := t.TempDir(), strings.Fields(starts)
		first, _ := open(t, home, addresses[0])
		for _, listen := range addresses[1:] {
			if d, _ := open(t, home, listen); d.DataDir != first.DataDir || d.Marker != first.Marker || d.Neighbors != nil {
				t.Errorf("%s: got %+v for %s, want %+v", starts, d, listen, first)
			}
		}
	}
}

func TestServersThatCanRunSideBySideStayApart(t *testing.T) {
	home := t.TempDir()
	first, _ := open(t, home, "127.0.0.1:7")
	storeData(t, first)
	otherPort, _ := open(t, home, "127.0.0.1:17")
	otherHost, _ := open(t, home, "127.0.0.2:7")
	if otherPort.DataDir == first.DataDir || otherPort.Neighbors != nil {
		t.Errorf("another port: got %+v", otherPort)
	}
	if otherHost.DataDir == first.DataDir || strings.Join(otherHost.Neighbors, " ") != first.DataDir {
		t.Errorf("another host: got %+v", otherHost)
	}

	storeData(t, otherHost)
	_, err := Find(t.Context(), ":7", only("HOME", home))
	if err == nil || !strings.Contains(err.Error(), first.DataDir+", "+otherHost.DataDir) {
		t.Errorf("a server with the clients of both: got %v", err)
	}
}

func storeData(t *testing.T, d *Default) {
	if err := os.Mkdir(d.DataDir, 0o700); err != nil {
		t.Fatal(err)
	}
}

func TestServerOnAllInterfacesChoosesAmongPlacesWithoutData(t *testing.T) {
	home := t.TempDir()
	last, _ := open(t, home, "127.0.0.2:7")
	earlier, _ := open(t, home, "127.0.0.1:7")
	if err := os.Chtimes(earlier.Marker, time.Time{}, time.Now().Add(-time.Hour)); err != nil {
		t.Fatal(err)
	}
	if earlier.Neighbors != nil {
		t.Errorf("got the neighbors %q, which have no data", earlier.Neighbors)
	}
	want := func(place *Default) {
		t.Helper()
		if d, err := Find(t.Context(), ":7", only("HOME", home)); err != nil || d.Marker != place.Marker {
			t.Errorf("got %+v, %v; want %s", d, err, place.Marker)
		}
	}
	want(last)
	storeData(t, earlier)
	want(earlier)

	storeData(t, last)
	place, err := OpenBeside(t.Context(), t.TempDir(), ":7", only("HOME", home))
	if err != nil || place.Marker != last.Marker {
		t.Errorf("with its own directory: got %+v, %v", place, err)
	}
}

func TestPlacesForPortZeroLeaveNothingBehind(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("needs flock")
	}
	home := t.TempDir()
	fixed, _ := open(t, home, "127.0.0.1:7")
	running, _ := open(t, home, "127.0.0.1:0")
	stopped, stop := open(t, home, "127.0.0.1:0")
	stop()
	killed := filepath.Join(filepath.Dir(fixed.dir), temporaryPrefix+"KILLED")
	starting := filepath.Join(filepath.Dir(fixed.dir), temporaryPrefix+"STARTING")
	for _, dir := range []string{killed, starting} {
		if err := os.Mkdir(dir, 0o700); err != nil {
			t.Fatal(err)
		}
	}
	for _, dir := range []string{fixed.dir, running.dir, killed} {
		if err := os.Chtimes(dir, time.Time{}, time.Now().Add(-time.Hour)); err != nil {
			t.Fatal(err)
		}
	}

	open(t, home, "127.0.0.1:0")
	for dir, want := range map[string]bool{
		fixed.dir: true, running.dir: true, starting: true, stopped.dir: false, killed: false,
	} {
		if exists(dir) != want {
			t.Errorf("%s exists: got %v, want %v", dir, !want, want)
		}
	}
}

func TestOnlyMountsThatOutliveAContainerCount(t *testing.T) {
	dir := realPath(filepath.Join(t.TempDir(), "my data"))
	line := func(root, point, kind string) string {
		point = strings.ReplaceAll(point, " ", `\040`)
		return "2 1 8:1 " + root + " " + point + " rw shared:1 - " + kind + " none rw\n"
	}
	root, anonymous := line("/", "/", "overlay"), line("/volumes/"+strings.Repeat("0f", 32)+"/_data", dir, "ext4")
	named := line("/var/lib/docker/volumes/locks/_data", dir, "ext4")
	if err := os.MkdirAll(filepath.Join(dir, "ticketing"), 0o700); err != nil { // has only the local socket
		t.Fatal(err)
	}
	for table, want := range map[string]string{
		root + named: "",
		named + root: "",
		root + line("/", filepath.Dir(dir), "xfs"): "",
		root + line("/of-the-host", dir, "tmpfs"):  "",
		root + line("/", dir, "tmpfs") + named:     "",
		root:                                       "no volume",
		root + line("/", dir[:len(dir)-1], "ext4"): "no volume",
		root + line("/", dir+"/log", "ext4"):       "no volume",
		root + named + line("/", dir, "tmpfs"):     "tmpfs",
		root + anonymous:                           "anonymous",
		root + line("/pods/1/volumes/kubernetes.io~empty-dir/data", dir, "ext4"): "anonymous",
	} {
		err := checkMountIn(table, dir)
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q, for\n%s", err, want, table)
		}
	}

	if err := os.MkdirAll(filepath.Join(dir, "log"), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := checkMountIn(root+anonymous, dir); err != nil {
		t.Errorf("the anonymous volume of an earlier container: %v", err)
	}
}

// A relative place would lose the locks when the server starts in another directory.
func TestThereIsNoPlaceWithoutAnAbsoluteHome(t *testing.T) {
	for _, home := range []string{"", "relative"} {
		d, err := Find(t.Context(), "127.0.0.1:7", only("HOME", home))
		if err == nil || !strings.Contains(err.Error(), ChooseAnother) {
			t.Errorf("HOME=%q: got %+v, %v", home, d, err)
		}
	}
}

func TestAContainerWritesNothingToTheWorkingDirectory(t *testing.T) {
	volume, working := t.TempDir(), t.TempDir()
	t.Chdir(working)
	d, err := Find(t.Context(), "127.0.0.1:7", only(config.ContainerEnv, volume))
	if err != nil {
		t.Fatal(err)
	}
	done, err := d.Open()
	if err != nil {
		t.Fatal(err)
	}
	defer done()
	entries, err := os.ReadDir(working)
	if err != nil || len(entries) > 0 || d.Place != (config.Place{DataDir: volume}) {
		t.Errorf("got %+v and the files %v, %v", d.Place, entries, err)
	}
}

func TestOwnDirectoryGetsTheMarkerOfItsAddress(t *testing.T) {
	home := t.TempDir()
	plain, _ := open(t, home, "127.0.0.1:7")
	place, err := OpenBeside(t.Context(), t.TempDir(), "localhost:07", only("HOME", home))
	if err != nil || place.Marker != plain.Marker || place.Listen != "127.0.0.1:7" || place.Host != "localhost" {
		t.Errorf("got %+v, %v", place, err)
	}
}

func TestOwnDirectoryCanDoWithoutAMarker(t *testing.T) {
	home := t.TempDir()
	for name, c := range map[string]struct {
		variable, value, dir, listen string
		isError                      bool
	}{
		"no home":           {"HOME", "", t.TempDir(), ":7", true},
		"unwritable home":   {"HOME", os.DevNull, t.TempDir(), ":7", true},
		"home in the data":  {"HOME", home, home, ":7", true},
		"state in the data": {"STATE_DIRECTORY", home + "/new", home + "/new/", ":7", true},
		"container":         {config.ContainerEnv, home, t.TempDir(), ":7", false},
		"port 0":            {"HOME", home, t.TempDir(), ":0", false},
	} {
		place, err := OpenBeside(t.Context(), c.dir, c.listen, only(c.variable, c.value))
		written, _ := os.ReadDir(home)
		if place != (config.Place{}) || (err != nil) != c.isError || len(written) > 0 {
			t.Errorf("%s: got %+v, %v, and the files %v", name, place, err, written)
		}
	}
}
