// Package jsonbody reads the JSON body of an HTTP request, which a person may have written by hand.
package jsonbody

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"unicode/utf8"

	"github.com/ticketing-io/ticketing/internal/base/input"
)

// Decode returns a body in UTF-8 without a byte order mark. It returns a usual body as it is, and also one that
// input.Decode can't read.
func Decode(body []byte) []byte {
	if bytes.HasPrefix(body, []byte("{")) {
		return body
	}
	text, err := input.Decode(body)
	if err != nil {
		return body
	}
	return text
}

// Check returns nil if a decoded body is one JSON object in UTF-8. Its error quotes at most one character of the body,
// which can contain secrets.
func Check(text []byte) error {
	if !utf8.Valid(text) || bytes.IndexByte(text, 0) >= 0 {
		return errors.New("it is not in UTF-8; encode it as UTF-8")
	}
	if !json.Valid(text) { // unlike Unmarshal, it allocates nothing
		err := json.Unmarshal(text, new(json.RawMessage))
		if syntax, ok := errors.AsType[*json.SyntaxError](err); ok {
			return fmt.Errorf("at byte %d: %w", syntax.Offset, err)
		}
		return err
	}
	if bytes.TrimSpace(text)[0] != '{' {
		return errors.New("it doesn't start with {")
	}
	return nil
}
