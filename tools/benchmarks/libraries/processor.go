package main

import (
	"fmt"
	"time"

	"golang.org/x/sys/unix"
)

// processorTime adds up the clocks of some processes, as clock_getcpuclockid(3) names them. The times in /proc have steps of 10 ms.
func processorTime(pids ...int) (total time.Duration, err error) {
	const scheduledTime = 2
	for _, pid := range pids {
		var spent unix.Timespec
		err = unix.ClockGettime(int32(^pid<<3|scheduledTime), &spent)
		if err != nil {
			return 0, fmt.Errorf("processor time of process %d: %w", pid, err)
		}
		total += time.Duration(spent.Nano())
	}
	return total, nil
}
