package api

import (
	"net/http"
	"slices"
	"strconv"
	"time"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/story"
	"github.com/ticketing-io/ticketing/core/grouping"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
)

// Traces gives access to the traces in memory.
type Traces interface {
	Recent() []Trace
	// Slowest returns the slowest acquires with an outcome, or nil if the outcome is unknown.
	Slowest(outcome string) []Trace
}

// Trace shows how long the parts of an acquire, or the end of a grant, took.
type Trace struct {
	ID      string
	Key     string // or its hash
	Outcome string
	Owner   string
	KeptFor string
	Began   time.Time
	Took    time.Duration
	Spans   []Span // the root span is the first
}

// root returns the ID of the first span. It distinguishes the requests in one trace of a caller.
func (t *Trace) root() string {
	if len(t.Spans) == 0 {
		return ""
	}
	return t.Spans[0].ID
}

// name returns the name of the first span.
func (t *Trace) name() string {
	if len(t.Spans) == 0 {
		return ""
	}
	return t.Spans[0].Name
}

// endOutcomes are the outcomes that select traces by their names, because those have none of their own.
var endOutcomes = map[string]string{"expire": "expired", "lost": "lost"}

// isListed reports whether a trace matches a key and an outcome, which may be empty. A hold appears only beside the
// other spans of its grant.
func (t *Trace) isListed(key, outcome string) bool {
	hasKey := key == "" || t.Key == key
	hasOutcome := outcome == "" || t.Outcome == outcome || endOutcomes[t.name()] == outcome
	return hasKey && hasOutcome && t.name() != "hold"
}

// callerTrace returns the ID of the caller's trace if that was not sampled, and otherwise "".
func (t *Trace) callerTrace() string { return t.attribute("ticketing.caller_trace_id") }

// attribute returns an attribute of the first span, or "".
func (t *Trace) attribute(name string) string {
	if len(t.Spans) == 0 {
		return ""
	}
	return t.Spans[0].Attributes[name]
}

// Span is a part of a trace.
type Span struct {
	ID, Parent, Name string
	Began            time.Time
	Took             time.Duration
	Attributes       map[string]string
	Links            []SpanLink
	Error            string
}

// SpanLink refers to the span that ended the wait of a request.
type SpanLink struct {
	Trace string `json:"trace"`
	Span  string `json:"span"`
	Gone  bool   `json:"gone,omitempty"` // the server no longer has that trace
}

const (
	tracesUsual = 50
	tracesMost  = 100
)

// tokenAttribute is the attribute of a trace's first span that has the fencing token.
const tokenAttribute = "ticketing.token"

type traceRow struct {
	ID      string `json:"id"`
	Key     string `json:"key"`
	Outcome string `json:"outcome"`
	Owner   string `json:"owner"`
	Ago     int64  `json:"ago_ms"`
	Took    int64  `json:"duration_ms"`
	KeptFor string `json:"sampling_reason"`
	Span    string `json:"span"`
	Client  string `json:"client,omitempty"`
	Cause   string `json:"wait_cause_text,omitempty"`
	Name    string `json:"name,omitempty"`
	Standby bool   `json:"standby,omitempty"`
	Token   string `json:"token,omitempty"`
	Failure bool   `json:"failure,omitempty"`
	Caller  string `json:"caller_trace_id,omitempty"`
}

type tracesForm struct {
	Tracing bool       `json:"tracing"`
	Traces  []traceRow `json:"traces"`
	Reach   int64      `json:"oldest_ago_ms,omitempty"` // of the traces that were searched
}

func (a *historyRoutes) traces(w http.ResponseWriter, r *http.Request) error {
	v := r.URL.Query()
	limit, err := limitOf(v.Get("limit"), tracesUsual, tracesMost)
	if err != nil {
		return err
	}
	pattern, err := keyPattern(v)
	if err != nil {
		return err
	}
	f := tracesForm{Tracing: a.Traces != nil, Traces: []traceRow{}}
	if a.Traces == nil {
		answer.JSON(w, f)
		return nil
	}
	outcome := v.Get("outcome")
	var list []Trace
	switch v.Get("slowest") {
	case "", "0":
		list = a.Traces.Recent()
	case "1":
		if list = a.Traces.Slowest(outcome); outcome == "" {
			return badRequest("slowest=1 needs an outcome, for example outcome=granted")
		}
	default:
		return badRequest("slowest must be 0 or 1")
	}
	if v.Get("token") != "" {
		list = a.tracesOfGrant(v.Get("token"))
	}
	now := time.Now()
	list, err = a.selectTraces(list, v, now)
	if err != nil {
		return err
	}
	for i := range list {
		t := &list[i]
		if len(f.Traces) == limit {
			break
		}
		ago := max(0, now.Sub(t.Began.Add(t.Took)).Milliseconds())
		if t.name() != "run" { // its result can arrive days late
			f.Reach = max(f.Reach, ago)
		}
		matches := pattern == "" || grouping.Match(pattern, t.Key)
		if !matches || !t.isListed(v.Get("key"), outcome) {
			continue
		}
		f.Traces = append(f.Traces, traceRow{
			t.ID, t.Key, t.Outcome, t.Owner, ago, t.Took.Milliseconds(), t.KeptFor, t.root(),
			t.attribute("ticketing.client"), t.attribute("ticketing.wait_cause_text"), t.name(), t.isStandby(),
			t.attribute(tokenAttribute), t.severity() > 0, t.callerTrace(),
		})
	}
	answer.JSON(w, f)
	return nil
}

