//go:build e2e && unix

package causes

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/telemetry/events"
)

// view has the causes that one page or command shows, by the token that ended the wait.
type view map[uint64]*events.ShownCause

// console asks a node's admin API, like the pages of the console.
type console struct {
	t     *testing.T
	node  *testcluster.Node
	token string
}

func (c console) get(into any, path string, query ...string) {
	c.t.Helper()
	v := url.Values{}
	for i := 0; i < len(query); i += 2 {
		if query[i+1] != "" {
			v.Set(query[i], query[i+1])
		}
	}
	r, err := http.NewRequestWithContext(c.t.Context(), http.MethodGet, c.node.AdminURL+"/api/v1"+path+"?"+v.Encode(), nil)
	if err != nil {
		c.t.Fatal(err)
	}
	r.Header.Set("Authorization", "Bearer "+c.token)
	answer, err := http.DefaultClient.Do(r)
	if err != nil {
		c.t.Fatal(err)
	}
	defer answer.Body.Close()
	body, _ := io.ReadAll(answer.Body)
	if answer.StatusCode != http.StatusOK || json.Unmarshal(body, into) != nil {
		c.t.Fatalf("%s: %s: %s", r.URL, answer.Status, body)
	}
}

// entries returns all pages of History or of a timeline.
func (c console) entries(path string, query ...string) (all []apitypes.TimelineEvent) {
	for before := ""; ; {
		var page struct {
			Entries []apitypes.ActivityEntry
			Events  []apitypes.TimelineEvent
			Next    string
		}
		c.get(&page, path, append([]string{"before", before}, query...)...)
		all = append(all, page.Events...)
		for _, e := range page.Entries {
			all = append(all, e.Event)
		}
		before = page.Next
		if before == "" {
			return all
		}
	}
}

// waits reads a list as a user does, who opens each pile-up.
func (c console) waits(path string, query ...string) view {
	v := view{}
	for _, e := range c.entries(path, append([]string{"group", "1"}, query...)...) {
		if e.PileUp == nil {
			v.add(&e)
			continue
		}
		for _, waiter := range c.entries(path, "in", e.ID) {
			if waiter.Cause == nil || waiter.Cause.Kind != e.Cause.Kind || waiter.Cause.Token != e.Cause.Token {
				c.t.Errorf("the pile-up %q has a waiter with the cause %+v", e.Text, waiter.Cause)
			}
			v.add(&waiter)
		}
	}
	return v
}

func (v view) add(e *apitypes.TimelineEvent) {
	if e.Kind == string(events.Granted) && e.Waited > 0 {
		token, _ := strconv.ParseUint(e.Token, 10, 64)
		v[token] = e.Cause
	}
}

// traces reads the most recent traces of a key.
func (c console) traces(key string) view {
	var list struct{ Traces []struct{ ID string } }
	c.get(&list, "/traces", "key", key, "outcome", "granted", "limit", "100")
	v := view{}
	for _, row := range list.Traces {
		var trace struct {
			Spans []struct{ Attributes map[string]string }
		}
		c.get(&trace, "/traces/"+row.ID)
		about := trace.Spans[0].Attributes
		token, _ := strconv.ParseUint(about["ticketing.token"], 10, 64)
		holder, _ := strconv.ParseUint(about["ticketing.holder_token"], 10, 64)
		cause := events.Cause{Kind: events.CauseKind(about["ticketing.wait_cause"]), Token: holder}
		v[token] = &events.ShownCause{Cause: cause, Text: about["ticketing.wait_cause_text"]}
	}
	return v
}

// queue returns the causes that the page of a key shows for its waiters.
func (c console) queue(key string) (causes []*events.ShownCause, total int) {
	var page struct {
		Queue []struct{ Cause *events.ShownCause }
		Total int `json:"queue_total"`
	}
	c.get(&page, "/key", "key", key)
	for _, w := range page.Queue {
		causes = append(causes, w.Cause)
	}
	return causes, page.Total
}

// mostCharged returns what the profile blames most for the waiting on a key, such as "holder batch-1 reindex".
func (c console) mostCharged(key string) (most string) {
	var profile apitypes.Contention
	c.get(&profile, "/contention")
	sums := map[string]float64{}
	for _, row := range profile.Rows {
		if row.Pattern != key {
			continue
		}
		name := strings.TrimSpace(fmt.Sprint(row.Cause, " ", row.Holder))
		sums[name] += row.Wait
		if sums[name] > sums[most] {
			most = name
		}
	}
	return most
}
