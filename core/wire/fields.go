package wire

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"strings"
	"time"
	"unicode/utf8"
)

const (
	extendedHeader = 1 + 2 // OpExtended, length of the body
	bodyHeader     = 1 + 8 // kind, ID
	fieldHeader    = 1 + 2 // tag, length of the value
	// firstAdvisory is the first tag that a server may ignore. The ones below affect granting.
	firstAdvisory = 128
)

// body is the content of an extended frame.
type body struct {
	op        Op
	id, token uint64
	key       string
	Fields
}

// field describes one tag.
type field struct {
	tag      byte
	name     string
	requests string // the kinds of requests that may have it
	limit    uint64 // the highest number, the longest duration, or the longest text
}

// fields is sorted by tag.
var fields = [...]field{
	{1, "key", "ARKCOWJ", MaxKey},
	{2, "token", "RKO", math.MaxUint64},
	{3, "lease", "AKW", uint64(MaxLease * time.Second)},
	{4, "wait", "AO", uint64(MaxLongWait)},
	{5, "claim", "AC", 0},
	{6, "attempt", "A", math.MaxUint32},
	{7, "stamp", "A", 0},
	{8, "minimum", "A", uint64(MaxCooldown)},
	{9, "cooldown", "R", uint64(MaxCooldown)},
	{10, "period", "AW", uint64(MaxPeriod)},
	{11, "start", "AW", maxUnixMilli},
	{12, "period_end", "AW", maxUnixMilli},
	{13, "zone", "AWJ", MaxZone},
	{14, "clock", "AW", maxUnixMilli},
	{15, "overdue", "AW", uint64(MaxOverdue)},
	{16, "slots", "A", Unlimited},
	{17, "note", "A", MaxNote},
	{18, "version", "OJ", math.MaxUint64},
	{19, "schedule", "AWJ", MaxSchedule},
	{20, "late_after", "AWJ", uint64(MaxLateAfter)},
	{21, "again", "AW", 1},
	{22, "run", "W", math.MaxUint64},
	{23, "file", "J", MaxFile},
	{24, "ago", "W", uint64(MaxLongWait)},
	{25, "find_similar", "J", 1},
	{26, "reserve", "K", uint64(MaxReserve)},
	{128, "waited", "AWJ", uint64(MaxLongWait)},
	{129, "trace", "ARKW", 0},
	{130, "level", "", math.MaxUint32},
	{131, "serving", "", 1},
	{132, "code", "", MaxMessage},
	{133, "message", "", MaxMessage},
	{134, "job", "A", 1},
	{135, "outcome", "RW", OutcomeInterrupted},
	{136, "exit", "RW", math.MaxUint32},
	{137, "holding", "A", 8 * MaxHolding},
	{138, "count", "", math.MaxUint32},
	{139, "holders", "", MaxReplyBody},
	{140, "scheduled", "AW", 1},
	{141, "no_overdue", "AW", 1},
	{142, "tick", "", math.MaxInt64},
	{143, "succeeded_at", "", math.MaxInt64},
	{144, "succeeded_by", "", MaxKey},
	{145, "succeeded_for", "", math.MaxInt64},
	{146, "expected", "", 1},
	{147, "other_period", "", uint64(MaxPeriod)},
	{148, "other_schedule", "", MaxSchedule},
	{149, "other_zone", "", MaxZone},
	{150, "other_holder", "", MaxKey},
	{151, "conflict", "", 1},
	{152, "succeeded_again", "", 1},
	{153, "stoppable", "A", 1},
	{154, "warn_after", "AW", uint64(MaxWarnAfter)},
	{155, "alert_after", "AW", MaxAlertAfter},
	{156, "stop", "", 1},
	{157, "by", "", MaxBy},
	{158, "reason", "", MaxReason},
	{159, "paused_until", "", math.MaxInt64},
	{160, "skip_paused", "A", 1},
	{161, "output", "RW", MaxOutput},
	{162, "trace_state", "ARKW", MaxTraceState},
	{163, "origin", "", math.MaxUint64},
	{164, "life", "", math.MaxUint64},
	{165, "generation", "", math.MaxUint64},
	{166, "unattended", "AW", 1},
	{167, "needless", "", 1},
	{168, "behind_run", "", 1},
	{169, "watched", "J", 1},
	{170, "withdrawn", "", MaxKey},
	{171, "age", "", math.MaxInt64},
	{172, "resent", "W", 1},
	{173, "span", "ARW", 0},
	{174, "traced", "", 1},
	{175, "label", "AWJ", MaxLabel},
	{176, "caveat", "J", MaxCaveat},
	{177, "source", "K", MaxBody}, // no file name may fail a renewal
	{178, "errored", "R", 1},
	{179, "gave_up", "R", 1},
	{180, "idle", "R", math.MaxInt64},
	{181, "loss", "R", math.MaxUint64}, // a later client's reason must not fail its release
	{182, "loss_time", "R", math.MaxInt64},
	{183, "similar", "", MaxSimilar},
	{184, "held_by", "", MaxKey},
	{185, "held_for", "", math.MaxInt64},
	{186, "in_time", "R", 1},
}

