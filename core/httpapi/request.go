package httpapi

import (
	"cmp"
	"encoding/hex"
	"errors"
	"fmt"
	"math"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/base/jsonbody"
)

const (
	defaultLease = 30 * time.Second
	// maxPoll is the longest poll, and maxOpenWait the longest wait without one.
	maxPoll     = time.Minute
	maxOpenWait = time.Hour
)

// operation is one path of the API.
type operation struct {
	name               string // what follows /v1/ in the path
	op                 wire.Op
	required, optional []string
}

var operations = map[string]*operation{
	"acquire": {"acquire", wire.OpAcquire, []string{"key"}, strings.Fields(
		"lease wait claim poll stamp waited name slots shared note minimum job overdue once_per zone scheduled_at clock holding " +
			"schedule late_after again started_at stoppable skip_paused warn_after alert_after")},
	"renew":   {"renew", wire.OpRenew, []string{"key", "token"}, []string{"lease", "for", "name"}},
	"release": {"release", wire.OpRelease, []string{"key", "token"}, []string{"cooldown", "outcome", "exit", "output", "name"}},
	"cancel":  {"cancel", wire.OpCancel, []string{"key", "claim"}, []string{"name"}},
	"holders": {"holders", wire.OpObserve, []string{"key"}, []string{"version", "wait"}},
}

// request is a valid body.
type request struct {
	op        wire.Op
	key, name string
	token     uint64
	wire.Fields
	locks   []value // the entries of a batch, still unchecked
	poll    time.Duration
	release releaseID // set by prepare
	// isBatch is also set if the batch is invalid. isOrdered stops it at the first acquire that isn't granted at once.
	isBatch, isOrdered bool
	// untilPeriodEnd means that the end of the period ends the wait.
	untilPeriodEnd bool
	// inComingPeriod is the same request for the next period, if the caller may be early for that. Otherwise it is nil.
	inComingPeriod *request
}

// bodyLimit returns the longest body in bytes.
func (o *operation) bodyLimit() int {
	if batchForms[o.op] != nil {
		return maxBatchBody
	}
	return maxBody
}

// singleLimit returns the longest body that isn't a batch, and the longest entry of a batch.
func (o *operation) singleLimit() int {
	switch o.op {
	case wire.OpRelease:
		return maxReleaseBody
	case wire.OpRenew:
		return maxBatchBody
	}
	return maxBody
}

// mayWait reports whether the request, or one of its entries, can wait for a key.
func (r *request) mayWait() bool { return r.Wait > 0 || r.isBatch && r.op == wire.OpAcquire }

// open returns how long the request can stay unanswered on a working server.
func (r *request) open() time.Duration { return min(r.Wait, cmp.Or(r.poll, r.Wait)) }

// answerLimit returns how long after its arrival the leader gives a request up. One that its caller repeats anyway gets
// little time after its poll, so that the answer precedes the timeout of a proxy.
func (r *request) answerLimit() time.Duration {
	if r.inComingPeriod != nil { // the leader may choose it, and its wait is the longer one
		return r.inComingPeriod.answerLimit()
	}
	if r.Claim != (wire.Claim{}) || r.op == wire.OpObserve {
		return max(r.open()+afterPoll, answerTime)
	}
	return r.open() + answerTime
}

// draft has the fields that only make sense together with others.
type draft struct {
	*request
	hasRareField              bool // see plainFields
	shared                    bool
	oncePer, zone             string
	scheduled, started, clock time.Time
	headers                   *call // gets the headerFields of an entry
}

// plainFields are the fields that no rule of the protocol limits further than decode does.
var plainFields = []string{"key", "token", "claim", "lease", "wait", "name", "poll", "waited", "stoppable"}

// parse fills a zero request from a body that arrived at the given time. Its errors never contain a claim.
func (o *operation) parse(r *request, body []byte, arrived time.Time) error {
	r.op = o.op
	d := &draft{request: r}
	if o.op == wire.OpRelease {
		body = withValidOutput(body)
	}
	if err := jsonbody.Check(body); err != nil {
		return fmt.Errorf("the body must be one JSON object: %w", err)
	}
	object, batch := value(body), batchForms[o.op]
	r.isBatch = batch != nil && object.has("locks")
	if r.isBatch {
		return batch.whole.decode(object, d)
	}
	return o.complete(object, d, arrived)
}

