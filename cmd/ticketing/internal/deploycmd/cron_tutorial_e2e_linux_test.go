//go:build e2e

package deploycmd

import (
	"encoding/json"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/core/calendar/schedule"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// These names are those of docs/jobs/crontab.md.
const (
	guideHeading = "## Run a cron job on two machines\n"
	guideServer  = "locks.example.com"
	guideChat    = "hooks.example.com"
	guideScript  = "/opt/backup.sh"
)

// readerTimes are the times of the job in the reader's crontab. They are frequent, so that the test needs no day.
const readerTimes = "* * * * *"

var guideMachines = []string{"web1.example.com", "web2.example.com"}

// A new user locks a job of their own crontab on two machines, with TLS and a notification, in at most
// ten commands. The test types them as they are printed. Real cron then starts the job on both machines: first a
// broken version, and then a working one.
func TestCronTutorialLeadsToAWatchedCronJob(t *testing.T) {
	t.Parallel()
	guide := clitest.Document(t, "docs/jobs/crontab.md")
	typed := printedCommands(t, clitest.SectionOf(guide, guideHeading))
	numbers := strings.Fields("one two three four five six seven eight nine ten")
	if len(typed) == 0 || len(typed) > len(numbers) {
		t.Fatalf("the guide has %d commands, want 1 to 10:\n%s", len(typed), strings.Join(typed, "\n"))
	}
	promise := numbers[len(typed)-1] + " commands"
	if !strings.Contains(strings.ToLower(guide), promise) {
		t.Errorf("the guide must say %q", promise)
	}

	h := newHosts(t, append([]string{guideServer, guideChat}, guideMachines...)...)
	messages := serveChat(h)
	h.installProgram()
	for _, name := range guideMachines {
		h.run(fmt.Sprintf("echo '%s %s' | ssh root@%s crontab -", readerTimes, guideScript, name))
	}
	for _, line := range typed {
		if strings.HasPrefix(line, "ticketing crontab ") {
			typeOnBothMachines(h, line)
		} else {
			t.Logf("$ %s\n%s", line, h.run(line))
		}
	}
	// Otherwise, the first failure of so frequent a job would wait two minutes for a success.
	typeOnBothMachines(h, "ticketing crontab wrap --install --alert-after 1")
	key := sharedKey(h)
	watch := typed[len(typed)-1]
	onServer := "ssh root@" + guideServer + " ticketing "
	if out := h.run(onServer + "check-config /etc/ticketing/ticketing.toml"); !strings.Contains(out, ":5225, TLS") {
		t.Errorf("the server doesn't require TLS:\n%s", out)
	}

	ticks, err := schedule.Parse(readerTimes, "UTC")
	clitest.NoErrors(t, err)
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
	awaitMessage(t, messages, key, "exit code 3")
	h.await(watch, "FAILING")

	// Only one machine runs the repaired job. The other one is skipped.
	runs = startEverywhere(ticks.Next(tick), 0)
	h.await(onServer+"history "+key, "skipped")
	ranOn := strings.Fields(clitest.ReadFile(t, runs))
	if len(ranOn) != 1 {
		t.Fatalf("the job ran on %v, want one machine", ranOn)
	}
	h.await(watch, "succeeded")
}

// The first half of the guide leads from the package's server to messages that have arrived. That server can still become the node.
func TestCronTutorialLeadsToATestMessage(t *testing.T) {
	t.Parallel()
	const onServer = "ssh root@" + guideServer + " "
	guide := clitest.Document(t, "docs/jobs/crontab.md")
	h := newHosts(t, guideServer, guideChat)
	messages := serveChat(h)
	h.installProgram()
	startPackagedServer(h, guideServer)
	follow := func(heading string) (lastOutput string) {
		for _, line := range printedCommands(t, clitest.SectionOf(guide, heading)) {
			lastOutput = h.run(onServer + "bash -o pipefail <<'END'\n" + line + "\nEND")
		}
		return lastOutput
	}

	const answer, text = "default (slack): accepted", "This is a test of the receiver default. Nothing is wrong."
	out := follow("## Get a message when a job fails\n")
	isAsPromised := strings.HasPrefix(out, answer) && strings.Contains(guide, answer) && strings.Contains(guide, text)
	if !isAsPromised {
		t.Fatalf("want %q in the output, and both it and %q in the guide; got:\n%s", answer, text, out)
	}
	awaitMessage(t, messages, text)
	follow("## Find out when the server is dead\n")
	awaitMessage(t, messages, "GET /ping")
	h.await(onServer+"ticketing status", "default (slack); the heartbeat is on")

	h.run(onServer + "sed -i /^webhook/d /etc/ticketing/ticketing.toml")
	toBundle := printedCommands(t, clitest.SectionOf(guide, guideHeading))
	h.run(strings.Replace(toBundle[0], "/locks |", "/other |", 1))
	h.exits(0, toBundle[1], "takes over", "Node a is running")
	h.exits(0, onServer+"cat /etc/ticketing/webhook-url", "/other")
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

// typeOnBothMachines types a line that changes the crontab. Only the first machine has been watched before.
func typeOnBothMachines(h *hosts, line string) {
	h.t.Helper()
	h.run("ssh root@" + guideMachines[0] + " 'crontab -l | ticketing crontab wrap | crontab -'")
	for _, name := range guideMachines {
		out := h.run("ssh root@" + name + " bash -o pipefail <<'END'\n" + line + "\nEND")
		h.t.Logf("%s$ %s\n%s", name, line, out)
	}
}

// sharedKey returns the key of the job, which must be the same in both crontabs.
func sharedKey(h *hosts) string {
	h.t.Helper()
	var keys []string
	for _, name := range guideMachines {
		_, arguments, _ := strings.Cut(h.run("ssh root@"+name+" crontab -l"), "ticketing run ")
		key, _, _ := strings.Cut(arguments, " ")
		keys = append(keys, key)
	}
	if keys[0] == "" || keys[0] != keys[1] {
		h.t.Fatalf("the crontabs have the keys %q, want the same one", keys)
	}
	return keys[0]
}

// awaitRoomInPeriod waits until starts within the next 20 s count for one tick. Jobs choose it by the real clock.
func awaitRoomInPeriod(t *testing.T, s *schedule.Schedule) {
	t.Helper()
	testenv.Await(t, "room in the period", func() bool {
		now, err := s.PeriodOfStart(time.Now())
		soon, soonErr := s.PeriodOfStart(time.Now().Add(20 * time.Second))
		clitest.NoErrors(t, err, soonErr)
		return now.Tick.Equal(soon.Tick)
	})
}

// serveChat receives the webhook's posts over HTTPS, with a certificate that the server's system trusts. It returns
// the text of each message, and "GET PATH" for a heartbeat.
func serveChat(h *hosts) <-chan string {
	messages := make(chan string, 100)
	chat := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodGet {
			messages <- "GET " + r.URL.Path
			return
		}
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