// value returns a pointer to the value with a tag of fields.
func (b *body) value(tag byte) any {
	switch tag {
	case 1:
		return &b.key
	case 2:
		return &b.token
	case 3:
		return &b.Lease
	case 4:
		return &b.Wait
	case 5:
		return (*[16]byte)(&b.Claim)
	case 6:
		return &b.Attempt
	case 7:
		return (*[16]byte)(&b.Stamp)
	case 8:
		return &b.Minimum
	case 9:
		return &b.Cooldown
	case 10:
		return &b.Period
	case 11:
		return &b.Start
	case 12:
		return &b.PeriodEnd
	case 13:
		return &b.Zone
	case 14:
		return &b.Clock
	case 15:
		return &b.Overdue
	case 16:
		return &b.Slots
	case 17:
		return &b.Note
	case 18:
		return &b.Version
	case 19:
		return &b.Schedule
	case 20:
		return &b.LateAfter
	case 21:
		return &b.Again
	case 22:
		return &b.Run
	case 23:
		return &b.File
	case 24:
		return &b.Ago
	case 25:
		return &b.FindSimilar
	case 26:
		return &b.Reserve
	case 128:
		return &b.Waited
	case 129:
		return &b.Trace
	case 130:
		return &b.Level
	case 131:
		return &b.Serving
	case 132:
		return &b.Code
	case 133:
		return &b.Message
	case 134:
		return &b.Job
	case 135:
		return &b.Outcome
	case 136:
		return &b.Exit
	case 137:
		return &b.Holding
	case 138:
		return &b.Count
	case 139:
		return &b.Holders
	case 140:
		return &b.Scheduled
	case 141:
		return &b.NoOverdue
	case 142:
		return &b.Tick
	case 143:
		return &b.SucceededAt
	case 144:
		return &b.SucceededBy
	case 145:
		return &b.SucceededFor
	case 146:
		return &b.Expected
	case 147:
		return &b.OtherPeriod
	case 148:
		return &b.OtherSchedule
	case 149:
		return &b.OtherZone
	case 150:
		return &b.OtherHolder
	case 151:
		return &b.Conflict
	case 152:
		return &b.SucceededAgain
	case 153:
		return &b.Stoppable
	case 154:
		return &b.WarnAfter
	case 155:
		return &b.AlertAfter
	case 156:
		return &b.Stop
	case 157:
		return &b.By
	case 158:
		return &b.Reason
	case 159:
		return &b.PausedUntil
	case 160:
		return &b.SkipPaused
	case 161:
		return (*rawBytes)(&b.Output)
	case 162:
		return (*rawBytes)(&b.TraceState)
	case 163:
		return &b.Origin
	case 164:
		return &b.Life
	case 165:
		return &b.Generation
	case 166:
		return &b.Unattended
	case 167:
		return &b.Needless
	case 168:
		return &b.BehindRun
	case 169:
		return &b.Watched
	case 170:
		return &b.Withdrawn
	case 171:
		return &b.Age
	case 172:
		return &b.Resent
	case 173:
		return &b.Span
	case 174:
		return &b.Traced
	case 175:
		return &b.Label
	case 176:
		return &b.Caveat
	case 177:
		return (*rawBytes)(&b.Source)
	case 178:
		return &b.Errored
	case 179:
		return &b.GaveUp
	case 180:
		return &b.Idle
	case 181:
		return (*uint64)(&b.Loss)
	case 182:
		return &b.LossTime
	case 183:
		return &b.Similar
	case 184:
		return &b.HeldBy
	case 185:
		return &b.HeldFor
	case 186:
		return &b.InTime
	}
	panic("wire: a field has no value")
}

