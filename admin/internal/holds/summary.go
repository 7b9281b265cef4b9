// Package holds summarizes how programs have used their locks in a time range: which keys, when, with which settings, and how
// often the work ended with an error. It stores nothing, and reads the history's journal for each answer.
package holds

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/core/grouping"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
	"github.com/ticketing-io/ticketing/telemetry/history"
)

const (
	maxRows = 100 // further programs and patterns share a row without names
	// maxValues is how many values of one setting a row lists. A wait that comes from a deadline has a new value each time.
	maxValues = 6
	// maxNames limits each set of keys, patterns or clients.
	maxNames = 2000
	// maxClients is how many clients a row describes separately.
	maxClients = 32
	// maxLongest is how many of its longest holds a row lists.
	maxLongest = 10
	// leastSiblings is how many keys with one prefix share a row.
	leastSiblings = 3
)

// Row describes how one program has used the keys of one pattern. admin/api/openapi.yaml explains the fields.
type Row struct {
	Activity
	Program  string     `json:"program"`
	Pattern  string     `json:"pattern"`
	Errors   Tally      `json:"errors"`
	Settings []*Setting `json:"settings"`
	Longest  []Hold     `json:"longest"`
	Clients  []*Client  `json:"by_client"`

	Keys         []*Key `json:"by_key"`
	KeyCount     int    `json:"keys"`
	HasMoreKeys  bool   `json:"more_keys,omitempty"`
	Bursts       Tally  `json:"bursts"`
	LargestBurst Series `json:"largest_burst"`
	SoleKey      Series `json:"sole_key"`

	byKey     map[string]*Key
	sole      Series       // the last added holds, which may become SoleKey
	soleUntil units.Millis // when the first of the holds after them began
}

// Hold is one of a row's longest holds.
type Hold struct {
	apitypes.Span
	Key    string `json:"key"`
	Client string `json:"client"`
	Source string `json:"source,omitempty"`
}

// Setting is one value of a setting, with the requests that are known to have had it.
type Setting struct {
	value
	Seen Tally `json:"seen"`
}

type value struct {
	Name   string `json:"name"`
	Number int64  `json:"value"`
}

type rowID struct{ program, pattern string }

// Summary adds up the events of history.Store.Scan.
type Summary struct {
	span     apitypes.Span
	known    map[string][]string
	rows     map[rowID]*Row
	byPlain  map[rowID]*Row    // by the result of grouping.Pattern
	programs map[string]string // by client
	followed int               // keys
}

// NewSummary returns an empty summary of a range. known has the patterns by which to group each program's keys.
func NewSummary(span apitypes.Span, known map[string][]string) *Summary {
	joined := map[string][]string{}
	for program, patterns := range known {
		joined[program] = joinSiblings(patterns)
	}
	return &Summary{span: span, known: joined, rows: map[rowID]*Row{}, byPlain: map[rowID]*Row{}, programs: map[string]string{}}
}

// joinSiblings replaces keys that differ only in their last segment, such as "shop/york" and "shop/leeds", with one pattern.
// In one row, they can be compared.
func joinSiblings(patterns []string) (joined []string) {
	byPrefix := map[string][]string{}
	for _, pattern := range patterns {
		prefix := pattern[:strings.LastIndexAny(pattern, "/:.")+1]
		if prefix == "" || grouping.IsPattern(pattern) {
			joined = append(joined, pattern)
		} else {
			byPrefix[prefix] = append(byPrefix[prefix], pattern)
		}
	}
	for _, prefix := range slices.Sorted(maps.Keys(byPrefix)) {
		if keys := byPrefix[prefix]; len(keys) < leastSiblings {
			joined = append(joined, keys...)
		} else {
			joined = append(joined, prefix+"*")
		}
	}
	return joined
}

// Add counts the end of a hold, or notes how long a failed request was willing to wait. Holds must come newest first.
func (s *Summary) Add(e *history.Event) {
	client := grouping.Client(lock.Holder{Name: e.Client, Addr: e.Address})
	heldIn := apitypes.Span{From: e.At.Millis() - e.Held, To: e.At.Millis()}
	u := use{Span: heldIn, client: client, key: e.Key, within: s.span}
	row, d := s.rowOf(&u), e.Details.For(e.Kind)
	switch {
	case e.Kind == events.FailedTries:
		row.note(value{Name: "wait"}, &u)
	case e.Kind != events.Timeout:
		u.wait = Wait{apitypes.Span{From: u.From - e.Waited, To: u.From}, e.Standby}
		row.addHold(&u, &d, e)
		s.addToKey(row, &u)
	case d.WaitLimit > 0:
		row.note(value{Name: "wait", Number: rounded(int64(d.WaitLimit))}, &u)
	}
}

