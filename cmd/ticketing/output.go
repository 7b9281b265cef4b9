package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"time"
	"unicode/utf16"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/internal/lazy"
)

// jsonFlag adds --json to a command.
func jsonFlag(cmd *cobra.Command, to *bool) {
	cmd.Flags().BoolVar(to, "json", false, "print the result as JSON")
}

// printJSON prints a value as JSON on one line.
func printJSON(w io.Writer, v any) error {
	var line bytes.Buffer
	enc := json.NewEncoder(&line)
	enc.SetEscapeHTML(false)
	err := enc.Encode(v)
	if err == nil {
		_, err = w.Write(escapeControls(line.Bytes()))
	}
	return printed(err)
}

// rawControls are the control characters that JSON allows in a string. A terminal obeys some, such as U+009B,
// and U+202E reverses the text after it.
var rawControls = lazy.MustCompile(`[\x{7f}-\x{9f}\p{Cf}]`)

// escapeControls returns the same JSON without rawControls.
func escapeControls(text []byte) []byte { return rawControls.ReplaceAllFunc(text, jsonEscape) }

func jsonEscape(character []byte) []byte {
	var escaped []byte
	for _, unit := range utf16.Encode(bytes.Runes(character)) {
		escaped = fmt.Appendf(escaped, `\u%04x`, unit)
	}
	return escaped
}

// printText prints a line of text.
func printText(w io.Writer, format string, args ...any) error {
	_, err := fmt.Fprintf(w, format+"\n", args...)
	return printed(err)
}

// printed returns a fault if printing the result failed with err.
func printed(err error) error {
	if err == nil {
		return nil
	}
	return &fault{exitError, fmt.Errorf("write the result: %w", err), advice{"The command succeeded, but its result could not be printed.", "Check where the output goes."}}
}

// seconds is a duration that JSON shows as a number of seconds. It is rounded down to milliseconds, so
// that the remaining time of a lease is never too long.
type seconds time.Duration

// MarshalJSON returns the number of seconds.
func (s seconds) MarshalJSON() ([]byte, error) {
	return json.Marshal(float64(time.Duration(s).Milliseconds()) / 1000)
}
