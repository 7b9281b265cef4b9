package runreport

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"time"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/core/wire"
)

// The numbers of the store's formats (docs/internals/formats.md). Only a release has the second, so that older
// versions can read all other files.
const (
	format        = 1
	releaseFormat = 2
)

var (
	errDamaged = errors.New("the file is damaged")
	errNewer   = errors.New("a newer version of ticketing has stored it")
)

// result is the last report of a run.
type result struct {
	name   string // of the run's client
	key    string
	token  uint64      // of its lock; 0 for a watched run
	fields wire.Fields // as of the run's end
	ended  moment
	origin uint64 // of its cluster, or 0
}

// setOutcome enters how the run has ended.
func (r *result) setOutcome(o client.ReleaseOptions) {
	r.fields.Outcome, r.fields.Exit = uint64(o.Outcome), uint64(o.Code)
	r.fields.Output = o.Output[max(len(o.Output)-wire.MaxOutput, 0):]
}

// request returns a watched run's report or a lock's release, with these fields.
func (r *result) request(x wire.Fields) wire.Request {
	if r.token != 0 {
		return wire.Request{Op: wire.OpRelease, Key: r.key, Token: r.token, Ext: &x}
	}
	return wire.Request{Op: wire.OpWatch, Key: r.key, Ext: &x}
}

// fieldsAt returns what a cluster gets at a later moment.
//
// Clock continues from the run's end. So the server checks the clock that has chosen the run's tick, even if it was set since.
func (r *result) fieldsAt(now moment, resent bool) wire.Fields {
	if r.token != 0 {
		return r.releaseAt(now)
	}
	x, ago := r.fields, min(now.since(r.ended), wire.MaxLongWait)
	if x.Start != 0 {
		x.Clock = wireClock(r.ended.Wall.Add(ago))
	}
	x.Ago, x.Resent = ago, resent
	return x
}

func wireClock(t time.Time) uint64 { return uint64(max(t.UnixMilli(), 1)) }

// storedResult is the content of a result's file.
type storedResult struct {
	Name    string `json:"name"`
	Ended   moment `json:"ended"`
	Origin  uint64 `json:"origin,omitempty"`
	Request []byte `json:"request"` // the frame, so that each field of the protocol is kept
}

func (r *result) encode() []byte {
	stored := storedResult{Name: r.name, Ended: r.ended, Origin: r.origin, Request: r.request(r.fields).Append(nil)}
	if r.token != 0 {
		return encodeAs(releaseFormat, stored)
	}
	return encodeFile(stored)
}

func decodeResult(data []byte) (*result, error) {
	var stored storedResult
	err := decodeFile(data, &stored)
	if err != nil {
		return nil, err
	}

	var decoder wire.RequestDecoder
	decoder.Extend()
	decoder.Feed(stored.Request)
	request, complete := decoder.Next()
	isRelease := request.Op == wire.OpRelease && request.Token != 0 && request.Ext != nil
	isResult := complete && (request.Op == wire.OpWatch || isRelease) && request.Ext.Code == "" && request.Ext.Outcome != 0
	if !isResult || !wire.ValidName(stored.Name) {
		return nil, errDamaged
	}
	r := &result{name: stored.Name, key: request.Key, fields: *request.Ext, ended: stored.Ended, origin: stored.Origin}
	if isRelease {
		r.token = request.Token
	}
	return r, nil
}

// encodeFile returns two lines: the format and a checksum, and the value in JSON.
func encodeFile(value any) []byte { return encodeAs(format, value) }

func encodeAs(number int, value any) []byte {
	body, _ := json.Marshal(value) // it has only plain fields
	return fmt.Appendf(nil, "ticketing-report %d %08x\n%s\n", number, crc32.ChecksumIEEE(body), body)
}

// decodeFile fails with errDamaged or errNewer.
func decodeFile(data []byte, value any) error {
	head, body, _ := bytes.Cut(bytes.TrimSuffix(data, []byte("\n")), []byte("\n"))
	var number int
	var sum uint32
	_, err := fmt.Sscanf(string(head), "ticketing-report %d %x", &number, &sum)
	if number > releaseFormat {
		return errNewer
	}
	if err != nil || number < format || sum != crc32.ChecksumIEEE(body) {
		return errDamaged
	}

	err = json.Unmarshal(body, value)
	if err != nil {
		return errDamaged
	}
	return nil
}
