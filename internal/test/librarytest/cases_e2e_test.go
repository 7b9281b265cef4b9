//go:build e2e && unix

package librarytest

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/testcluster"
)

// casesAtOnce is how many cases of one form run in parallel. They mostly wait, but a burst would delay renewals.
const casesAtOnce = 10

// databaseCasesAtOnce is how many cases with a database work at once, in all languages together. They keep the
// processors busy, so more would be no faster.
const databaseCasesAtOnce = 3

// TestCases plays the main tables in clients/cases, without the timing cases. Its subtests are LANGUAGE/FORM/CASE and
// LANGUAGE/DRIVER:DATABASE/CASE.
func TestCases(t *testing.T) {
	t.Parallel()
	playCases(t, playlists(t, mainLanes, untimed))
}

// TestTimingCases plays the timing cases of the same tables.
func TestTimingCases(t *testing.T) {
	lists := playlists(t, mainLanes, timed)
	buildAndRunInParallel(t, lists)
	playCases(t, lists)
}

func playCases(t *testing.T, lists []*playlist) {
	if len(lists) > 0 {
		w := newWorld(t)
		w.playEach(t, lists, w.playLanguage)
	}
}

// playEach plays the lists side by side, each in a subtest with the name of its language. They run in goroutines,
// because t.Parallel would allow only one for each processor.
func (w *world) playEach(t *testing.T, lists []*playlist, play func(t *testing.T, list *playlist, prepared func())) {
	var running sync.WaitGroup
	w.preparing.Add(1)
	for _, list := range lists {
		w.start(t, &running, list.name, func(t *testing.T, prepared func()) {
			list.build(t)
			play(t, list, prepared)
		})
	}
	w.preparing.Done()
	running.Wait()
}

// start runs a subtest in the background. No case begins before each such subtest has called prepared, or has ended.
// So builds and the starts of frameworks can't starve the cases with short leases.
func (w *world) start(t *testing.T, running *sync.WaitGroup, name string, test func(t *testing.T, prepared func())) {
	w.preparing.Add(1)
	prepared := sync.OnceFunc(w.preparing.Done)
	running.Go(func() {
		defer prepared()
		t.Run(name, func(t *testing.T) { test(t, prepared) })
	})
}

func (w *world) playLanguage(t *testing.T, list *playlist, prepared func()) {
	driver := startLibraryDriver(t, list.library, w.env)
	var running sync.WaitGroup
	for _, ln := range list.lanes {
		w.start(t, &running, ln.name, func(t *testing.T, prepared func()) { w.playLane(t, driver, ln, prepared) })
	}
	prepared()
	running.Wait()
}

// The warm-ups let a driver load its code, connect, and create the fence's table.
const (
	holdWarmUp  = "a hold @k -> held \n a return -> end"
	fenceWarmUp = `
		a hold @k  -> held
		t begin    -> ok
		t fence a  -> ok
		t read     -> ok
		t write @x -> ok
		t commit   -> ok
		a return   -> end`
)

func (w *world) playLane(t *testing.T, driver *libraryDriver, ln *lane, prepared func()) {
	var db *database
	warmUp, atOnce := holdWarmUp, casesAtOnce
	if ln.database != "" {
		db = w.openDatabase(t, ln.database)
		warmUp, atOnce = fenceWarmUp, 1
	}
	warm := func(d *libraryDriver) {
		if ln.form != schedulerForm {
			w.newPlay(t, d, ln, db, "warm-up").run(laneCase{steps: parseSteps(warmUp)})
		}
	}
	warm(driver)

	// A case that freezes its process has its own, and so has one that stops all threads to collect garbage. It must not
	// start while the other cases keep the processors busy.
	own := map[string]*libraryDriver{}
	for _, c := range ln.cases {
		if c.has("process freeze") || c.has(" forget") {
			own[c.name] = startLibraryDriver(t, driver.library, w.env)
			warm(own[c.name])
		}
	}
	prepared()
	w.preparing.Wait()

	var running sync.WaitGroup
	places := make(chan struct{}, atOnce)
	for _, c := range ln.cases {
		places <- struct{}{}
		running.Go(func() {
			defer func() { <-places }()
			t.Run(c.name, func(t *testing.T) { w.playCase(t, cmp.Or(own[c.name], driver), ln, db, c) })
		})
	}
	running.Wait()
}

func (w *world) playCase(t *testing.T, driver *libraryDriver, ln *lane, db *database, c laneCase) {
	// The lanes share their tables, so PostgreSQL may abort serializable transactions that overlap, even with different keys.
	if c.has("SERIALIZABLE") {
		w.serializing.Lock()
		defer w.serializing.Unlock()
	}
	w.newPlay(t, driver, ln, db, c.name).run(c)
}

// play is one run of one case.
type play struct {
	*world
	t      *testing.T
	driver *libraryDriver
	lane   *lane
	db     *database
	prefix string // of its keys and rows; "@" in the table

	actors    map[string]*actor   // by their letters
	asked     map[string][]string // the keys of each actor's latest hold
	holders   map[grant]string    // a letter, or "rival"
	route     *route
	routeFile string
	revocable *testcluster.Cluster // the server behind $revocable
	crowded   *testcluster.Cluster // the server behind $short-queue
	mend      func()
	periodEnd time.Time
	calledAt  time.Time // of the latest hold
	burst     []*actor
	ownSteps  map[string]runnerStep // in addition to runnerSteps

	lastAnswer   string    // of a driver
	rivalAskedAt time.Time // when the rival sent its latest acquire
}

