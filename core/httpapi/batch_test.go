package httpapi

import (
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/service"
)

const (
	firstEntry = `{"key": "k", "token": "1"}`
	someTrace  = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"
)

func batchOf(entries ...string) string { return `{"locks": [` + strings.Join(entries, ", ") + `]}` }

// copiesOf returns a batch that has the same entry n times.
func copiesOf(entry string, n int) string { return batchOf(strings.Repeat(entry+",", n-1) + entry) }

// wantCodes waits for the results of a batch, and compares how many have each code.
func (p *pending) wantCodes(want map[string]int) {
	p.t.Helper()
	got := map[string]int{}
	for _, result := range p.want(200)["results"].([]any) {
		code, failed := result.(map[string]any)["code"].(string)
		if !failed {
			code = codeOK
		}
		got[code]++
	}
	if !maps.Equal(got, want) {
		p.t.Fatalf("got the results %v, want %v", got, want)
	}
}

func TestEachEntryGetsTheAnswerAndTheMetricsOfASingleRenewal(t *testing.T) {
	anywhere(t, func(t *testing.T, n *testNode) {
		for _, key := range []string{"k", "stopped", "released", "web/k"} {
			n.post("acquire", fmt.Sprintf(`{"key": %q, "stoppable": true}`, key)).want(200)
		}
		n.post("release", `{"key": "released", "token": "3"}`).want(200)
		n.operate(func(done func(error)) { n.service.Stop("stopped", 2, "ana", "it hangs", 0, done) })
		n.beginLife(testIdentity)
		n.service.SetNamespaces([]service.Namespace{{Prefix: "web/", Clients: []string{"web"}}})
		entries := []string{
			`{"key": "k", "token": 1}`,
			`{"key": "k", "token": "1", "lease": "1m30.5s"}`,
			`{"key": "stopped", "token": "2"}`,
			`{"key": "released", "token": "3"}`,
			`{"key": "web/k", "token": "4"}`,
			`{"key": "k", "token": "99"}`,
			`{"key": "k", "token": "1", "lease": null}`,
			`{"key": "k"}`,
			firstEntry,
		}

		n.answers.take()
		var want []any
		var single *pending
		for _, entry := range entries {
			single = n.post("renew", entry)
			want = append(want, single.body)
		}
		wantCounts := n.answers.take()
		batch := n.post("renew", batchOf(entries...))
		got := batch.want(200)["results"]
		if !reflect.DeepEqual(got, want) {
			t.Errorf("got  %v\nwant %v", got, want)
		}
		for _, name := range []string{identityHeader, "Ticketing-Forwarded"} {
			if batch.header.Get(name) != single.header.Get(name) {
				t.Errorf("got the headers %v, want %v", batch.header, single.header)
			}
		}

		forwarded := n.id != "a" // also the invalid entries, because only the leader reads them
		invalid := wantCounts["renew invalid false"]
		delete(wantCounts, "renew invalid false")
		wantCounts[fmt.Sprint("renew invalid ", forwarded)] = invalid
		counts := n.answers.take()
		if !maps.Equal(counts, wantCounts) || len(counts) != 4 {
			t.Errorf("counted %v, want %v", counts, wantCounts)
		}
	})
}

func TestEachEntryHasItsOwnLeaseSourceAndTrace(t *testing.T) {
	anywhere(t, func(t *testing.T, n *testNode) {
		const traced = `"traceparent": "` + someTrace + `", `
		cases := []struct{ fields, source, trace, state string }{
			{traced + `"tracestate": "a=b", "source": "100%.py:1"`, "100%.py:1", someTrace, "a=b"},
			{`"source": null, "traceparent": 7, "tracestate": "a=b"`, "", "", ""},
			{traced + `"tracestate": "` + strings.Repeat("a", 513) + `"`, "", someTrace, ""},
		}
		var entries []string
		for i, c := range cases {
			n.post("acquire", fmt.Sprintf(`{"key": "%d", "lease": "1s"}`, i)).want(200)
			entry := fmt.Sprintf(`{"key": "%d", "token": "%d", "lease": "%dm", %s}`, i, i+1, i+1, c.fields)
			entries = append(entries, entry)
		}
		body := strings.Replace(batchOf(entries...), "{", `{"name": "web-3", `, 1)
		ignored := []string{"Ticketing-Source", "header.py:1", "Traceparent", someTrace, "Tracestate", "c=d"}
		n.post("renew", body, ignored...).wantCodes(map[string]int{codeOK: len(cases)})
		for i, c := range cases {
			got := n.service.Key(fmt.Sprint(i)).Source
			if got != c.source {
				t.Errorf("entry %d: got the source %q", i, got)
			}
		}

		time.Sleep(time.Hour) // only the event of a late renewal has its trace
		synctest.Wait()
		n.post("renew", body, ignored...).wantCodes(map[string]int{codeNotCurrent: len(cases)})
		for i, c := range cases {
			last, _ := n.renewals.Load(fmt.Sprint(i))
			got := last.(service.RenewEvent)
			hasTerms := got.Holder.Name == "web-3" && got.Late.Lease == time.Duration(i+1)*time.Minute
			hasTrace := got.Late.Trace == traceOf(c.trace) && got.Late.TraceState == c.state
			if !hasTerms || !hasTrace {
				t.Errorf("entry %d: got %+v, %+v", i, got, got.Late)
			}
		}
	})
}

