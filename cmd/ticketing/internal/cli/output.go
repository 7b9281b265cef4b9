package cli

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"regexp"
	"sync"
	"time"
	"unicode/utf16"

	"github.com/mattn/go-isatty"
	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
)

// JSONFlag adds --json to a command.
func JSONFlag(cmd *cobra.Command, to *bool) {
	cmd.Flags().BoolVar(to, "json", false, "print the result as JSON")
}

// PrintJSON prints a value as JSON on one line.
func PrintJSON(w io.Writer, v any) error {
	var line bytes.Buffer
	enc := json.NewEncoder(&line)
	enc.SetEscapeHTML(false)
	err := enc.Encode(v)
	if err == nil {
		_, err = w.Write(EscapeControls(line.Bytes()))
	}
	return Printed(err)
}

// rawControls are the control characters that JSON allows in a string. A terminal obeys some, such as U+009B,
// and U+202E reverses the text after it.
var rawControls = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`[\x{7f}-\x{9f}\p{Cf}]`) })

// EscapeControls returns the same JSON without rawControls.
func EscapeControls(text []byte) []byte { return rawControls().ReplaceAllFunc(text, jsonEscape) }

func jsonEscape(character []byte) []byte {
	var escaped []byte
	for _, unit := range utf16.Encode(bytes.Runes(character)) {
		escaped = fmt.Appendf(escaped, `\u%04x`, unit)
	}
	return escaped
}

// PrintText prints a line of text.
func PrintText(w io.Writer, format string, args ...any) error {
	_, err := fmt.Fprintf(w, format+"\n", args...)
	return Printed(err)
}

// Printed returns a fault if printing the result failed with err.
func Printed(err error) error {
	if err == nil {
		return nil
	}
	return NewFault(exitcode.Error, fmt.Errorf("write the result: %w", err), "The command succeeded, but its result could not be printed.", "Check where the output goes.")
}

// Seconds is a duration that JSON shows as a number of seconds. It is rounded down to milliseconds, so
// that the remaining time of a lease is never too long.
type Seconds time.Duration

// MarshalJSON returns the number of seconds.
func (s Seconds) MarshalJSON() ([]byte, error) {
	return json.Marshal(float64(time.Duration(s).Milliseconds()) / 1000)
}

// Plural returns a number with its noun: "1 node", "3 nodes".
func Plural(n int, noun string) string {
	if n != 1 {
		noun += "s"
	}
	return fmt.Sprintf("%d %s", n, noun)
}

// IsTerminalStream reports whether a reader or a writer is a terminal.
func IsTerminalStream(stream any) bool {
	f, isFile := stream.(*os.File)
	return isFile && isatty.IsTerminal(f.Fd())
}
