package jobscmd

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/admincli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/adminclient"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/view"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

// jobChange describes a command that requests an action for one job, or for each job of a selection.
// The server checks the rights and writes the audit log for each job, as it does for a single one.
type jobChange struct {
	action     string
	verb       string // such as "paused"
	onlyPaused bool   // a selection has only its paused jobs
	// forgets means that --machine also selects the jobs that the machine shares, and that --prefix only narrows --machine.
	forgets bool
	// shortens is the flag --shorten, if the command has it.
	shortens *bool
	// fields returns those of the action, without the key. An error means invalid arguments.
	fields func() (admincli.Fields, error)
	// caveat returns text about a job after the action, to append to its key. briefCaveat is for the many jobs of a machine.
	caveat, briefCaveat func(j *jobs.Job) string
	// undo, unless it is nil, returns a last line. It gets the command that resumes the same jobs.
	undo func(resume string) string
}

// selectionResult is the output of a jobChange with --prefix or --machine, and --json.
type selectionResult struct {
	Done bool `json:"done"` // for all jobs
	selection
	Jobs []jobResult `json:"jobs"`
}

// jobResult is the result for one job of a selection.
type jobResult struct {
	Key        string      `json:"key"`
	Done       bool        `json:"done"`
	Watched    bool        `json:"watched,omitempty"` // it runs in spite of a pause
	Kept       bool        `json:"kept,omitempty"`    // forget has only taken the machine out of its record
	Error      string      `json:"error,omitempty"`
	EndedPause *jobs.Pause `json:"ended_pause,omitempty"` // the one that it had before
	KeptPause  *jobs.Pause `json:"kept_pause,omitempty"`  // a longer one that stays instead of the requested one

	problem *cli.Fault // nil if it is done, or was not tried
}

// jobChangeCommand completes a command that takes KEY or a selection. See admincli.Command.
func jobChangeCommand(p *cli.Program, cmd *cobra.Command, j jobChange) *cobra.Command {
	var s selection
	s.addFlags(cmd, j.forgets)
	cmd.Args = func(cmd *cobra.Command, args []string) error {
		return s.check(cmd, args, j.forgets)
	}
	reason := admincli.ReasonFlag(cmd)
	return admincli.Command(p, cmd, func(ctx context.Context, c *admincli.Call) error {
		of, err := j.fields()
		if err != nil {
			return cli.UsageFault(cmd, err)
		}
		if len(c.Args) == 0 {
			return j.forSelection(ctx, c, s, of, reason())
		}
		return j.forKey(ctx, c, c.Args[0], of, reason())
	})
}

func (j *jobChange) forKey(ctx context.Context, c *admincli.Call, key string, of admincli.Fields, reason string) error {
	before := jobs.Job{Key: key}
	if j.mayShorten() {
		if err := c.Get(ctx, "/job", url.Values{"key": {key}}, &before); err != nil {
			return err
		}
	}
	kept, err := j.act(ctx, c, &before, of, reason)
	if err != nil {
		return err
	}

	result := map[string]any{"done": true, "key": key}
	for name, value := range of {
		result[name] = value
	}
	text := fmt.Sprintf(`%s "%s"`, j.verb, cli.Printable(key))
	switch {
	case kept != nil:
		result["kept_pause"] = kept
		return c.Show(result, keptText(key, kept)+"\n"+shortenHint)
	case j.forgets:
		text = fmt.Sprintf(`removed the record of "%s"`, cli.Printable(key))
	case !c.AsJSON:
		text += caveatOf(ctx, c, key, j.caveat) + endedText(before.Pause) + j.undoLine(view.CommandFor("jobs resume", key))
	}
	return c.Show(result, c.Hints.Complete(text))
}

func (j *jobChange) mayShorten() bool { return j.shortens != nil && *j.shortens }

// act requests the action for one job. It returns the job's pause if that stays, because it is longer than the requested
// one. --shorten applies only to the pause that the command has seen.
func (j *jobChange) act(
	ctx context.Context, c *admincli.Call, before *jobs.Job, of admincli.Fields, reason string,
) (kept *jobs.Pause, err error) {
	of = maps.Clone(of)
	of["key"] = before.Key
	if j.mayShorten() && before.Pause != nil {
		of["shorten"] = before.Pause.Until.Format(time.RFC3339Nano)
	}
	var result apitypes.Intervened
	err = c.ActInto(ctx, j.action, reason, of, &result)
	return result.KeptPause, err
}

func caveatOf(ctx context.Context, c *admincli.Call, key string, caveat func(*jobs.Job) string) string {
	var job jobs.Job
	err := c.Get(ctx, "/job", url.Values{"key": {key}}, &job)
	if err != nil {
		return ""
	}
	return caveat(&job)
}

func (j *jobChange) undoLine(resume string) string {
	if j.undo == nil {
		return ""
	}
	return "\n" + j.undo(resume)
}

