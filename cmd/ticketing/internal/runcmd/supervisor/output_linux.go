package supervisor

import (
	"io"
	"os"
	"time"

	"golang.org/x/sys/unix"
)

// minFlushTime is the least time that the reader of the output gets, whatever Job.KillAfter is.
const minFlushTime = time.Second

// output is where a job writes to.
type output struct {
	stdout, stderr io.Writer // for the guard and the command
	names          []string  // see family.outputs
	capture        *capture  // nil without Job.KeepOutput
	ownStderr      int       // see guardOrder.Stderr
}

// openOutput returns run's own streams, or pipes to them. Call closeInputs as soon as the guard has started.
func (j *Job) openOutput() (*output, error) {
	out := &output{stdout: j.Stdout, stderr: j.Stderr, names: outputsOf(os.Getpid())}
	if j.KeepOutput == 0 {
		return out, nil
	}
	c, err := startCapture(j.Stdout, j.Stderr, j.KeepOutput)
	if err != nil {
		return nil, err
	}
	out.capture, out.stdout, out.stderr = c, c.stdout, c.stderr
	out.names = append(out.names, c.pipeNames()...)
	if own, isFile := j.Stderr.(*os.File); isFile {
		// The guard reports that run was killed, and nothing reads the pipes then. Without a free descriptor,
		// only that report is lost.
		fd, _ := unix.Dup(int(own.Fd()))
		out.ownStderr = max(fd, 0)
	}
	return out, nil
}

// openWatchedOutput is openOutput for a command that must run whatever happens to the capture.
func (j *Job) openWatchedOutput() *output {
	plain := &output{stdout: j.Stdout, stderr: j.Stderr}
	if j.KeepOutput == 0 {
		return plain
	}
	c, err := startCapture(j.Stdout, j.Stderr, j.KeepOutput)
	if err == nil {
		out := &output{stdout: c.stdout, stderr: c.stderr, capture: c}
		err = c.protect(j.Env)
		if err == nil {
			return out
		}
		out.closeInputs()
		out.discard()
	}
	if j.Notify != nil {
		go j.Notify("cannot keep the output; the command runs anyway: " + err.Error()) // a write to stderr can block
	}
	return plain
}

// closeInputs closes the descriptors that only the guard and the command need.
func (o *output) closeInputs() {
	if o.capture != nil {
		o.capture.closeInputs()
	}
	if o.ownStderr != 0 {
		unix.Close(o.ownStderr)
	}
}

// discard ends the capture of a job that did not start.
func (o *output) discard() {
	if o.capture != nil {
		<-o.capture.flush()
		o.capture.close(nil)
	}
}

// flushOutput waits until the captured output has been passed on, and adds its end to the result.
//
// That happens under the lock: the output may be the job's work, and must precede the next holder'a. A slow
// reader gets as long as it needs, unless the job is told to end. Then it gets KillAfter. isUrgent
// reports further reasons to end.
func (a *attempt) flushOutput(c *capture, isUrgent func() bool) {
	flushed, giveUpAt := c.flush(), endless
	interrupted := a.end.Cause != Exited || a.end.Interrupt != 0
	for waiting := true; waiting; {
		mustEnd := interrupted || isUrgent() || bootTime() >= a.timeoutAt
		if mustEnd {
			giveUpAt = min(giveUpAt, after(max(a.KillAfter, minFlushTime)))
		}
		select {
		case <-flushed:
			waiting = false
		case <-a.Stop:
			a.Stop, interrupted = nil, true
		case sig := <-a.Signals:
			interrupted = interrupted || isInterrupt(sig)
		case <-time.After(maxSleep):
			if bootTime() >= giveUpAt {
				c.dropRest()
				waiting = false
			}
		}
	}
	a.end.Output, a.end.OutputErr = c.close(a.Env)

	// The command could not see that its write failed.
	if a.end.OutputErr != nil {
		a.overrule(exitWriteFailed, 0)
	}
}
