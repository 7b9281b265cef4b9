package main

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"strconv"
	"syscall"
	"time"

	"github.com/ticketing-io/ticketing/cmd/peers/internal/stats"
)

// The counts of one run of a command. They include the children that it has waited for.
const (
	commandTime      = "command_ms"
	commandProcessor = "command_processor_ms"
	commandFaults    = "command_faults"
)

// printRepeated runs a command several times in a row, and prints the medians of its counts.
func printRepeated(times string, command []string, out io.Writer) error {
	n, err := strconv.Atoi(times)
	if err != nil || n < 1 {
		return fmt.Errorf("invalid number of runs %q", times)
	}
	var took, processor, faults []float64
	for range n {
		cmd := exec.Command(command[0], command[1:]...)
		cmd.Stderr = os.Stderr
		start := time.Now()
		if err := cmd.Run(); err != nil {
			return fmt.Errorf("%s: %w", command[0], err)
		}
		took = append(took, milliseconds(time.Since(start)))
		processor = append(processor, milliseconds(cmd.ProcessState.UserTime()+cmd.ProcessState.SystemTime()))
		usage := cmd.ProcessState.SysUsage().(*syscall.Rusage)
		faults = append(faults, float64(usage.Minflt+usage.Majflt))
	}
	return printCounts(counts{
		commandTime:      stats.Median(took),
		commandProcessor: stats.Median(processor),
		commandFaults:    stats.Median(faults),
	}, out)
}
