package supervisor

import (
	"fmt"
	"io"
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
)

// report is a message from the guard to run: one line with two numbers.
type report struct {
	event event
	value int
}

// send ignores errors. They mean that run has ended, which killTime notices.
func (r report) send(control io.Writer) { _, _ = fmt.Fprintln(control, int(r.event), r.value) }

// readReports delivers reports until the guard ends or quit is closed. Then it closes reports.
func readReports(control io.Reader, reports chan<- report, quit <-chan struct{}) {
	defer close(reports)
	for {
		var r report
		if _, err := fmt.Fscanln(control, &r.event, &r.value); err != nil {
			return
		}
		select {
		case reports <- r:
		case <-quit:
			return
		}
	}
}