// complete decodes a single request or an entry of a batch, and checks its fields together.
func (o *operation) complete(object value, d *draft, arrived time.Time) error {
	if err := o.decode(object, d); err != nil {
		return err
	}
	if d.Lease != 0 && d.Reserve != 0 {
		return errors.New("lease and for exclude each other: use one of them")
	}
	if o.op == wire.OpAcquire || o.op == wire.OpRenew && d.Reserve == 0 {
		d.Lease = cmp.Or(d.Lease, defaultLease)
	}
	if o.op == wire.OpAcquire {
		if err := d.completeAcquire(arrived); err != nil {
			return err
		}
	}
	if d.Exit != 0 && d.Outcome == 0 {
		return errors.New("exit needs an outcome")
	}
	if d.hasRareField || o.op == wire.OpObserve {
		return d.check()
	}
	return nil
}

// check applies the rules of the protocol. It is slow, because it encodes and decodes a frame.
func (r *request) check() error {
	x := r.Fields
	if r.op == wire.OpAcquire {
		x.Claim, x.Attempt = wire.Claim{1}, 1 // it gets both before the service decides it
	}
	return wire.Request{Op: r.op, Key: r.key, Token: r.token, Ext: &x}.Check()
}

// decode is stricter than json.Unmarshal, which accepts names in another case, repeated names and null.
func (o *operation) decode(object value, d *draft) error {
	seen := make([]string, 0, 8)
	for name, raw := range object.fields {
		switch {
		case !slices.Contains(o.required, name) && !slices.Contains(o.optional, name):
			return fmt.Errorf("unknown field %.40q: use %s", name, strings.Join(slices.Concat(o.required, o.optional), ", "))
		case slices.Contains(seen, name):
			return fmt.Errorf("repeated field %q", name)
		case raw == "null" && !slices.Contains(headerFields, name):
			return fmt.Errorf("invalid %s: null; set a value, or leave the field out", name)
		}
		if err := d.set(name, raw); err != nil {
			return fmt.Errorf("invalid %s: %w", name, err)
		}
		seen = append(seen, name)
		d.hasRareField = d.hasRareField || !slices.Contains(plainFields, name) && !slices.Contains(headerFields, name)
	}
	for _, name := range o.required {
		if !slices.Contains(seen, name) {
			return fmt.Errorf("missing field %q", name)
		}
	}
	return nil
}

