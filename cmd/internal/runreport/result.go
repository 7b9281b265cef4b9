package runreport

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

// format is the number of the store's files (docs/internals/formats.md).
const format = 1

var (
	errDamaged = errors.New("the file is damaged")
	errNewer   = errors.New("a newer version of ticketing has stored it")
)

// result is the last report of a run.
type result struct {
	name   string // of the run's client
	key    string
	fields wire.Fields // as of the run's end
	ended  moment
	origin uint64 // of its cluster, or 0
}

// fieldsAt returns what a cluster gets at a later moment.
//
// Clock continues from the run's end. So the server checks the clock that has chosen the run's tick, even if it was set since.
func (r *result) fieldsAt(now moment, to cluster, resent bool) wire.Fields {
	x, ago := r.fields, min(now.since(r.ended), wire.MaxLongWait)
	if x.Start != 0 {
		x.Clock = wireClock(r.ended.Wall.Add(ago))
	}
	if to.isNew() {
		x.Ago, x.Resent = ago, resent
	}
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
	frame := wire.Request{Op: wire.OpWatch, Key: r.key, Ext: &r.fields}.Append(nil)
	return encodeFile(storedResult{Name: r.name, Ended: r.ended, Origin: r.origin, Request: frame})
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
	isResult := complete && request.Op == wire.OpWatch && request.Ext.Code == "" && request.Ext.Outcome != 0
	if !isResult || !wire.ValidName(stored.Name) {
		return nil, errDamaged
	}
	return &result{name: stored.Name, key: request.Key, fields: *request.Ext, ended: stored.Ended, origin: stored.Origin}, nil
}

// encodeFile returns two lines: the format and a checksum, and the value in JSON.
func encodeFile(value any) []byte {
	body, _ := json.Marshal(value) // it has only plain fields
	return fmt.Appendf(nil, "ticketing-report %d %08x\n%s\n", format, crc32.ChecksumIEEE(body), body)
}

// decodeFile fails with errDamaged or errNewer.
func decodeFile(data []byte, value any) error {
	head, body, _ := bytes.Cut(bytes.TrimSuffix(data, []byte("\n")), []byte("\n"))
	var number int
	var sum uint32
	_, err := fmt.Sscanf(string(head), "ticketing-report %d %x", &number, &sum)
	if number > format {
		return errNewer
	}
	if err != nil || number != format || sum != crc32.ChecksumIEEE(body) {
		return errDamaged
	}

	err = json.Unmarshal(body, value)
	if err != nil {
		return errDamaged
	}
	return nil
}
