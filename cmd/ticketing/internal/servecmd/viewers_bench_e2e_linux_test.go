//go:build e2e

package servecmd

import (
	"cmp"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/gorilla/websocket"
	"go.yaml.in/yaml/v3"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/telemetry/events"
)

var (
	viewedProgram = flag.String("viewed-program", "", "another ticketing program for BenchmarkViewers to measure")
	viewedRuns    = flag.Int("viewed-runs", lock.MaxRuns, "the runs of each job in BenchmarkViewers; fewer are quicker")
)

const (
	viewers = 20
	// streamTime is how long the viewers read a stream.
	streamTime = 3 * time.Second
	// nodeMemory is what a node is sized for, in MiB.
	nodeMemory = 1024
)

// wideQueries has the queries that make a route read the most. The benchmark adds the longest range and the highest
// limit, and requests each other route without further parameters. VIEWER stands for the number of the viewer,
// and PROBLEM for the ID of a problem.
var wideQueries = map[string][]string{
	"/activity":            {"", "group=1&search=*"},
	"/client":              {"name=127.0.0.1&all_nodes=1", "name=10.0.0.7"},
	"/connections":         {"client=127.0.0.1&all_nodes=1"},
	"/contention/key":      {"key=billing/report-00000"},
	"/contention/requests": {"", "pattern=*"},
	"/history":             {"span=24h"},
	"/holds":               {"match=*"},
	"/job":                 {"key=billing/report-00000"},
	"/jobs":                {"", "group=line&search=*"},
	"/key":                 {"key=" + strings.Repeat("0", 128)},
	"/keys":                {"sort=waiters&expiring_ms=2499VIEWER"},
	"/problem":             {"id=PROBLEM"},
	"/problems":            {"requests=1"},
	"/release-preview":     {"client=127.0.0.1&cooldowns=1"},
	"/run":                 {"key=" + keyWithOutput + "&token=1&other_starts=1"},
	"/run/output":          {"key=" + keyWithOutput + "&token=1"},
	"/search":              {"", "q=0", "recent=1"},
	"/timeline":            {"", "match=*&group=1", "match=*&sample=1", "program=*"},
}

// mayLack has the routes for which this server has nothing to show.
var mayLack = []string{"/appliances", "/backups", "/notified", "/traces/{id}", "/trial-token"}

// fillBusyHistory is like fillHistory, but each key has all its last holders, and ordinary holds fill the journal.
func (s *sizedServer) fillBusyHistory() {
	const holders = 16
	s.fillHistoryWith(1_500_000, func(i uint64, at time.Time) []events.Event {
		key := fmt.Sprint("tenant:", i/holders)
		holder := lock.Holder{Name: fmt.Sprintf("shop-%d worker.py[7]", i%30), Addr: "10.0.0.7:4711"}
		end := events.Event{At: at, Kind: events.Released, Key: key, Holder: holder, Token: i + 1, Held: time.Millisecond}
		if i%holders == 0 {
			end.Kind, end.Unusual = events.Expired, true
		}
		return []events.Event{end, {At: at, Kind: events.FailedTries, Key: key, Holder: holder, Tries: 1}}
	})
}

// connect opens connections that last until the benchmark ends.
func (s *sizedServer) connect(connections int) {
	for i := range connections {
		broker, err := client.New(client.Config{Addrs: []string{s.Addr}, Name: fmt.Sprintf("web-%d shop", i)})
		if err != nil {
			s.b.Fatal(err)
		}
		s.b.Cleanup(func() { broker.Close() })
		ticket, err := broker.Acquire(s.b.Context(), "connected", time.Minute, time.Minute, 0)
		if err != nil {
			s.b.Fatal(err)
		}
		ticket.Release(s.b.Context())
	}
}

// readingRoutes returns the GET routes in the server's own description, each with its longest range and highest limit.
func (s *viewedServer) readingRoutes() map[string][]string {
	var description struct {
		Paths map[string]map[string]struct {
			Parameters []struct {
				Name   string
				Schema struct{ Maximum int }
			}
		}
	}
	var text strings.Builder
	_, err := s.read(s.b.Context(), "/openapi.yaml", &text)
	if err = cmp.Or(err, yaml.Unmarshal([]byte(text.String()), &description)); err != nil {
		s.b.Fatal(err)
	}

	routes := map[string][]string{}
	for path, operations := range description.Paths {
		get, reads := operations["get"]
		if !reads || strings.HasPrefix(path, "/session") { // signing in reads no store
			continue
		}
		routes[path] = nil
		for _, p := range get.Parameters {
			switch p.Name {
			case "since":
				routes[path] = append(routes[path], "since=29dVIEWERm") // so that viewers share no review
			case "limit":
				routes[path] = append(routes[path], fmt.Sprint("limit=", p.Schema.Maximum))
			}
		}
	}
	return routes
}

// problemWithPage returns the ID of the first listed problem that has a page.
func (s *viewedServer) problemWithPage(b *testing.B) string {
	var list struct {
		Rows []struct {
			ID      string `json:"id"`
			HasPage bool   `json:"has_page"`
		} `json:"rows"`
	}
	var text strings.Builder
	_, err := s.read(b.Context(), "/problems?since=29d", &text)
	if err = cmp.Or(err, json.Unmarshal([]byte(text.String()), &list)); err != nil {
		b.Fatal(err)
	}
	for _, row := range list.Rows {
		if row.HasPage {
			return row.ID
		}
	}
	b.Fatalf("no problem has a page: %.2000s", text.String())
	return ""
}

