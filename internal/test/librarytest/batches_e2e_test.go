//go:build e2e && unix

package librarytest

import (
	"fmt"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
)

const (
	manyLocks = 60 // of the step "many hold"
	manyLease = 12 // seconds
)

// batchesWorld has what the cases of all languages share.
type batchesWorld struct {
	*world
	stalls    func() *stallWatch // its first call starts the watch
	acquiring sync.WaitGroup     // counts the cases that have yet to acquire their many locks
}

// TestBatches plays clients/cases/batches.toml. Its subtests are LANGUAGE/FORM/CASE.
//
// It isn't parallel, because a starved library repeats its requests, and the cases count them.
func TestBatches(t *testing.T) {
	w := &batchesWorld{world: newWorld(t)}
	w.stalls = sync.OnceValue(func() *stallWatch { return w.watchStalls(t) })
	var running sync.WaitGroup
	w.preparing.Add(1)
	for _, l := range loadLanguages(t) {
		if slices.Contains(httpLanguages, l.name) {
			w.start(t, &running, l.name, func(t *testing.T, prepared func()) { w.playBatches(t, l, prepared) })
		}
	}
	w.preparing.Done()
	running.Wait()
}

// playBatches plays the cases side by side. A language's forms share a renewer, so only the first holds many locks.
func (w *batchesWorld) playBatches(t *testing.T, l *language, prepared func()) {
	driver := startLibraryDriver(t, buildLibrary(t, l), w.env)
	var running sync.WaitGroup
	for i, form := range l.Forms {
		ln := &lane{name: form, form: form}
		w.newPlay(t, driver, ln, nil, "warm-up").run(laneCase{steps: parseSteps(holdWarmUp)})
		for _, c := range loadCases(t, "batches.toml") {
			if i > 0 && strings.Contains(c.Steps, "many hold") {
				continue
			}
			w.start(t, &running, form+"/"+c.Name, func(t *testing.T, prepared func()) {
				w.playBatchCase(t, driver, ln, c, prepared)
			})
		}
	}
	prepared()
	running.Wait()
}

// playBatchCase plays a case with a time limit only once the others have their many locks. Acquiring those can keep a
// driver busy for many seconds.
func (w *batchesWorld) playBatchCase(t *testing.T, driver *libraryDriver, ln *lane, c tableCase, prepared func()) {
	acquired := func() {}
	if strings.Contains(c.Steps, "many hold") {
		w.acquiring.Add(1)
		acquired = sync.OnceFunc(w.acquiring.Done)
		defer acquired()
	}
	prepared()
	w.preparing.Wait()
	if strings.Contains(c.Steps, "clock within") {
		w.acquiring.Wait()
	}
	repeatIfLate(t, c.Name, func(name string) bool {
		return w.newPlay(t, driver, ln, nil, name).runBehindProxy(c, w.stalls(), acquired)
	})
}

func (p *play) runBehindProxy(c tableCase, stalls *stallWatch, acquired func()) (late bool) {
	proxy := newFaultyProxy(p.server.HTTP, stalls)
	server := httptest.NewServer(proxy)
	p.root.Cleanup(func() {
		server.CloseClientConnections()
		server.Close()
	})
	file := p.clientFile(p.t, p.server.Addr, server.Listener.Addr().String(), p.cluster.Token())

	p.ownSteps = proxy.steps(server)
	p.ownSteps["many hold"] = func(p *play, prefix, _ string) string {
		defer acquired()
		return p.holdMany(prefix, file)
	}
	p.ownSteps["many return"] = func(p *play, _, _ string) string { return p.returnMany() }
	return p.run(laneCase{c.Name, c.Rule, parseSteps(strings.ReplaceAll(c.Steps, "$proxy", file))})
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
