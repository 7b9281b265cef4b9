package replica

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	"golang.org/x/sys/unix"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/replica/internal/store"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// smallDisk returns a directory on a file system of its own.
func smallDisk(t *testing.T, size string) string {
	t.Helper()
	dir := t.TempDir()
	if err := unix.Mount("tmpfs", dir, "tmpfs", 0, "size="+size); err != nil {
		t.Skip("can't mount a small file system:", err)
	}
	t.Cleanup(func() {
		if err := unix.Unmount(dir, unix.MNT_DETACH); err != nil {
			t.Error(err)
		}
	})
	return dir
}

// onDisk starts a durable single server.
func onDisk(t *testing.T, dir string, log *slog.Logger) (r *Replica, stop func()) {
	t.Helper()
	r, err := New(Options{Single: true, DataDir: dir, Logger: log, Fatal: func(err error) { t.Error("fatal:", err) }})
	if err != nil {
		t.Fatal(err)
	}
	s := service.New(r, service.Config{Limits: service.DefaultLimits(), Clustered: true})
	r.Start(s)
	return r, sync.OnceFunc(func() {
		ctx, cancel := context.WithTimeout(context.Background(), testenv.Patience)
		defer cancel()
		if err := r.Close(ctx); err != nil {
			t.Error(err)
		}
		s.Close()
	})
}

func awaitReady(t *testing.T, r *Replica) {
	t.Helper()
	testenv.AwaitNoError(t, testenv.Patience, func() error {
		if status := r.Status(); !status.Ready {
			return fmt.Errorf("not ready: %v", status.Reason)
		}
		return nil
	})
}

// almostFill appends to the log of a stopped node until only a few KiB of its segment are
// free.
func almostFill(t *testing.T, dir string) {
	t.Helper()
	stores, err := store.Open(store.Options{Dir: dir, Logger: slog.Default(), RaftLogger: hclog.NewNullLogger()})
	if err != nil {
		t.Fatal(err)
	}
	index, err := stores.Log.LastIndex()
	if err != nil {
		t.Fatal(err)
	}
	var last raft.Log
	if err := stores.Log.GetLog(index, &last); err != nil {
		t.Fatal(err)
	}
	for _, batch := range []struct{ entries, size int }{{store.SegmentSize>>20 - 1, 1 << 20}, {248, 4 << 10}} {
		for range batch.entries {
			index++
			if err := stores.Log.StoreLog(&raft.Log{Index: index, Term: last.Term, Type: raft.LogNoop, Data: make([]byte, batch.size)}); err != nil {
				t.Fatal(err)
			}
		}
	}
	if err := stores.Close(); err != nil {
		t.Fatal(err)
	}
}

// When the disk is full, the node reports how much space it needs. It serves again without a
// restart when there is space for one log segment.
func TestANodeServesAgainWhenTheDiskHasRoom(t *testing.T) {
	dir := smallDisk(t, "96m")
	data, filler := filepath.Join(dir, "data"), filepath.Join(dir, "filler")
	r, stop := onDisk(t, data, nil)
	awaitReady(t, r)
	stop()
	almostFill(t, data)
	var log bytes.Buffer // only read after the node has stopped
	r, stop = onDisk(t, data, slog.New(slog.NewTextHandler(&log, nil)))
	defer stop()
	awaitReady(t, r)

	full := bytes.Repeat([]byte{1}, 96<<20)
	if err := os.WriteFile(filler, full, 0o600); err == nil {
		t.Fatal("the disk is not full")
	}
	namesTheNeed := func() bool { return strings.Contains(r.Status().Reason, "needs 32 MiB") }
	for end := time.Now().Add(testenv.Patience); !namesTheNeed(); {
		decided := make(chan struct{})
		r.service.ProposeCommand(lock.Command{Kind: lock.KindLevel, Level: lock.Level}, func(lock.Result, error) { close(decided) })
		<-decided
		if time.Now().After(end) {
			t.Fatalf("the status doesn't say how much space is needed: %+v", r.Status())
		}
	}
	time.Sleep(2 * reopenPause)
	if !namesTheNeed() {
		t.Errorf("reason after more attempts: got %q", r.Status().Reason)
	}

	info, err := os.Stat(filler)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.Truncate(filler, info.Size()-store.SegmentSize-1<<20); err != nil {
		t.Fatal(err)
	}
	awaitReady(t, r)
	if grace := r.Status().GracePeriod; grace > 0 {
		t.Errorf("the full disk started a grace period of %v", grace)
	}
	stop()
	if lines := strings.Count(log.String(), "level=ERROR"); lines != 1 {
		t.Errorf("got %d logged errors, want 1:\n%s", lines, log.String())
	}
}
