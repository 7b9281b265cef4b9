package api

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/table"
	"github.com/ticketing-io/ticketing/core/grouping"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/base/input"
	"github.com/ticketing-io/ticketing/internal/base/scope"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

// The kinds of results.
const (
	traceResult   = "trace"
	jobResult     = "job"
	patternResult = "pattern"
	programResult = "program"
	keyResult     = "key"
	clientResult  = "client"
)

// resultKinds is the order of results that fit equally well. A group comes before its members.
var resultKinds = []string{traceResult, jobResult, patternResult, programResult, keyResult, clientResult}

// leadingResults is how many results of each kind come before the further ones of any kind.
const leadingResults = 4

// keptByKeyFor is how many bytes of a name the libraries' KeyFor keeps before its "~" and hash.
const keptByKeyFor = 95

// fit says how well a name fits a search, the best first.
type fit int

const (
	fitsExactly fit = iota
	fitsInOtherCase
	fitsStartOfWord
	fitsSomehow
)

type resultID struct {
	Kind string `json:"kind"`
	Name string `json:"name"`
}

// searchResult is one thing that the console's search box offers.
type searchResult struct {
	resultID
	Live  bool                 `json:"live,omitempty"`
	At    units.Millis         `json:"at_ms,omitempty"`
	Label string               `json:"label,omitempty"`
	Trace *apitypes.FoundTrace `json:"trace,omitempty"`

	fit fit
}

// resultSet collects the results of one search.
type resultSet struct {
	text, lower string
	within      scope.Scope
	found       map[resultID]*searchResult
}

// searchResults returns everything that a text finds, the best result first.
func (a *searchRoutes) searchResults(
	ctx context.Context, q *table.Query, traces []apitypes.FoundTrace,
) ([]*searchResult, error) {
	text := strings.TrimSpace(q.Q)
	if strings.Contains(text, " ") { // it isn't a key, so a number in brackets is a process ID
		text = grouping.Client(lock.Holder{Name: text})
	}
	s := &resultSet{text: text, lower: strings.ToLower(text), within: q.Within, found: map[resultID]*searchResult{}}
	if len(traces) > 0 {
		r := s.add(traceResult, traces[0].ID, 0)
		r.Trace = &traces[0]
		r.fit = fitsExactly
	}
	a.findJobs(s)
	if err := a.findKeys(ctx, s); err != nil {
		return nil, err
	}
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	a.findCounted(s)
	if q.Within == (scope.Scope{}) { // only the request counts know which namespaces a client uses
		a.findClients(s)
	}
	return s.ranked(), nil
}

func (a *searchRoutes) findJobs(s *resultSet) {
	for _, j := range a.Locks.Jobs() {
		matches := s.finds(j.Key) || jobs.Mentions(j, s.text)
		if matches && s.within.Contains(j.Key) {
			r := s.add(jobResult, j.Key, units.MillisOf(j.Used))
			r.Label = j.Description.Label
			r.fit = min(r.fit, s.fitOf(r.Label))
		}
	}
}

// findKeys adds the past and the active keys.
func (a *searchRoutes) findKeys(ctx context.Context, s *resultSet) error {
	if err := ctx.Err(); err != nil { // the user has typed on
		return err
	}
	for _, text := range keySpellings(s.text) {
		if err := a.findKeysWith(s, text); err != nil {
			return err
		}
	}
	return nil
}

// keySpellings returns the texts that a key may contain if a program has locked a name, directly or through KeyFor.
func keySpellings(name string) []string {
	texts := []string{grouping.AsInKey(name)}
	if len(name) > keptByKeyFor {
		texts = append(texts, input.Truncate(texts[0], keptByKeyFor)+"~")
	}
	return slices.DeleteFunc(texts, func(text string) bool { return !validKey(text) })
}

func (a *searchRoutes) findKeysWith(s *resultSet, text string) error {
	q := table.Query{Q: text, Match: table.AnyCase, Within: s.within}
	active, err := a.Table.Page(q, "", table.MaxRows)
	if err != nil {
		return err
	}
	for _, row := range active.Rows {
		s.addKey(row.Key, 0).Live = row.Held || row.Waiters > 0
	}
	for _, use := range a.usedKeys(&q) {
		s.addKey(use.Key, use.At.Millis())
	}
	return nil
}

