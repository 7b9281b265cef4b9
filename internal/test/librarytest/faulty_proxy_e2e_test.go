//go:build e2e && unix

package librarytest

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"path"
	"strconv"
	"strings"
	"sync"
	"time"
)

// silence stands for the status of a request that the proxy never answers.
const silence = -1

// faultyProxy is an HTTP proxy for one client, which counts its requests and fails as a case tells it to.
type faultyProxy struct {
	node      string
	transport http.Transport

	mu       sync.Mutex
	faults   proxyFaults
	renewals []time.Time    // when those arrived that the rate limit let pass
	requests map[string]int // by operation
	batches  map[string]int
}

// proxyFaults has the proxy's settings. The status 0 lets a request pass.
type proxyFaults struct {
	status        int // of each request
	maxEntries    int
	statusIfLarge int   // of a request with more than maxEntries
	nextStatuses  []int // of the next renewals
	rate          int   // of renewals per second, or 0
	delay         time.Duration
	ignoresOrder  bool
	losesBatches  bool
}

func newFaultyProxy(node string) *faultyProxy {
	return &faultyProxy{node: node, requests: map[string]int{}, batches: map[string]int{}}
}

func (f *faultyProxy) steps(server *httptest.Server) map[string]runnerStep {
	change := func(apply func(p *play, words []string)) runnerStep {
		return silent(func(p *play, argument string) {
			f.mu.Lock()
			defer f.mu.Unlock()
			apply(p, strings.Fields(argument))
		})
	}
	failAll := change(func(p *play, words []string) { f.faults.status = p.number(words[0]) })
	return map[string]runnerStep{
		"proxy fail-all": silent(func(p *play, status string) {
			failAll(p, status, "")
			server.CloseClientConnections()
		}),
		"proxy fail-above": change(func(p *play, words []string) {
			f.faults.maxEntries, f.faults.statusIfLarge = p.number(words[0]), p.number(words[1])
		}),
		"proxy fail-renewals": change(func(p *play, words []string) {
			for status := range strings.SplitSeq(words[0], ",") {
				f.faults.nextStatuses = append(f.faults.nextStatuses, p.number(status))
			}
		}),
		"proxy limit-renewals": change(func(p *play, words []string) { f.faults.rate = p.number(words[0]) }),
		"proxy delay-renewals": change(func(p *play, words []string) { f.faults.delay = p.duration(words[0]) }),
		"proxy ignore-order":   change(func(*play, []string) { f.faults.ignoresOrder = true }),
		"proxy lose-batches":   change(func(*play, []string) { f.faults.losesBatches = true }),
		"proxy requests":       f.atMost(f.requests),
		"proxy batches":        f.atMost(f.batches),
	}
}

func (p *play) number(word string) int {
	if word == "silence" {
		return silence
	}
	n, err := strconv.Atoi(word)
	check(p.t, err)
	return n
}

// atMost returns a step whose argument is "OPERATION COUNT". The operation must have arrived at least once.
func (f *faultyProxy) atMost(counts map[string]int) runnerStep {
	return func(p *play, argument, _ string) string {
		operation, limit, _ := strings.Cut(argument, " ")
		f.mu.Lock()
		defer f.mu.Unlock()
		count := counts[operation]
		if count == 0 || count > p.number(limit) {
			return fmt.Sprint(count)
		}
		return "ok"
	}
}

func (f *faultyProxy) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	var batch struct{ Locks []json.RawMessage }
	json.Unmarshal(body, &batch)
	operation := path.Base(r.URL.Path)
	status, faults := f.admit(operation, len(batch.Locks))
	switch {
	case status == silence:
		<-r.Context().Done()
		return
	case status != 0:
		http.Error(w, "<h1>"+http.StatusText(status)+"</h1>", status)
		return
	}

	if faults.ignoresOrder && batch.Locks != nil {
		var fields map[string]json.RawMessage
		json.Unmarshal(body, &fields)
		delete(fields, "ordered")
		body, _ = json.Marshal(fields)
	}
	r.Body, r.ContentLength = io.NopCloser(bytes.NewReader(body)), int64(len(body))
	proxy := httputil.ReverseProxy{
		Transport: &f.transport,
		Rewrite:   func(r *httputil.ProxyRequest) { r.Out.URL.Scheme, r.Out.URL.Host = "http", f.node },
		ErrorLog:  log.New(io.Discard, "", 0),
	}
	if faults.losesBatches && batch.Locks != nil {
		proxy.ServeHTTP(httptest.NewRecorder(), r)
		panic(http.ErrAbortHandler)
	}
	if operation == "renew" {
		time.Sleep(faults.delay)
	}
	proxy.ServeHTTP(w, r)
}

// admit counts a request, and returns the status with which the proxy answers it itself, or 0.
func (f *faultyProxy) admit(operation string, entries int) (status int, faults proxyFaults) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.requests[operation]++
	if entries > 0 {
		f.batches[operation]++
	}
	switch {
	case f.faults.statusIfLarge != 0 && entries > f.faults.maxEntries:
		return f.faults.statusIfLarge, f.faults
	case operation != "renew":
		return f.faults.status, f.faults
	case len(f.faults.nextStatuses) > 0:
		status, f.faults.nextStatuses = f.faults.nextStatuses[0], f.faults.nextStatuses[1:]
		return status, f.faults
	}

	rate, passed := f.faults.rate, len(f.renewals)
	if rate > 0 && passed >= rate && time.Since(f.renewals[passed-rate]) < time.Second {
		return http.StatusTooManyRequests, f.faults
	}
	f.renewals = append(f.renewals, time.Now())
	return f.faults.status, f.faults
}