// parse decodes a frame without its newline. If a field is wrong, it returns the code and the message
// for OpFailed.
func (b *body) parse(frame []byte, request bool) (code, message string) {
	data := frame[extendedHeader:]
	*b = body{op: Op(data[0]), id: binary.BigEndian.Uint64(data[1:])}
	if request && strings.IndexByte(fields[0].requests, byte(b.op)) < 0 {
		return CodeUnsupported, fmt.Sprintf("unknown kind of request 0x%02x: upgrade the server", byte(b.op))
	}
	i, last := 0, byte(0)
	for data = data[bodyHeader:]; len(data) > 0; {
		if len(data) < fieldHeader || len(data) < fieldHeader+int(binary.BigEndian.Uint16(data[1:])) || data[0] <= last {
			return CodeInvalid, "fields must be complete, and their tags must rise"
		}
		tag, value := data[0], data[fieldHeader:][:binary.BigEndian.Uint16(data[1:])]
		data, last = data[fieldHeader+len(value):], tag
		for i < len(fields)-1 && fields[i].tag < tag {
			i++
		}
		switch f := &fields[i]; {
		case f.tag == tag && (!request || strings.IndexByte(f.requests, byte(b.op)) >= 0):
			if !f.decode(value, b.value(tag)) {
				return CodeInvalid, "invalid " + f.name + ": wrong length, or out of range"
			}
		case request && tag < firstAdvisory:
			return CodeUnsupported, fmt.Sprintf("unknown field %d in this kind of request: upgrade the server", tag)
		}
	}
	return "", ""
}

// decode stores a value, and reports whether it is valid.
func (f *field) decode(value []byte, into any) bool {
	switch v := into.(type) {
	case *string:
		*v = string(value)
		return uint64(len(value)) <= f.limit && utf8.Valid(value)
	case *rawBytes:
		*v = rawBytes(value)
		return uint64(len(value)) <= f.limit
	case *Tokens:
		*v = Tokens(value)
		return uint64(len(value)) <= f.limit && len(value)%8 == 0
	case *Holders:
		*v = Holders(value)
		_, ok := v.parse()
		return ok
	case *[16]byte:
		return copy(v[:], value) == len(v) && len(value) == len(v)
	case *Trace:
		return copy(v[:], value) == len(v) && len(value) == len(v)
	}
	if len(value) != 8 {
		return false
	}
	n := binary.BigEndian.Uint64(value)
	switch v := into.(type) {
	case *uint64:
		*v = n
	case *bool:
		*v = n == 1
	case *time.Duration:
		*v = time.Duration(n) * time.Millisecond
		return n <= f.limit/uint64(time.Millisecond)
	}
	return n <= f.limit
}

// missing returns what a request lacks, or "".
func (b *body) missing() string {
	claimed := b.Claim != Claim{}
	switch {
	case !b.hasValidKey():
		return "a key of 1 to 128 bytes without spaces or newlines"
	case b.op == OpDeclare:
		return b.missingForDeclare()
	case b.Lease != 0 && b.Reserve != 0:
		return "either a lease or a time to reserve"
	case b.Lease == 0 && b.Reserve == 0 && (b.op == OpAcquire || b.op == OpRenew || b.op == OpWatch):
		return "a lease"
	case b.token == 0 && (b.op == OpRelease || b.op == OpRenew):
		return "a token"
	case !claimed && (b.op == OpCancel || b.Attempt != 0 || b.Stamp != Stamp{} || b.Minimum != 0):
		return "a claim"
	case claimed && b.op == OpAcquire && b.Attempt == 0:
		return "an attempt"
	case b.op == OpObserve && b.Wait > MaxObserveWait:
		return "a wait of at most 60 s"
	case b.op == OpWatch && b.Run == 0:
		return "the number of its run"
	case b.op == OpWatch && b.Ago != 0 && b.Outcome == 0:
		return "an outcome, because it has ended"
	case b.op == OpWatch:
		return b.missingForJob()
	case b.op != OpAcquire:
		return ""
	case !claimed && (b.needsRecord() || b.Slots > 1 || b.Note != "" || b.Stoppable):
		return "a claim"
	case b.Slots > 1 && (b.Minimum != 0 || b.needsRecord()):
		return "an exclusive lock, because it has a minimum, a period, a schedule or overdue"
	}
	return b.missingForJob()
}

