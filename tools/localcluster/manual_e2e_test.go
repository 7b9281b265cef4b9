//go:build e2e && unix

package main

import (
	"context"
	"errors"
	"fmt"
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
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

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
func (s *screen) await(t *testing.T, text string) (seen string) {
	t.Helper()
	testenv.AwaitNoError(t, testenv.Patience, func() error {
		s.mu.Lock()
		defer s.mu.Unlock()
		seen = s.text.String()
		if !strings.Contains(seen, text) {
			return fmt.Errorf("missing %q in:\n%s", text, seen)
		}
		return nil
	})
	return seen
}

// A lock stays held while the commands of the terminal kill, restart and add nodes. It is still held after
// the whole cluster was stopped and started from the same directory.
func TestLocksStayHeldWhileNodesChange(t *testing.T) {
	t.Parallel()
	program, port := testenv.Program(t), firstPort(t, 4)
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
		s.await(t, "export TICKETING_URL=http://127.0.0.1:"+strconv.Itoa(port+httpOffset)+",")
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
	ticket, err := broker.Acquire(t.Context(), "order-42", testenv.Patience, 250*time.Second, 0)
	if err != nil {
		t.Fatal(err)
	}
	checkHeld := func() {
		t.Helper()
		testenv.AwaitNoError(t, testenv.Patience, func() error {
			_, err := broker.Acquire(t.Context(), "order-42", 0, 5*time.Second, 0)
			if err == nil {
				t.Fatal("order-42 is not held")
			}
			if errors.Is(err, client.ErrTimeout) {
				return nil
			}
			return err
		})
	}
	io.WriteString(keyboard, "n1\n")
	s.await(t, "n1 has ended (signal: killed)")
	checkHeld()
	io.WriteString(keyboard, "n1\nadd\n")
	output := s.await(t, "members promote n4")
	for _, command := range regexp.MustCompile(`(?m)^ +\S+ (members (?:add|promote) .*)$`).FindAllStringSubmatch(output, -1) {
		testenv.AwaitNoError(t, testenv.Patience, func() error {
			out, err := exec.Command(program, strings.Fields(command[1])...).CombinedOutput()
			if err != nil {
				return fmt.Errorf("%s: %w\n%s", command[1], err, out)
			}
			return nil
		})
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