// findCounted adds the names in the request counts, which reach back the furthest.
func (a *searchRoutes) findCounted(s *resultSet) {
	names := a.Requests.Names(s.within, s.finds)
	for name, at := range names.Patterns {
		if grouping.IsPattern(name) {
			s.add(patternResult, name, at)
			s.addTypedPattern(name, at)
		} else {
			s.addKey(name, at)
		}
	}
	for name, at := range names.Programs {
		s.add(programResult, name, at)
	}
	for name, at := range names.Clients {
		s.add(clientResult, name, at)
	}
}

// findClients adds the clients that the history knows, that use a lock now, or that are connected to this node.
func (a *searchRoutes) findClients(s *resultSet) {
	isLive := map[string]bool{}
	for name := range a.Memory.History.Programs("") {
		isLive[name] = false
	}
	locks, _ := a.locks.locksByClient()
	for name := range locks {
		isLive[name] = true
	}
	for _, node := range a.locks.ownConnections(connectionFilter{countsOnly: true}).Nodes {
		for name := range node.Clients {
			isLive[name] = true
		}
	}
	for name, live := range isLive {
		if !s.finds(name) {
			continue
		}
		s.add(clientResult, name, 0).Live = live
		if program := grouping.Program(name); program != name && s.finds(program) {
			s.add(programResult, program, 0)
		}
	}
}

func (s *resultSet) finds(name string) bool { return grouping.Finds(s.lower, name) }

// add finds or adds a result. at is the Unix time of a use, or 0.
func (s *resultSet) add(kind, name string, at units.Millis) *searchResult {
	id := resultID{kind, name}
	r := s.found[id]
	if r == nil {
		r = &searchResult{resultID: id, fit: s.fitOf(name)}
		s.found[id] = r
	}
	r.At = max(r.At, at)
	return r
}

func (s *resultSet) addKey(key string, at units.Millis) *searchResult {
	s.addTypedPattern(key, at)
	if s.found[resultID{jobResult, key}] != nil {
		return s.add(jobResult, key, at)
	}
	return s.add(keyResult, key, at)
}

// addTypedPattern offers the text itself if it matches a name in the way that the other routes do, which heed case.
func (s *resultSet) addTypedPattern(name string, at units.Millis) {
	if grouping.IsPattern(s.text) && grouping.Match(s.text, name) {
		s.add(patternResult, s.text, at)
	}
}

func (s *resultSet) fitOf(name string) fit {
	before, after, found := strings.Cut(strings.ToLower(name), s.lower)
	previous, _ := utf8.DecodeLastRuneInString(before)
	isInWord := unicode.IsLetter(previous) || unicode.IsDigit(previous)
	isKeyForText := strings.HasPrefix(strings.ToLower(name), grouping.AsInKey(s.lower)+"~") && !grouping.IsPattern(name)
	switch {
	case name == s.text:
		return fitsExactly
	case isKeyForText:
		return fitsInOtherCase
	case !found, isInWord:
		return fitsSomehow
	case before == "" && after == "":
		return fitsInOtherCase
	}
	return fitsStartOfWord
}

// ranked sorts the results, and keeps a kind with many of them from hiding the others.
func (s *resultSet) ranked() []*searchResult {
	isKey := s.found[resultID{keyResult, s.text}] != nil
	if pattern := s.found[resultID{patternResult, s.text}]; isKey && pattern != nil {
		pattern.fit = fitsInOtherCase // a key can contain a star
	}

	var further []*searchResult
	leading := []*searchResult{}
	ofKind := map[string]int{}
	for _, r := range slices.SortedFunc(maps.Values(s.found), bestFirst) {
		ofKind[r.Kind]++
		if ofKind[r.Kind] <= leadingResults {
			leading = append(leading, r)
		} else {
			further = append(further, r)
		}
	}
	return append(leading, further...)
}

func bestFirst(x, y *searchResult) int {
	switch {
	case x.fit != y.fit:
		return cmp.Compare(x.fit, y.fit)
	case x.Kind != y.Kind:
		return slices.Index(resultKinds, x.Kind) - slices.Index(resultKinds, y.Kind)
	case x.Live && !y.Live:
		return -1
	case y.Live && !x.Live:
		return 1
	}
	return cmp.Or(cmp.Compare(y.At, x.At), cmp.Compare(x.Name, y.Name))
}
