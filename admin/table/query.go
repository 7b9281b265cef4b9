package table

import (
	"errors"
	"fmt"
	"net/url"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/ticketing-io/ticketing/core/grouping"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/base/scope"
)

// Match says how a query compares its text with keys. All ways but AnyCase are case-sensitive.
type Match string

const (
	Substring Match = "substring"
	Prefix    Match = "prefix"
	Glob      Match = "glob"     // * matches any text, ? any character
	AnyCase   Match = "any_case" // like Glob if the text has a *, and otherwise like Substring
)

// Sort is the order of the rows. Equal rows are sorted by key, in both directions. If the order
// depends on the grant, keys without one are last.
type Sort string

const (
	ByKey     Sort = "key"
	ByToken   Sort = "token"
	ByWaiters Sort = "waiters"
	ByHeldFor Sort = "held_for"
	ByExpires Sort = "expires_in"
)

// Query selects and sorts keys. Equal queries share a view.
type Query struct {
	Q          string      `json:"q"`
	Match      Match       `json:"match"`
	Held       bool        `json:"held"`
	Cooling    bool        `json:"cooling,omitempty"`
	Contended  bool        `json:"contended"`
	Expiring   int64       `json:"expiring_ms"` // only held keys that expire within this time (expiresFrom); 0 for all keys
	Sort       Sort        `json:"sort"`
	Order      string      `json:"order"` // asc or desc
	Within     scope.Scope `json:"-"`
	descending bool
}

// maxExpiring is the limit for Query.Expiring: the longest lease.
const maxExpiring = wire.MaxLease * 1000

// Check sets defaults and returns an error if a value is invalid.
func (q *Query) Check() error {
	if len(q.Q) > wire.MaxKey || !utf8.ValidString(q.Q) {
		return fmt.Errorf("q must be at most %d bytes of UTF-8", wire.MaxKey)
	}
	switch q.Match {
	case "":
		q.Match = Substring
	case Substring, Prefix, Glob, AnyCase:
	default:
		return errors.New("match must be substring, prefix, glob or any_case")
	}
	if q.Q == "" {
		q.Match = Substring // so that queries with the same result are equal
	}
	switch q.Sort {
	case "":
		q.Sort = ByKey
	case ByKey, ByToken, ByWaiters, ByHeldFor, ByExpires:
	default:
		return errors.New("sort must be key, token, waiters, held_for or expires_in")
	}
	switch q.Order {
	case "":
		q.Order = "asc"
	case "asc", "desc":
	default:
		return errors.New("order must be asc or desc")
	}
	q.descending = q.Order == "desc"
	if q.Expiring < 0 || q.Expiring > maxExpiring {
		return fmt.Errorf("expiring_ms must be 0 to %d", maxExpiring)
	}
	return nil
}

// ParseQuery reads a query from URL parameters and ignores all others.
func ParseQuery(v url.Values) (Query, error) {
	q := Query{Q: v.Get("q"), Match: Match(v.Get("match")), Sort: Sort(v.Get("sort")), Order: v.Get("order")}
	var err error
	if q.Held, err = flag(v, "held"); err != nil {
		return Query{}, err
	}
	if q.Cooling, err = flag(v, "cooling"); err != nil {
		return Query{}, err
	}
	if q.Contended, err = flag(v, "contended"); err != nil {
		return Query{}, err
	}
	if text := v.Get("expiring_ms"); text != "" {
		if q.Expiring, err = strconv.ParseInt(text, 10, 64); err != nil {
			return Query{}, fmt.Errorf("expiring_ms must be 0 to %d", maxExpiring)
		}
	}
	return q, q.Check()
}

func flag(v url.Values, name string) (bool, error) {
	switch v.Get(name) {
	case "", "0":
		return false, nil
	case "1":
		return true, nil
	}
	return false, fmt.Errorf("%s must be 0 or 1", name)
}

// matches reports whether a row matches the query, except for Expiring.
func (q *Query) matches(r *Row) bool {
	switch {
	case q.Held && !r.Held, q.Cooling && !r.Cooling, q.Contended && r.Waiters == 0, q.Expiring > 0 && !r.Held:
		return false
	}
	return q.MatchesKey(r.Key) && q.Within.Contains(r.Key)
}

// MatchesKey reports whether a key matches the text of the query.
func (q *Query) MatchesKey(key string) bool {
	switch {
	case q.Q == "":
		return true
	case q.Match == Prefix:
		return strings.HasPrefix(key, q.Q)
	case q.Match == AnyCase:
		return grouping.Finds(strings.ToLower(q.Q), key)
	case q.Match == Glob:
		return grouping.Match(q.Q, key)
	}
	return strings.Contains(key, q.Q)
}

// expiresFrom returns when a held key starts to match Expiring: that many ms before its lease
// expires. A renewed lock only matches once half of its lease has passed without a renewal.
// Otherwise, healthy locks with short leases would appear and disappear all the time.
func (q *Query) expiresFrom(r *Row) int64 {
	if r.Renewals > 0 && !r.Reserved {
		return r.Deadline - min(q.Expiring, r.Lease/2)
	}
	return r.Deadline - q.Expiring
}

// less reports whether row a is before row b.
func (q *Query) less(a, b *Row) bool {
	c := q.compare(a, b)
	if c == 0 {
		return a.Key < b.Key
	}
	return c < 0
}

func (q *Query) compare(a, b *Row) int {
	c := 0
	switch q.Sort {
	case ByKey:
		c = strings.Compare(a.Key, b.Key)
	case ByWaiters:
		c = order(int64(a.Waiters), int64(b.Waiters))
	default:
		if a.Held != b.Held || !a.Held {
			return heldFirst(a, b)
		}
		switch q.Sort {
		case ByToken:
			c = order(a.Token, b.Token)
		case ByHeldFor:
			c = order(b.Granted, a.Granted) // the older the grant, the longer it is held
		case ByExpires:
			c = order(a.Deadline, b.Deadline)
		}
	}
	if q.descending {
		return -c
	}
	return c
}

func heldFirst(a, b *Row) int {
	switch {
	case a.Held == b.Held:
		return 0
	case a.Held:
		return -1
	}
	return 1
}

func order[T int64 | uint64](a, b T) int {
	switch {
	case a < b:
		return -1
	case a > b:
		return 1
	}
	return 0
}