// read copies the answer to a request, and returns its status.
func (s *viewedServer) read(ctx context.Context, path string, to io.Writer) (status int, err error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, s.AdminURL+"/api/v1"+path, nil)
	if err != nil {
		return 0, err
	}
	request.Header = s.header
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return 0, err
	}
	defer response.Body.Close()
	_, err = io.Copy(to, response.Body)
	return response.StatusCode, err
}

// measureViewers lets all viewers do something at once, and reports the server's peak memory in that time. That
// includes memory that the server hasn't returned since earlier reads.
func (s *viewedServer) measureViewers(b *testing.B, view func(viewer int)) {
	const resetPeak = "5"
	if err := os.WriteFile(fmt.Sprintf("/proc/%d/clear_refs", s.PID()), []byte(resetPeak), 0); err != nil {
		b.Fatal(err)
	}
	before, began := peakMemoryOf(s.PID()), time.Now()
	var all sync.WaitGroup
	for viewer := range viewers {
		all.Go(func() { view(viewer) })
	}
	all.Wait()

	peak := peakMemoryOf(s.PID())
	b.ReportMetric(before, "MiB-before")
	b.ReportMetric(peak, "MiB-at-the-peak")
	b.ReportMetric(time.Since(began).Seconds(), "s-for-all")
	b.ReportMetric(0, "ns/op")
	if peak == 0 || peak >= nodeMemory && *viewedProgram == "" {
		b.Errorf("the server has ended, or needs too much memory: %.0f MiB", peak)
	}
}

func (s *viewedServer) measureRoute(b *testing.B, route, query string) {
	if strings.Contains(query, "PROBLEM") {
		query = strings.ReplaceAll(query, "PROBLEM", url.QueryEscape(s.problemWithPage(b)))
	}
	var busy, cutOff atomic.Int64
	s.measureViewers(b, func(viewer int) {
		path := route + "?" + strings.ReplaceAll(query, "VIEWER", fmt.Sprintf("%02d", viewer+1))
		status, err := s.read(b.Context(), path, io.Discard)
		switch {
		case err != nil:
			cutOff.Add(1)
		case status == http.StatusTooManyRequests:
			busy.Add(1)
		case status != http.StatusOK && !slices.Contains(mayLack, route):
			b.Errorf("%s has the status %d: add the route to wideQueries", path, status)
		}
	})
	b.ReportMetric(float64(busy.Load()), "busy")
	b.ReportMetric(float64(cutOff.Load()), "cut-off")
}

func (s *viewedServer) measureEvents(b *testing.B) {
	s.measureViewers(b, func(int) {
		ctx, cancel := context.WithTimeout(b.Context(), streamTime)
		defer cancel()
		if status, err := s.read(ctx, "/events", io.Discard); status != http.StatusOK {
			b.Errorf("got %d, %v", status, err)
		}
	})
}

// measureFeed gives each viewer a query of its own that matches all keys, because equal queries share their memory.
func (s *viewedServer) measureFeed(b *testing.B) {
	s.measureViewers(b, func(viewer int) {
		dialer := websocket.Dialer{Subprotocols: []string{"ticketing.console.v2"}}
		feed, _, err := dialer.Dial("ws://"+s.Admin+"/api/v1/feed", s.header)
		if err != nil {
			b.Error(err)
			return
		}
		defer feed.Close()
		query := map[string]any{"q": strings.Repeat("0", viewer+1), "sort": "waiters", "limit": 500}
		err = feed.WriteJSON(map[string]any{"type": "subscribe", "events": true, "query": query})
		hasRows := false
		for end := time.Now().Add(streamTime); err == nil && (!hasRows || time.Now().Before(end)); {
			var frame []byte
			_, frame, err = feed.ReadMessage()
			hasRows = hasRows || strings.Contains(string(frame), `"type":"snapshot"`)
		}
		if err != nil {
			b.Error(err)
		}
	})
}

// BenchmarkViewers fills all stores of a server, and lets 20 viewers request each reading route at once. Run it with
// -benchtime 1x.
func BenchmarkViewers(b *testing.B) {
	s := newViewedServer(b, "admin")
	s.Program = cmp.Or(*viewedProgram, s.Program)
	s.fillBusyHistory()
	s.fillRequests()
	s.fillProfile()
	s.fillOutputs()
	s.startAndLoad()
	s.fillJobs(*viewedRuns) // also fills the traces
	s.connect(1000)
	s.fill(0)

	routes := s.readingRoutes()
	streams := map[string]func(*testing.B){"/events": s.measureEvents, "/feed": s.measureFeed}
	for _, route := range slices.Sorted(maps.Keys(routes)) {
		if measure := streams[route]; measure != nil {
			b.Run(route[1:], measure)
			continue
		}
		queries := wideQueries[route]
		if queries == nil {
			queries = []string{""}
		}
		for _, query := range queries {
			name := strings.ReplaceAll(fmt.Sprintf("%s?%.30s", route[1:], query), "/", "-")
			widest := strings.Join(append([]string{query}, routes[route]...), "&")
			b.Run(strings.TrimSuffix(name, "?"), func(b *testing.B) { s.measureRoute(b, route, widest) })
		}
	}
}