// tracesOfGrant returns the traces in memory that have a fencing token. A slow acquire can be in both
// lists of the server, and is returned once.
func (a *historyRoutes) tracesOfGrant(token string) (list []Trace) {
	seen := map[string]bool{}
	for _, t := range slices.Concat(a.Traces.Recent(), a.Traces.Slowest("granted")) {
		hasToken := len(t.Spans) > 0 && t.Spans[0].Attributes[tokenAttribute] == token
		if hasToken && !seen[t.root()] {
			seen[t.root()] = true
			list = append(list, t)
		}
	}
	return list
}

type spanForm struct {
	ID         string            `json:"id"`
	Parent     string            `json:"parent"`
	Name       string            `json:"name"`
	Start      float64           `json:"start_ms"` // since the start of the root span
	Took       float64           `json:"duration_ms"`
	Attributes map[string]string `json:"attributes"`
	Links      []SpanLink        `json:"links"`
	Error      string            `json:"error"`
	Trace      string            `json:"trace,omitempty"` // only among the spans of a grant
}

type traceForm struct {
	ID      string     `json:"id"`
	Key     string     `json:"key"`
	Outcome string     `json:"outcome"`
	Took    float64    `json:"duration_ms"`
	Ago     int64      `json:"ago_ms"`
	Spans   []spanForm `json:"spans"`
	Grant   []spanForm `json:"grant_spans,omitempty"`

	Words apitypes.Words `json:"words,omitzero"` // only for an acquire
}

func (a *historyRoutes) trace(w http.ResponseWriter, r *http.Request) error {
	id := r.PathValue("id")
	t := a.findTrace(id, r.URL.Query().Get("span"))
	if t == nil {
		return &answer.Problem{
			Status: http.StatusNotFound, Code: answer.NotFound, Message: "trace not found",
			Hint: "The server keeps only recent and slow traces in memory. Your trace collector may still have it.",
		}
	}
	f := traceForm{
		ID: t.ID, Key: t.Key, Outcome: t.Outcome, Took: inMS(t.Took), Spans: []spanForm{},
		Ago: max(0, time.Since(t.Began.Add(t.Took)).Milliseconds()),
	}
	for _, s := range t.Spans {
		span := spanFormOf(&s, t.Began)
		for i, link := range span.Links {
			span.Links[i].Gone = a.findTrace(link.Trace, link.Span) == nil
		}
		f.Spans = append(f.Spans, span)
	}
	f.Grant = a.spansOfGrant(t.attribute(tokenAttribute))
	if t.name() == "acquire" { // a run has an outcome too
		f.Words = story.OfLive(t.acquire())
	}
	answer.JSON(w, f)
	return nil
}

// acquire returns the event that a trace of an acquire has recorded.
func (t *Trace) acquire() *events.Form {
	length := func(attribute string) units.Millis {
		seconds, _ := strconv.ParseFloat(t.attribute(attribute), 64) // 0 if it is missing
		return units.Millis(1000 * seconds)
	}
	e := &events.Form{
		Kind: events.Kind(t.Outcome), Client: t.attribute("ticketing.client"), Address: t.attribute("client.address"),
		Waited: length("ticketing.waited_s"), Text: t.attribute("ticketing.rejection_reason"), Standby: t.isStandby(),
	}
	e.WaitLimit = length("ticketing.wait_limit_s")
	if i := slices.IndexFunc(t.Spans, func(s Span) bool { return s.Name == "queue" }); i >= 0 && e.Waited == 0 {
		e.Waited = units.MillisOf(t.Spans[i].Took)
	}
	if text := t.attribute("ticketing.wait_cause_text"); text != "" {
		e.Cause = &events.ShownCause{Text: text}
	}
	return e
}

func spanFormOf(s *Span, origin time.Time) spanForm {
	return spanForm{
		ID: s.ID, Parent: s.Parent, Name: s.Name, Start: inMS(s.Began.Sub(origin)), Took: inMS(s.Took),
		Attributes: s.Attributes, Links: append([]SpanLink{}, s.Links...), Error: s.Error,
	}
}

// spansOfGrant returns the first span of each trace with a fencing token, in the order in which they were recorded.
func (a *historyRoutes) spansOfGrant(token string) (spans []spanForm) {
	if token == "" {
		return nil
	}
	list := a.tracesOfGrant(token)
	if len(list) == 0 {
		return nil
	}
	first := slices.MinFunc(list, func(a, b Trace) int { return a.Began.Compare(b.Began) })
	for _, t := range slices.Backward(list) {
		span := spanFormOf(&t.Spans[0], first.Began)
		span.Trace = t.ID
		spans = append(spans, span)
	}
	return spans
}

func inMS(d time.Duration) float64 { return float64(d.Microseconds()) / 1000 }

// findTrace returns the trace that has this id, or whose unsampled caller has it, or nil. It searches all traces in
// memory. Without a span, it prefers the newest acquire, and then the newest of the others.
func (a *historyRoutes) findTrace(id, span string) (found *Trace) {
	if a.Traces == nil {
		return nil
	}
	lists := [][]Trace{a.Traces.Recent()}
	for _, outcome := range traceOutcomes {
		lists = append(lists, a.Traces.Slowest(outcome))
	}
	for _, list := range lists {
		for i := range list {
			t := &list[i]
			matches := (t.ID == id || t.callerTrace() == id) && (span == "" || t.root() == span)
			isBetter := found == nil || found.Outcome == "" && t.Outcome != ""
			if matches && isBetter {
				found = t
			}
		}
	}
	return found
}

var traceOutcomes = []string{
	"granted", "timeout", "cancelled", "busy", "disconnected", "exhausted", "unknown", "redirected", "interrupted", "reclaimed",
	"skipped", "rejected", "paused", "waiter_dropped",
}
