package main

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"testing"
	"unicode"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/client"
)

// Error texts can contain data from certificates, arguments and file names. Control characters in it must
// not reach the terminal.
func TestErrorsHaveNoTerminalCodes(t *testing.T) {
	for text, want := range map[string]string{
		"plain \"é\" 世界":    "plain \"é\" 世界",
		"two\nlines":        "two\n  lines",
		"\x1b]0;title\a":    `\x1b]0;title\a`,
		"back\rover\x7f":    `back\rover\x7f`,
		"\u009b31m":         `\u009b31m`,
		"\xff\x9b":          `\xff\x9b`,
		"\u202eright\u2066": `\u202eright\u2066`,
	} {
		var out bytes.Buffer
		(&fault{1, errors.New(text), advice{text, text}}).print(&out, "ticketing")
		if want := "ticketing: " + want + "\n  " + want + "\n  " + want + "\n"; out.String() != want {
			t.Errorf("%q: got %q, want %q", text, out.String(), want)
		}
	}
}

func FuzzPrintable(f *testing.F) {
	f.Add("\x1b[2J\xff")
	f.Fuzz(func(t *testing.T, text string) {
		for _, r := range printable(text) {
			if r != '\n' && !unicode.IsPrint(r) {
				t.Errorf("printable(%q) contains %q", text, r)
			}
		}
	})
}

// If the first attempt of a release got no response, it may have released the lock. So the message must not
// claim that another client had the lock.
func TestRepeatedReleaseReportsNoOtherHolder(t *testing.T) {
	both := fmt.Errorf("release: %w: %w", client.ErrNotCurrent, client.ErrIndeterminate)
	if f := releaseFault(t.Context(), both); f.exit != exitIndeterminate || strings.Contains(f.means, "nother holder") {
		t.Errorf("release: got %+v", f)
	}
	r := &runner{key: "k"}
	err := r.ended(true, 7, both)
	var e *exitCodeError
	if !errors.As(err, &e) || e.code != 7 || e.warning == nil {
		t.Errorf("run: got %v, want exit code 7 with a warning", err)
	}
	var f *fault
	if err := r.ended(true, 0, client.ErrNotCurrent); !errors.As(err, &f) || f.exit != runLost {
		t.Errorf("run after a lost lock: got %v, want exit code %d", err, runLost)
	}
}

func TestErrorListsFewProcesses(t *testing.T) {
	pids := make([]int, 1000)
	if text := unkillableFault(pids, advice{}).Error(); !strings.Contains(text, "and 990 more") || len(text) > 200 {
		t.Errorf("got %q", text)
	}
}

func TestUnknownEndpointAsksForAnUpgrade(t *testing.T) {
	for message, want := range map[string]bool{`endpoint not found: POST "/x"`: true, "there is no POST of that path": true, "lock not found": false} {
		f, _ := errors.AsType[*fault](new(remote).fault(t.Context(), &answer.Problem{Code: answer.NotFound, Message: message}))
		if strings.Contains(f.todo, "Upgrade all nodes first") != want || f.exit != exitRefused {
			t.Errorf("%s: got advice %q and exit code %d", message, f.todo, f.exit)
		}
	}
}

// The wrong clock can be the server's, or that of a machine that has left a future time in the job's record.
func TestAClockErrorIsNotBlamedOnThisMachine(t *testing.T) {
	f := runFault(t.Context(), fmt.Errorf("%w: the job's record has a time in the future", client.ErrClock))
	if f.exit != runError || !strings.Contains(f.todo, "the servers and of all machines") {
		t.Errorf("exit code %d, advice %q", f.exit, f.todo)
	}
}
