package job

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

// closeInputs closes the descriptors that only the guard needs.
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
// That happens under the lock: the output may be the job's work, and must precede the next holder's. A slow
// reader gets as long as it needs, unless the job is told to end. Then it gets KillAfter.
func (s *supervisor) flushOutput(c *capture) {
	flushed, giveUpAt := c.flush(), endless
	interrupted := s.end.Cause != Exited || s.end.Interrupt != 0 || s.term != nil
	for waiting := true; waiting; {
		mustEnd := interrupted || s.Remaining() == 0 || bootTime() >= s.timeoutAt
		if mustEnd {
			giveUpAt = min(giveUpAt, after(max(s.KillAfter, minFlushTime)))
		}
		select {
		case <-flushed:
			waiting = false
		case <-s.Stop:
			s.Stop, interrupted = nil, true
		case sig := <-s.Signals:
			interrupted = interrupted || isInterrupt(sig)
		case <-time.After(maxSleep):
			if bootTime() >= giveUpAt {
				c.dropRest()
				waiting = false
			}
		}
	}
	s.end.Output, s.end.OutputErr = c.close(s.Env)

	// The command could not see that its write failed.
	if s.end.OutputErr != nil && s.end.Exit == 0 {
		s.end.Exit = exitWriteFailed
	}
}
