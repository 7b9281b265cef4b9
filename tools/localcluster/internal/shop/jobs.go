package shop

import (
	"context"
	"embed"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"
)

//go:embed scripts
var scripts embed.FS

const (
	// jobPeriod is much shorter than a real job's, so that a visitor sees several runs.
	jobPeriod = 30 * time.Second
	// takeoverTime is how much of a period must be left for a failed run and its takeover.
	takeoverTime = 12 * time.Second
	// runTimeout is the longest life of one "ticketing run".
	runTimeout = 2 * time.Minute
	// probeTimeout is the time for finding out whether processes can get their own host names.
	probeTimeout = 10 * time.Second
)

// startJobs starts the scenes that use "ticketing run". It plays the part of cron.
func (s *Shop) startJobs(ctx context.Context) error {
	err := s.writeScripts()
	if err != nil {
		return err
	}
	probeCtx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	err = s.asHost(probeCtx, "web-1", "true").Run()
	s.canNameHosts = err == nil

	oncePerPeriod := []string{"--once-per", jobPeriod.String(), "--zone", "UTC", "--keep-output"}
	eachMinute := []string{"--schedule", "* * * * *", "--zone", "UTC", "--keep-output"}
	s.schedule(ctx, time.Minute, func() { s.runOnBoth(ctx, "web-1", "web-2", "export-orders", eachMinute) })
	s.schedule(ctx, jobPeriod, func() { s.runOnBoth(ctx, "db-1", "db-2", "backup-database", oncePerPeriod) })
	s.schedule(ctx, jobPeriod, func() { s.run(ctx, "office-1", "send-invoices", oncePerPeriod, nil) })
	return nil
}

func (s *Shop) writeScripts() error {
	files, err := fs.Sub(scripts, "scripts")
	if err != nil {
		return err
	}
	err = os.CopyFS(s.config.Dir, files)
	if err != nil {
		return err
	}
	return filepath.WalkDir(s.config.Dir, func(path string, _ fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		return os.Chmod(path, 0o700)
	})
}

// schedule starts a job at the beginning of each period. It also starts it now, unless the current period is nearly over.
func (s *Shop) schedule(ctx context.Context, period time.Duration, job func()) {
	untilNext := func() time.Duration { return time.Until(time.Now().Truncate(period).Add(period)) }
	delay := untilNext()
	if delay > takeoverTime {
		delay = 0
	}
	s.repeat(ctx, delay, untilNext, job)
}

// runOnBoth starts a job on one host, and on a second one as soon as the first has the lock.
func (s *Shop) runOnBoth(ctx context.Context, first, second, job string, flags []string) {
	var standby sync.WaitGroup
	s.run(ctx, first, job, flags, func() {
		standby.Go(func() { s.run(ctx, second, job, flags, nil) })
	})
	standby.Wait()
}

// run runs the script with the name of a key under that key's lock, and kills "ticketing run" if ctx ends. It calls started, which may be
// nil, when the script has printed its first line. A script's failure is part of the show, but the visitor is told if it couldn't start.
func (s *Shop) run(ctx context.Context, host, key string, flags []string, started func()) {
	ctx, cancel := context.WithTimeout(ctx, runTimeout)
	defer cancel()
	connection := []string{"--addr", strings.Join(s.config.Addrs, ","), "--token-file", s.config.TokenFile}
	args := slices.Concat([]string{"run", key}, connection, flags, []string{"--", filepath.Join(s.config.Dir, key), host})
	cmd := s.config.Command(ctx, s.config.Program, args...)
	if s.canNameHosts {
		cmd = s.asHost(ctx, host, s.config.Program, args...)
	}
	hasStarted := false
	cmd.Stdout = onOutput(sync.OnceFunc(func() {
		hasStarted = true
		if started != nil {
			started()
		}
	}))
	var messages strings.Builder
	cmd.Stderr = &messages
	err := cmd.Run()
	couldNotStart := err != nil && !hasStarted && ctx.Err() == nil
	if !couldNotStart {
		return
	}
	_, isKnown := s.brokenJobs.LoadOrStore(key, true)
	if !isKnown {
		s.config.Announce("The job %s couldn't start (%v): %s", key, err, strings.TrimSpace(messages.String()))
	}
}

// asHost returns a command that sees another host name, because "ticketing run" names itself after its host. That needs the user
// namespaces of Linux. Without them, the console shows this machine's name for all jobs.
func (s *Shop) asHost(ctx context.Context, host, name string, args ...string) *exec.Cmd {
	wrapper := []string{"--map-root-user", "--uts", "sh", "-c", `hostname "$0" && exec "$@"`, host, name}
	return s.config.Command(ctx, "unshare", append(wrapper, args...)...)
}

// onOutput is a writer that calls itself for each write, and discards the data.
type onOutput func()

func (f onOutput) Write(data []byte) (int, error) {
	f()
	return len(data), nil
}
