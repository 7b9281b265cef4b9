package httpapi

import (
	"cmp"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/core/wire"
)

// Codes of errors, besides those of wire.OpFailed. codeOK and codeDisconnected are only for metrics.
const (
	codeOK           = "ok"
	codeDisconnected = "disconnected"
	codeHeld         = "held"
	codeWaiting      = "waiting"
	codeNotTried     = "not_tried"
	codeDone         = "done"
	codePeriodOver   = "period_over"
	codeNotCurrent   = "not_current"
	codeBusy         = "busy"
	codeNoLeader     = "no_leader"
	codeUnknown      = "unknown"
	codeUnauthorized = "unauthorized"
	codeBrowser      = "browser"
	codeNotCluster   = "not_cluster"
	codeOtherCluster = "other_cluster"
	codeNotFound     = "not_found"
	codeMethod       = "method"
	codeTooLarge     = "too_large"
	codeMediaType    = "media_type"
)

// statuses has the codes whose status is not 422.
var statuses = map[string]int{
	wire.CodeInvalid:    http.StatusBadRequest,
	codeUnauthorized:    http.StatusUnauthorized,
	wire.CodeDenied:     http.StatusForbidden,
	codeBrowser:         http.StatusForbidden,
	codeNotFound:        http.StatusNotFound,
	codeMethod:          http.StatusMethodNotAllowed,
	codeHeld:            http.StatusConflict,
	codeWaiting:         http.StatusConflict,
	codeNotTried:        http.StatusConflict,
	codeDone:            http.StatusConflict,
	codePeriodOver:      http.StatusConflict,
	codeNotCurrent:      http.StatusGone,
	wire.CodeSuperseded: http.StatusGone,
	codeTooLarge:        http.StatusRequestEntityTooLarge,
	codeMediaType:       http.StatusUnsupportedMediaType,
	codeBusy:            http.StatusTooManyRequests,
	wire.CodeOverQuota:  http.StatusTooManyRequests,
	codeNoLeader:        http.StatusServiceUnavailable,
	codeOtherCluster:    http.StatusServiceUnavailable,
	codeUnknown:         http.StatusServiceUnavailable,
}

// driftShare is the part of a wait that doesn't count towards a validity. The server measures the wait, but
// the caller adds it to its own clock, and NTP can slew each of them by 500 ppm.
const driftShare = 1000

// reply is the answer to a call. Its fields are sent between nodes by name.
type reply struct {
	ID     uint64
	Status int
	Code   string
	Body   []byte
	Stamp  []byte // as in Body

	Identity lock.Identity  // zero for none
	Codes    map[string]int // how many results of a batch have each code; otherwise nil

	// These are not sent between nodes.
	forwarded bool   // it is the result of asking another node
	allowed   string // the methods of the path, for codeMethod
}

// problem is the body of an error.
type problem struct {
	Code     string       `json:"code"`
	Message  string       `json:"message"`
	Reason   string       `json:"reason,omitempty"`
	Stamp    string       `json:"stamp,omitempty"`
	Cooldown int64        `json:"cooldown_ms,omitempty"`
	Known    *int64       `json:"known_ms,omitempty"`
	Lost     bool         `json:"lost,omitempty"`
	Forced   bool         `json:"forced,omitempty"`
	Grace    bool         `json:"grace_period,omitempty"`
	Success  *lastSuccess `json:"success,omitempty"`
	blockerInfo
	jobInfo

	// During a pause, Reason is that of the operator.
	PausedUntil time.Time `json:"paused_until,omitzero"`
	By          string    `json:"by,omitempty"`
}

// lastSuccess is the reason for a skip.
type lastSuccess struct {
	At       time.Time `json:"at"`
	By       string    `json:"by"`
	For      time.Time `json:"for"`
	Expected bool      `json:"expected"`
}

// jobInfo is what a run with once_per or schedule learns.
type jobInfo struct {
	Tick      time.Time `json:"tick,omitzero"`
	PeriodEnd time.Time `json:"period_end,omitzero"`
	Warning   string    `json:"warning,omitempty"`
}

func jobInfoOf(r *request, x *wire.Fields) (info jobInfo) {
	if x.Tick != 0 {
		info.Tick = utc(x.Tick)
	}
	if end := cmp.Or(x.PeriodEnd, r.PeriodEnd); end != 0 {
		info.PeriodEnd = utc(end)
	}
	switch {
	case x.Conflict:
		const format = "%s uses the schedule %q in %s, so the job can run at the times of both schedules: " +
			"give all hosts the same schedule and zone, or give each job its own key"
		info.Warning = fmt.Sprintf(format, x.OtherHolder, x.OtherSchedule, x.OtherZone)
	case r.Period != 0 && x.OtherSchedule != "":
		info.Warning = fmt.Sprintf("the job has the schedule %q in %s: send that instead of once_per", x.OtherSchedule, x.OtherZone)
	case x.OtherPeriod != 0:
		info.Warning = fmt.Sprintf("the job has run with a period of %v: give each job its own key, or use schedule", x.OtherPeriod)
	}
	return info
}

