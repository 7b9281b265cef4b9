//go:build e2e

package crontabcmd

import (
	"encoding/json"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

// tap returns the address of a proxy to a server, and what clients have sent to it.
func tap(t *testing.T, server string) (addr string, sent *clitest.SharedText) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	clitest.NoErrors(t, err)
	t.Cleanup(func() { listener.Close() })
	sent = new(clitest.SharedText)
	forward := func(from net.Conn) {
		defer from.Close()
		to, err := net.Dial("tcp", server)
		if err != nil {
			return
		}
		defer to.Close()
		go io.Copy(from, to)
		_, _ = io.Copy(to, io.TeeReader(from, sent)) // a client may reset its connection
	}
	go func() {
		for {
			from, err := listener.Accept()
			if err != nil {
				return
			}
			go forward(from)
		}
	}()
	return listener.Addr().String(), sent
}

// harmlessRun returns the arguments that cron would give to ticketing. The job's program keeps its name, but does nothing.
func harmlessRun(t *testing.T, wrappedLine string) []string {
	_, text, _ := strings.Cut(strings.ReplaceAll(wrappedLine, `\%`, "%"), " run ")
	printed := clitest.RunTool(t, "sh", "-c", `SHELL=/bin/sh; printf '%s\0' run `+text)
	args := strings.Split(strings.TrimSuffix(printed, "\x00"), "\x00")
	program := &args[slices.Index(args, "--")+1]
	*program = filepath.Join(t.TempDir(), filepath.Base(*program))
	clitest.NoErrors(t, os.Symlink("/bin/true", *program))
	return args
}

func labelsOn(t *testing.T, s *clitest.Server) map[string]string {
	var list struct{ Rows []jobs.Job }
	r := clitest.Run(t, s.OperatorEnv(), "jobs", "--json")
	clitest.NoErrors(t, json.Unmarshal([]byte(r.Stdout), &list))
	labels := map[string]string{}
	for _, j := range list.Rows {
		labels[j.Key] = j.Label
	}
	return labels
}

func TestANoteLabelsAJobWithoutASchedule(t *testing.T) {
	t.Parallel()
	s := clitest.StartServer(t, "--data-dir", t.TempDir())
	clitest.Run(t, s.Env(), "run", "periodic", "--once-per", "24h", "--note", "Send invoices", "--", "true")
	clitest.Run(t, s.Env(), "run", "limited", "--overdue", "26h", "--note", "Export orders", "--", "true")
	testenv.Await(t, "the labels", func() bool {
		got := labelsOn(t, s)
		return got["periodic"] == "Send invoices" && got["limited"] == "Export orders"
	})
}

// One server gets only the declaration. The other gets only runs, as from lines that an earlier version has wrapped.
func TestAHundredLinesGetLabelsAndNoSecretIsSent(t *testing.T) {
	t.Parallel()
	var text string
	var want []string
	for line := range strings.Lines(clitest.ReadFile(t, "testdata/labels.txt")) {
		job, label, isJob := strings.Cut(strings.TrimSpace(line), " => ")
		if isJob && !strings.HasPrefix(job, "#") {
			text, want = text+job+"\n", append(want, label)
		}
	}
	declared, started := clitest.StartServer(t, "--data-dir", t.TempDir()), clitest.StartServer(t, "--data-dir", t.TempDir())
	toDeclared, declaration := tap(t, declared.Addr)
	toStarted, reports := tap(t, started.Addr)

	wrapped := piped(t, text, nil, "crontab", "wrap", "--user", "root", "--lock", "1", "--lock", "22", "--addr", toStarted)
	piped(t, wrapped.Stdout, declared.Env("TICKETING_ADDR="+toDeclared), "crontab", "check", "--user", "root", "--declare")
	var keys []string
	for line := range strings.Lines(wrapped.Stdout) {
		if !strings.Contains(line, " --schedule ") {
			t.Fatalf("not wrapped: %s%s", line, wrapped.Stderr)
		}
		args := harmlessRun(t, line)
		keys = append(keys, args[1])
		clitest.Run(t, started.Env(), args...)
	}
	if len(keys) != 100 {
		t.Fatalf("got %d lines: %v", len(keys), wrapped)
	}

	dump := keys[slices.Index(want, "pg_dump db1.internal")]
	shown := clitest.Run(t, declared.OperatorEnv(), "jobs", dump).Stdout
	if !strings.Contains(shown, "pg_dump db1.internal, in crontab of root") || !strings.Contains(shown, "the last program in a pipe") {
		t.Errorf("the job lacks its label, its file or its caveat:\n%s", shown)
	}

	for s, sent := range map[*clitest.Server]*clitest.SharedText{declared: declaration, started: reports} {
		var got map[string]string
		testenv.Await(t, "the labels of all lines", func() bool { // a result may be left to the sender
			got = labelsOn(t, s)
			return !slices.ContainsFunc(keys, func(key string) bool { return got[key] == "" })
		})
		for i, key := range keys {
			if got[key] != want[i] || !strings.Contains(sent.String(), want[i]) {
				t.Errorf("%s: got %q, want %q", key, got[key], want[i])
			}
		}
		before, _, leaks := strings.Cut(sent.String(), "hush")
		if leaks {
			t.Errorf("a secret was sent after %q", before[max(0, len(before)-100):])
		}
	}
}
