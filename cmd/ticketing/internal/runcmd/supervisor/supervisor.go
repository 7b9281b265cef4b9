// Package supervisor runs the user's command for "ticketing run". If the lock is about to be lost, it ends all of the command's
// processes before another client can get that lock. Start reading at Job.Run, or at Job.Watch for a command that runs without a
// lock. DESIGN.md explains the decisions.
package supervisor

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"time"
)

const (
	// stuckAfter is the time after which Job.Stuck is called for processes that survive KILL.
	stuckAfter = time.Second
	// giveUpAfter is the time after the loss of the lock for which Run still tries to kill processes. A
	// process that survives longer hangs in disk or network I/O.
	giveUpAfter = 5 * time.Second
)

// exitWriteFailed replaces the exit code 0 of a command whose output was lost. Most programs use it after a failed write.
const exitWriteFailed = 1

// GuardCommand is the first argument with which this program becomes the guard. See GuardError.
const GuardCommand = "guard"

// ErrNotStarted means that the command could not be started.
var ErrNotStarted = errors.New("cannot start the command")

// The exit codes of a shell for a command that it can't start.
const (
	shellCannotExecute = 126
	shellNotFound      = 127
)

// ShellCode returns the exit code of a shell for a command that could not be started because of err.
func ShellCode(err error) int {
	if errors.Is(err, exec.ErrNotFound) || errors.Is(err, fs.ErrNotExist) {
		return shellNotFound
	}
	return shellCannotExecute
}

// Job is a command that runs under a lock, or is only watched.
type Job struct {
	Key            string
	Token          uint64 // fencing token
	Argv           []string
	Env            []string
	Stdin          io.Reader
	Stdout, Stderr io.Writer
	Remaining      func() time.Duration // time until the lease expires; grows with each renewal
	Plan           Plan
	Timeout        time.Duration        // limit for the command; 0 means unlimited
	KillAfter      time.Duration        // the longest time between TERM and KILL
	Children       Children             // what becomes of those that outlive the command
	ChildrenTime   func() time.Duration // their limit with AwaitWork, from the command's end
	FinishesOnTerm bool                 // the command completes its work after TERM, so TERM does not interrupt it
	SuccessCodes   []int                // exit codes that mean success, besides 0
	WatchKeys      bool                 // Ctrl-C is an interrupt also if the terminal sends it only to the command
	KeepOutput     int                  // how many of the last bytes of the output End gets; 0 leaves the streams alone
	Stop           <-chan struct{}      // closed when an operator asks the job to stop
	Lost           <-chan struct{}      // closed when Remaining may have dropped to 0
	GiveUp         func()               // called when the job is stopped for its lease, which a renewal may yet extend
	Notify         func(message string) // explains why the job waits
	Signals        <-chan os.Signal     // forwarded to the command
	Stuck          func(left []int)     // called once when processes can't be killed

	// IsRemote reports whether the work of a process with these arguments goes on after it was stopped, or killed.
	IsRemote func(argv []string, killed bool) bool
}

// Children says how long Run waits for the children of a command that has ended by itself. It never waits for a daemon.
//
// A process in another session that still writes to the job's output may be a daemon, or work that su has started. It
// gets KillAfter, and is then spared. Process 1 can't spare a daemon, so it gives each one KillAfter.
type Children int

const (
	CleanUp   Children = iota // they get KillAfter
	AwaitWork                 // after a success, they get ChildrenTime, and stopping them is a failure
	AwaitAll                  // they have no limit, and neither do possible daemons
)

// Cause is why a command ended.
type Cause int

const (
	Exited      Cause = iota
	TimedOut          // longer than its timeout
	NotRenewed        // no server renewed the lock in time
	Forgotten         // the server no longer knows the lock
	Suspended         // this process was stopped, or the machine suspended, for most of a lease
	GuardKilled       // the guard was killed, or crashed
	Stopped           // an operator asked for it
)

// End is how a job ended.
type End struct {
	Started bool // the command was started
	Cause   Cause
	Exit    int   // as a shell reports it
	Signal  int   // that ended the command or cut its children short, or 0
	Gone    bool  // no process of the command is running
	Late    bool  // some processes were still running after the lock was lost
	Left    []int // PIDs that are known to be running

	// GoneAt is, with Gone, the time by bootclock.Now at which the job was first known to have no running process.
	GoneAt time.Duration

	// GoodExit means that the command exited with 0 or one of Job.SuccessCodes, and that run has not replaced that code.
	GoodExit bool

	// Interrupt is the TERM, INT or QUIT that arrived before the command exited, or 0. The work is then
	// incomplete, whatever Exit is.
	Interrupt syscall.Signal

	// Disturbed means that the command didn't end by itself: run has stopped it, or an interrupt has arrived before its end.
	Disturbed bool

	// Remote means that a process that run was about to signal had work elsewhere. See Job.IsRemote.
	Remote bool

	// Succeeded means that the command itself has finished its work, whatever has happened afterwards.
	Succeeded bool
	// Complete means, with Succeeded, that its children have ended by themselves too. Cause may have come later.
	Complete bool
	// ChildrenStopped means, with Succeeded, that the run has failed because something ended the wait for its children.
	ChildrenStopped bool
	// ChildrenOverran means, with ChildrenStopped, that this was a time limit of AwaitWork.
	ChildrenOverran bool
	// FailedChild is, with Succeeded, the first child that has outlived the command and failed by itself, or nil.
	FailedChild *ChildFailure

	// The children that outlived the command, as "NAME[PID]".
	CutShort bool     // run stopped some, even if it could not list them
	Stopped  []string // received TERM because they did not finish in time
	Killed   []string // received KILL because they did not end after TERM
	Spared   []string // did not finish in time, but may be daemons

	// With Job.KeepOutput.
	Output    []byte // the end of stdout and stderr
	OutputErr error  // why some output was not passed on; GoodExit is then false

	ctrlC int // see PassOnCtrlC
}

// ChildFailure is the end of a child process that has failed.
type ChildFailure struct {
	Name string // as "NAME[PID]"
	Exit int    // as a shell reports it
}

// MaxListed is the number of processes that a message lists.
const MaxListed = 10

// List returns the names of processes for a message.
func List(names []string) string {
	switch more := len(names) - MaxListed; {
	case len(names) == 0:
		return "names unknown"
	case more > 0:
		return fmt.Sprintf("%s and %d more", List(names[:MaxListed]), more)
	}
	return strings.Join(names, ", ")
}

// defaultPath has the directories that execvp(3) searches if PATH is not set.
var defaultPath = []string{"/bin/", "/usr/bin/"}

// LookPath finds a command as a shell does. Unlike exec.LookPath, it accepts relative directories in PATH.
func LookPath(name string) (string, error) {
	_, hasPath := os.LookupEnv("PATH")
	if !hasPath && !strings.Contains(name, "/") {
		for _, dir := range defaultPath {
			path, err := exec.LookPath(dir + name)
			if err == nil {
				return path, nil
			}
		}
	}

	path, err := exec.LookPath(name)
	if errors.Is(err, exec.ErrDot) {
		return path, nil
	}
	return path, err
}
