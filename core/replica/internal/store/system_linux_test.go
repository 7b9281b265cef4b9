package store

import (
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/ticketing-io/ticketing/internal/test/need"
)

// failingSyncDir is the variable that names the data directory of the process under strace.
const failingSyncDir = "FAILING_SYNC_DIR"

// After a failed sync, Linux marks the pages as clean, and the next sync succeeds without writing them. So the batch
// must fail. The test runs itself again under strace, which fails the first fdatasync of the segment.
func TestBatchFailsIfItsFirstDataSyncDoes(t *testing.T) {
	if dir := os.Getenv(failingSyncDir); dir != "" {
		storeWithFailingSync(t, dir)
		return
	}
	strace := need.Tool(t, "strace")
	if out, err := exec.Command(strace, "-qq", "-e", "trace=none", "true").CombinedOutput(); err != nil {
		t.Skipf("needs the permission to trace a process: %s", out)
	}

	for _, errno := range []string{"EIO", "ENOSPC", "EDQUOT"} {
		dir := t.TempDir()
		segment := filepath.Join(LogDir(dir), "00000000000000000001-0000000000000000.wal")
		cmd := exec.CommandContext(t.Context(), strace, "-f", "-qq", "-P", segment, "-e", "signal=none", "-e", "trace=fdatasync",
			"-e", "inject=fdatasync:when=1:error="+errno, os.Args[0], "-test.run=^"+t.Name()+"$")
		cmd.Env = append(os.Environ(), failingSyncDir+"="+dir)
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Errorf("%s: %v\n%s", errno, err, out)
		}
	}
}

func storeWithFailingSync(t *testing.T, dir string) {
	runtime.LockOSThread() // strace counts the calls of each thread
	s, err := Open(Options{Dir: dir, Logger: slog.New(slog.DiscardHandler), RaftLogger: hclog.NewNullLogger()})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	if err := s.Log.StoreLog(&raft.Log{Index: 1, Term: 1}); err != nil { // a file's first sync is an fsync
		t.Fatal(err)
	}
	if err := s.Log.StoreLog(&raft.Log{Index: 2, Term: 1, Data: []byte("a grant")}); err == nil {
		t.Fatal("a batch whose sync has failed was acknowledged")
	}
}
