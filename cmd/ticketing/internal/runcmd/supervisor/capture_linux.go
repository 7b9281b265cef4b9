package supervisor

import (
	"cmp"
	"errors"
	"io"
	"os"
	"sync"
	"sync/atomic"

	"golang.org/x/sys/unix"
)

const (
	// pipeSize is the capacity of a capturing pipe. With the default of 64 KiB, a fast command and run would wake
	// each other four times as often.
	pipeSize = 256 << 10
	// copySize is the most that one write passes on. With 256 KiB, writing to a file took half as long again.
	copySize = 64 << 10
	// mixedSize is how much of a pipe with both stdout and stderr is searched for errors. It is far more than a buffered
	// stdout holds back.
	mixedSize = 256 << 10
	// pipeMode lets a job that changes its user open /dev/stdout and /dev/stderr. Only a process that may inspect
	// one of the pipe's holders has a path to it.
	pipeMode = 0o622
)

// errSlowReader means that run has dropped output, because it had to end.
var errSlowReader = errors.New("its reader did not take it in time")

// capture passes the output of a job on through pipes, and keeps its end.
type capture struct {
	stdout, stderr io.Writer // for the command: pipes, or run's own streams if they are not captured
	streams        []*stream
	limit          int // of the kept output
	copiers        sync.WaitGroup
	wake           int         // an eventfd that is readable after the job's end
	jobEnded       atomic.Bool // set before wake

	mu   sync.Mutex // orders the reads of all pipes, and guards their descriptors
	tail tail
	err  error // why output was lost
}

// stream is a pipe from the command to a stream of run.
type stream struct {
	input    *os.File // the command's end
	from     int      // run's end, which doesn't block; -1 once it is closed
	to       *os.File
	isStderr bool // and not stdout too

	standby *standby // nil unless the command is only watched
}

// startCapture returns a capture that keeps up to limit bytes. It leaves a terminal alone, because programs
// change their prompts, colors and buffering if they don't have it.
func startCapture(stdout, stderr io.Writer, limit int) (*capture, error) {
	wake, err := unix.Eventfd(0, unix.EFD_CLOEXEC)
	if err != nil {
		return nil, err
	}
	c := &capture{wake: wake, limit: limit, tail: tail{limit: limit}}
	c.stdout, err = c.pipeTo(stdout, false)
	if err == nil {
		c.stderr, err = c.pipeTo(stderr, true)
	}
	if err != nil {
		c.closeInputs()
		c.close(nil)
		return nil, err
	}
	if len(c.streams) == 0 {
		c.tail.add([]byte("ticketing run: the output went to a terminal, so it was not kept\n"), true)
	}
	for _, s := range c.streams {
		c.copiers.Go(func() { c.copy(s) })
	}
	return c, nil
}

// pipeTo returns what the command gets instead of w. Streams to the same file share a pipe, which keeps
// their order. The null device has no order to keep.
func (c *capture) pipeTo(w io.Writer, isStderr bool) (io.Writer, error) {
	to, isFile := w.(*os.File)
	if !isFile || isAnyTerminal(to) {
		return w, nil
	}
	for _, s := range c.streams {
		if isSameFile(s.to, to) && !isNull(to) {
			c.tail.limit = max(c.limit, mixedSize)
			return s.input, nil
		}
	}
	var ends [2]int
	if err := unix.Pipe2(ends[:], unix.O_CLOEXEC); err != nil {
		return nil, err
	}
	s := &stream{input: os.NewFile(uintptr(ends[1]), "output"), from: ends[0], to: to, isStderr: isStderr}
	c.streams = append(c.streams, s)
	_, _ = unix.FcntlInt(uintptr(s.from), unix.F_SETPIPE_SZ, pipeSize) // beyond the user's quota, the default will do
	_ = unix.Fchmod(s.from, pipeMode)                                  // without it, only such a job is affected
	return s.input, unix.SetNonblock(s.from, true)
}

