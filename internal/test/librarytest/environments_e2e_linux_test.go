//go:build e2e

package librarytest

import (
	"os"
	"strings"
	"sync"
	"testing"

	"github.com/ticketing-io/ticketing/internal/clientlib/clientfile"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
)

// TestEnvironments plays clients/cases/environments.toml. Its subtests are LANGUAGE/CASE.
//
// It isn't parallel, because its bursts would starve the short leases of other tests.
func TestEnvironments(t *testing.T) {
	w := newTLSWorld(t)
	w.variables = serveWithIntermediateCA(t)
	var running, calm sync.WaitGroup
	w.preparing.Add(1)
	for _, l := range loadLanguages(t) {
		w.start(t, &running, l.name, func(t *testing.T, prepared func()) { w.playEnvironments(t, l, &calm, prepared) })
	}
	w.preparing.Done()
	running.Wait()
}

// newTLSWorld returns a world whose server has TLS. It has no disk, which would set the pace of a burst.
func newTLSWorld(t *testing.T) *world {
	c := testcluster.New(t, testcluster.Options{Single: true, TLS: true})
	c.Nodes[0].Set("data_dir", nil)
	c.Start()
	w := worldOf(t, c)
	w.env = append(os.Environ(), c.Env()...)
	return w
}

// playEnvironments plays the cases side by side. The bursts wait for calm, which counts the other cases of all languages.
func (w *world) playEnvironments(t *testing.T, l *language, calm *sync.WaitGroup, prepared func()) {
	driver := startLibraryDriver(t, withOwnHosts(t, buildLibrary(t, l)), w.env)
	ln := &lane{name: "environments", form: l.Forms[0]}
	w.newPlay(t, driver, ln, nil, "warm-up").run(laneCase{steps: parseSteps(holdWarmUp)})

	var running sync.WaitGroup
	var bursting sync.Mutex // a driver reads its commands in order, so one burst would delay the steps of another
	for _, c := range loadCases(t, "environments.toml") {
		w.start(t, &running, c.Name, func(t *testing.T, prepared func()) {
			isBurst := strings.Contains(c.Steps, "burst ")
			if !isBurst {
				calm.Add(1)
				defer calm.Done()
			}
			p := w.newPlay(t, driver, ln, nil, c.Name)
			steps := p.prepareName(c.Steps)
			prepared()
			w.preparing.Wait()
			if isBurst {
				calm.Wait()
				bursting.Lock()
				defer bursting.Unlock()
			}
			p.run(laneCase{c.Name, c.Rule, parseSteps(steps)})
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
