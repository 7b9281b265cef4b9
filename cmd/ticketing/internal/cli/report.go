package cli

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
)

// Report prints the error with which a command line has ended in cmd, and returns the exit code.
func Report(p *Program, cmd *cobra.Command, args []string, err error) int {
	if e, ok := errors.AsType[*ExitCodeError](err); ok {
		if e.Warning != nil {
			p.Hints.inFault(e.Warning).Print(p.Stderr, cmd.CommandPath())
		}
		return e.Code
	}

	f, isFault := errors.AsType[*Fault](err)
	if !isFault {
		// Only cobra returns other errors: an unknown command or a bad argument.
		f = UsageFault(cmd, err)
		similar := cmd.SuggestionsFor(args[0])
		if !cmd.HasParent() && len(similar) > 0 {
			f.Todo = didYouMean(similar[0])
		}
	}
	meant := MeantCommand(args)
	if f.Exit == exitcode.Usage && meant != "" {
		f.Todo = didYouMean(meant)
	}
	p.Hints.inFault(f).Print(p.Stderr, cmd.CommandPath())
	return f.Exit
}

func didYouMean(command string) string { return fmt.Sprintf("Did you mean %q?", "ticketing "+command) }

// misplacedCommands are the likely guesses for commands that have another name, or are in another group.
var misplacedCommands = map[string]string{
	"problems": "status", "problem": "status",
	"stop": "locks stop", "jobs stop": "locks stop",
	"pause": "jobs pause", "locks pause": "jobs pause",
	"resume": "jobs resume", "locks resume": "jobs resume",
}

// MeantCommand returns the right command for a line that begins with one of misplacedCommands, or else "".
func MeantCommand(args []string) string {
	for guess, meant := range misplacedCommands {
		words := strings.Fields(guess)
		if slices.Equal(words, args[:min(len(words), len(args))]) {
			return meant
		}
	}
	return ""
}