type grant struct{ key, token string }

func (w *world) newPlay(t *testing.T, driver *libraryDriver, ln *lane, db *database, name string) *play {
	return &play{
		world: w, t: t, driver: driver, lane: ln, db: db, prefix: driver.name + "/" + ln.name + "/" + name + "/",
		actors: map[string]*actor{}, asked: map[string][]string{}, holders: map[grant]string{}, mend: func() {},
	}
}

// run fails the test at the first wrong result.
func (p *play) run(c laneCase) {
	p.takePlace()
	defer p.leavePlace()
	defer p.tidy()

	var story strings.Builder
	for _, s := range c.steps {
		want := p.expand(s.want)
		got := p.do(strings.Fields(p.expand(s.command)), want)
		fmt.Fprintf(&story, "  %-50s %s\n", s.command, strings.ReplaceAll(got, p.prefix, "@"))
		if want != "" && !matches(got, want) {
			p.t.Fatalf("%s\n%s%s", c.rule, &story, s.expectation())
		}
		if s.last {
			break
		}
	}
}

// takePlace waits until a case with a database may work. It has its place until it ends or sleeps.
func (p *play) takePlace() {
	if p.db != nil {
		p.databasePlaces <- struct{}{}
	}
}

func (p *play) leavePlace() {
	if p.db != nil {
		<-p.databasePlaces
	}
}

func (s step) expectation() string {
	if s.exception != "" {
		return fmt.Sprintf("want %q by the exception %q; remove it if it no longer applies", s.want, s.exception)
	}
	return fmt.Sprintf("want %q", s.want)
}

// tidy ends what the case has left open, at most two blocks deep. The driver ignores commands for IDs that have ended.
func (p *play) tidy() {
	p.mend()
	if p.db != nil {
		p.db.unblock(p.t)
	}
	for letter, a := range p.actors {
		end := "rollback"
		if p.asked[letter] != nil {
			end = "return"
		}
		a.send(end)
		a.send(end)
	}
}

// expand replaces the keys and the variables in a text of the table.
func (p *play) expand(text string) string {
	if strings.Contains(text, "$network") {
		p.openRoute()
	}
	if strings.Contains(text, "$revocable") {
		text = strings.ReplaceAll(text, "$revocable", p.revocableFile())
	}
	if strings.Contains(text, "$short-queue") {
		text = strings.ReplaceAll(text, "$short-queue", p.shortQueueFile())
	}
	lastSecond := fmt.Sprint(p.periodEnd.Unix() - 1)
	text = strings.NewReplacer("@", p.prefix, "$network", p.routeFile, "$last-second", lastSecond, "$block", p.lane.block).Replace(text)
	return p.variables.Replace(text)
}

// do carries out a step and returns its result. A step that looks at something repeats that until it sees want.
func (p *play) do(words []string, want string) string {
	if len(words[0]) == 1 {
		return p.drive(words[0], words[1:], want)
	}
	name := words[0] + " " + words[1]
	action, known := runnerSteps[name]
	if !known {
		action, known = p.ownSteps[name]
	}
	if !known {
		p.t.Fatalf("unknown step %q", words)
	}
	if words[0] == "clock" {
		p.leavePlace()
		defer p.takePlace()
	}
	return action(p, strings.Join(words[2:], " "), want)
}

// drive sends a command, if the step has one, and reads an answer, if it wants one.
func (p *play) drive(letter string, command []string, want string) string {
	if p.actors[letter] == nil {
		p.actors[letter] = p.driver.newActor()
	}
	a := p.actors[letter]
	if len(command) > 0 {
		a.send(p.complete(letter, command)...)
	}
	if want == "" {
		return ""
	}
	if want == "nothing" && len(a.lines) == 0 {
		return want
	}

	line := a.read()
	p.lastAnswer = line
	if granted, held := strings.CutPrefix(line, "held "); held {
		return p.noteGrants(letter, granted)
	}
	return line
}

// complete adds to a command what the table leaves out.
func (p *play) complete(letter string, command []string) []string {
	switch command[0] {
	case "hold":
		p.calledAt = time.Now()
		p.asked[letter] = strings.Split(command[1], ",")
		command = withDefault(command, "lease", fmt.Sprint(scenarioLongLease))
		command = slices.DeleteFunc(command, func(word string) bool { return word == "lease=default" })
		return withDefault(command, "form", p.lane.form)
	case "begin", "connect":
		return append(command, p.lane.access, p.db.url)
	case "fence":
		command[1] = p.actors[command[1]].id
	}
	return command
}

// withDefault adds an option to a command that doesn't have it.
func withDefault(command []string, name, value string) []string {
	hasOption := slices.ContainsFunc(command, func(word string) bool { return strings.HasPrefix(word, name+"=") })
	if hasOption {
		return command
	}
	return append(command, name+"="+value)
}

// noteGrants remembers the tokens of "held TOKENS TICK", and returns that line without them.
func (p *play) noteGrants(letter, granted string) string {
	list, tick, _ := strings.Cut(granted, " ")
	tokens, keys := strings.Split(list, ","), p.asked[letter]
	if len(tokens) != len(keys) {
		return fmt.Sprintf("(the tokens %q for %d keys)", list, len(keys))
	}
	for i, key := range keys {
		p.holders[grant{key, tokens[i]}] = letter
	}
	return "held " + tick
}
