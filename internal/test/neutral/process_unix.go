//go:build unix

package neutral

import (
	"fmt"
	"os"
	"os/signal"
	"strings"
	"syscall"
)

// inheritedSignals are ignored under nohup, in a background job, or in a command substitution of an interactive shell.
// SIGQUIT is missing because Go always catches it.
var inheritedSignals = []syscall.Signal{syscall.SIGHUP, syscall.SIGINT, syscall.SIGTSTP, syscall.SIGTTIN, syscall.SIGTTOU}

// resetProcess sets the usual umask, and catches and discards the ignored signals. Those still have no effect on this process,
// but a child starts with the default action for a caught signal, whereas it would inherit an ignored one.
func resetProcess() {
	syscall.Umask(0o022)
	mask := ignoredMask()
	for _, s := range inheritedSignals {
		isIgnored := signal.Ignored(s) || mask&(1<<(s-1)) != 0
		if isIgnored {
			signal.Notify(make(chan os.Signal, 1), s)
		}
	}
}

// ignoredMask returns a bit for each signal that Linux lists as ignored, and 0 on other systems.
// It is needed because signal.Ignored doesn't report the inherited state of the job control signals.
func ignoredMask() (mask uint64) {
	status, _ := os.ReadFile("/proc/self/status")
	_, field, _ := strings.Cut(string(status), "SigIgn:")
	fmt.Sscanf(field, "%x", &mask)
	return mask
}
