package jobscmd

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/admincli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/adminclient"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/view"
	"github.com/ticketing-io/ticketing/core/display"
	"github.com/ticketing-io/ticketing/internal/jobs"
)

// jobChange describes a command that requests an action for one job, or for each job of a prefix.
// The server checks the rights and writes the audit log for each job, as it does for a single one.
type jobChange struct {
	action     string
	verb       string // such as "paused"
	onlyPaused bool   // a prefix selects only its paused jobs
	// fields returns those of the action, without the key. An error means invalid arguments.
	fields func() (admincli.Fields, error)
	// caveat returns text about a job after the action, to append to its key.
	caveat func(j *jobs.Job) string
	// undo, unless it is nil, returns a last line. It gets the command that resumes the same jobs.
	undo func(resume string) string
}

// prefixResult is the output of a jobChange with --prefix and --json.
type prefixResult struct {
	Done   bool        `json:"done"` // for all jobs
	Prefix string      `json:"prefix"`
	Jobs   []jobResult `json:"jobs"`
}

// jobResult is the result for one job of a prefix.
type jobResult struct {
	Key        string      `json:"key"`
	Done       bool        `json:"done"`
	Watched    bool        `json:"watched,omitempty"` // it runs in spite of a pause
	Error      string      `json:"error,omitempty"`
	EndedPause *jobs.Pause `json:"ended_pause,omitempty"` // the one that it had before

	problem *cli.Fault // nil if it is done, or was not tried
}

// jobChangeCommand completes a command that takes KEY or --prefix. See admincli.Command.
func jobChangeCommand(p *cli.Program, cmd *cobra.Command, j jobChange) *cobra.Command {
	var prefix string
	cli.TextVar(cmd.Flags(), &prefix, "prefix", "TEXT", "instead of KEY: all jobs whose keys start with TEXT")
	cmd.Args = func(cmd *cobra.Command, args []string) error {
		switch {
		case namesAJob(cmd, args):
		case !cmd.Flags().Changed("prefix"):
			return cli.ExactArgs("KEY")(cmd, args)
		case len(args) > 0:
			return cli.UsageFault(cmd, errors.New("use either KEY or --prefix"))
		case prefix == "": // an unset shell variable must not select all jobs
			return cli.UsageFault(cmd, errors.New(`empty --prefix: give the start of the keys, which "ticketing jobs" lists`))
		}
		return nil
	}
	reason := admincli.ReasonFlag(cmd)
	return admincli.Command(p, cmd, func(ctx context.Context, c *admincli.Call) error {
		if namesAJob(cmd, c.Args) {
			return showJobNamedLikeCommand(ctx, c)
		}
		of, err := j.fields()
		if err != nil {
			return cli.UsageFault(cmd, err)
		}
		if prefix != "" {
			return j.forPrefix(ctx, c, prefix, of, reason())
		}
		return j.forKey(ctx, c, c.Args[0], of, reason())
	})
}

// namesAJob reports whether a subcommand has nothing to act on, so that its name is the KEY of "jobs KEY".
// Scripts for 0.2.0, which had no such subcommand, rely on that.
func namesAJob(cmd *cobra.Command, args []string) bool {
	return len(args) == 0 && !slices.ContainsFunc([]string{"prefix", "for", "reason"}, cmd.Flags().Changed)
}

// showJobNamedLikeCommand shows the job with the subcommand's name. If none exists, the user has probably forgotten KEY.
func showJobNamedLikeCommand(ctx context.Context, c *admincli.Call) error {
	err := showJob(ctx, c, c.Cmd.Name())
	if p, ok := errors.AsType[*answer.Problem](err); ok && p.Code == answer.NotFound {
		p.Hint = fmt.Sprintf("Without KEY, this command shows the job %[1]q. To %[1]s a job: ticketing jobs %s", c.Cmd.Name(), c.Cmd.Use)
	}
	return err
}

func (j *jobChange) forKey(ctx context.Context, c *admincli.Call, key string, of admincli.Fields, reason string) error {
	of["key"] = key
	one := admincli.Change{
		Action: j.action,
		Fields: func([]string) (admincli.Fields, error) { return of, nil },
		Done:   j.verb + ` "{key}"`,
		Caveat: func(ctx context.Context, c *admincli.Call) string {
			return j.caveatOf(ctx, c, key) + j.undoLine(view.CommandFor("jobs resume", key))
		},
	}
	return one.Request(ctx, c, reason)
}

