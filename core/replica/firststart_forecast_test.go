package replica

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/replica/internal/store"
)

func (s *site) forecast(i int) string {
	s.t.Helper()
	warning, err := ForecastPause(s.options[i])
	s.must(err)
	return warning
}

func TestForecastOfAPauseAgreesWithTheNextStart(t *testing.T) {
	leave := func(s *site, name string) {
		s.must(os.WriteFile(filepath.Join(s.options[0].DataDir, name), nil, 0o600))
	}
	empty := func(s *site) { s.options[0].DataDir = s.t.TempDir() }
	oldFiles := func(s *site) { s.options[0].EarlierLife = func() string { return "its files are old" } }
	tear := func(s *site, loss store.Loss) {
		r, err := New(s.options[0])
		s.must(err)
		s.must(r.recordTorn(loss), r.unlock())
	}
	for name, c := range map[string]struct {
		change func(s *site, copied string)
		want   string
	}{
		"a restart":          {func(*site, string) {}, ""},
		"old files":          {func(s *site, _ string) { oldFiles(s) }, ""},
		"a new server":       {func(s *site, _ string) { empty(s) }, ""},
		"a power cut":        {func(s *site, _ string) { tear(s, store.UnsyncedBatch) }, ""},
		"a torn log":         {func(s *site, _ string) { tear(s, store.LastBatch) }, "the end of the log"},
		"an outdated copy":   {func(s *site, copied string) { s.options[0].DataDir = copied }, "put back a copy"},
		"replaced data":      {func(s *site, _ string) { leave(s, displacedFile) }, "has replaced"},
		"deleted data":       {func(s *site, _ string) { empty(s); leave(s, displacedFile) }, signDisplaced},
		"discarded data":     {func(s *site, _ string) { empty(s); leave(s, grantedFile) }, signDiscarded},
		"old files, no data": {func(s *site, _ string) { empty(s); oldFiles(s) }, "its files are old"},
	} {
		t.Run(name, func(t *testing.T) {
			onSite(t, 1, func(s *site) {
				copied := s.copyData(0)
				s.hold(1)
				if warning := s.forecast(0); warning != "" {
					s.t.Errorf("while the server runs: %s", warning)
				}
				s.halt(0)
				c.change(s, copied)

				warning := s.forecast(0)
				s.boot(0)
				time.Sleep(5 * time.Second)
				synctest.Wait()
				st := s.nodes[0].Status()
				pauses := st.Delayed || st.GracePeriod > 0
				if pauses != (warning != "") || pauses != (c.want != "") || !strings.Contains(warning, c.want) {
					s.t.Errorf("pauses: %t, after the forecast %q", pauses, warning)
				}
			}, oneSegment, withMarker)
		})
	}
}

func TestForecastSaysThatOtherNodesCanPreventThePause(t *testing.T) {
	onSite(t, 3, func(s *site) {
		_, follower, _ := s.roles()
		copied := s.copyData(follower)
		s.halt(follower)
		s.options[follower].DataDir = copied
		if warning := s.forecast(follower); !strings.Contains(warning, "unless the other nodes keep serving") {
			s.t.Errorf("got %q", warning)
		}

		s.boot(follower)
		s.hold(1)
		time.Sleep(5 * time.Second)
		synctest.Wait()
		hasGracePeriod := s.safe()
		if warning := s.forecast(follower); hasGracePeriod || warning != "" {
			s.t.Errorf("grace period: %t, forecast after catching up: %q", hasGracePeriod, warning)
		}
	}, oneSegment, withMarker)
}

func TestForecastOfUnreadableDataIsAnError(t *testing.T) {
	dir := t.TempDir()
	noError(t, os.WriteFile(filepath.Join(dir, noteFile), []byte("{"), 0o600))
	if warning, err := ForecastPause(Options{Single: true, DataDir: dir}); err == nil {
		t.Errorf("got %q, want an error", warning)
	}
}