var (
	unauthorized = problem{Code: codeUnauthorized, Message: `the client token is missing, wrong or revoked: send "Authorization: Bearer TOKEN", unless the server has no tokens. ` +
		`The token is in a client file, which a library finds through TICKETING_CLIENT_FILE. ` +
		`Ask the server's admin for one; for the package's server, root can copy /etc/ticketing/local-client.json`}
	unknown    = problem{Code: codeUnknown, Message: "the request was interrupted, and may have taken effect: repeat it, an acquire with the same claim"}
	draining   = problem{Code: codeNoLeader, Message: "the node has stopped serving: repeat the request, at another node if possible"}
	waiting    = problem{Code: codeWaiting, Message: "the claim still waits: repeat the request at once, or cancel it"}
	superseded = problem{Code: wire.CodeSuperseded, Message: "the claim was cancelled, released, sent again later, or granted with other slots"}

	tokenNotCurrent = problem{Code: codeNotCurrent, Message: "the token doesn't hold this lock: it was released, or its lease has expired"}
	tokenForced     = problem{Code: codeNotCurrent, Forced: true, Message: "an admin released the lock"}
	tokenLost       = problem{Code: codeNotCurrent, Lost: true, Message: "the server has lost its data, or this token has a typo " +
		"or is from another server: somebody else may hold the lock, so stop the work"}
	tokenVoided = problem{Code: codeNotCurrent, Grace: true, Message: "the server ended the lock, because it began " +
		"a grace period after a crash: stop the work, and acquire the lock again"}
)

// abandoned is the reply for a caller that has left.
func abandoned() reply {
	a := unknown.reply()
	a.Code = codeDisconnected
	return a
}

func busy(reason string) problem {
	return problem{Code: codeBusy, Reason: reason, Message: "the server can't take this request now (" + reason + "): repeat it after a pause"}
}

func (p problem) reply() reply {
	if p.isPlainHeld() {
		return reply{Status: statuses[codeHeld], Code: codeHeld, Body: p.encodePlainHeld()}
	}
	return reply{Status: cmp.Or(statuses[p.Code], http.StatusUnprocessableEntity), Code: p.Code, Body: encode(p)}
}

// stamped returns the reply for a waiter. stamp may be nil.
func (p problem) stamped(stamp []byte) reply {
	p.Stamp = hex.EncodeToString(stamp)
	r := p.reply()
	r.Stamp = stamp
	return r
}

func failure(code, message string) reply { return problem{Code: code, Message: message}.reply() }

// refusalOf returns the reply to a body or an entry that can't be parsed.
func refusalOf(err error) reply {
	if errors.Is(err, errTooManyEntries) || errors.Is(err, errLongEntry) {
		return failure(codeTooLarge, err.Error())
	}
	return failure(wire.CodeInvalid, err.Error())
}

func success(body any) reply {
	switch body := body.(type) {
	case release:
		if body == (release{Released: true}) {
			return released
		}
	case grant:
		if body.isPlain() {
			return reply{Status: http.StatusOK, Code: codeOK, Body: body.encodePlain()}
		}
	case renewal:
		if body.stopInfo == (stopInfo{}) {
			return reply{Status: http.StatusOK, Code: codeOK, Body: body.encodePlain()}
		}
	}
	return reply{Status: http.StatusOK, Code: codeOK, Body: encode(body)}
}

// released is half of all replies, so it is encoded once.
var released = reply{Status: http.StatusOK, Code: codeOK, Body: encode(release{Released: true})}

func encode(body any) []byte {
	b, _ := json.Marshal(body) // the types of this package can't fail
	return append(b, '\n')
}

type grant struct {
	Key       string `json:"key"`
	Token     uint64 `json:"token,string"`
	Valid     int64  `json:"valid_ms"`
	Exclusive bool   `json:"exclusive"`
	Durable   bool   `json:"durable"`
	jobInfo
	stopInfo
}

// isPlain reports whether a grant has no optional field, and a key that JSON doesn't escape.
func (g *grant) isPlain() bool {
	return g.jobInfo == jobInfo{} && g.stopInfo == stopInfo{} && unescapedBytes.isWord(g.Key)
}

// unescapedBytes are ASCII characters that package json doesn't escape.
var unescapedBytes = alphanumericAnd("-_/:.@=+,;!#$%'()*?[]^`{|}~")

// encodePlain returns the same as encode for a plain grant, but without reflection.
func (g *grant) encodePlain() []byte {
	const maxRest = 128 // bytes besides the key
	b := append(make([]byte, 0, len(g.Key)+maxRest), `{"key":"`...)
	b = append(b, g.Key...)
	b = strconv.AppendUint(append(b, `","token":"`...), g.Token, 10)
	b = strconv.AppendInt(append(b, `","valid_ms":`...), g.Valid, 10)
	b = strconv.AppendBool(append(b, `,"exclusive":`...), g.Exclusive)
	b = strconv.AppendBool(append(b, `,"durable":`...), g.Durable)
	return append(b, "}\n"...)
}

