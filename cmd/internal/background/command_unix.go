//go:build unix

package background

import (
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"syscall"
)

// variables are those that a background process inherits. It can outlive a job by days, so it gets none of the job's
// secrets.
var variables = []string{"SSL_CERT_FILE", "SSL_CERT_DIR", "GODEBUG", "GORACE", "LOCALDOMAIN", "RES_OPTIONS", "TZ"}

// Command returns a subcommand of this program that has nothing of this process: no descriptor, directory, terminal or
// session. After the call, no other child inherits this process's descriptors either.
func Command(lookupEnv func(string) (string, bool), subcommand string) (*exec.Cmd, error) {
	if err := closeInheritedOnExec(); err != nil {
		return nil, err
	}
	program, err := executable()
	if err != nil {
		return nil, err
	}
	cmd := exec.Command(program, subcommand)
	cmd.Args[0], cmd.Dir, cmd.Env = "ticketing", "/", []string{}
	for _, name := range variables {
		value, isSet := lookupEnv(name)
		if isSet {
			cmd.Env = append(cmd.Env, name+"="+value)
		}
	}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	return cmd, nil
}

// firstInherited is the first descriptor after stderr.
const firstInherited = 3

// closeListedOnExec is closeInheritedOnExec for the descriptors that a directory lists.
func closeListedOnExec(dir string) error {
	list, err := os.Open(dir)
	if err != nil {
		return fmt.Errorf("list the open files: %w", err)
	}
	defer list.Close()
	names, err := list.Readdirnames(0)
	if err != nil {
		return fmt.Errorf("list the open files: %w", err)
	}
	for _, name := range names {
		fd, _ := strconv.Atoi(name)
		if fd >= firstInherited {
			syscall.CloseOnExec(fd)
		}
	}
	return nil
}