// protect keeps the capture from ending a watched command: the pipes stay open after a failed write, and after
// the end of run. Call it before the command starts.
func (c *capture) protect(env []string) (err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, s := range c.streams {
		if s.from < 0 {
			continue // its reader is gone
		}
		s.standby, err = startStandby(s.from, s.to, env)
		if err != nil {
			return err
		}
	}
	return nil
}

// isAnyTerminal is isTerminal for all terminals, not only the controlling one.
func isAnyTerminal(f *os.File) bool {
	_, err := unix.IoctlGetTermios(int(f.Fd()), unix.TCGETS)
	return err == nil
}

func isNull(f *os.File) bool { return descriptorName(os.Getpid(), int(f.Fd())) == os.DevNull }

func isSameFile(a, b *os.File) bool {
	infoA, errA := a.Stat()
	infoB, errB := b.Stat()
	return errA == nil && errB == nil && os.SameFile(infoA, infoB)
}

// pipeNames returns the names in /proc of the pipes whose output is not discarded.
func (c *capture) pipeNames() (names []string) {
	for _, s := range c.streams {
		if !isNull(s.to) {
			names = append(names, descriptorName(os.Getpid(), int(s.input.Fd())))
		}
	}
	return names
}

// closeInputs closes run's copies of the command's ends, so that the pipes end with their last writer.
func (c *capture) closeInputs() {
	for _, s := range c.streams {
		s.input.Close()
	}
}

// copy passes on what the job writes to s, and returns when it has passed on all of it.
func (c *capture) copy(s *stream) {
	buffer := make([]byte, copySize)
	to, splices := int(s.to.Fd()), canSplice(s.to)
	for !c.jobEnded.Load() {
		if splices {
			c.splice(s, to)
		}
		n, err := c.read(s, buffer)
		switch {
		case n > 0:
			err = c.write(s, to, buffer[:n])
		case err == unix.EAGAIN:
			err = c.awaitOutput(s, to)
		}
		if err != nil {
			c.abandon(s, err)
			return
		}
	}
	// A daemon may never stop writing, so only what the pipe has now belongs to the job.
	err := c.write(s, to, c.readPending(s))
	if err != nil {
		c.abandon(s, err)
	}
}

// canSplice reports whether f is a pipe or the null device. A splice to a file doesn't lock its offset, so it could
// overwrite what another process writes there.
func canSplice(f *os.File) bool {
	info, err := f.Stat()
	if err != nil {
		return false
	}
	return info.Mode()&os.ModeNamedPipe != 0 || isNull(f)
}

// splice passes on the start of a burst without a copy, and without waiting. It leaves enough in the pipe to fill
// the tail, so the tail needs none of the bytes that it skips.
func (c *capture) splice(s *stream, to int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	pending, _ := unix.IoctlGetInt(s.from, unix.TIOCINQ) // 0 if the pipe is closed
	if pending > c.tail.limit {
		// After an error, the bytes are still in the pipe, and the next write reports it.
		_, _ = unix.Splice(s.from, nil, to, nil, pending-c.tail.limit, unix.SPLICE_F_NONBLOCK)
	}
}

// read reads from the pipe without waiting, and adds the data to the tail.
func (c *capture) read(s *stream, buffer []byte) (int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if s.from < 0 {
		return 0, io.EOF
	}
	n, err := unix.Read(s.from, buffer)
	if err != nil {
		return 0, err
	}
	if n == 0 {
		return 0, io.EOF
	}
	c.tail.add(buffer[:n], s.isStderr)
	return n, nil
}

// readPending returns what is in the pipe.
func (c *capture) readPending(s *stream) []byte {
	c.mu.Lock()
	pending, _ := unix.IoctlGetInt(s.from, unix.TIOCINQ) // 0 if the pipe is closed
	c.mu.Unlock()
	data := make([]byte, pending)
	n, _ := c.read(s, data)
	return data[:n]
}

