//go:build e2e

package main

import (
	"context"
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/client"
)

// timeout is the limit for everything that the test waits for.
const timeout = time.Minute

// screen collects the output of the program.
type screen struct {
	mu   sync.Mutex
	text strings.Builder
}

func (s *screen) Write(p []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.text.Write(p)
}

// await waits until text is on the screen, and returns all output so far.
func (s *screen) await(t *testing.T, text string) string {
	t.Helper()
	for end := time.Now().Add(timeout); ; time.Sleep(20 * time.Millisecond) {
		s.mu.Lock()
		seen := s.text.String()
		s.mu.Unlock()
		if strings.Contains(seen, text) {
			return seen
		}
		if time.Now().After(end) {
			t.Fatalf("missing %q in:\n%s", text, seen)
		}
	}
}

// A lock stays held while the commands of the terminal kill, restart and add nodes. It is still held after
// the whole cluster was stopped and started from the same directory.
func TestLocksStayHeldWhileNodesChange(t *testing.T) {
	program := filepath.Join(t.TempDir(), "ticketing")
	if out, err := exec.Command("go", "build", "-o", program, "../ticketing").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	// The nodes use many ports above this one. Outgoing connections and other suites use none in this range.
	port := 18000 + 100*(os.Getpid()%20)
	dir := filepath.Join(t.TempDir(), "cluster")
	start := func() (s *screen, keyboard io.Writer, stop func()) {
		in, keyboard := io.Pipe()
		s = &screen{}
		ctx, cancel := context.WithCancel(t.Context())
		ended := make(chan error, 1)
		go func() {
			ended <- run(ctx, []string{"-dir", dir, "-program", program, "-port", strconv.Itoa(port)}, in, s)
		}()
		s.await(t, "export TICKETING_ADDR=")
		s.await(t, "export TICKETING_URL=http://127.0.0.1:"+strconv.Itoa(port+2)+",")
		return s, keyboard, func() {
			cancel()
			if err := <-ended; err != nil {
				t.Error(err)
			}
		}
	}
	s, keyboard, stop := start()
	broker, err := client.New(client.Config{Addrs: []string{"127.0.0.1:" + strconv.Itoa(port), "127.0.0.1:" + strconv.Itoa(port+portStep)}, TokenFile: filepath.Join(dir, "clients/app/token")})
	if err != nil {
		t.Fatal(err)
	}
	defer broker.Close()
	ticket, err := broker.Acquire(t.Context(), "order-42", time.Second, 250*time.Second, 0)
	if err != nil {
		t.Fatal(err)
	}
	checkHeld := func() {
		t.Helper()
		for end := time.Now().Add(timeout); ; time.Sleep(50 * time.Millisecond) {
			_, err := broker.Acquire(t.Context(), "order-42", 0, 5*time.Second, 0)
			if errors.Is(err, client.ErrTimeout) {
				return
			}
			if err == nil || time.Now().After(end) {
				t.Fatalf("order-42 is not held: %v", err)
			}
		}
	}
	io.WriteString(keyboard, "n1\n")
	s.await(t, "n1 has ended (signal: killed)")
	checkHeld()
	io.WriteString(keyboard, "n1\nadd\n")
	output := s.await(t, "members promote n4")
	for _, command := range regexp.MustCompile(`(?m)^ +\S+ (members (?:add|promote) .*)$`).FindAllStringSubmatch(output, -1) {
		for end := time.Now().Add(timeout); ; time.Sleep(100 * time.Millisecond) {
			out, err := exec.Command(program, strings.Fields(command[1])...).CombinedOutput()
			if err == nil {
				break
			}
			if time.Now().After(end) {
				t.Fatalf("%s: %v\n%s", command[1], err, out)
			}
		}
	}
	stop()
	if strings.Contains(s.await(t, "n4 | "), "panic") {
		t.Error("a node panicked")
	}
	_, _, stop = start()
	checkHeld()
	if err := ticket.Release(t.Context()); err != nil {
		t.Errorf("release: %v", err)
	}
	stop()
	if _, err := os.Stat(filepath.Join(dir, "nodes/n4/data")); err != nil {
		t.Error(err)
	}
}
