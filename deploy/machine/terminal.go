package machine

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"os"
	"sync"
)

const (
	prompt  = "  > "
	maxLine = 250 // bytes of a command; enough for five IPv6 addresses
)

// Keys that edit a command.
const (
	keyDelete = 0x7f
	keyCtrlC  = 0x03
	keyCtrlU  = 0x15
)

// Terminal is a screen with its keyboard. It echoes the keys itself, so that a new status doesn't erase a half-typed command.
type Terminal struct {
	device io.ReadWriteCloser

	mu     sync.Mutex
	status string
	reply  string // to the last command
	line   []byte
}

// OpenTerminal opens a device such as /dev/tty1. It fails if the machine lacks the hardware.
func OpenTerminal(name string) (*Terminal, error) {
	device, err := os.OpenFile(name, os.O_RDWR, 0)
	if err != nil {
		return nil, err
	}
	if err := readSingleKeys(device); err != nil {
		device.Close()
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return &Terminal{device: device}, nil
}

// Close closes the device, which ends Serve.
func (t *Terminal) Close() error { return t.device.Close() }

// Write draws a whole status from Show, and the prompt below it.
func (t *Terminal) Write(status []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.status = string(status)
	return len(status), t.draw()
}

// draw needs the lock.
func (t *Terminal) draw() error {
	_, err := io.WriteString(t.device, t.status+t.reply+prompt+string(t.line))
	return err
}

// Serve carries out the commands that a user types, until the input ends.
func (t *Terminal) Serve(ctx context.Context) {
	keys := bufio.NewReader(t.device)
	for {
		key, err := keys.ReadByte()
		if err != nil {
			return
		}
		if key == '\n' || key == '\r' {
			t.enter(ctx)
		} else {
			t.edit(key)
		}
	}
}

// enter carries out the line. An empty one only redraws, for a serial console that was connected late.
func (t *Terminal) enter(ctx context.Context) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(t.line) > 0 {
		reply := execute(ctx, string(t.line))
		t.line, t.reply = nil, "  "+reply+"\r\n"
	}
	_ = t.draw() // if the device has failed, the next read fails too
}

// edit applies a key to the line, which takes only printable ASCII.
func (t *Terminal) edit(key byte) {
	t.mu.Lock()
	defer t.mu.Unlock()
	erases := key == '\b' || key == keyDelete
	isPrintable := ' ' <= key && key <= '~'
	switch {
	case key == keyCtrlC, key == keyCtrlU:
		t.line = nil
		_ = t.draw() // as in enter
	case erases && len(t.line) > 0:
		t.line = t.line[:len(t.line)-1]
		fmt.Fprint(t.device, "\b \b")
	case isPrintable && len(t.line) < maxLine:
		t.line = append(t.line, key)
		fmt.Fprintf(t.device, "%c", key)
	}
}
