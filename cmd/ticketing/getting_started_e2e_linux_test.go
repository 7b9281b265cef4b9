//go:build e2e

package main

import (
	"encoding/json"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/schedule"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// These names are those of docs/getting-started.md.
const (
	guideHeading = "## Run a cron job on two machines\n"
	guideServer  = "locks.example.com"
	guideChat    = "hooks.example.com"
	guideKey     = "report"
	guideScript  = "/opt/report.sh"
)

var guideMachines = []string{"web1.example.com", "web2.example.com"}

// A new user gets from a clone to a watched cron job on two machines, with TLS and a notification, in at most
// ten commands. The test types them as they are printed. Real cron then starts the job on both machines: first a
// broken version, and then a working one.
func TestGettingStartedLeadsToAWatchedCronJob(t *testing.T) {
	t.Parallel()
	readme, guide := document(t, "../../README.md"), document(t, "../../docs/getting-started.md")
	if !strings.Contains(readme, "](docs/getting-started.md") {
		t.Error("the README doesn't link to the guide")
	}
	section := sectionOf(guide, guideHeading)
	typed := printedCommands(t, section)
	numbers := strings.Fields("one two three four five six seven eight nine ten")
	if len(typed) == 0 || len(typed) > len(numbers) {
		t.Fatalf("the guide has %d commands, want 1 to 10:\n%s", len(typed), strings.Join(typed, "\n"))
	}
	promise := numbers[len(typed)-1] + " commands"
	if !strings.Contains(readme, promise) || !strings.Contains(strings.ToLower(guide), promise) {
		t.Errorf("the README and the guide must both say %q", promise)
	}

	h := newHosts(t, append([]string{guideServer, guideChat}, guideMachines...)...)
	messages := serveChat(h)
	for _, line := range typed {
		if line == "make build" {
			makeBuild(h)
		} else {
			t.Logf("$ %s\n%s", line, h.run(line))
		}
	}
	watch := typed[len(typed)-1]
	onServer := "ssh root@" + guideServer + " ticketing "
	if out := h.run(onServer + "check-config /etc/ticketing/ticketing.toml"); !strings.Contains(out, ":5225, TLS") {
		t.Errorf("the server doesn't require TLS:\n%s", out)
	}

	ticks := printedSchedule(t, section)
	tick := ticks.Next(time.Now())
	var crons []*hostCron
	for _, name := range guideMachines {
		crons = append(crons, h.startCron(name, tick.Add(-time.Minute)))
	}
	// startEverywhere lets cron start the job, which adds its host to the returned file and exits with a code.
	startEverywhere := func(tick time.Time, code int) string {
		runs := filepath.Join(t.TempDir(), "runs")
		for _, cron := range crons {
			h.write(cron.host, guideScript, fmt.Sprintf("#!/bin/sh\nhostname >>%s\nexit %d\n", runs, code))
			h.run("ssh root@" + cron.host + " chmod +x " + guideScript)
		}
		awaitRoomInPeriod(t, ticks)
		for _, cron := range crons {
			cron.setClock(tick)
		}
		return runs
	}

	// After a failure, the other machine takes over. The chat and the guide's last command report the problem.
	runs := startEverywhere(tick, 3)
	h.await("sort "+runs, strings.Join(guideMachines, "\n"))
	awaitMessage(t, messages, guideKey, "exit code 3")
	h.await(watch, "FAILING")

	// Only one machine runs the repaired job. The other one is skipped.
	runs = startEverywhere(ticks.Next(tick), 0)
	h.await(onServer+"history "+guideKey, "skipped")
	ranOn := strings.Fields(document(t, runs))
	if len(ranOn) != 1 {
		t.Fatalf("the job ran on %v, want one machine", ranOn)
	}
	h.await(watch, "succeeded")
}

// printedCommands returns the commands in the indented blocks of a text. A pipe, a here-document and a continued line
// are one command. Lists and loops fail the test, because they would hide commands from the count.
func printedCommands(t *testing.T, text string) (commands []string) {
	t.Helper()
	var (
		hereDocument = regexp.MustCompile(`<<-? ?'?(\w+)'?`)
		quoted       = regexp.MustCompile(`'[^']*'|"[^"]*"`)
		comment      = regexp.MustCompile(` +# .*`)
		several      = regexp.MustCompile(`;|&&|\|\||^(for|while) `)
	)
	terminator, continued := "", false
	for line := range strings.SplitSeq(text, "\n") {
		line, isCode := strings.CutPrefix(line, "    ")
		if !isCode {
			continue
		}
		if terminator != "" {
			commands[len(commands)-1] += "\n" + line
			if line == terminator {
				terminator = ""
			}
			continue
		}

		line = comment.ReplaceAllString(line, "")
		if several.MatchString(quoted.ReplaceAllString(line, "")) {
			t.Errorf("print each command on its own line: %s", line)
		}
		if continued {
			commands[len(commands)-1] += "\n" + line
		} else {
			commands = append(commands, line)
		}
		continued = strings.HasSuffix(line, `\`) || strings.HasSuffix(line, "|")
		if match := hereDocument.FindStringSubmatch(line); match != nil {
			terminator = match[1]
		}
	}
	return commands
}

// printedSchedule returns the schedule that a text gives to --schedule, in UTC.
func printedSchedule(t *testing.T, text string) *schedule.Schedule {
	t.Helper()
	_, rest, _ := strings.Cut(text, "--schedule '")
	fields, _, _ := strings.Cut(rest, "'")
	s, err := schedule.Parse(fields, "UTC")
	if err != nil {
		t.Fatalf("the guide's schedule: %v", err)
	}
	return s
}

// awaitRoomInPeriod waits until starts within the next 20 s count for one tick. Jobs choose it by the real clock.
func awaitRoomInPeriod(t *testing.T, s *schedule.Schedule) {
	t.Helper()
	testenv.Await(t, "room in the period", func() bool {
		now, err := s.PeriodOfStart(time.Now())
		soon, soonErr := s.PeriodOfStart(time.Now().Add(20 * time.Second))
		noErrors(t, err, soonErr)
		return now.Tick.Equal(soon.Tick)
	})
}

// makeBuild stands in for "make build" on the workstation. It checks what make would do, and then takes the program
// that the tests share: with the Makefile's flags, Go would compile everything a second time.
func makeBuild(h *hosts) {
	h.t.Helper()
	recipe := testenv.Run(h.t, testenv.Root(h.t), []string{"MAKEFLAGS="}, "make", "--dry-run", "build")
	if !strings.Contains(recipe, "-o bin/ticketing ./cmd/ticketing") {
		h.t.Fatalf("make build doesn't build bin/ticketing:\n%s", recipe)
	}
	program := []byte(document(h.t, testenv.Program(h.t)))
	h.run("mkdir bin")
	if err := os.WriteFile(filepath.Join(h.dir, "bin/ticketing"), program, 0o755); err != nil {
		h.t.Fatal(err)
	}
}

// serveChat receives the webhook's posts over HTTPS, with a certificate that the server's system trusts. It returns
// the text of each message.
func serveChat(h *hosts) <-chan string {
	messages := make(chan string, 100)
	chat := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var message struct{ Text string }
		if err := json.NewDecoder(r.Body).Decode(&message); err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		messages <- message.Text
	}))
	chat.Listener.Close()
	chat.Listener = h.listen(guideChat, 443)
	chat.StartTLS() // its certificate is valid for *.example.com
	h.t.Cleanup(chat.Close)
	certificate := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: chat.Certificate().Raw})
	h.write(guideServer, "/etc/ssl/certs/chat.pem", string(certificate))
	return messages
}

// awaitMessage waits for a message that contains all of the texts.
func awaitMessage(t *testing.T, messages <-chan string, texts ...string) {
	t.Helper()
	deadline := time.After(2 * testenv.Patience)
	for {
		select {
		case message := <-messages:
			t.Logf("the chat got: %s", message)
			if !slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(message, text) }) {
				return
			}
		case <-deadline:
			t.Fatalf("the chat got no message with %q", texts)
		}
	}
}
