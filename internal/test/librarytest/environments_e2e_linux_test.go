//go:build e2e

package librarytest

import (
	"sync"
	"testing"

	"github.com/ticketing-io/ticketing/internal/clientlib/clientfile"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
)

// TestEnvironments plays clients/cases/environments.toml, without the timing cases. Its subtests are LANGUAGE/CASE.
//
// It isn't parallel, because its bursts need the processors.
func TestEnvironments(t *testing.T) {
	playEnvironments(t, playlists(t, withReleased(environmentLanes), untimed))
}

// TestTimingEnvironments plays the timing cases. It isn't parallel, because its bursts keep the processors busy.
func TestTimingEnvironments(t *testing.T) {
	playEnvironments(t, playlists(t, withReleased(environmentLanes), timed))
}

func newTLSWorld(t *testing.T) *world {
	return newDisklessWorld(t, testcluster.Options{Single: true, TLS: true})
}

func playEnvironments(t *testing.T, lists []*playlist) {
	w := newTLSWorld(t)
	w.variables = serveWithIntermediateCA(t)
	w.playEach(t, lists, w.playWithOwnHosts)
}

// playWithOwnHosts plays the cases side by side, but only one burst at a time. A driver reads its commands in order,
// so one burst would delay the steps of another.
func (w *world) playWithOwnHosts(t *testing.T, list *playlist, prepared func()) {
	driver := startLibraryDriver(t, withOwnHosts(t, list.library), w.env)
	ln := list.lanes[0]
	w.newPlay(t, driver, ln, nil, "warm-up").run(laneCase{steps: parseSteps(holdWarmUp)})

	var running sync.WaitGroup
	var bursting sync.Mutex
	for _, c := range ln.cases {
		w.start(t, &running, c.name, func(t *testing.T, prepared func()) {
			p := w.newPlay(t, driver, ln, nil, c.name)
			ready := p.prepareName(c)
			prepared()
			w.preparing.Wait()
			if c.has("burst ") {
				bursting.Lock()
				defer bursting.Unlock()
			}
			p.run(ready)
		})
	}
	prepared()
	running.Wait()
}

// saveTLSClientFile writes a client file with one server, and returns its path.
func saveTLSClientFile(t *testing.T, addr, httpAddr, ca, token string) string {
	content := clientfile.File{Addresses: []string{addr}, URLs: []string{"https://" + httpAddr}, CA: ca, Token: token}
	return save(t, t.TempDir(), clientfile.Name, string(content.Encode()))
}
