//go:build e2e && unix

package librarytest

import (
	"cmp"
	"compress/gzip"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// driverCalls has the line in which each form's driver calls its library.
var driverCalls = map[string]struct{ file, text string }{
	"go/hold/":             {"client/fence/fencetest/driver/hold.go", "broker.Hold("},
	"go/handle/":           {"client/fence/fencetest/driver/handle.go", "broker.Lock("},
	"java/run/":            {"clients/java/src/test/java/cases/Holder.java", "request.run("},
	"java/block/":          {"clients/java/src/test/java/cases/Holder.java", "request.hold("},
	"node/hold/":           {"clients/node/test/driver.mjs", "client.hold("},
	"node/handle/":         {"clients/node/test/driver.mjs", "client.acquire("},
	"python/with/":         {"clients/python/cases/driver.py", ".hold(keys"},
	"python/async/":        {"clients/python/cases/driver.py", ".hold(keys"},
	"python/handle/":       {"clients/python/cases/driver.py", ".acquire(keys"},
	"python/handle-async/": {"clients/python/cases/driver.py", ".acquire_async(keys"},
	"rust/run/":            {"clients/rust/examples/scenario/hold.rs", ".hold(keys"},
}

// blindForm can't see that its block has thrown.
const blindForm = "java/block/"

// TestTimingTelemetry plays clients/cases/telemetry.toml. All forms take each step together, so they share its waits
// and its failover.
func TestTimingTelemetry(t *testing.T) {
	libraries := buildLibraries(t)
	cases := withReleased(telemetryLanes)(t, libraries[0].language)[0].cases // all languages have the same
	t.Parallel()
	o := newObservatory(t, libraries)
	o.playTogether(t, laneCase{name: "warm-up", steps: parseSteps(holdWarmUp)})
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) { o.playTogether(t, c) })
		if t.Failed() {
			return // its open calls would disturb the next case
		}
	}
	for trace, want := range o.seenSpans {
		got := o.collector.below(trace)
		if got != want {
			t.Errorf("the spans %s have later become %s", want, got)
		}
	}
}

func telemetryLanes(t *testing.T, l *language) []*lane {
	ln := &lane{name: "telemetry"}
	return []*lane{ln.add(l.loadCases(t, "telemetry.toml"))}
}

// observatory is a cluster whose spans and counters the test can read, with a driver for each language.
type observatory struct {
	*world
	collector collector
	drivers   []*libraryDriver
	traces    int                          // how many it has started
	seenSpans map[string]string            // by traceparent
	metrics   map[*testcluster.Node]string // the last ones of each node, even if that has died
}

func newObservatory(t *testing.T, libraries []library) *observatory {
	o := &observatory{seenSpans: map[string]string{}, metrics: map[*testcluster.Node]string{}}
	endpoint := httptest.NewServer(&o.collector)
	t.Cleanup(endpoint.Close)
	variables := []string{"OTEL_EXPORTER_OTLP_ENDPOINT=" + endpoint.URL, "OTEL_BSP_SCHEDULE_DELAY=100"}
	c := testcluster.New(t, testcluster.Options{TLS: true, Variables: variables})
	var namespaces []object
	for prefix := range driverCalls {
		namespaces = append(namespaces, object{"prefix": prefix})
	}
	for _, n := range c.Nodes {
		n.Set("namespace", namespaces)
	}
	c.Start()
	o.world = worldOf(t, c)
	o.server = c.Leader()
	for _, l := range libraries {
		o.drivers = append(o.drivers, startLibraryDriver(t, l, append(os.Environ(), c.Env()...)))
	}
	return o
}

func (o *observatory) playTogether(t *testing.T, c laneCase) {
	o.scrape(t)
	var plays []*observedPlay
	for _, d := range o.drivers {
		for _, form := range slices.Concat(d.Forms, d.Handles) {
			plays = append(plays, o.observe(o.newPlay(t, d, &lane{name: form, form: form}, nil, c.name)))
		}
	}
	for _, s := range c.steps {
		command, isShared := strings.CutPrefix(s.command, "all ")
		if isShared {
			o.takeSharedStep(t, command, plays)
			continue
		}
		for _, p := range plays {
			p.take(s, c.rule)
		}
	}
}

func (o *observatory) takeSharedStep(t *testing.T, command string, plays []*observedPlay) {
	switch name, argument, _ := strings.Cut(command, " "); name {
	case "sleep":
		time.Sleep(plays[0].duration(argument))
	case "freeze":
		for _, d := range o.drivers {
			d.Freeze()
		}
	case "thaw":
		for _, d := range o.drivers {
			d.Thaw()
		}
	case "failover":
		o.server.Kill()
		o.server = o.cluster.Leader()
	case "secrecy":
		o.checkSecrecy(t, plays)
	default:
		t.Fatalf("unknown step %q", command)
	}
}

func (o *observatory) checkSecrecy(t *testing.T, plays []*observedPlay) {
	path := filepath.Join(t.TempDir(), "support.tar.gz")
	result := o.server.RemoteCommand("support", "--output", path)
	if result.Code != 0 {
		t.Fatal(result.Output)
	}
	unzipped, err := gzip.NewReader(strings.NewReader(load(t, path)))
	check(t, err)
	archive, err := io.ReadAll(unzipped)
	check(t, err)
	places := map[string]string{"the support archive": string(archive), "the log": o.server.Log(), "a span": fmt.Sprint(o.collector.all())}
	for place, text := range places {
		for _, p := range plays {
			if strings.Contains(text, p.source) {
				t.Errorf("%s has the source location %s", place, p.source)
			}
		}
	}
}