func (d *draft) set(name string, v value) (err error) {
	switch name {
	case "key":
		d.key, err = v.text(1, wire.MaxKey, " \n\r")
	case "name":
		d.name, err = v.text(1, wire.MaxKey, "\n")
	case "note":
		d.Note, err = v.text(0, wire.MaxNote, "")
	case "once_per":
		d.oncePer, err = v.text(1, maxWord, "")
	case "schedule":
		d.Schedule, err = v.text(1, wire.MaxSchedule, "")
	case "late_after":
		d.LateAfter, err = v.duration(time.Millisecond, wire.MaxLateAfter)
	case "again":
		d.Again, err = v.boolean()
	case "started_at":
		d.started, err = v.time()
	case "zone":
		d.zone, err = v.text(1, maxWord, "")
	case "token":
		d.token, err = v.decimal(1)
	case "version":
		d.Version, err = v.decimal(0)
	case "lease":
		d.Lease, err = v.duration(time.Millisecond, wire.MaxLease*time.Second)
	case "for":
		d.Reserve, err = v.duration(time.Millisecond, wire.MaxReserve)
	case "wait":
		d.Wait, err = v.duration(0, wire.MaxLongWait)
	case "poll":
		d.poll, err = v.duration(time.Millisecond, maxPoll)
	case "waited":
		d.Waited, err = v.duration(0, wire.MaxLongWait)
	case "minimum":
		d.Minimum, err = v.duration(0, wire.MaxCooldown)
	case "cooldown":
		d.Cooldown, err = v.duration(0, wire.MaxCooldown)
	case "overdue":
		d.Overdue, err = v.duration(0, wire.MaxOverdue)
		d.NoOverdue = d.Overdue == 0
	case "claim":
		d.Claim, err = v.claim()
	case "stamp":
		d.Stamp, err = v.stamp()
	case "slots":
		d.Slots, err = v.number(1, math.MaxUint32)
	case "exit":
		d.Exit, err = v.number(0, math.MaxUint32)
	case "stoppable":
		d.Stoppable, err = v.boolean()
	case "skip_paused":
		d.SkipPaused, err = v.boolean()
	case "warn_after":
		d.WarnAfter, err = v.duration(0, wire.MaxWarnAfter)
	case "alert_after":
		d.AlertAfter, err = v.number(1, wire.MaxAlertAfter)
	case "output":
		d.Output, err = v.output()
	case "shared":
		d.shared, err = v.boolean()
	case "job":
		d.Job, err = v.boolean()
	case "scheduled_at":
		d.scheduled, err = v.time()
	case "clock":
		d.clock, err = v.time()
	case "outcome":
		d.Outcome, err = v.outcome()
	case "holding":
		d.Holding, err = v.tokens()
	case "locks":
		d.locks, err = v.entries()
	case "ordered":
		d.isOrdered, err = v.boolean()
	case "source":
		d.headers.Source = v.string()
	case "errored":
		d.headers.Errored = v == "true"
	case "idle_ms":
		d.headers.Idle = durationOf(string(v))
	case "traceparent":
		d.headers.Trace = v.string()
	case "tracestate":
		d.headers.setTraceState(v.string())
	}
	return err
}

func (d *draft) completeAcquire(arrived time.Time) error {
	switch claimed := d.Claim != (wire.Claim{}); {
	case d.shared && d.Slots != 0:
		return errors.New("shared and slots exclude each other: use one of them")
	case !claimed && (d.poll != 0 || d.Stamp != wire.Stamp{}):
		return errors.New("poll and stamp need a claim")
	case d.poll == 0 && d.Wait > maxOpenWait:
		return errors.New("a wait of more than 1 hour needs a claim and poll")
	case (d.shared || d.Slots > 1) && (d.WarnAfter != 0 || d.AlertAfter != 0):
		return errors.New("warn_after and alert_after need an exclusive lock")
	case d.shared:
		d.Slots = wire.Unlimited
	}
	return d.completeJob(arrived)
}

// sourceOf decodes the header Ticketing-Source. It ignores an invalid one, because no file name may fail a renewal.
func sourceOf(header string) string {
	source, _ := url.PathUnescape(header)
	return source
}

// lossOf decodes the header Ticketing-Loss. It returns 0 for a reason that this version doesn't know.
func lossOf(header string) wire.Loss {
	for loss := wire.Loss(1); loss.String() != ""; loss++ {
		if loss.String() == header {
			return loss
		}
	}
	return 0
}

// durationOf decodes a header with milliseconds. It returns 0 for an invalid one.
func durationOf(header string) time.Duration {
	const bits = 40 // more than 30 years, and far from an overflow
	ms, err := strconv.ParseUint(header, 10, bits)
	if err != nil {
		return 0
	}
	return time.Duration(ms) * time.Millisecond
}

// traceOf reads a traceparent header. As W3C Trace Context demands, it ignores an invalid one.
func traceOf(header string) (t wire.Trace) {
	const length = 55
	if len(header) > length && header[length] == '-' && header[:2] != "00" {
		header = header[:length] // a later version
	}
	if len(header) != length || header[2] != '-' || header[35] != '-' || header[52] != '-' || strings.ToLower(header) != header {
		return t
	}
	b, _ := hex.DecodeString(strings.ReplaceAll(header, "-", ""))
	if len(b) != 1+len(t) || b[0] == 0xff || [16]byte(b[1:]) == [16]byte{} || [8]byte(b[17:]) == [8]byte{} {
		return t
	}
	return wire.Trace(b[1:])
}
