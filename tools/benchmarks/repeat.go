package main

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"strconv"
	"time"

	"github.com/ticketing-io/ticketing/cmd/benchmarks/internal/stats"
)

// printRepeated runs a command several times in a row, and prints the median of its times in milliseconds.
func printRepeated(times string, command []string, out io.Writer) error {
	n, err := strconv.Atoi(times)
	if err != nil || n < 1 {
		return fmt.Errorf("invalid number of runs %q", times)
	}
	var took []float64
	for range n {
		cmd := exec.Command(command[0], command[1:]...)
		cmd.Stderr = os.Stderr
		start := time.Now()
		err = cmd.Run()
		if err != nil {
			return fmt.Errorf("%s: %w", command[0], err)
		}
		took = append(took, 1000*time.Since(start).Seconds())
	}
	_, err = fmt.Fprintf(out, "%.3f\n", stats.Median(took))
	return err
}