// rounded keeps two significant digits, because a library subtracts the time that it took to connect from its wait.
func rounded(ms int64) int64 {
	unit := int64(1)
	for ms >= 100*unit {
		unit *= 10
	}
	return (ms + unit/2) / unit * unit
}

func (s *Summary) rowOf(u *use) *Row {
	program, isKnown := s.programs[u.client]
	if !isKnown {
		program = grouping.Program(u.client)
		remember(s.programs, u.client, program)
	}
	plain := rowID{program, grouping.Pattern(u.key, "")}
	row := s.byPlain[plain]
	if row != nil && grouping.Match(row.Pattern, u.key) {
		return row
	}

	id := rowID{program, cmp.Or(narrowest(s.known[program], u.key), plain.pattern)}
	if s.rows[id] == nil && len(s.rows) >= maxRows {
		id = rowID{}
	}
	if s.rows[id] == nil {
		s.rows[id] = &Row{
			Program: id.program, Pattern: id.pattern,
			Settings: []*Setting{}, Longest: []Hold{}, Clients: []*Client{}, Keys: []*Key{}, byKey: map[string]*Key{},
		}
	}
	remember(s.byPlain, plain, s.rows[id])
	return s.rows[id]
}

func remember[K comparable, V any](cache map[K]V, k K, v V) {
	if len(cache) < maxNames {
		cache[k] = v
	}
}

// narrowest returns the longest pattern that matches a key, or "".
func narrowest(patterns []string, key string) (best string) {
	for _, pattern := range patterns {
		if len(pattern) > len(best) && grouping.Match(pattern, key) {
			best = pattern
		}
	}
	return best
}

func (r *Row) addHold(u *use, d *events.Details, e *history.Event) {
	r.addToSoleKey(u)
	r.add(u)
	r.addToClient(u)
	r.rank(Hold{Span: u.Span, Key: u.key, Client: u.client, Source: d.Source})
	if d.Errored && d.Outcome == "" { // with an outcome, it counts as a failed run
		r.Errors.add(u)
	}
	r.note(value{Name: "slots", Number: int64(d.Slots)}, u)
	if e.Lease > 0 {
		r.note(value{Name: "lease", Number: int64(e.Lease)}, u)
	}
	if e.Cooldown > 0 {
		r.note(value{Name: "cooldown", Number: rounded(int64(e.Cooldown))}, u)
	}
}

// sameCooldown reports whether two cooldowns may come from the same setting. What remains of a minimum hold differs
// each time.
func sameCooldown(a, b int64) bool { return max(a, b) < 2*min(a, b) }

func (v value) matches(other value) bool {
	areCooldowns := v.Name == "cooldown" && other.Name == v.Name
	return v == other || areCooldowns && sameCooldown(v.Number, other.Number)
}

func (r *Row) clientNamed(name string) *Client {
	for _, c := range r.Clients {
		if c.Holds.Client == name {
			return c
		}
	}
	return nil
}

func (r *Row) addToClient(u *use) {
	if c := r.clientNamed(u.client); c != nil {
		c.add(u)
		return
	}
	if len(r.Clients) < maxClients {
		c := new(Client)
		c.add(u)
		r.Clients = append(r.Clients, c)
	}
}

// rank keeps a hold if it is among the longest.
func (r *Row) rank(h Hold) {
	place := len(r.Longest)
	for place > 0 && r.Longest[place-1].Length() < h.Length() {
		place--
	}
	r.Longest = slices.Insert(r.Longest, place, h)
	r.Longest = r.Longest[:min(len(r.Longest), maxLongest)]
}

func (r *Row) note(v value, u *use) {
	others := 0
	for _, setting := range r.Settings {
		if setting.matches(v) {
			setting.Seen.add(u)
			return
		}
		if setting.Name == v.Name {
			others++
		}
	}
	if others < maxValues {
		setting := &Setting{value: v}
		setting.Seen.add(u)
		r.Settings = append(r.Settings, setting)
	}
}

// Rows completes the summary and returns its rows, those with the most holds first.
func (s *Summary) Rows() []*Row {
	rows := slices.AppendSeq([]*Row{}, maps.Values(s.rows))
	for _, r := range rows {
		r.finishKeys(s.span)
		r.endSoleKey()
	}
	slices.SortFunc(rows, func(a, b *Row) int {
		return cmp.Or(b.Holds.Count-a.Holds.Count, cmp.Compare(a.Pattern, b.Pattern), cmp.Compare(a.Program, b.Program))
	})
	return rows
}
