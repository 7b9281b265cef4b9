package jobscmd

import (
	"context"
	"errors"
	"net/url"
	"regexp"
	"strings"
	"sync"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/admincli"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

// jobDetails is the output of jobs KEY --json.
type jobDetails struct {
	jobs.Job
	LastFailureOutput *apitypes.RunOutput `json:"last_failure_output,omitempty"`
}

// lastFailureOutput returns the kept output of a job's last failure, or nil. text shows it, or says why it is missing.
func lastFailureOutput(ctx context.Context, r *admincli.Remote, j *jobs.Job) (output *apitypes.RunOutput, text string) {
	if j.LastFailure == nil {
		return nil, ""
	}
	query := url.Values{"key": {j.Key}, "token": {j.LastFailure.Token}}
	var run apitypes.RunDetails
	err := r.Get(ctx, "/run", query, &run)
	if err == nil && run.HasOutput {
		err = r.Get(ctx, "/run/output", query, &output)
	}

	problem, _ := errors.AsType[*answer.Problem](err)
	switch {
	case problem != nil && problem.Code == answer.Forbidden:
		text = "The output of the last failure was kept. To read it, you need the role operator, or you must manage the job's namespace.\n"
	case problem != nil && problem.Code == answer.NotFound:
	case err != nil:
		text = "Cannot read the output of the last failure: " + cli.Printable(err.Error()) + "\n"
	case output != nil:
		text = outputText(output)
	case j.State == jobs.Failing:
		text = "No output of the last failure was kept: it printed nothing, ran without --keep-output, or the output was lost in a leader change.\n"
	}
	if run.LogURL != "" {
		text += "Log of the last failure: " + cli.Printable(run.LogURL) + "\n"
	}
	return output, text
}

// colourSequence matches an escape sequence that sets a colour or a style. GCC and grep follow each with "erase to the end of the line".
var colourSequence = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`\x1b\[[0-9;:]*m(?:\x1b\[K)?`)
})

// outputText marks each line of a job's output, so that none can pass for a line of this command.
func outputText(o *apitypes.RunOutput) string {
	var b strings.Builder
	if o.Bytes >= wire.MaxOutput {
		b.WriteString("End of the output of the last failure:\n")
	} else {
		b.WriteString("Output of the last failure:\n")
	}
	for line := range strings.Lines(o.Output) {
		line = colourSequence().ReplaceAllString(line, "")
		line = strings.TrimRight(line, "\r\n")
		line = strings.ReplaceAll(line, "\t", "    ")
		b.WriteString("  | " + cli.Printable(line) + "\n")
	}
	return b.String()
}