func (o *observatory) scrape(t *testing.T) {
	for _, n := range o.cluster.Running() {
		request, err := http.NewRequest(http.MethodGet, n.AdminURL+"/metrics", nil)
		check(t, err)
		request.Header.Set("Authorization", "Bearer "+o.cluster.AdminToken())
		response, err := o.web.Do(request)
		check(t, err)
		text, err := io.ReadAll(response.Body)
		response.Body.Close()
		check(t, err)
		o.metrics[n] = string(text)
	}
}

var counterLine = regexp.MustCompile(
	`ticketing_namespace_(acquires|expiries|lost_locks)_total\{(?:outcome="(\w+)",)?prefix="([^"]+)"\} (\d+)`)

// counters adds up a namespace's counters of all nodes, as of the last scrape. Acquires are named by their outcome.
func (o *observatory) counters(namespace string) map[string]int {
	sums := map[string]int{}
	for _, text := range o.metrics {
		for _, match := range counterLine.FindAllStringSubmatch(text, -1) {
			name, prefix := cmp.Or(match[2], match[1]), match[3]
			count, _ := strconv.Atoi(match[4])
			if prefix == namespace+"*" && name != "redirected" {
				sums[name] += count
			}
		}
	}
	return sums
}

// observedPlay is a play with its own trace.
type observedPlay struct {
	*play
	o                        *observatory
	namespace, trace, source string
	before                   map[string]int // the counters at its start
}

func (o *observatory) observe(plain *play) *observedPlay {
	o.traces++
	p := &observedPlay{play: plain, o: o, namespace: plain.driver.name + "/" + plain.lane.name + "/"}
	p.trace, p.before = fmt.Sprintf("00-%032x-%016x-01", o.traces, 1), o.counters(p.namespace)
	call := driverCalls[p.namespace]
	above, _, _ := strings.Cut(load(p.t, filepath.Join(testenv.Root(p.t), call.file)), call.text)
	p.source = fmt.Sprint(filepath.Base(call.file), ":", strings.Count(above, "\n")+1)
	p.ownSteps = map[string]runnerStep{}
	for name, look := range map[string]func(key string) string{
		"spans": p.spans, "counters": p.changes, "source": p.holderSource, "ends": p.ends, "late": p.lateRequest,
	} {
		p.ownSteps["server "+name] = until(func(_ *play, key string) string { return strings.ReplaceAll(look(key), p.source, "driver") })
	}
	return p
}

func (p *observedPlay) take(s step, rule string) {
	words := strings.Fields(p.expand(s.command))
	if len(words) > 1 && words[1] == "hold" {
		words = append(words, "trace="+p.trace)
	}
	errored := "released+errored"
	isBlind := p.namespace == blindForm || slices.Contains(p.driver.Handles, p.lane.form)
	if isBlind {
		errored = "released"
	}
	want := strings.ReplaceAll(s.want, "$errored", errored)
	if slices.Contains(httpLanguages, p.driver.name) {
		want, _, _ = strings.Cut(want, "|") // the alternatives are for Go and Rust
	}
	got := p.do(words, want)
	if want != "" && !matches(got, want) {
		p.t.Fatalf("%s\n%s: %s: got %q, want %q", rule, p.namespace, s.command, got, want)
	}
}

func (p *observedPlay) spans(string) string {
	p.o.seenSpans[p.trace] = p.o.collector.below(p.trace)
	return p.o.seenSpans[p.trace]
}

func (p *observedPlay) changes(string) string {
	p.o.scrape(p.t)
	var changes []string
	for name, count := range p.o.counters(p.namespace) {
		if count != p.before[name] {
			changes = append(changes, fmt.Sprint(name, "=", count-p.before[name]))
		}
	}
	return listed(changes)
}

// keyReport has what the steps read from the admin API's answers about a key.
type keyReport struct {
	Row    struct{ Source string }
	Grants []struct {
		End, Source string
		Errored     bool
	}
	Events []struct {
		GaveUp bool `json:"gave_up"`
		Late   struct {
			Request string
			Overlap any
			Running bool
			InTime  bool `json:"in_time"`
			GaveUp  bool `json:"gave_up"`
		}
	}
}

func (p *play) report(route, key string) (r keyReport) {
	body := p.askAsOperator(route+"?key="+url.QueryEscape(key), nil).body
	check(p.t, json.Unmarshal([]byte(body), &r))
	return r
}

func (p *observedPlay) holderSource(key string) string {
	return innermost(p.report("key", key).Row.Source)
}

// innermost returns a source location without its callers.
func innermost(source string) string {
	call, _, _ := strings.Cut(source, " from ")
	return call
}

func (p *observedPlay) ends(key string) string {
	var ends []string
	for _, g := range p.report("key", key).Grants {
		text := g.End
		if g.Source != "" {
			text += "+" + innermost(g.Source)
		}
		if g.Errored {
			text += "+errored"
		}
		ends = append(ends, text)
	}
	return listed(ends)
}

func (p *observedPlay) lateRequest(key string) (request string) {
	for _, e := range p.report("timeline", key).Events {
		request = cmp.Or(request, e.Late.Request)
	}
	return request
}
