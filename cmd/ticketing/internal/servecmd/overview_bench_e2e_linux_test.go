//go:build e2e

package servecmd

import (
	"context"
	"flag"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/gorilla/websocket"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
)

var consoleRound = flag.Duration("console-round", 30*time.Second, "the length of each round of BenchmarkOverview")

// overviewPolls returns what an open Overview requests, and how often.
func overviewPolls(since string) map[string]time.Duration {
	return map[string]time.Duration{
		"/node":                               2 * time.Second,
		"/overview":                           2 * time.Second,
		"/problems?requests=1&since=" + since: 5 * time.Second,
		"/search?recent=1&limit=30":           5 * time.Second,
		"/history?span=24h":                   time.Minute,
		"/admission":                          time.Minute,
	}
}

// viewedServer is a server with consoles. They send a browser's requests, because ten browsers would use up the machine.
type viewedServer struct {
	sizedServer
	header http.Header
	locks  atomic.Int64
}

// newViewedServer returns an empty server that is not started, and whose consoles have a role.
func newViewedServer(b *testing.B, role string) *viewedServer {
	dir, credentials := b.TempDir(), filepath.Join(b.TempDir(), "credentials")
	token, err := clitest.Command(nil, "admin", "credential", "add", "viewer", "--role", role, "--file", credentials).Output()
	if err != nil {
		b.Fatal(err)
	}
	s := &viewedServer{
		sizedServer: sizedServer{clitest.NewServer(b, "--data-dir", dir, "--admin-credentials-file", credentials), b},
		header:      http.Header{"Authorization": {"Bearer " + strings.TrimSpace(string(token))}},
	}
	s.DataDir = dir
	return s
}

func (s *viewedServer) get(path string) {
	request, _ := http.NewRequest(http.MethodGet, s.AdminURL+"/api/v1"+path, nil)
	request.Header = s.header
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		s.b.Error(err)
		return
	}
	defer response.Body.Close()
	_, err = io.Copy(io.Discard, response.Body)
	if err != nil || response.StatusCode != http.StatusOK {
		s.b.Errorf("%s: %s, %v", path, response.Status, err)
	}
}

// timeToOpen returns how long the server takes for all requests of Overview.
func (s *viewedServer) timeToOpen(since string) time.Duration {
	began := time.Now()
	var requests sync.WaitGroup
	for path := range overviewPolls(since) {
		requests.Go(func() { s.get(path) })
	}
	requests.Wait()
	return time.Since(began)
}

// keepOpen acts like an open Overview until ctx ends.
func (s *viewedServer) keepOpen(ctx context.Context, since string) {
	dialer := websocket.Dialer{Subprotocols: []string{"ticketing.console.v2"}}
	feed, _, err := dialer.Dial("ws://"+s.Admin+"/api/v1/feed", s.header)
	if err != nil {
		s.b.Error(err)
		return
	}
	context.AfterFunc(ctx, func() { feed.Close() })
	var polls sync.WaitGroup
	for path, interval := range overviewPolls(since) {
		polls.Go(func() {
			for ctx.Err() == nil {
				s.get(path)
				select {
				case <-ctx.Done():
				case <-time.After(interval):
				}
			}
		})
	}
	for err == nil {
		_, _, err = feed.ReadMessage()
	}
	polls.Wait()
}

// startLocking acquires and releases locks as fast as the server allows, until the benchmark ends.
func (s *viewedServer) startLocking() {
	const workers = 256
	broker, err := client.New(client.Config{Addrs: []string{s.Addr}, Name: "web-1 shop"})
	if err != nil {
		s.b.Fatal(err)
	}
	var running sync.WaitGroup
	ctx := s.b.Context()
	for i := range workers {
		running.Go(func() {
			key := fmt.Sprint("order:", i)
			for ctx.Err() == nil {
				ticket, err := broker.Acquire(ctx, key, time.Minute, time.Minute, 0)
				if err == nil {
					ticket.Release(ctx)
					s.locks.Add(1)
				}
			}
		})
	}
	s.b.Cleanup(func() {
		running.Wait()
		broker.Close()
	})
}

// lockRate returns the locks per second of one round. Half of the consoles show an hour, and the others 24 hours.
func (s *viewedServer) lockRate(consoles int) float64 {
	ctx, cancel := context.WithTimeout(s.b.Context(), *consoleRound)
	defer cancel()
	began, before := time.Now(), s.locks.Load()
	var open sync.WaitGroup
	for i := range consoles {
		open.Go(func() { s.keepOpen(ctx, []string{"1h", "24h"}[i%2]) })
	}
	<-ctx.Done()
	open.Wait()
	return float64(s.locks.Load()-before) / time.Since(began).Seconds()
}

// BenchmarkOverview measures on a server with a full history how long the first Overview of a day and a month takes, and how much ten
// open consoles slow locking. Run it with -benchtime 1x.
func BenchmarkOverview(b *testing.B) {
	const consoles, comparisons = 10, 5
	s := newViewedServer(b, "viewer")
	s.fillHistory()
	s.fillRequests()
	s.startAndLoad()
	b.ReportMetric(s.timeToOpen("24h").Seconds(), "s-to-open-24h")
	b.ReportMetric(s.timeToOpen("30d").Seconds(), "s-to-open-30d")

	s.startLocking()
	s.lockRate(0) // to warm up
	var slowdowns []float64
	before := s.lockRate(0)
	for range comparisons {
		with := s.lockRate(consoles)
		after := s.lockRate(0)
		b.Logf("locks per second: %.0f before, %.0f with consoles, %.0f after", before, with, after)
		slowdowns = append(slowdowns, 100*(1-2*with/(before+after)))
		before = after
	}
	slices.Sort(slowdowns)
	b.ReportMetric(slowdowns[comparisons/2], "%-slower")
	b.ReportMetric(0, "ns/op")
}
