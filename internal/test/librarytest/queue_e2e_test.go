//go:build e2e && unix

package librarytest

import (
	"encoding/json"
	"fmt"
	"net/url"
	"strings"

	"github.com/ticketing-io/ticketing/internal/test/testcluster"
)

// shortQueueFile returns the client file of a server that only this case uses, and that allows one waiter for a key.
func (p *play) shortQueueFile() string {
	if p.crowded == nil {
		p.crowded = testcluster.Start(p.t, testcluster.Options{Single: true, Flags: []string{"--max-waiters=1"}})
	}
	server := p.crowded.Nodes[0]
	return p.clientFile(p.t, server.Addr, server.HTTP, p.crowded.Token())
}

func (p *play) askCrowded(path string) reply {
	return p.ask(p.crowded.Nodes[0].AdminURL+"/api/v1/"+path, p.crowded.AdminToken(), nil)
}

func (p *play) isQueueFull(key string) string {
	if p.askCrowded("key?key="+url.QueryEscape(key)).QueueTotal == 0 {
		return "no"
	}
	return "yes"
}

func (p *play) blamesQueue(_, _ string) string {
	if !strings.Contains(p.lastAnswer, "queue is full") {
		return "no: " + p.lastAnswer
	}
	return "yes"
}

func (p *play) queueFailures(string) string {
	var report struct{ Total map[string]any }
	check(p.t, json.Unmarshal([]byte(p.askCrowded("contention/requests").body), &report))
	var failures []string
	for _, name := range []string{"rejected", "failed_tries", "timeouts"} {
		if count := report.Total[name]; count != 0.0 {
			failures = append(failures, fmt.Sprint(name, "=", count))
		}
	}
	return listed(failures)
}
