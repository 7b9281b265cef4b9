package main

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

const (
	scrapeTimeout = 10 * time.Second
	maxMetrics    = 16 << 20 // bytes
)

// totals are counters that only grow. No driver reports its own, so all languages are counted alike.
type totals struct {
	program, server time.Duration // processor time
	requests        float64       // to Ticketing
	// These two are those of the whole machine. Each connection begins with a handshake.
	connections, threads float64
}

func (t totals) since(before totals) totals {
	return totals{
		program:     t.program - before.program,
		server:      t.server - before.server,
		requests:    t.requests - before.requests,
		connections: t.connections - before.connections,
		threads:     t.threads - before.threads,
	}
}

// servers are the PIDs of the two servers, and the way to Ticketing's metrics.
type servers struct {
	ticketing, redis int
	metrics          *metrics
}

func (s servers) totals(d *driver) (t totals, err error) {
	server := s.ticketing
	if d.system == redis {
		server = s.redis
	}
	var errs [5]error
	t.requests, errs[0] = s.metrics.requests()
	t.program, errs[1] = processorTime(d.process.Process.Pid)
	t.server, errs[2] = processorTime(server)
	t.connections, errs[3] = acceptedConnections()
	t.threads, errs[4] = startedThreads()
	return t, errors.Join(errs[:]...)
}

// processorTime reads a process's own clock, as clock_getcpuclockid(3) names it. The times in /proc have steps of 10 ms.
func processorTime(pid int) (time.Duration, error) {
	const scheduledTime = 2
	var spent unix.Timespec
	err := unix.ClockGettime(int32(^pid<<3|scheduledTime), &spent)
	return time.Duration(spent.Nano()), err
}

func startedThreads() (float64, error) {
	lines, err := linesOf("/proc/stat", "processes")
	if err != nil {
		return 0, err
	}
	return strconv.ParseFloat(lines[0][1], 64)
}

func acceptedConnections() (float64, error) {
	lines, err := linesOf("/proc/net/snmp", "Tcp:")
	if err != nil {
		return 0, err
	}
	names, values := lines[0], lines[len(lines)-1]
	return strconv.ParseFloat(values[slices.Index(names, "PassiveOpens")], 64)
}

// linesOf returns the words of the lines of a file that begin with a word. It finds at least one.
func linesOf(path, first string) (lines [][]string, err error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	for line := range strings.Lines(string(text)) {
		if strings.HasPrefix(line, first+" ") {
			lines = append(lines, strings.Fields(line))
		}
	}
	if len(lines) == 0 {
		return nil, fmt.Errorf("%s has no line %q", path, first)
	}
	return lines, nil
}

// metrics reads those of a bundle's node. It keeps its connection, so only the first reading adds a handshake.
type metrics struct {
	client     *http.Client
	url, token string
}

func openMetrics(admin, monitoring string) (*metrics, error) {
	ca, err := os.ReadFile(filepath.Join(monitoring, "ca.pem"))
	if err != nil {
		return nil, err
	}
	token, err := os.ReadFile(filepath.Join(monitoring, "metrics-token"))
	if err != nil {
		return nil, err
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(ca)
	transport := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}, DisableCompression: true}
	client := &http.Client{Transport: transport, Timeout: scrapeTimeout}
	return &metrics{client, "https://" + admin + "/metrics", strings.TrimSpace(string(token))}, nil
}

func (m *metrics) requests() (float64, error) {
	request, err := http.NewRequest(http.MethodGet, m.url, nil)
	if err != nil {
		return 0, err
	}
	request.Header.Set("Authorization", "Bearer "+m.token)
	response, err := m.client.Do(request)
	if err != nil {
		return 0, err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return 0, fmt.Errorf("%s answered %s", m.url, response.Status)
	}
	text, err := io.ReadAll(io.LimitReader(response.Body, maxMetrics))
	if err != nil {
		return 0, err
	}
	return countRequests(string(text))
}

// countRequests adds up the acquires, renewals and releases on both ports, and all other requests of the HTTP API.
func countRequests(metrics string) (total float64, err error) {
	for line := range strings.Lines(metrics) {
		name, _, _ := strings.Cut(line, "{")
		isOfLock := slices.Contains([]string{"ticketing_acquires_total", "ticketing_renewals_total", "ticketing_releases_total"}, name)
		isCountedThere := slices.ContainsFunc([]string{"acquire", "renew", "release"}, func(operation string) bool {
			return strings.Contains(line, `operation="`+operation+`"`)
		})
		isOther := name == "ticketing_http_requests_total" && !isCountedThere
		if !isOfLock && !isOther {
			continue
		}
		words := strings.Fields(line)
		count, err := strconv.ParseFloat(words[len(words)-1], 64)
		if err != nil {
			return 0, fmt.Errorf("metric %s: %w", name, err)
		}
		total += count
	}
	return total, nil
}
