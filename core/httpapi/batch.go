package httpapi

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
)

// A batch is an acquire, renewal or release with the field locks. Each item of that list is an entry, which is checked,
// decided and answered like a single request. This file has the formats; batch_decide.go gets the results.

const (
	// maxBatchEntries is the most entries of a batch, and maxBatchBody its longest body in bytes.
	maxBatchEntries = 1000
	maxBatchBody    = 512 << 10
)

// headerFields are the fields of an entry that a single request has in its headers. An invalid one is ignored.
var headerFields = []string{"source", "errored", "idle_ms", "traceparent", "tracestate"}

// batchForm has the fields of a batch, and those of its entries.
type batchForm struct{ whole, entry *operation }

var batchForms = map[wire.Op]*batchForm{
	wire.OpAcquire: newBatchForm(wire.OpAcquire, "name ordered", "key claim",
		"lease wait poll stamp waited slots shared note minimum holding stoppable traceparent tracestate"),
	wire.OpRenew: newBatchForm(wire.OpRenew, "name", "key token", "lease source traceparent tracestate"),
	wire.OpRelease: newBatchForm(wire.OpRelease, "name", "key token",
		"cooldown outcome errored idle_ms traceparent tracestate"),
}

// newBatchForm takes the optional fields of the batch, and the required and optional ones of an entry.
func newBatchForm(op wire.Op, common, required, optional string) *batchForm {
	return &batchForm{
		whole: &operation{op: op, required: []string{"locks"}, optional: strings.Fields(common)},
		entry: &operation{op: op, required: strings.Fields(required), optional: strings.Fields(optional)},
	}
}

var (
	errTooManyEntries = fmt.Errorf("there are more than %d: split them over several requests", maxBatchEntries)
	errNoEntries      = errors.New("use a list with an object for each lock, and at least one")
	errEntryType      = errors.New("an entry of locks must be an object")
	errLongEntry      = errors.New("the entry is longer than a single request may be")

	notTried = problem{Code: codeNotTried, Message: "an earlier entry of the batch wasn't granted at once"}
)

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

// parseEntry fills a zero request from an entry of a batch. It sets in c what a single request has in its headers.
func (t *task) parseEntry(text value, r *request, c *call) error {
	if text[0] != '{' {
		return errEntryType
	}
	if len(text) > t.operation.singleLimit() {
		return errLongEntry
	}
	r.op, r.name = t.request.op, t.request.name
	return batchForms[r.op].entry.complete(text, &draft{request: r, headers: c}, time.Time{})
}

// results builds the reply to a batch from the replies to its entries.
type results struct {
	body       []byte
	codes      map[string]int
	hasDecided bool          // the leader has decided an entry
	identity   lock.Identity // of the first grant
	failure    problem       // one that concerns the node, not its entry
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

	switch a.Code {
	case wire.CodeInvalid, codeTooLarge, codeNotTried:
	case codeUnknown: // it outranks draining, which says that the request had no effect
		rs.failure = unknown
	case codeNoLeader:
		rs.failure = cmp.Or(rs.failure, draining)
	default:
		rs.hasDecided, rs.identity = true, cmp.Or(rs.identity, a.Identity)
	}
}

// reply returns all results. If a failure has kept the leader from deciding any entry, it returns only that failure.
func (rs *results) reply() reply {
	if !rs.hasDecided && rs.failure.Code != "" {
		return rs.failure.reply()
	}
	body := append(rs.body, "]}\n"...)
	return reply{Status: http.StatusOK, Code: codeOK, Body: body, Identity: rs.identity, Codes: rs.codes}
}