// hasValidKey allows for a withdrawal and its answers, which have no key.
func (b *body) hasValidKey() bool {
	return ValidKey(b.key) || b.key == "" && (b.op == OpDeclare || b.op == OpBusy)
}

func (b *body) missingForDeclare() string {
	switch {
	case b.File == "" || b.Version == 0:
		return "a file and a version"
	case b.key == "" && b.FindSimilar:
		return "a key"
	case b.key != "" && (b.Schedule == "" || b.Zone == ""):
		return "a schedule and a zone"
	}
	return ""
}

func (b *body) missingForJob() string {
	switch {
	case b.Overdue != 0 && b.NoOverdue:
		return "either overdue or no_overdue"
	case b.Schedule != "":
		return b.missingForSchedule()
	case b.LateAfter != 0:
		return "a schedule"
	case b.Period == 0 && (b.Start|b.PeriodEnd|b.Clock != 0 || b.Zone != "" || b.Again):
		return "a period or a schedule"
	case b.Period != 0 && (b.Zone == "" || b.Clock == 0 || b.Start >= b.PeriodEnd || b.PeriodEnd-b.Start > uint64((b.Period+maxShift).Milliseconds())):
		return "a zone, a clock, and a start inside its period"
	}
	return ""
}

func (b *body) needsRecord() bool { return b.Period != 0 || b.Schedule != "" || b.Overdue != 0 }

func (b *body) missingForSchedule() string {
	switch {
	case b.Period != 0 || b.PeriodEnd != 0:
		return "either a period or a schedule"
	case b.Zone == "" || b.Clock == 0 || b.Start == 0:
		return "a zone, a clock and a start"
	}
	return ""
}

// maxRequestBody returns the longest body of a kind of request.
func maxRequestBody(kind Op) int {
	if kind == OpRelease || kind == OpWatch {
		return MaxReleaseBody
	}
	return MaxBody
}

// Check returns an error if a server would fail this extended request as invalid or unsupported.
func (r Request) Check() error {
	frame := r.Append(nil)
	if limit := maxRequestBody(r.Op); len(frame) > extendedHeader+limit+1 {
		return fmt.Errorf("the request is longer than %d bytes", limit)
	}
	if x := new(body).request(frame[:len(frame)-1]).Ext; x.Code != "" {
		return errors.New(x.Message)
	}
	return nil
}

// request decodes an extended request. An invalid one has only its ID, a code and a message.
func (b *body) request(frame []byte) Request {
	code, message := b.parse(frame, true)
	if missing := b.missing(); code == "" && missing != "" {
		code, message = CodeInvalid, "the request needs "+missing
	}
	if code != "" {
		*b = body{id: b.id, Fields: Fields{Code: code, Message: message}}
	}
	return Request{Op: b.op, Owner: b.id, Token: b.token, Key: b.key, Ext: &b.Fields}
}

// reply decodes an extended reply.
func (b *body) reply(frame []byte) (Reply, error) {
	switch code, _ := b.parse(frame, false); {
	case code != "":
		return Reply{}, BadText
	case strings.IndexByte("ATBRKNQFSDOWJ", byte(b.op)) < 0:
		return Reply{}, BadOp
	case b.op != OpState && b.op != OpFailed && !b.hasValidKey():
		return Reply{}, BadKey
	case b.token == 0 && (b.op == OpAcquire || b.op == OpRelease || b.op == OpRenew):
		return Reply{}, BadToken
	}
	return Reply{Op: b.op, Owner: b.id, Token: b.token, Text: b.key, Ext: &b.Fields}, nil
}
