package main

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"os/exec"
	"time"
)

// overtime is how much longer than asked a driver may take, for example for its start.
const overtime = 60 * time.Second

// driver is a running program that takes locks of one system.
type driver struct {
	system  string
	process *exec.Cmd
	input   io.WriteCloser
	output  *bufio.Reader
}

func startDriver(system string, command []string) (*driver, error) {
	process := exec.Command(command[0], command[1:]...)
	process.Stderr = os.Stderr
	input, err := process.StdinPipe()
	if err != nil {
		return nil, err
	}
	output, err := process.StdoutPipe()
	if err != nil {
		return nil, err
	}
	return &driver{system, process, input, bufio.NewReader(output)}, process.Start()
}

// lock lets some callers take and release locks for a time, and returns how many they took.
func (d *driver) lock(callers int, length time.Duration) (locks int, err error) {
	defer d.killAfter(length + overtime).Stop()
	_, err = fmt.Fprintln(d.input, callers, length.Milliseconds())
	if err == nil {
		_, err = fmt.Fscanln(d.output, &locks)
	}
	if err != nil {
		return 0, fmt.Errorf("the driver for %s gave no count: %w", d.system, err)
	}
	if locks < 1 {
		return 0, fmt.Errorf("the driver for %s took no lock in %s", d.system, length)
	}
	return locks, nil
}

func (d *driver) close() error {
	defer d.killAfter(overtime).Stop()
	d.input.Close()
	err := d.process.Wait()
	if err != nil {
		return fmt.Errorf("the driver for %s: %w", d.system, err)
	}
	return nil
}

func (d *driver) killAfter(limit time.Duration) *time.Timer {
	return time.AfterFunc(limit, func() { _ = d.process.Process.Kill() }) // it may have ended by itself
}
