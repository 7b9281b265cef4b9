package runcmd

import (
	"fmt"
	"io"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/cmd/internal/runreport"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/lockcli"
	"github.com/ticketing-io/ticketing/core/wire"
)

// machine returns the settings for the reports of watched runs. It uses no file.
func (r *runner) machine() (runreport.Machine, error) {
	quiet := *r.p
	quiet.Stderr = io.Discard // its warnings are about the safety of locks, or would be a second line
	config, err := r.flags.Client.Config(&quiet)
	config.Name = r.processName()
	m := runreport.Machine{Client: config, Dirs: runreport.StoreDirs(r.p.Getenv), StartSender: r.startSender, SenderRisk: r.senderRisk()}
	return m, err
}

// startReports starts the reports of a run that begins now. stop is closed when an admin has asked the run to stop. The caller must
// call finish, which returns the line that the job's author must read, or "".
func (r *runner) startReports() (stop <-chan struct{}, finish func(client.ReleaseOptions) string) {
	m, err := r.machine()
	if err != nil {
		return nil, func(client.ReleaseOptions) string { return runreport.NotRecorded(r.key, err) }
	}

	r.flags.Client.WarnOfNoServer(r.p, &m.Client)
	requested := make(chan struct{})
	run := runreport.Run{Key: r.key, Job: r.jobOptions(), Warning: r.watchWarning}
	run.Fields.Unattended, run.Fields.Label = r.isUnattended(), r.label()
	r.span.addTo(&run.Fields)
	if r.flags.LeaseGiven {
		run.Lease = lockcli.WholeSeconds(r.flags.Lease)
	}
	run.Stop = func(by, reason string) {
		close(requested)
		go r.warnOfStop(by, reason) // stderr can block
	}
	return requested, m.Start(run).Finish
}

// resumeReports looks after the results that watched runs have left. It is for a run with a lock, after its end.
func (r *runner) resumeReports() {
	m, err := r.machine()
	if err != nil {
		return
	}
	line := m.Resume()
	if line != "" {
		printLine(r.p, line)
	}
}

// watchWarning returns what an answer to a report says against the run, or "".
func (r *runner) watchWarning(x *wire.Fields) string {
	const anyway = "It ran anyway, because --watch-only never skips a run."
	switch {
	case x.Code != "":
		return fmt.Sprintf("this run of %q is recorded, but completes no period: %s", r.key, x.Message)
	case x.PausedUntil != 0:
		return fmt.Sprintf("%q paused %q until %s: %q. %s", x.By, r.key, r.wireTime(x.PausedUntil), x.Reason, anyway)
	case x.Needless:
		return fmt.Sprintf("%q already succeeded for this scheduled time, at %s on this host. %s %s",
			r.key, r.wireTime(x.SucceededAt), anyway, needlessCure)
	case x.SucceededAt != 0:
		return fmt.Sprintf("%q succeeded for this period at %s on %q. %s", r.key, r.wireTime(x.SucceededAt), x.SucceededBy, anyway)
	case x.Conflict:
		return fmt.Sprintf("schedules in conflict: %q has %q here, but %q has %q in %s. Give all of the job's crontab entries the same --schedule and --zone.",
			r.key, r.flags.Schedule, x.OtherHolder, x.OtherSchedule, x.OtherZone)
	}
	return ""
}
