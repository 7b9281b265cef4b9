package main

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
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/adminclient"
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
	fields func() (fields, error)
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

	problem *fault // nil if it is done, or was not tried
}

// jobChangeCommand completes a command that takes KEY or --prefix. See remoteCommand.
func jobChangeCommand(p *program, cmd *cobra.Command, j jobChange) *cobra.Command {
	var prefix string
	textVar(cmd.Flags(), &prefix, "prefix", "TEXT", "instead of KEY: all jobs whose keys start with TEXT")
	cmd.Args = func(cmd *cobra.Command, args []string) error {
		switch {
		case namesAJob(cmd, args):
		case !cmd.Flags().Changed("prefix"):
			return exactArgs("KEY")(cmd, args)
		case len(args) > 0:
			return usageFault(cmd, errors.New("use either KEY or --prefix"))
		case prefix == "": // an unset shell variable must not select all jobs
			return usageFault(cmd, errors.New(`empty --prefix: give the start of the keys, which "ticketing jobs" lists`))
		}
		return nil
	}
	reason := reasonFlag(cmd)
	return remoteCommand(p, cmd, func(ctx context.Context, c *call) error {
		if namesAJob(cmd, c.args) {
			return showJobNamedLikeCommand(ctx, c)
		}
		of, err := j.fields()
		if err != nil {
			return usageFault(cmd, err)
		}
		if prefix != "" {
			return j.forPrefix(ctx, c, prefix, of, reason())
		}
		return j.forKey(ctx, c, c.args[0], of, reason())
	})
}

// namesAJob reports whether a subcommand has nothing to act on, so that its name is the KEY of "jobs KEY".
// Scripts for 0.2.0, which had no such subcommand, rely on that.
func namesAJob(cmd *cobra.Command, args []string) bool {
	return len(args) == 0 && !slices.ContainsFunc([]string{"prefix", "for", "reason"}, cmd.Flags().Changed)
}

// showJobNamedLikeCommand shows the job with the subcommand's name. If none exists, the user has probably forgotten KEY.
func showJobNamedLikeCommand(ctx context.Context, c *call) error {
	err := showJob(ctx, c, c.cmd.Name())
	if p, ok := errors.AsType[*answer.Problem](err); ok && p.Code == answer.NotFound {
		p.Hint = fmt.Sprintf("Without KEY, this command shows the job %[1]q. To %[1]s a job: ticketing jobs %s", c.cmd.Name(), c.cmd.Use)
	}
	return err
}

func (j *jobChange) forKey(ctx context.Context, c *call, key string, of fields, reason string) error {
	of["key"] = key
	one := change{
		action: j.action,
		fields: func([]string) (fields, error) { return of, nil },
		done:   j.verb + ` "{key}"`,
		caveat: func(ctx context.Context, c *call) string {
			return j.caveatOf(ctx, c, key) + j.undoLine(commandFor("jobs resume", key))
		},
	}
	return one.request(ctx, c, reason)
}

func (j *jobChange) caveatOf(ctx context.Context, c *call, key string) string {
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

func (j *jobChange) forPrefix(ctx context.Context, c *call, prefix string, of fields, reason string) error {
	selected, err := j.selected(ctx, c.remote, prefix)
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
			r = resultOf(&job, c.fault(ctx, err))
			goesOn = err == nil || concernsOneJob(err)
		}
		result.Jobs = append(result.Jobs, r)
	}
	problem := result.problem(j.verb)
	result.Done = problem == nil

	text := ""
	if !c.asJSON {
		text = j.prefixText(ctx, c, &result, goesOn)
	}
	err = c.show(result, text)
	if problem != nil {
		return problem
	}
	return err
}

// selected returns the jobs of a prefix in the order of their keys. It fails if there is none.
func (j *jobChange) selected(ctx context.Context, r *remote, prefix string) ([]jobs.Job, error) {
	list, err := listJobs(ctx, r, url.Values{"q": {prefix}})
	if err != nil {
		return nil, err
	}
	nothing := advice{"Nothing was changed.", "To see the keys and their states: ticketing jobs"}
	selected := slices.DeleteFunc(list.Rows, func(job jobs.Job) bool { return !strings.HasPrefix(job.Key, prefix) })
	if len(selected) == 0 {
		return nil, &fault{exitRefused, fmt.Errorf("no job has a key that starts with %q", prefix), nothing}
	}
	selected = slices.DeleteFunc(selected, func(job jobs.Job) bool { return j.onlyPaused && job.Pause == nil })
	if len(selected) == 0 {
		return nil, &fault{exitRefused, fmt.Errorf("no job whose key starts with %q is paused", prefix), nothing}
	}
	slices.SortFunc(selected, func(a, b jobs.Job) int { return strings.Compare(a.Key, b.Key) })
	return selected, nil
}

// resultOf returns the result for a job as it was before the action. err is nil or a fault.
func resultOf(before *jobs.Job, err error) jobResult {
	problem, failed := errors.AsType[*fault](err)
	if !failed {
		return jobResult{Key: before.Key, Done: true, Watched: before.Watched, EndedPause: before.Pause}
	}
	r := jobResult{Key: before.Key, Error: problem.Error(), problem: problem}
	if problem.exit == exitIndeterminate {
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
func (r *prefixResult) problem(verb string) *fault {
	var last *fault
	for _, job := range r.Jobs {
		if job.problem != nil {
			last = job.problem
		}
	}
	if last == nil {
		return nil
	}
	f := &fault{last.exit, fmt.Errorf("%s %d of %d jobs: %w", verb, r.changed(), len(r.Jobs), last), last.advice}
	if r.changed() > 0 && last.exit != exitIndeterminate {
		f.exit, f.advice = exitDegraded, advice{"The other jobs are unchanged.", "The output names each job, and why it was left out."}
	}
	return f
}

// prefixText has a paragraph for each job. It asks the server for the caveats only if that still answers.
func (j *jobChange) prefixText(ctx context.Context, c *call, r *prefixResult, answers bool) string {
	var lines []string
	for _, job := range r.Jobs {
		if !job.Done {
			lines = append(lines, printable(fmt.Sprintf(`FAILED "%s": %s`, job.Key, job.Error)))
			continue
		}
		text := fmt.Sprintf(`%s "%s"`, j.verb, printable(job.Key))
		if answers {
			text += j.caveatOf(ctx, c, job.Key)
		}
		if job.EndedPause != nil {
			text += "\nBefore, it was paused " + pauseText(job.EndedPause, time.Local)
		}
		lines = append(lines, indented(strings.TrimSuffix(text, "\n")))
	}
	text := strings.Join(lines, "\n")
	if r.changed() > 0 {
		text += j.undoLine(printable("ticketing jobs resume --prefix " + display.ShellWord(r.Prefix)))
	}
	return text
}
