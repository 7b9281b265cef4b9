package legacy

import (
	"bytes"
	"encoding/json"
	"fmt"
)

// shape describes the old fields of a JSON object, or of each object in a list.
type shape struct {
	renamed []Alias
	below   shapes                     // by the current name of a field
	derived func(object []byte) string // returns old fields that are not copies, each after a comma
}

type shapes map[string]shape

var (
	node   = shape{renamed: []Alias{{"why", "reason"}}}
	row    = shape{renamed: []Alias{{"under_way", "in_progress"}}}
	waiter = shape{renamed: []Alias{{"under_way", "in_progress"}, {"left_ms", "remaining_ms"}}}
	lane   = shape{renamed: []Alias{{"use", "in_use"}}}
	limit  = shape{renamed: []Alias{
		{"use", "in_use"}, {"closed", "rejecting"}, {"close_at", "reject_at"}, {"open_below", "accept_below"}, {"refused", "rejected"},
	}}
	overview = shape{
		renamed: []Alias{{"gates", "limits"}, {"longest", "longest_waits"}},
		below:   shapes{"node": node, "limits": limit, "contended": row, "longest_waits": waiter},
	}
	traced  = []Alias{{"took_ms", "duration_ms"}, {"kept_for", "sampling_reason"}}
	changed = shape{renamed: []Alias{{"member", "id"}}}
)

// documents are the JSON documents with old fields: the admin API's answers by route, its errors, and
// the output of --json by command.
var documents = shapes{
	"/node":     node,
	"/overview": overview,
	"/keys":     {below: shapes{"rows": row}},
	"/key":      {below: shapes{"row": row, "queue": waiter}},
	"/admission": {
		renamed: []Alias{{"gates", "limits"}, {"lanes", "in_flight"}, {"refused", "rejected"}},
		below: shapes{
			"limits":    limit,
			"rejected":  {renamed: []Alias{{"quiet", "grace_period"}}},
			"in_flight": {below: shapes{"acquires": lane, "releases": lane}},
		},
	},
	"/connections": {renamed: []Alias{{"ended", "closed"}}, below: shapes{"closed": {renamed: []Alias{{"lasted_ms", "duration_ms"}}}}},
	"/cluster":     {below: shapes{"members": {renamed: []Alias{{"why", "reason"}, {"applied", "applied_index"}}, derived: answeredMember}}},
	"/traces":      {below: shapes{"traces": {renamed: traced}}},
	"/traces/{id}": {renamed: traced, below: shapes{"spans": {renamed: traced}}},
	"error":        {below: shapes{"error": {renamed: []Alias{{"todo", "hint"}}}}},

	"status":                  overview,
	"bench":                   {renamed: []Alias{{"falling_tokens", "non_increasing_tokens"}}},
	"check-config":            {renamed: []Alias{{"faults", "errors"}}},
	"generate verify":         {derived: func([]byte) string { return `,"skipped":[]` }}, // no check needs another program
	"members list":            {below: shapes{"members": {renamed: node.renamed, derived: listedMember}}},
	"members add":             changed,
	"members promote":         changed,
	"members remove":          changed,
	"members transfer-leader": {renamed: []Alias{{"member", "to"}}},
	"snapshot restore":        {renamed: []Alias{{"quiet_period_waived", "grace_period_waived"}}},
}

// member has the fields of a cluster member from which its old fields follow.
type member struct {
	Role   string `json:"role"`
	Health string `json:"health"`
	For    int64  `json:"health_for_ms"`
}

func readMember(object []byte) (m member, reachable, healthy bool) {
	if json.Unmarshal(object, &m) != nil {
		return member{}, false, false
	}
	if healthy = m.Health == "healthy" || m.Health == "draining"; !healthy {
		m.For = 0
	}
	return m, m.Health != "unreachable" && m.Health != "unknown", healthy
}

func answeredMember(object []byte) string {
	m, reachable, _ := readMember(object)
	return fmt.Sprintf(`,"reachable":%t,"healthy_ms":%d`, reachable, m.For)
}

func listedMember(object []byte) string {
	m, reachable, healthy := readMember(object)
	return fmt.Sprintf(`,"voter":%t,"leader":%t,"reachable":%t,"healthy":%t,"healthy_for":%.3f`,
		m.Role != "nonvoter", m.Role == "leader", reachable, healthy, float64(m.For)/1000)
}

// HasFields reports whether a document has old fields.
func HasFields(document string) bool {
	_, ok := documents[document]
	return ok
}

// AddFields appends the old fields to the objects of a document. All other bytes stay as they are.
func AddFields(document string, data []byte) []byte { return documents[document].add(data) }

// add returns data unchanged unless it is an object or a list.
func (s shape) add(data []byte) []byte {
	d := json.NewDecoder(bytes.NewReader(data))
	start, _ := d.Token()
	isObject := start == json.Delim('{')
	if !isObject && start != json.Delim('[') || !d.More() {
		return data
	}
	var out, old []byte
	copied := 0 // bytes of data
	for d.More() {
		name, inner, changes := "", s, true
		if isObject {
			token, _ := d.Token() // after an error, Decode fails too
			name, _ = token.(string)
			inner, changes = s.below[name]
		}
		var value json.RawMessage
		if d.Decode(&value) != nil {
			return data
		}
		end := int(d.InputOffset())
		out = append(out, data[copied:end-len(value)]...)
		if changes {
			value = inner.add(value)
		}
		out, copied = append(out, value...), end
		if former := Former(s.renamed, name); former != name {
			old = fmt.Appendf(old, ",%q:%s", former, value)
		}
	}
	if isObject && s.derived != nil {
		old = append(old, s.derived(data)...)
	}
	return append(append(out, old...), data[copied:]...)
}