func (j *jobChange) forSelection(ctx context.Context, c *admincli.Call, s selection, of admincli.Fields, reason string) error {
	selected, others, err := s.read(ctx, c.Remote, j)
	if err != nil {
		return err
	}
	if s.Machine != "" {
		of["machine"] = s.Machine // the server checks again what belongs to it
	}

	result := selectionResult{selection: s}
	goesOn := true
	for _, e := range selected {
		r := jobResult{Key: e.Job.Key, Error: "not tried"}
		if goesOn {
			kept, err := j.act(ctx, c, &e.Job, of, reason)
			r = j.resultOf(&e, s, c.Fault(ctx, err))
			if kept != nil {
				r.EndedPause, r.KeptPause = nil, kept
			}
			goesOn = err == nil || concernsOneJob(err)
		}
		result.Jobs = append(result.Jobs, r)
	}
	problem := result.problem(j.verb)
	result.Done = problem == nil

	text := ""
	if !c.AsJSON {
		text = j.selectionText(ctx, c, &result, selected, goesOn) + c.Hints.Complete(j.lastLines(&result, others))
	}
	err = c.Show(result, text)
	if problem != nil {
		return problem
	}
	return err
}

// resultOf returns the result for a job as it was before the action. err is nil or a fault.
func (j *jobChange) resultOf(before *jobs.Entry, s selection, err error) jobResult {
	r := jobResult{Key: before.Job.Key}
	problem, failed := errors.AsType[*cli.Fault](err)
	if !failed {
		r.Done, r.Watched, r.Kept = true, before.Job.Watched, j.forgets && !isOwn(before, s.Machine)
		if !r.Kept {
			r.EndedPause = before.Job.Pause
		}
		return r
	}
	r.Error, r.problem = problem.Error(), problem
	if problem.Exit == exitcode.Indeterminate {
		r.Error = "the result is unknown: " + r.Error
	}
	return r
}

// concernsOneJob reports whether the action can succeed for other jobs after this error. After any other, such as an
// unreachable server, each further request would only wait for its own timeout.
func concernsOneJob(err error) bool {
	p, ok := errors.AsType[*answer.Problem](err)
	return ok && !adminclient.IsUnknownRoute(p) && slices.Contains([]answer.Code{answer.Forbidden, answer.NotFound, answer.Rejected}, p.Code)
}

func (r *selectionResult) changed() (n int) {
	for _, job := range r.Jobs {
		if job.Done {
			n++
		}
	}
	return n
}

// problem returns nil if all jobs were changed. Otherwise it has the advice for the last error.
func (r *selectionResult) problem(verb string) *cli.Fault {
	var last *cli.Fault
	for _, job := range r.Jobs {
		if job.problem != nil {
			last = job.problem
		}
	}
	if last == nil {
		return nil
	}
	f := &cli.Fault{Exit: last.Exit, Err: fmt.Errorf("%s %d of %d jobs: %w", verb, r.changed(), len(r.Jobs), last), Advice: last.Advice}
	if r.changed() > 0 && last.Exit != exitcode.Indeterminate {
		f.Exit, f.Advice = exitcode.Degraded, cli.Advice{Means: "The other jobs are unchanged.", Todo: "The output names each job, and why it was left out."}
	}
	return f
}

// selectionText has a paragraph for each job. It asks the server for the caveats only if that still answers.
func (j *jobChange) selectionText(ctx context.Context, c *admincli.Call, r *selectionResult, before []jobs.Entry, answers bool) string {
	var lines []string
	for i, job := range r.Jobs {
		if !job.Done {
			lines = append(lines, cli.Printable(fmt.Sprintf(`FAILED "%s": %s`, job.Key, job.Error)))
			continue
		}
		text := fmt.Sprintf(`%s "%s"`, j.verb, cli.Printable(job.Key))
		switch {
		case j.forgets:
			text = forgottenText(&before[i], r.Machine)
		case job.KeptPause != nil:
			text = keptText(job.Key, job.KeptPause)
		case !answers:
		case r.Machine != "":
			text += caveatOf(ctx, c, job.Key, j.briefCaveat)
		default:
			text += caveatOf(ctx, c, job.Key, j.caveat)
		}
		text = c.Hints.Complete(text)
		if !j.forgets {
			text += endedText(job.EndedPause)
		}
		lines = append(lines, cli.Indented(strings.TrimSuffix(text, "\n")))
	}
	return strings.Join(lines, "\n")
}

// lastLines returns what holds for all jobs of a result. others is the number of the machine's jobs that were not selected.
func (j *jobChange) lastLines(r *selectionResult, others int) string {
	if r.changed() == 0 || j.undo == nil {
		return ""
	}
	text := ""
	if r.Machine != "" {
		text = "\nThese jobs use --watch-only, so they still run. The pause only silences their alerts."
	}
	if others > 0 {
		text += fmt.Sprintf("\nJobs on this host that use a lock or also run on other hosts are not paused: %d.", others)
	}
	if slices.ContainsFunc(r.Jobs, func(job jobResult) bool { return job.KeptPause != nil }) {
		return text + "\n" + shortenHint // resuming the selection would end the longer pauses too
	}
	return text + j.undoLine(cli.Printable("ticketing jobs resume"+r.flags()))
}
