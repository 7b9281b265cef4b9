package safedecode

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
)

// JSON is json.Unmarshal for a document within the limits. For any other, it returns an *Error and
// leaves v alone.
func (l Limits) JSON(data []byte, v any) error {
	if err := l.checkJSON(data); err != nil {
		return err
	}
	return json.Unmarshal(data, v)
}

// StrictJSON is like JSON, but rejects the fields that v lacks.
func (l Limits) StrictJSON(data []byte, v any) error {
	if err := l.checkJSON(data); err != nil {
		return err
	}
	d := json.NewDecoder(bytes.NewReader(data))
	d.DisallowUnknownFields()
	if err := d.Decode(v); err != nil {
		return err
	}
	if _, err := d.Token(); !errors.Is(err, io.EOF) {
		return errors.New("unexpected data after the object")
	}
	return nil
}

// ReadJSON is like JSON for the first value of a stream, which may have maxBytes. It doesn't wait for
// the stream to end.
func (l Limits) ReadJSON(r io.Reader, maxBytes int64, v any) error {
	limited := &io.LimitedReader{R: r, N: maxBytes}
	var data json.RawMessage
	err := json.NewDecoder(limited).Decode(&data)
	if err != nil && limited.N == 0 {
		return &Error{Text: fmt.Sprintf("too large: the limit is %d bytes", maxBytes)}
	}
	if err != nil {
		return err
	}
	return l.JSON(data, v)
}

func (l Limits) checkJSON(data []byte) error {
	m := newMeter(l)
	for i := 0; i < len(data); {
		end := i + 1
		switch c := data[i]; c {
		case ' ', '\t', '\r', '\n', ':':
		case '{', '[':
			m.enter(c == '[')
		case '}', ']':
			m.leave()
		case ',':
			m.next()
		case '"':
			end = stringEnd(data, i)
			if m.wantsKey() {
				m.key(end - i)
			} else {
				m.value()
			}
		default:
			end = wordEnd(data, i)
			m.value()
		}
		if text := m.exceeded(); text != "" {
			return &Error{lineAt(data, i), text}
		}
		i = end
	}
	return nil
}
