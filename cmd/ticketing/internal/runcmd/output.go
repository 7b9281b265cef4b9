package runcmd

import (
	"errors"
	"fmt"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/runcmd/supervisor"
)

// keptOutput returns what the release of a failed run sends: nothing without --keep-output, and otherwise the
// end of the command's output. If run itself made it fail, a line with that error follows.
func (r *runner) keptOutput(output []byte, err error) string {
	switch {
	case !r.flags.KeepOutput:
		return ""
	case err == nil:
		return string(output)
	case r.program() == "": // the error would repeat the word
		err = errors.New("the first word of the command is not a program")
	case len(output) > 0 && output[len(output)-1] != '\n':
		output = append(output, '\n')
	}
	return fmt.Sprintf("%sticketing run: %s\n", output, err)
}

// lostOutput returns an error if run could not pass on all output of the command.
func lostOutput(end supervisor.End) error {
	if end.OutputErr == nil {
		return nil
	}
	return fmt.Errorf("cannot pass on the output of the command: %w", end.OutputErr)
}

func (r *runner) reportLostOutput(end supervisor.End) {
	if err := lostOutput(end); err != nil {
		r.warn(err, cli.Advice{Means: "The output is incomplete, so the run is not a success.", Todo: "Check where the output goes."})
	}
}
