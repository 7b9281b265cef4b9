package audit

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/internal/base/display"
	"github.com/ticketing-io/ticketing/internal/base/safedecode"
)

// The outcomes of an action. The entry with Requested is written before the action starts, so no
// action is missing from the log.
const (
	Requested = "requested"
	Done      = "done"
	Pending   = "pending"  // a release has begun, and waits for holders
	Rejected  = "rejected" // nothing was changed
	Unknown   = "unknown"  // the action may have been carried out
)

// maxLine is the limit for a line in bytes. The longest key and reason need less than 8 KiB, even
// fully escaped.
const maxLine = 16 << 10

// maxError is the limit for the error text in bytes. Longer texts are cut, because a line above
// maxLine can't be written.
const maxError = 1 << 10

// Line is one line of the audit log.
type Line struct {
	Seq      uint64            `json:"seq"`
	At       time.Time         `json:"at"`
	Node     string            `json:"node,omitempty"` // the node that received the request, if it forwarded it
	User     string            `json:"user"`
	Role     string            `json:"role"`
	Address  string            `json:"address"`
	Via      string            `json:"via"`
	Action   string            `json:"action"`
	Target   map[string]string `json:"target,omitempty"`
	Reason   string            `json:"reason"`
	Outcome  string            `json:"outcome"`
	Error    string            `json:"error,omitempty"`
	Previous string            `json:"previous"` // hash of the previous line; zeros in the first one
	Hash     string            `json:"hash"`     // of the line without this field
}

// noHash is the previous hash in the first line.
var noHash = hex.EncodeToString(make([]byte, sha256.Size))

// seal sets the hash of a line and returns the line as it is written to the file.
func (l *Line) seal() ([]byte, error) {
	l.Error = l.Error[:min(len(l.Error), maxError)]
	// Encoding replaces invalid UTF-8. The hash must match the text that is written.
	plain, err := marshal(l)
	if err != nil {
		return nil, err
	}
	var written Line
	if err := safedecode.Records.JSON(plain, &written); err != nil {
		return nil, err
	}
	*l = written
	l.Hash = ""
	unsealed, err := marshal(l)
	if err != nil {
		return nil, err
	}
	l.Hash = sum(unsealed)
	data, err := marshal(l)
	if err != nil {
		return nil, err
	}
	if len(data) > maxLine {
		return nil, fmt.Errorf("entry is too large: %d bytes, the limit is %d", len(data), maxLine)
	}
	return data, nil
}

// sum returns the hash of an encoded line whose field "hash" is empty.
func sum(data []byte) string {
	hash := sha256.Sum256(data)
	return hex.EncodeToString(hash[:])
}

// marshal encodes a line of JSON and escapes control characters. Otherwise a reason could imitate
// other entries in a terminal.
func marshal(v any) ([]byte, error) {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	err := e.Encode(v)
	return display.JSON(b.Bytes()), err
}

// parse decodes a line and checks its hash. It hashes the stored bytes and doesn't encode the line
// again, because the escaped characters depend on the versions of the program and of Unicode.
func parse(data []byte) (Line, error) {
	var l Line
	if err := safedecode.Records.StrictJSON(data, &l); err != nil {
		return Line{}, fmt.Errorf("invalid entry: %w", err)
	}
	start, ok := bytes.CutSuffix(bytes.TrimSuffix(data, []byte("\n")), []byte(`"hash":"`+l.Hash+`"}`))
	if !ok {
		return Line{}, errors.New("entry was modified: unexpected format")
	}
	if sum(slices.Concat(start, []byte(`"hash":""}`+"\n"))) != l.Hash {
		return Line{}, errors.New("entry was modified: hash mismatch")
	}
	return l, nil
}

// follows checks that a line is the successor of another one. The zero Line precedes the first
// line.
func (l *Line) follows(before *Line) error {
	previous := before.Hash
	if before.Seq == 0 {
		previous = noHash
	}
	switch {
	case l.Seq != before.Seq+1:
		return fmt.Errorf("entries are missing: number %d follows number %d", l.Seq, before.Seq)
	case l.Previous != previous:
		return errors.New("the previous entry was modified or replaced")
	}
	return nil
}
