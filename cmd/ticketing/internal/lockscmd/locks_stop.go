package lockscmd

import (
	"cmp"
	"context"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/table"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/admincli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/lockcli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/view"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/telemetry/events"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

const (
	// stopWait is the default of --wait. It outlasts the default of run's --kill-after.
	stopWait = 15 * time.Second
	// watchedStopWait replaces it for a watched run, which learns of the stop from its next report.
	watchedStopWait = wire.SignInterval + stopWait
	// stopPoll is how often the command looks at the key while it waits.
	stopPoll = 200 * time.Millisecond
	// historyPolls is how many more times it looks if the history doesn't have the end of the grant yet.
	historyPolls = 5
	// maxChoices is how many holders an error lists.
	maxChoices = 10
)

// stopFlags are the flags of locks stop.
type stopFlags struct {
	token, client string
	pause, wait   time.Duration
	reason        func() string
}

// stopResult is the output of locks stop --json.
type stopResult struct {
	Done    bool        `json:"done"` // the request is stored
	Key     string      `json:"key"`
	Token   string      `json:"token"`
	Client  string      `json:"client"`
	Watched bool        `json:"watched,omitempty"` // it is a watched run, which has no grant
	Ended   bool        `json:"ended"`             // the grant or the watched run has ended
	End     string      `json:"end,omitempty"`     // how, if the history knows it; of a watched run, its outcome
	Pause   *jobs.Pause `json:"pause,omitempty"`
	// StillRunning means that the holder could stop only its own end of the work, such as ssh.
	StillRunning bool `json:"still_running,omitempty"`
	// TooLate means that the run of a job has ended by itself, with Outcome, before the request took effect.
	TooLate bool   `json:"too_late,omitempty"`
	Outcome string `json:"outcome,omitempty"`

	successor string // who holds the key now, if it is held exclusively
	isJob     bool
	stillRuns bool         // the job is only watched, so a pause skips none of its runs
	others    []table.Form // the job's other watched runs in progress
}

func newLocksStop(p *cli.Program) *cobra.Command {
	var f stopFlags
	cmd := &cobra.Command{
		Use:   "stop KEY",
		Short: "Ask a lock's holder or a running job to stop",
		Args:  cli.ExactArgs("KEY"),
	}
	fs := cmd.Flags()
	cli.TextVar(fs, &f.token, "token", "N",
		`which holder to stop if there are several; N is its token in "ticketing locks show", or its run number if the job runs without a lock`)
	cli.TextVar(fs, &f.client, "client", "TEXT", "stop the holder whose name or address contains TEXT; only one may match")
	cli.DurationVar(fs, &f.pause, "pause", 0, "also pause the job for this long")
	cli.DurationVar(fs, &f.wait, "wait", stopWait, "how long to wait for the work to end; with 0s, send the request and return at once")
	cli.NotBoth(cmd, "token", "client")
	f.reason = admincli.ReasonFlag(cmd)
	return admincli.Command(p, cmd, f.run)
}

func (f *stopFlags) run(ctx context.Context, c *admincli.Call) error {
	request, err := f.fields(c.Cmd, c.Args[0])
	if err != nil {
		return cli.UsageFault(c.Cmd, err)
	}
	k, err := keyWithAllHolders(ctx, c.Remote, c.Args[0])
	if err != nil {
		return err
	}
	j, err := jobOfKey(ctx, c.Remote, &k)
	if err != nil {
		return err
	}
	holder, err := f.choose(&k, &j)
	if err != nil {
		return err
	}
	request["token"] = holder.Token
	if err := f.send(ctx, c, request); err != nil {
		return err
	}

	result := stopResult{Done: true, Key: holder.Key, Token: holder.Token, Client: cmp.Or(holder.Client, holder.Address)}
	result.Watched = slices.ContainsFunc(watchedRuns(&j), func(run table.Form) bool { return run.Token == holder.Token })
	result.stillRuns = j.Watched
	if !c.AsJSON {
		err = cli.PrintText(c.Stdout, "%s", result.askedText())
		if err != nil {
			return err
		}
	}
	if result.Watched && !c.Cmd.Flags().Changed("wait") {
		f.wait = watchedStopWait
	}
	if err := result.await(ctx, c.Remote, f.wait); err != nil {
		todo := "To see whether the work has ended: " + result.checkCommand()
		return cli.NewFault(exitcode.Degraded, err, "The request to stop is stored.", todo)
	}
	if err := c.Show(result, result.text(c.Hints)); err != nil {
		return err
	}
	if f.wait > 0 && !result.workHasEnded() {
		return &cli.ExitCodeError{Code: exitcode.Degraded}
	}
	return nil
}

// send repeats the request through a failover.
func (f *stopFlags) send(ctx context.Context, c *admincli.Call, request admincli.Fields) error {
	var r repeater
	err := r.ask(ctx, func() error { return c.Act(ctx, "stop", f.reason(), request) })
	switch {
	case err == nil || r.lostAnswer == nil:
		return err
	case hasCode(err, answer.StaleToken) && f.pause == 0: // the work has ended, and nothing else was asked for
		return nil
	}
	return r.lostAnswer
}

// fields checks the flags, and returns the action's fields without the token.
func (f *stopFlags) fields(cmd *cobra.Command, key string) (request admincli.Fields, err error) {
	request = admincli.Fields{"key": key}
	if f.token != "" {
		if _, err := lockcli.ParseToken(f.token); err != nil {
			return nil, fmt.Errorf("invalid --token %q: use the number that \"ticketing locks show\" prints", f.token)
		}
	}
	if cmd.Flags().Changed("pause") {
		request["pause_ms"], err = admincli.PauseMillis("--pause", f.pause)
	}
	return request, err
}

// choose returns the one holder or watched run that the flags select.
func (f *stopFlags) choose(k *apitypes.KeyDetails, j *jobs.Job) (table.Form, error) {
	watched := watchedRuns(j)
	all := slices.Concat(k.Holders, watched)
	var chosen []table.Form
	for _, h := range all {
		hasToken := f.token == "" || h.Token == f.token
		isClient := strings.Contains(h.Client, f.client) || strings.Contains(h.Address, f.client)
		if hasToken && isClient {
			chosen = append(chosen, h)
		}
	}

	key := k.Row.Key
	problem := &cli.Fault{Exit: exitcode.Refused, Advice: cli.Advice{Means: "Nothing was changed."}}
	switch {
	case len(chosen) == 1:
		return chosen[0], nil
	case len(chosen) > 1 && len(watched) > 0:
		problem.Err = fmt.Errorf("%d runs of %q match", len(chosen), key)
		problem.Todo = "Choose one with --token or --client:" + choicesText(chosen)
	case len(chosen) > 1:
		problem.Err = fmt.Errorf("%d holders of %q match", len(chosen), key)
		problem.Todo = "Choose one with --token or --client:" + choicesText(chosen)
	case len(watched) > 0:
		problem.Err = fmt.Errorf("no run of %q matches", key)
		problem.Todo = "These are in progress:" + choicesText(all)
	case len(k.Holders) > 0:
		problem.Err = fmt.Errorf("no holder of %q matches", key)
		problem.Todo = "It is held by:" + choicesText(k.Holders)
	case j.Watched:
		problem.Err = fmt.Errorf("no run of %q is in progress", key)
		problem.Todo = "The job uses --watch-only. To keep it from running, disable its crontab entry."
	default:
		problem.Err = fmt.Errorf("%q is not held", key)
		if k.Job {
			problem.Todo = "To skip its next runs: " + view.CommandFor("jobs pause --for 2h", key)
		}
	}
	return table.Form{}, problem
}

func choicesText(holders []table.Form) string {
	var b strings.Builder
	for _, h := range holders[:min(len(holders), maxChoices)] {
		fmt.Fprintf(&b, "\n  --token %s  %s, for %s", cli.Printable(h.Token), cli.Printable(cmp.Or(h.Client, h.Address)), view.Measured(h.HeldFor))
	}
	if len(holders) > maxChoices {
		fmt.Fprintf(&b, "\n  and %d more: see \"ticketing locks show\", or narrow them with --client", len(holders)-maxChoices)
	}
	return b.String()
}

// await looks at the key until the grant or the watched run has ended, or the time is over.
func (s *stopResult) await(ctx context.Context, r *admincli.Remote, wait time.Duration) error {
	deadline, pollsSinceEnd := time.Now().Add(wait), 0
	for {
		if err := s.look(ctx, r); err != nil {
			return err
		}
		if s.Ended {
			pollsSinceEnd++
		}
		timeIsOver := !s.Ended && !time.Now().Before(deadline)
		if s.End != "" || pollsSinceEnd > historyPolls || timeIsOver {
			return nil
		}
		select {
		case <-time.After(stopPoll):
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// look updates the result. Only the job's record knows a watched run.
func (s *stopResult) look(ctx context.Context, r *admincli.Remote) error {
	if s.Watched {
		var j jobs.Job
		err := r.Get(ctx, "/job", url.Values{"key": {s.Key}}, &j)
		if err == nil {
			s.updateWatched(&j)
		}
		return err
	}
	k, err := keyWithAllHolders(ctx, r, s.Key)
	if err == nil {
		s.update(&k)
	}
	return err
}

// checkCommand returns the command that shows whether the work has ended.
func (s *stopResult) checkCommand() string {
	if s.Watched {
		return view.CommandFor("jobs", s.Key)
	}
	return view.CommandFor("locks show", s.Key)
}

func (s *stopResult) update(k *apitypes.KeyDetails) {
	s.Pause, s.isJob = k.Pause, k.Job
	s.Ended = !slices.ContainsFunc(k.Holders, func(h table.Form) bool { return h.Token == s.Token })
	for _, past := range k.Grants {
		if past.Token == s.Token {
			s.End, s.StillRunning = past.End, past.StillRunning
			if k.Job {
				s.setOutcome(past.Outcome)
			}
		}
	}
	if s.Ended && k.Row.Held && k.Row.Holders == 0 {
		s.successor = cmp.Or(k.Row.Client, k.Row.Address)
	}
}

// setOutcome notes how the run of a job has ended. One that acts on a stop reports that it was interrupted.
func (s *stopResult) setOutcome(outcome string) {
	ownEndings := []lock.Ending{lock.Succeeded, lock.CutShort, lock.Failed}
	s.Outcome = outcome
	s.TooLate = slices.ContainsFunc(ownEndings, func(e lock.Ending) bool { return e.String() == outcome })
}

// workHasEnded reports whether the holder has released its lock after the end of all its work, or the watched run has
// reported its end. After any other end, the work may continue.
func (s *stopResult) workHasEnded() bool {
	if s.Watched {
		return s.reportedItsEnd()
	}
	return s.Ended && s.End == string(events.Released) && !s.StillRunning
}

func (s *stopResult) askedText() string {
	text := fmt.Sprintf("asked %s to stop, token %s", cli.Printable(s.Client), cli.Printable(s.Token))
	if s.Watched {
		text += "\nthe request can take up to a minute to reach a watched run"
	}
	return text
}

func (s *stopResult) text(hints cli.Hints) string {
	var lines []string
	if s.TooLate {
		outcome := strings.ReplaceAll(s.Outcome, "_", " ")
		lines = append(lines, "the request came too late: the run was not stopped, and has ended by itself ("+outcome+")")
	}
	switch {
	case s.Watched:
		lines = append(lines, hints.Complete(s.watchedEndText()))
	case !s.Ended:
		lines = append(lines, "the work has not ended yet: the lock is still held, and the request stays",
			"A program that uses a library sees the request when it next renews the lock. To check again: "+hints.Complete(s.checkCommand()))
	case s.End == "":
		lines = append(lines, "it no longer holds the lock; the history doesn't say whether it has released it: check on its host")
	case s.workHasEnded():
		lines = append(lines, "the work has ended, and the lock is released")
	case s.End == string(events.Released):
		lines = append(lines, "the command was stopped, and the lock is released, but its work may still be running",
			"Check the host or the container in which the command has started it.")
	default:
		lines = append(lines, "the lock has ended without a release ("+cli.Printable(s.End)+"): check on its host that the work has ended")
	}
	if s.Pause != nil {
		lines = append(lines, "the job is paused "+view.PauseText(s.Pause, time.Local))
	}
	if s.Pause != nil && s.stillRuns {
		lines = append(lines, "it won't trigger an alert, but it still runs, because it uses --watch-only")
	}
	if len(s.others) > 0 {
		lines = append(lines, "other runs are in progress:"+hints.Complete(choicesText(s.others)))
	}
	if s.successor != "" {
		lines = append(lines, cli.Printable(s.successor)+" has taken over")
	}
	if s.successor != "" && s.isJob {
		command := hints.Complete(view.CommandFor("locks stop --pause 2h", s.Key))
		lines = append(lines, "To stop that too, and keep other hosts from starting the job: "+command)
	}
	return strings.Join(lines, "\n")
}
