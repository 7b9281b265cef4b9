//go:build unix

package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"syscall"
)

// cleanupScript waits for the end of its input. It then kills the process group $1, and deletes the directory $2 if there is one.
// A dying process can still create a file, so a failed deletion gets a second try.
const cleanupScript = `trap '' HUP INT TERM
read -r _
kill -s KILL -- "-$1" 2>/dev/null
[ -z "$2" ] || rm -rf -- "$2" 2>/dev/null || { sleep 1; rm -rf -- "$2"; }`

// group is a process group whose members can't outlive this program, even if it gets SIGKILL. A shell outside the group reads
// from a pipe that only this program has open, and cleans up when the pipe closes.
type group struct {
	lifeline *os.File  // the write end of the pipe
	founder  *exec.Cmd // does nothing, but keeps the group in existence while it has no other members
	cleaner  *exec.Cmd
}

// newGroup returns an empty group. When the group ends, the directory temporary is deleted, unless that is "".
func newGroup(temporary string) (*group, error) {
	read, write, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer read.Close()
	start := func(args ...string) (*exec.Cmd, error) {
		cmd := exec.Command("sh", append([]string{"-c"}, args...)...)
		cmd.Stdin, cmd.Stderr = read, os.Stderr
		cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // so that signals for this program's group don't reach it
		return cmd, cmd.Start()
	}

	g := &group{lifeline: write}
	g.founder, err = start("read -r _")
	if err != nil {
		return nil, errors.Join(err, write.Close())
	}
	g.cleaner, err = start(cleanupScript, "cleanup", strconv.Itoa(g.founder.Process.Pid), temporary)
	if err != nil {
		return nil, errors.Join(err, write.Close())
	}
	return g, nil
}

// add makes a command join the group when it starts.
func (g *group) add(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pgid: g.founder.Process.Pid}
}

// end kills all members, and deletes the temporary directory.
func (g *group) end() error {
	g.lifeline.Close()
	err := g.cleaner.Wait()
	g.founder.Wait() // fails, because the founder was killed too
	if err != nil {
		return fmt.Errorf("clean up: %w", err)
	}
	return nil
}
