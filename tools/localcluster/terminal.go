//go:build unix

package main

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"time"
	"unicode"

	"golang.org/x/sys/unix"
)

const (
	// quitKey ends the demo.
	quitKey = 'q'
	// sttyTimeout is the time for one change of the terminal's mode.
	sttyTimeout = 5 * time.Second
)

// terminalOf returns stream if it is the terminal of this process, or else nil. inFront reports whether the process may read from it.
func terminalOf(stream any) (terminal *os.File, inFront bool) {
	file, isFile := stream.(*os.File)
	if !isFile {
		return nil, false
	}
	front, err := unix.IoctlGetInt(int(file.Fd()), unix.TIOCGPGRP)
	if err != nil {
		return nil, false
	}
	own, err := unix.Getpgid(0)
	return file, err == nil && front == own
}

// stty runs the program stty on a terminal, and returns its output.
func stty(terminal *os.File, args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), sttyTimeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, "stty", args...)
	cmd.Stdin = terminal
	out, err := cmd.Output()
	return strings.TrimSpace(string(out)), err
}

// readKeys calls pressed with each character of the input, in lower case. A terminal delivers them without Enter until restore
// is called. Its echo stays on, because nothing could turn that on again after SIGKILL.
func readKeys(in io.Reader, pressed func(key rune)) (restore func()) {
	restore = func() {}
	terminal, inFront := terminalOf(in)
	if terminal != nil && !inFront {
		return restore // a read would suspend the process
	}
	if terminal != nil {
		mode, err := stty(terminal, "-g")
		if err == nil {
			stty(terminal, "-icanon", "min", "1") // if this fails, the keys work with Enter
			restore = func() { stty(terminal, mode) }
		}
	}
	go func() { // runs until the process exits, because a read from a terminal can't be interrupted
		keys := bufio.NewReader(in)
		for {
			key, _, err := keys.ReadRune()
			if err != nil {
				break
			}
			pressed(unicode.ToLower(key))
		}
		if terminal != nil { // it was closed, and make doesn't pass SIGHUP on
			pressed(quitKey)
		}
	}()
	return restore
}

// display prints the demo's text, with emphasis if it goes to a terminal.
type display struct {
	out    io.Writer
	styled bool
}

func newDisplay(out io.Writer) display {
	terminal, _ := terminalOf(out)
	wantsPlainText := os.Getenv("NO_COLOR") != "" || os.Getenv("TERM") == "dumb"
	return display{out: out, styled: terminal != nil && !wantsPlainText}
}

func (d display) bold(text string) string {
	if !d.styled {
		return text
	}
	return "\x1b[1m" + text + "\x1b[0m"
}

// printf prints text over the echo of the keys that were pressed.
func (d display) printf(format string, args ...any) {
	if d.styled {
		fmt.Fprint(d.out, "\r\x1b[K")
	}
	fmt.Fprintf(d.out, format, args...)
}

// event prints one line with the time, so that the visitor can find it in the console's history.
func (d display) event(format string, args ...any) {
	d.printf("  %s  %s\n", time.Now().Format(time.TimeOnly), fmt.Sprintf(format, args...))
}