// awaitOutput waits until the pipe can be read or the job has ended. It returns EPIPE as soon as the reader of
// run's stream is gone, so that the command's next write fails as it would without the pipe.
func (c *capture) awaitOutput(s *stream, to int) error {
	c.mu.Lock()
	events := []unix.PollFd{{Fd: int32(to)}, {Fd: int32(s.from), Events: unix.POLLIN}, {Fd: int32(c.wake), Events: unix.POLLIN}}
	c.mu.Unlock()
	_, err := unix.Poll(events, -1)
	switch {
	case err == unix.EINTR:
		return nil
	case events[0].Revents != 0:
		return unix.EPIPE
	}
	return err
}

// write passes data on. For a watched command, it drops data that it can't write, and only a lost reader is an error.
func (c *capture) write(s *stream, to int, data []byte) error {
	err := writeAll(to, data)
	if err == nil || err == unix.EPIPE {
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if s.standby == nil {
		return err
	}
	c.err = cmp.Or(c.err, err)
	return nil
}

// writeAll writes data to a descriptor, which another process may have made non-blocking.
func writeAll(to int, data []byte) error {
	for len(data) > 0 {
		n, err := unix.Write(to, data)
		switch err {
		case nil:
			data = data[n:]
		case unix.EINTR:
		case unix.EAGAIN:
			_, _ = unix.Poll([]unix.PollFd{{Fd: int32(to), Events: unix.POLLOUT}}, -1) // the next write reports errors
		default:
			return err
		}
	}
	return nil
}

// abandon closes a pipe because of err, so that further writes to it fail. Its content only goes to the tail.
func (c *capture) abandon(s *stream, err error) {
	c.readPending(s)
	c.mu.Lock()
	defer c.mu.Unlock()
	if s.from >= 0 {
		unix.Close(s.from)
		s.standby.cancel()
		s.from = -1
	}
	// Without the pipe, a reader that leaves would have dropped unread output too.
	isLoss := err != io.EOF && err != unix.EPIPE
	if isLoss && c.err == nil {
		c.err = err
	}
}

// flush tells the capture that the job has ended. The channel is closed when all of its output has been passed on.
func (c *capture) flush() <-chan struct{} {
	c.jobEnded.Store(true)
	_, _ = unix.Write(c.wake, []byte{1, 1, 1, 1, 1, 1, 1, 1}) // any count but 0; a new eventfd has room for it
	done := make(chan struct{})
	go func() {
		c.copiers.Wait()
		close(done)
	}()
	return done
}

// dropRest gives up the output that flush has not passed on. A blocked write ends with the process.
func (c *capture) dropRest() {
	for _, s := range c.streams {
		c.abandon(s, errSlowReader)
	}
}

// close returns the end of the output, and why some output was lost. Each pipe that daemons still have goes
// to a process with the environment env, because their writes would fail after run's exit.
func (c *capture) close(env []string) (end []byte, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	unix.Close(c.wake)
	for _, s := range c.streams {
		if s.from < 0 {
			continue
		}
		from := os.NewFile(uintptr(s.from), "output")
		switch {
		case !isInUse(s.from):
			s.standby.cancel()
		case s.standby != nil:
			s.standby.gate.Close()
		default:
			c.err = errors.Join(c.err, startCopier(from, s.to, env))
		}
		from.Close()
		s.from = -1
	}
	end = c.tail.bytes()
	if len(end) > c.limit {
		end = tailOfMixed(end, c.limit)
	}
	return end, c.err
}

// isInUse reports whether a pipe has writers or data.
func isInUse(pipe int) bool {
	events := []unix.PollFd{{Fd: int32(pipe), Events: unix.POLLIN}}
	_, _ = unix.Poll(events, 0) // after an error, the pipe counts as in use
	return events[0].Revents != unix.POLLHUP
}
