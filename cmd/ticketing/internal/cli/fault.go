package cli

import (
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/internal/base/display"
)

// Fault is an error with advice for the user. It ends the program with its exit code.
type Fault struct {
	Exit int
	Err  error
	Advice
}

// Advice explains an error to the user: what it means, and what to do about it. Either may be empty.
type Advice struct{ Means, Todo string }

// NewFault returns a Fault whose advice says what err means, and what to do.
func NewFault(exit int, err error, means, todo string) *Fault {
	return &Fault{exit, err, Advice{means, todo}}
}

// Error returns the text of the underlying error.
func (f *Fault) Error() string { return f.Err.Error() }

// Unwrap returns the underlying error.
func (f *Fault) Unwrap() error { return f.Err }

// Print prints the error after the name of the command, and then the advice.
func (f *Fault) Print(w io.Writer, command string) {
	fmt.Fprintf(w, "%s: %s\n", command, Indented(Printable(f.Err.Error())))
	for _, line := range []string{f.Means, f.Todo} {
		if line != "" {
			fmt.Fprintf(w, "  %s\n", Indented(Printable(line)))
		}
	}
}

// Printable escapes control characters and invisible characters, except line breaks. Texts from
// servers and files could otherwise change what a terminal shows.
func Printable(text string) string { return display.Text(text) }

// Indented indents all lines of a text except the first.
func Indented(text string) string { return strings.ReplaceAll(text, "\n", "\n  ") }

// ExitCodeError ends the program with an exit code but without an error message. It can have a
// warning.
type ExitCodeError struct {
	Code    int
	Warning *Fault
}

// Error returns the exit code as text.
func (e *ExitCodeError) Error() string { return fmt.Sprintf("exit code %d", e.Code) }

// UsageFault reports an invalid command line. Nothing has been done.
func UsageFault(cmd *cobra.Command, err error) *Fault {
	exit := exitcode.Usage
	if cmd.Name() == "run" {
		exit = exitcode.RunError // 2 could also come from the command that run runs
	}
	return NewFault(exit, err, "", fmt.Sprintf("See %q.", cmd.CommandPath()+" --help"))
}
