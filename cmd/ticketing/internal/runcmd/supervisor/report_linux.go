package supervisor

import (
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
	guardSignalled                    // the value is the signal
	onlyDaemonsLeft
	nothingLeft // the guard exits
	allKilled   // the guard has killed the job, because its time had come, and exits
)

// report is a message from the guard to run: one line with three numbers.
type report struct {
	event event
	value int
	at    time.Duration // when it was sent, by bootTime; run may read it much later
}

// send ignores errors. They mean that run has ended, which killTime notices.
func (r report) send(control io.Writer) {
	_, _ = fmt.Fprintln(control, int(r.event), r.value, int64(bootTime()))
}

// readReports delivers reports until the guard ends or quit is closed. Then it closes reports.
func readReports(control io.Reader, reports chan<- report, quit <-chan struct{}) {
	defer close(reports)
	for {
		var r report
		if _, err := fmt.Fscanln(control, &r.event, &r.value, &r.at); err != nil {
			return
		}
		select {
		case reports <- r:
		case <-quit:
			return
		}
	}
}
