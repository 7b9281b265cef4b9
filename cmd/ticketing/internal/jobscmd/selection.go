package jobscmd

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/admincli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/internal/base/display"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

// selection names the jobs of a jobChange without KEY. With both fields, a job must match both.
type selection struct {
	Prefix  string `json:"prefix"`
	Machine string `json:"machine,omitempty"`
}

func (s *selection) addFlags(cmd *cobra.Command, needsMachine bool) {
	prefix := "instead of one KEY, select all jobs whose keys start with TEXT"
	machine := "instead of one KEY, select the --watch-only jobs that run only on the named host"
	if needsMachine {
		prefix = "forget only those of the host's jobs whose keys start with TEXT; requires --machine"
		machine = "instead of one KEY, forget the named host's --watch-only jobs; a job that uses a lock or also runs on other hosts is kept, " +
			"and the server only stops expecting this host to run it"
	}
	cli.TextVar(cmd.Flags(), &s.Machine, "machine", "NAME", machine)
	cli.TextVar(cmd.Flags(), &s.Prefix, "prefix", "TEXT", prefix)
}

// check requires either KEY or a selection.
func (s *selection) check(cmd *cobra.Command, args []string, needsMachine bool) error {
	hasPrefix, hasMachine := cmd.Flags().Changed("prefix"), cmd.Flags().Changed("machine")
	switch {
	case !hasPrefix && !hasMachine:
		return cli.ExactArgs("KEY")(cmd, args)
	case len(args) > 0 && hasMachine:
		return cli.UsageFault(cmd, errors.New("use either KEY or --machine"))
	case len(args) > 0:
		return cli.UsageFault(cmd, errors.New("use either KEY or --prefix"))
	case hasPrefix && s.Prefix == "": // an unset shell variable must not select all jobs
		return cli.UsageFault(cmd, errors.New(`empty --prefix: give the start of the keys, which "ticketing jobs" lists`))
	case needsMachine && !hasMachine:
		return cli.UsageFault(cmd, errors.New("--prefix needs --machine here: forget other jobs one by one"))
	}
	return checkMachineFlag(cmd, s.Machine)
}

// flags returns the selection for a command line, with a space before each flag.
func (s *selection) flags() (text string) {
	if s.Machine != "" {
		text += " --machine " + display.ShellWord(s.Machine)
	}
	if s.Prefix != "" {
		text += " --prefix " + display.ShellWord(s.Prefix)
	}
	return text
}

// read returns the jobs for a change in the order of their keys, and how many others the machine asks for or declares.
// Each job has only its outline, its pause and its machines. It fails if none is selected.
func (s *selection) read(ctx context.Context, r *admincli.Remote, change *jobChange) (selected []jobs.Entry, others int, err error) {
	_, err = readSingleJobs(ctx, r, url.Values{"q": {s.Prefix}}, s.Machine, func(e *jobs.Entry) {
		if strings.HasPrefix(e.Job.Key, s.Prefix) {
			short := outline(e)
			short.Job.Pause, short.Job.Machines = e.Job.Pause, e.Job.Machines
			selected = append(selected, short)
		}
	})
	if err != nil {
		return nil, 0, err
	}
	found := len(selected)
	if s.Machine != "" && !change.forgets {
		selected = slices.DeleteFunc(selected, func(e jobs.Entry) bool { return e.Machine != s.Machine })
	}
	others = found - len(selected)
	if len(selected) == 0 {
		return nil, 0, s.noJob(others)
	}

	selected = slices.DeleteFunc(selected, func(e jobs.Entry) bool { return change.onlyPaused && e.Job.Pause == nil })
	if len(selected) == 0 {
		return nil, 0, s.noPausedJob()
	}
	slices.SortFunc(selected, func(a, b jobs.Entry) int { return strings.Compare(a.Job.Key, b.Job.Key) })
	return selected, others, nil
}

func (s *selection) noJob(others int) error {
	switch {
	case s.Machine == "":
		return s.refusal(fmt.Errorf("no job has a key that starts with %q", s.Prefix))
	case others > 0:
		return s.refusal(fmt.Errorf("host %q has no --watch-only job of its own%s: all its jobs use a lock or also run on other hosts",
			s.Machine, s.prefixWords()))
	}
	f := s.refusal(fmt.Errorf("host %q has no job%s", s.Machine, s.prefixWords()))
	if s.Prefix == "" {
		f.Todo = machineNameHint(s.Machine)
	}
	return f
}

func (s *selection) noPausedJob() error {
	if s.Machine == "" {
		return s.refusal(fmt.Errorf("no job whose key starts with %q is paused", s.Prefix))
	}
	return s.refusal(fmt.Errorf("host %q has no paused --watch-only job%s", s.Machine, s.prefixWords()))
}

func (s *selection) prefixWords() string {
	if s.Prefix == "" {
		return ""
	}
	return fmt.Sprintf(" whose key starts with %q", s.Prefix)
}

func (s *selection) refusal(err error) *cli.Fault {
	list := selection{Machine: s.Machine}
	todo := cli.Printable("To see the keys and their states: ticketing jobs" + list.flags())
	return cli.NewFault(exitcode.Refused, err, "Nothing was changed.", todo)
}

// isOwn reports whether a job is a machine's own: see jobs.IsOwn.
func isOwn(e *jobs.Entry, machine string) bool { return e.Own && e.Machine == machine }
