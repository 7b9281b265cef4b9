package supervisor

import (
	"bufio"
	"fmt"
	"io"
	"time"
)

// event is the kind of a report.
type event int

const (
	commandStarted       event = iota // the value is its PID and process group
	commandNeedsTerminal              // the kernel stopped it for using the terminal in the background
	commandResumed                    // the guard continued it after Ctrl-Z
	commandEnded                      // the value is its wait status
	childFailed                       // the value is its exit code; it is sent at most once
	guardSignalled                    // the value is the signal
	onlyDaemonsLeft
	nothingLeft // the guard exits
	allKilled   // the guard has killed the job, because its time had come, and exits
)

// report is a message from the guard to run: one line with three numbers and a quoted name.
type report struct {
	event event
	value int
	at    time.Duration // when it was sent, by bootTime; run may read it much later
	name  string        // of the child that has failed
}

// send ignores errors. They mean that run has ended, which killTime notices.
func (r report) send(control io.Writer) {
	_, _ = fmt.Fprintf(control, "%d %d %d %q\n", r.event, r.value, bootTime(), r.name)
}

// readReports delivers reports until the guard ends or quit is closed. Then it closes reports.
func readReports(control io.Reader, reports chan<- report, quit <-chan struct{}) {
	defer close(reports)
	for lines := bufio.NewScanner(control); lines.Scan(); {
		var r report
		if _, err := fmt.Sscanf(lines.Text(), "%d %d %d %q", &r.event, &r.value, &r.at, &r.name); err != nil {
			return
		}
		select {
		case reports <- r:
		case <-quit:
			return
		}
	}
}