func TestBatchIsRefusedAsAWholeOnlyForWhatConcernsAllEntries(t *testing.T) {
	anywhere(t, func(t *testing.T, n *testNode) {
		n.claim(1, longLease).want(200)
		full := copiesOf(firstEntry, maxBatchEntries)
		longest := full + strings.Repeat(" ", maxBatchBody-len(full))
		p := n.post("renew", longest)
		p.wantCodes(map[string]int{codeOK: maxBatchEntries})
		if p.header.Get("Content-Length") == "" {
			t.Error("the response came in chunks")
		}
		invalidEntries := batchOf("7", "[]", `{"key": "k", "token": "1", "name": "n"}`)
		n.post("renew", invalidEntries).wantCodes(map[string]int{"invalid": 3})

		n.post("renew", longest+" ").want(413, "code=too_large")
		n.post("renew", copiesOf("{}", maxBatchEntries+1)).want(413, "code=too_large")
		malformed := []string{batchOf(), `{"locks": {}}`, `{"locks": null}`, `{"key": "k", "locks": [{}]}`, full[:99]}
		for _, body := range malformed {
			n.post("renew", body).want(400, "code=invalid")
		}
		n.post("cancel", batchOf(firstEntry)).want(400, "code=invalid")
		n.post("renew", orderedBatchOf(firstEntry)).want(400, "code=invalid")
		n.nodes["a"].api.SetTokens(testTokens[1:])
		n.post("renew", batchOf("{}", firstEntry)).want(401, "code=unauthorized")
		n.elect("", 0)
		n.post("renew", batchOf(firstEntry), asWeb...).want(503, "code=no_leader")
	})
}

func TestDrainingNodeStillRenewsBatches(t *testing.T) {
	anywhere(t, func(t *testing.T, n *testNode) {
		n.claim(1, longLease).want(200)
		n.draining.Store(true)
		n.service.Drain()
		n.api.EndWaits()
		n.post("renew", copiesOf(firstEntry, 2)).wantCodes(map[string]int{codeOK: 2})
	})
}

func FuzzBatch(f *testing.F) {
	f.Add(`{"name": "n", "locks": [{"key": "k", "token": "7", "lease": "1ms", "source": "a\n"}, 1, {}]}`)
	f.Add(`{"lock\u0073": [{"key": "<\u2028>", "token": "18446744073709551615", "traceparent": "` + someTrace + `"}]}`)
	f.Add(`{"locks": [{"key": "k", "token": "7", "source": {"a": [null]}}, {"locks": []}]}`)
	f.Add(`{"locks": [{"key": "k", "token": "7", "errored": true, "idle_ms": 1e3, "tracestate": null}]}`)
	f.Add(orderedBatchOf(acquireOf("k", 1, `"wait": "2h", "poll": "1s", "waited": "1s", "holding": ["7"]`), "{}"))
	f.Add(batchOf(acquireOf("k", 1, `"slots": 2, "minimum": "1s"`), acquireOf("l", 2, `"shared": true, "note": "n"`)))
	f.Fuzz(func(t *testing.T, text string) {
		for _, name := range []string{"acquire", "renew", "release"} {
			batch := &task{call: call{Body: []byte(text)}, operation: operations[name]}
			err := batch.parse(noon)
			if err != nil || !batch.request.isBatch {
				continue
			}
			rs := newResults(len(batch.request.locks))
			for _, entry := range batch.request.locks {
				rs.add(checkEntry(t, batch, entry))
			}
			var answer struct{ Results []map[string]any }
			err = json.Unmarshal(rs.reply().Body, &answer)
			if err != nil || len(answer.Results) != len(batch.request.locks) {
				t.Errorf("answered %s: %v", rs.reply().Body, err)
			}
		}
	})
}

// checkEntry checks that a valid entry means the same as a single request with its fields, and returns a result for it.
func checkEntry(t *testing.T, batch *task, entry value) reply {
	var got request
	err := batch.parseEntry(entry, &got, new(call))
	if err != nil {
		return refusalOf(err)
	}
	if err := got.check(); err != nil {
		t.Fatalf("the entry %+v was accepted: %v", got, err)
	}
	var fields []string
	for name, v := range entry.fields {
		if !slices.Contains(headerFields, name) {
			fields = append(fields, fmt.Sprintf("%q: %s", name, v))
		}
	}
	want, err := parsed(batch.operation, []byte("{"+strings.Join(fields, ",")+"}"), noon)
	want.name = batch.request.name
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Fatalf("got %+v, but a single request is %+v, %v", got, want, err)
	}
	return success(renewal{Valid: 1})
}
