package httpapi

import (
	"bytes"
	"errors"
	"strings"
	"unicode/utf8"

	"github.com/ticketing-io/ticketing/core/wire"
)

// A release must not fail because of the text of its output: the key would stay locked, and the outcome would be lost.

// withValidOutput replaces the bytes that are not UTF-8 in a body with an output. A program can print them, and
// "tail -c" can cut a character. Other bodies stay as they are, and get their error.
func withValidOutput(body []byte) []byte {
	if utf8.Valid(body) || !bytes.Contains(body, []byte(`"output"`)) {
		return body
	}
	return bytes.ToValidUTF8(body, []byte("\ufffd"))
}

// output returns the last characters that fit into wire.MaxOutput.
func (v value) output() (string, error) {
	if v[0] != '"' {
		return "", errors.New("use a string")
	}
	text := v.string()
	start := max(len(text)-wire.MaxOutput, 0)
	for start < len(text) && !utf8.RuneStart(text[start]) {
		start++
	}
	return strings.Clone(text[start:]), nil
}