type renewal struct {
	Valid int64 `json:"valid_ms"`
	stopInfo
}

// encodePlain returns the same as encode for a renewal without a stop, but without reflection.
func (r *renewal) encodePlain() []byte {
	const usualLength = 24
	b := append(make([]byte, 0, usualLength), `{"valid_ms":`...)
	return append(strconv.AppendInt(b, r.Valid, 10), "}\n"...)
}

type release struct {
	Released bool `json:"released"`
	Late     bool `json:"late,omitempty"` // the lease had expired, and only the run's result was recorded
}

type holders struct {
	Version  uint64   `json:"version,string"`
	Count    uint64   `json:"count"`
	Holders  []holder `json:"holders"`
	Reserved int64    `json:"reserved_ms,omitempty"`
}

type holder struct {
	Token uint64 `json:"token,string"`
	Slots uint32 `json:"slots"`
	Name  string `json:"name"`
	Note  string `json:"note"`
}

// bodyOf returns the body for an answer of the service. It is a problem unless the request succeeded.
func (s *Server) bodyOf(r *request, a *service.Answer, delay, took time.Duration) any {
	switch a.Outcome {
	case service.Granted:
		waited := delay + a.Ext.Waited
		valid := waited - waited/driftShare + r.Lease
		job, stop := jobInfoOf(r, a.Ext), stopInfoOf(a.Ext)
		return grant{r.key, a.Token, valid.Milliseconds(), r.Slots <= 1, s.Durable, job, stop}
	case service.Renewed:
		return renewal{cmp.Or(a.Ext.Reserve, r.Lease).Milliseconds(), stopInfoOf(a.Ext)}
	case service.Released:
		return release{Released: true, Late: a.Ext.Code == wire.CodeLate}
	case service.NotCurrent:
		if r.op == wire.OpCancel {
			return release{}
		}
		return s.notCurrent(r, a.Ext.Code)
	case service.Observed:
		h := holders{a.Ext.Version, a.Ext.Count, []holder{}, a.Ext.Reserve.Milliseconds()}
		for _, one := range a.Ext.Holders.List() {
			h.Holders = append(h.Holders, holder(one))
		}
		return h
	case service.Skipped:
		return skip(r, a.Ext)
	case service.TimedOut:
		if a.Ext.Tick != 0 { // the service has ended the wait with the period
			r.PeriodEnd = a.Ext.PeriodEnd
			r.endWaitAt(r.PeriodEnd)
		}
		p := timeout(r, a, took)
		p.jobInfo = jobInfoOf(r, a.Ext)
		return p
	case service.Busy:
		if a.Ext.Code == service.RefusedDraining.String() || a.Ext.Code == service.RefusedNotProposed.String() {
			return draining
		}
		p := busy(a.Ext.Code)
		p.Message = cmp.Or(a.Ext.Message, p.Message)
		return p
	case service.Failed:
		if a.Ext.Code == wire.CodeSuperseded {
			return superseded
		}
		return problem{Code: a.Ext.Code, Message: a.Ext.Message}
	}
	return unknown
}

func skip(r *request, x *wire.Fields) problem {
	p := problem{Code: codeDone, Message: "the job has already succeeded in this period: skip this run", jobInfo: jobInfoOf(r, x)}
	if x.SucceededAt == 0 {
		return p
	}
	p.Success = &lastSuccess{utc(x.SucceededAt), x.SucceededBy, utc(x.SucceededFor), x.Expected}

	// The service's own answer stays expected, because clients of the lock port name this doubt only then.
	left := utc(r.PeriodEnd).Sub(utc(r.Start))
	mayBeForNextPeriod := x.Expected && r.Period != 0 && left <= r.earlyBy()
	if mayBeForNextPeriod {
		p.Success.Expected = false
		early := fmt.Sprintf("this run started only %v before the next period: use schedule, which accepts an early start", left)
		p.Warning = cmp.Or(p.Warning, early)
	}
	return p
}

func timeout(r *request, a *service.Answer, took time.Duration) problem {
	x := a.Ext
	skipsPause := r.SkipPaused && x.PausedUntil != 0
	switch {
	case skipsPause:
		return problem{Code: codeHeld}.withPause(x.Intervention)
	case took < r.Wait: // it was cancelled, so the key may be free
		return superseded
	}
	return fullWait(r, x.Cooldown).withBlocker(a.Blocker).withPause(x.Intervention)
}

// fullWait returns the problem of an acquire that has waited as long as it may.
func fullWait(r *request, cooldown time.Duration) problem {
	switch {
	case r.untilPeriodEnd:
		return problem{Code: codePeriodOver, Message: "the period has ended without a success, and the key is still locked"}
	case cooldown > 0:
		return problem{Code: codeHeld, Message: "the key is cooling down", Cooldown: (cooldown + time.Millisecond - 1).Milliseconds()}
	}
	return problem{Code: codeHeld, Message: "the key stayed locked for the entire wait"}
}

func utc(milliseconds uint64) time.Time { return time.UnixMilli(int64(milliseconds)).UTC() }
