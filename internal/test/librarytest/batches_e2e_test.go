//go:build e2e && unix

package librarytest

import (
	"fmt"
	"net/http/httptest"
	"slices"
	"sync"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/testcluster"
)

const (
	manyLocks = 60 // of the step "many hold"
	manyLease = 12 // seconds
)

// batchesWorld has what the cases of all languages share.
type batchesWorld struct {
	*world
	// others counts the cases without many locks. They go first, because acquiring those keeps a driver busy.
	others sync.WaitGroup
}

// TestBatches plays clients/cases/batches.toml, without the timing cases. Its subtests are LANGUAGE/FORM/CASE.
func TestBatches(t *testing.T) {
	t.Parallel()
	playBatches(t, playlists(t, withReleased(batchLanes), untimed))
}

// TestTimingBatches plays the timing cases. It isn't parallel, because they count requests, and a library repeats one
// whose answer is half a second late.
func TestTimingBatches(t *testing.T) {
	playBatches(t, playlists(t, withReleased(batchLanes), timed))
}

// batchLanes has a lane for each form. A language's forms share a renewer, so only the first holds many locks.
func batchLanes(t *testing.T, l *language) (lanes []*lane) {
	if !slices.Contains(httpLanguages, l.name) {
		return nil
	}
	for _, form := range l.Forms {
		ln := &lane{name: form, form: form}
		lanes = append(lanes, ln.add(l.loadCases(t, "batches.toml")))
	}
	return choose(lanes, func(ln *lane, c laneCase) bool { return ln.form == l.Forms[0] || !c.has("many hold") })
}

func playBatches(t *testing.T, lists []*playlist) {
	if len(lists) > 0 {
		w := &batchesWorld{world: newDisklessWorld(t, testcluster.Options{Single: true})}
		w.playEach(t, lists, w.playList)
	}
}

// playList plays the cases side by side.
func (w *batchesWorld) playList(t *testing.T, list *playlist, prepared func()) {
	driver := startLibraryDriver(t, list.library, w.env)
	var running sync.WaitGroup
	for _, ln := range list.lanes {
		w.newPlay(t, driver, ln, nil, "warm-up").run(laneCase{steps: parseSteps(holdWarmUp)})
		for _, c := range ln.cases {
			w.start(t, &running, ln.name+"/"+c.name, func(t *testing.T, prepared func()) {
				w.playInTurn(w.newPlay(t, driver, ln, nil, c.name), c, prepared)
			})
		}
	}
	prepared()
	running.Wait()
}

func (w *batchesWorld) playInTurn(p *play, c laneCase, prepared func()) {
	holdsMany := c.has("many hold")
	if !holdsMany {
		w.others.Add(1)
		defer w.others.Done()
	}
	prepared()
	w.preparing.Wait()
	if holdsMany {
		w.others.Wait()
	}
	p.runBehindProxy(c)
}

func (p *play) runBehindProxy(c laneCase) {
	proxy := newFaultyProxy(p.server.HTTP)
	server := httptest.NewServer(proxy)
	p.root.Cleanup(func() {
		server.CloseClientConnections()
		server.Close()
	})
	file := p.clientFile(p.t, p.server.Addr, server.Listener.Addr().String(), p.cluster.Token())

	p.ownSteps = proxy.steps(server)
	p.ownSteps["many hold"] = func(p *play, prefix, _ string) string { return p.holdMany(prefix, file) }
	p.ownSteps["many return"] = func(p *play, _, _ string) string { return p.returnMany() }
	p.run(c.with("$proxy", file))
}

func (p *play) holdMany(prefix, clientFile string) string {
	for i := range manyLocks {
		a := p.driver.newActor()
		a.send("hold", fmt.Sprint(prefix, i), "form="+p.lane.form, fmt.Sprint("lease=", manyLease), "client="+clientFile)
		p.burst = append(p.burst, a)
	}
	return p.readFromMany("held")
}

func (p *play) returnMany() string {
	for _, a := range p.burst {
		a.send("return")
	}
	return p.readFromMany("end ok")
}

// readFromMany returns "ok", or the first other result of a call.
func (p *play) readFromMany(want string) string {
	for i, a := range p.burst {
		got := a.read()
		if !matches(got, want) {
			return fmt.Sprintf("call %d: %s", i+1, got)
		}
	}
	return "ok"
}
