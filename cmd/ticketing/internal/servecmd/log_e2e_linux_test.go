package servecmd

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"syscall"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// If the reader of its log exits, the server continues and keeps its locks.
func TestServerSurvivesTheReaderOfItsLog(t *testing.T) {
	t.Parallel()
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	s := clitest.Address(testenv.FreeAddr(t))
	cmd := clitest.Command(nil, "serve", "--in-memory", "--listen", string(s), "--admin-listen", "127.0.0.1:0", "--admin-audit-file", clitest.WriteFile(t, "audit", ""), "--log-level", "debug")
	cmd.Stderr = w
	server := testcluster.Run(t, cmd)
	w.Close()
	clitest.AcquireToken(t, s.Env(), "k", "--wait", "1m", "--lease", "250s")
	r.Close()
	for range 3 { // each reload writes to the log
		server.Signal(syscall.SIGHUP)
		time.Sleep(50 * time.Millisecond)
		clitest.WantHeld(t, s, "k")
	}
	if code := server.Stop(); code != exitcode.OK {
		t.Errorf("exit code %d, want %d", code, exitcode.OK)
	}
}

// JOURNAL_STREAM is inherited, so lines get a level only if it names the server's own standard error.
func TestOnlyTheJournalGetsLevels(t *testing.T) {
	t.Parallel()
	// The server logs a warning about a variable, and then fails.
	const marked = `^(<[346]>.*\n)*<4>time=.* level=WARN .*\n(<[346]>.*\n)*<3>ticketing serve: .*\n(<3>.*\n)+$`
	const plain = `^([^<].*\n)+$`
	notADirectory := clitest.WriteFile(t, "file", "")
	for offset, want := range []string{marked, plain} {
		log, err := os.Create(filepath.Join(t.TempDir(), "log"))
		if err != nil {
			t.Fatal(err)
		}
		defer log.Close()
		var stat syscall.Stat_t
		if err := syscall.Fstat(int(log.Fd()), &stat); err != nil {
			t.Fatal(err)
		}

		env := []string{fmt.Sprintf("JOURNAL_STREAM=%d:%d", stat.Dev, stat.Ino+uint64(offset)), "TICKETING_MISSPELT=1"}
		cmd := clitest.Command(env, "serve", "--data-dir", filepath.Join(notADirectory, "data"),
			"--listen", "127.0.0.1:0", "--admin-listen", "127.0.0.1:0")
		cmd.Stderr = log
		failure := cmd.Run()
		got, err := os.ReadFile(log.Name())
		if failure == nil || err != nil || !regexp.MustCompile(want).Match(got) {
			t.Errorf("got %v, %v, want a failure and %s:\n%s", failure, err, want, got)
		}
	}
}
