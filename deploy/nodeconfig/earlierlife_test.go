package nodeconfig

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/config/revision"
)

func (m *machine) wantSign(want string) {
	m.t.Helper()
	if got := m.EarlierLife(); !strings.Contains(got, want) || (got == "") != (want == "") {
		m.t.Errorf("got the sign %q, want %q", got, want)
	}
}

func TestAgeOfTheFilesIsASign(t *testing.T) {
	m := running(t)
	path := filepath.Join(m.etc, revision.MadeFile)
	for age, want := range map[time.Duration]string{
		0: "", 23 * time.Hour: "", -30 * time.Minute: "", 25 * time.Hour: "more than a day old", -2 * time.Hour: "the clock is behind",
	} {
		m.write(path, revision.EncodeMade(time.Now().Add(-age)))
		m.wantSign(want)
	}
	m.write(path, []byte("last week\n"))
	m.wantSign("invalid time")
	os.Remove(path) // a node's files may lack it
	m.wantSign("")
}

func TestHavingServedIsASignOnTheFirstDay(t *testing.T) {
	m := running(t)
	m.write(filepath.Join(m.etc, revision.ServedFile), nil)
	m.wantSign("")
	if err := m.started.Load().Marker().Write([]byte("served")); err != nil {
		t.Fatal(err)
	}

	m.discardData()
	m.install(m.first)
	m.start()
	m.wantSign("has served before")
}

func TestServerCreatesNoFileBesideItsConfiguration(t *testing.T) {
	m := running(t)
	if err := m.started.Load().Marker().Write([]byte("served")); err != nil || exists(filepath.Join(m.etc, revision.ServedFile)) {
		t.Errorf("got %v, or a new file", err)
	}
}

func TestMarkerIsRewrittenInPlace(t *testing.T) {
	m := running(t)
	path, marker := filepath.Join(m.etc, revision.ServedFile), m.started.Load().Marker()
	m.write(path, []byte("a long text from the installer\n"))
	before, _ := os.Stat(path)
	if err := marker.Write([]byte("short")); err != nil {
		t.Fatal(err)
	}
	after, _ := os.Stat(path)
	if data, err := marker.Read(); string(data) != "short" || !os.SameFile(before, after) {
		t.Errorf("got %q, %v, or another file", data, err)
	}
}

func TestLostStampIsASignAlsoAfterARestart(t *testing.T) {
	m := running(t)
	m.discardData()
	for range 2 {
		m.start()
		m.wantSign("emptied or replaced")
	}
}

func TestLostStampIsASignAlsoAfterAnApply(t *testing.T) {
	m := running(t)
	m.apply(m.first)
	m.start()
	m.wantSign("")

	m.discardData()
	m.start()
	m.apply(m.first.revoke("old"))
	m.start()
	m.wantSign("emptied or replaced")
}
