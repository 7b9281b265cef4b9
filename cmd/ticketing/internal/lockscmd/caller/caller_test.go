package caller

import (
	"fmt"
	"os"
	"strings"
	"testing"
)

func TestFind(t *testing.T) {
	// Each ancestor has its command line and its output, and the parent comes first. The PIDs count from 1.
	for _, test := range []struct{ name, ancestors, want string }{
		{"a script", "/bin/sh job>tty, -bash>tty", "[1]"},
		{"a login shell", "-bash>tty, sshd>null", "[1]"},
		{"a shell in a shell", "bash>tty, bash>tty", "[1]"},
		{"a substitution", "sh job>pipe:2, sh job>pipe:1, cron>null", "[1 2]"},
		{"a subshell in a substitution", "sh job>pipe:2, sh job>pipe:2, sh job>tty", "[1 2 3]"},
		{"a worker of a loop", "sh loop>pipe:2, sh loop>pipe:1, sh loop>pipe:1", "[1 2]"},
		{"a worker with a log file", "sh loop>/log, sh loop>tty", "[1]"},
		{"wrappers of another user", "timeout 9>, sudo>, sudo>, bash job>, bash job>, -zsh>", "[4 5]"},
		{"a shell for this command", "sh \x00-c\x00ticketing acquire k>pipe:1, su>, bash job>tty", "[3]"},
		{"a shell with more work", "sh \x00-c\x00ticketing acquire k && work>tty, bash>tty", "[1]"},
		{"an interpreter", "/usr/bin/python3.13 job>tty, bash>tty", "[1]"},
		{"a service", "timeout 9>null, /usr/sbin/cron>null, sh>null", `the calling program "cron" is not a known shell`},
		{"no parent", "sudo>tty", "cannot find the calling shell: it has ended"},
	} {
		ancestors := strings.Split(test.ancestors, ", ")
		shell, err := find(1, func(pid int) (*process, error) {
			if pid > len(ancestors) {
				return nil, errEnded
			}
			p := &process{ID: ID{PID: pid}, parent: pid + 1}
			p.commandLine, p.output, _ = strings.Cut(ancestors[pid-1], ">")
			p.program, _, _ = strings.Cut(p.commandLine, " ")
			return p, nil
		})
		var pids []int
		for _, id := range shell {
			pids = append(pids, id.PID)
		}
		got := fmt.Sprint(pids)
		if err != nil {
			got = err.Error()
		}
		if got != test.want {
			t.Errorf("%s: got %s, want %s", test.name, got, test.want)
		}
	}
}

func TestAnotherProcessWithTheShellsPIDIsNotTheShell(t *testing.T) {
	self, err := read(os.Getpid())
	if err != nil {
		t.Skip(err)
	}
	earlier := ID{PID: self.PID, Started: self.Started - 1}
	if (Shell{earlier}).Runs() || !(Shell{earlier, self.ID}).Runs() {
		t.Error("want only this process to run")
	}
}