func (j *jobChange) caveatOf(ctx context.Context, c *admincli.Call, key string) string {
	var job jobs.Job
	err := c.Get(ctx, "/job", url.Values{"key": {key}}, &job)
	if err != nil {
		return ""
	}
	return j.caveat(&job)
}

func (j *jobChange) undoLine(resume string) string {
	if j.undo == nil {
		return ""
	}
	return "\n" + j.undo(resume)
}

func (j *jobChange) forPrefix(ctx context.Context, c *admincli.Call, prefix string, of admincli.Fields, reason string) error {
	selected, err := j.selected(ctx, c.Remote, prefix)
	if err != nil {
		return err
	}

	result := prefixResult{Prefix: prefix}
	goesOn := true
	for _, job := range selected {
		r := jobResult{Key: job.Key, Error: "not tried"}
		if goesOn {
			of["key"] = job.Key
			err := c.Act(ctx, j.action, reason, of)
			r = resultOf(&job, c.Fault(ctx, err))
			goesOn = err == nil || concernsOneJob(err)
		}
		result.Jobs = append(result.Jobs, r)
	}
	problem := result.problem(j.verb)
	result.Done = problem == nil

	text := ""
	if !c.AsJSON {
		text = j.prefixText(ctx, c, &result, goesOn)
	}
	err = c.Show(result, text)
	if problem != nil {
		return problem
	}
	return err
}

// selected returns the jobs of a prefix in the order of their keys. It fails if there is none.
func (j *jobChange) selected(ctx context.Context, r *admincli.Remote, prefix string) ([]jobs.Job, error) {
	list, err := listJobs(ctx, r, url.Values{"q": {prefix}})
	if err != nil {
		return nil, err
	}
	nothing := cli.Advice{Means: "Nothing was changed.", Todo: "To see the keys and their states: ticketing jobs"}
	selected := slices.DeleteFunc(list.Rows, func(job jobs.Job) bool { return !strings.HasPrefix(job.Key, prefix) })
	if len(selected) == 0 {
		return nil, &cli.Fault{Exit: exitcode.Refused, Err: fmt.Errorf("no job has a key that starts with %q", prefix), Advice: nothing}
	}
	selected = slices.DeleteFunc(selected, func(job jobs.Job) bool { return j.onlyPaused && job.Pause == nil })
	if len(selected) == 0 {
		return nil, &cli.Fault{Exit: exitcode.Refused, Err: fmt.Errorf("no job whose key starts with %q is paused", prefix), Advice: nothing}
	}
	slices.SortFunc(selected, func(a, b jobs.Job) int { return strings.Compare(a.Key, b.Key) })
	return selected, nil
}

// resultOf returns the result for a job as it was before the action. err is nil or a fault.
func resultOf(before *jobs.Job, err error) jobResult {
	problem, failed := errors.AsType[*cli.Fault](err)
	if !failed {
		return jobResult{Key: before.Key, Done: true, Watched: before.Watched, EndedPause: before.Pause}
	}
	r := jobResult{Key: before.Key, Error: problem.Error(), problem: problem}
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

func (r *prefixResult) changed() (n int) {
	for _, job := range r.Jobs {
		if job.Done {
			n++
		}
	}
	return n
}

// problem returns nil if all jobs were changed. Otherwise it has the advice for the last error.
func (r *prefixResult) problem(verb string) *cli.Fault {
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

// prefixText has a paragraph for each job. It asks the server for the caveats only if that still answers.
func (j *jobChange) prefixText(ctx context.Context, c *admincli.Call, r *prefixResult, answers bool) string {
	var lines []string
	for _, job := range r.Jobs {
		if !job.Done {
			lines = append(lines, cli.Printable(fmt.Sprintf(`FAILED "%s": %s`, job.Key, job.Error)))
			continue
		}
		text := fmt.Sprintf(`%s "%s"`, j.verb, cli.Printable(job.Key))
		if answers {
			text += j.caveatOf(ctx, c, job.Key)
		}
		if job.EndedPause != nil {
			text += "\nBefore, it was paused " + view.PauseText(job.EndedPause, time.Local)
		}
		lines = append(lines, cli.Indented(strings.TrimSuffix(text, "\n")))
	}
	text := strings.Join(lines, "\n")
	if r.changed() > 0 {
		text += j.undoLine(cli.Printable("ticketing jobs resume --prefix " + display.ShellWord(r.Prefix)))
	}
	return text
}
