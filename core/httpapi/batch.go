package httpapi

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"net/http"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
)

// A batch is a renewal with the field locks. Each item of that list is an entry, which is checked, decided and answered
// like a single renewal. This file has the formats; batch_decide.go gets the results.

const (
	// maxBatchEntries is the most entries of a batch, and maxBatchBody its longest body in bytes.
	maxBatchEntries = 1000
	maxBatchBody    = 512 << 10
)

// headerFields are the fields of an entry that a single renewal has in its headers. An invalid one is ignored.
var headerFields = []string{"source", "traceparent", "tracestate"}

var (
	batchForm = &operation{"renew", wire.OpRenew, []string{"locks"}, []string{"name"}}
	entryForm = &operation{"renew", wire.OpRenew, []string{"key", "token"}, append([]string{"lease"}, headerFields...)}
)

var (
	errTooManyEntries = fmt.Errorf("there are more than %d: split them over several requests", maxBatchEntries)
	errNoEntries      = errors.New("use a list with an object for each lock, and at least one")
	errEntryType      = errors.New("an entry of locks must be an object with key and token")
)

// batches has what the batches of a node share.
type batches struct {
	memory memoryPool
	window window // for their renewals in this node's service
}

func (r *request) isBatch() bool { return r.locks != nil }

func (v value) entries() ([]value, error) {
	entries, ok := v.list(maxBatchEntries)
	switch {
	case !ok && v[0] == '[':
		return nil, errTooManyEntries
	case len(entries) == 0:
		return nil, errNoEntries
	}
	return entries, nil
}

// parseEntry turns an entry of a batch into a single renewal. It overwrites r, and returns a call without a body.
func (t *task) parseEntry(entry value, r *request) (call, error) {
	if entry[0] != '{' {
		return call{}, errEntryType
	}
	*r = request{op: wire.OpRenew, name: t.request.name}
	d := draft{request: r}
	err := entryForm.decode(entry, &d)
	if err != nil {
		return call{}, err
	}
	r.Lease = cmp.Or(r.Lease, defaultLease)
	c := call{Operation: t.Operation, Client: t.Client, Addr: t.Addr, Source: r.Source}
	c.setTrace(d.traceParent, r.TraceState)
	r.Source, r.TraceState = "", "" // prepare takes them from the call
	return c, nil
}

// results builds the reply to a batch from the replies to its entries.
type results struct {
	body       []byte
	codes      map[string]int
	hasDecided bool          // the leader has decided an entry
	identity   lock.Identity // of that leader, if it is another node
	failure    reply         // the first one that concerns the node or the client token, not its entry
}

func newResults(entries int) *results {
	const start, usualResult = `{"results":[`, `{"valid_ms":15000},`
	body := make([]byte, 0, len(start)+(entries+1)*len(usualResult))
	return &results{body: append(body, start...), codes: map[string]int{}}
}

// add appends the result of the next entry.
func (rs *results) add(a reply) {
	if len(rs.codes) > 0 {
		rs.body = append(rs.body, ',')
	}
	rs.body = append(rs.body, bytes.TrimSuffix(a.Body, []byte("\n"))...)
	rs.codes[a.Code]++

	switch a.Status {
	case http.StatusBadRequest:
	case http.StatusServiceUnavailable, http.StatusUnauthorized:
		if rs.failure.Status == 0 {
			rs.failure = a
		}
	default:
		rs.hasDecided, rs.identity = true, a.Identity
	}
}

// reply returns all results. If a failure has kept the leader from deciding any entry, it returns only that failure.
func (rs *results) reply() reply {
	if !rs.hasDecided && rs.failure.Status != 0 {
		return rs.failure
	}
	body := append(rs.body, "]}\n"...)
	return reply{Status: http.StatusOK, Code: codeOK, Body: body, Identity: rs.identity, Codes: rs.codes}
}
