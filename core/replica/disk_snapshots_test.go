package replica

import (
	"errors"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ticketing-io/ticketing/core/lock"
)

// failingSnapshots is a snapshot store whose steps return the given errors.
type failingSnapshots struct {
	raft.SnapshotStore
	raft.SnapshotSink
	create, write, close error
}

func (f failingSnapshots) Create(raft.SnapshotVersion, uint64, uint64, raft.Configuration, uint64, raft.Transport) (raft.SnapshotSink, error) {
	return f, f.create
}
func (f failingSnapshots) Write(p []byte) (int, error) { return len(p), f.write }
func (f failingSnapshots) Close() error                { return f.close }
func (f failingSnapshots) Cancel() error               { return nil }

// snapshotTally records the snapshots that are reported to it.
type snapshotTally struct{ reports []error }

func (s *snapshotTally) SnapshotStored(_ time.Duration, err error) {
	s.reports = append(s.reports, err)
}
func (*snapshotTally) Applied(uint64, *lock.Entry, *lock.Outcome, time.Duration) {}
func (*snapshotTally) Restored(*lock.Machine)                                    {}
func (*snapshotTally) Committed(int, time.Duration)                              {}
func (*snapshotTally) Stored(int, time.Duration)                                 {}
func (*snapshotTally) ServingChanged(bool)                                       {}

// A stored or failed snapshot is reported once. A canceled one is not. Failures are also
// logged.
func TestEachSnapshotIsReportedOnce(t *testing.T) {
	full := errors.New("no space left on device")
	for _, test := range []struct {
		name   string
		store  failingSnapshots
		cancel bool
		want   []error
	}{
		{"stored", failingSnapshots{}, false, []error{nil}},
		{"create fails", failingSnapshots{create: full}, false, []error{full}},
		{"write fails", failingSnapshots{write: full}, true, []error{full}},
		{"close fails", failingSnapshots{close: full}, true, []error{full}},
		{"canceled", failingSnapshots{}, true, nil},
	} {
		t.Run(test.name, func(t *testing.T) {
			seen := &snapshotTally{}
			var log strings.Builder
			r := &Replica{opts: Options{Observer: seen}, log: slog.New(slog.NewTextHandler(&log, nil))}
			sink, err := watchedSnapshots{test.store, r.snapshotStored}.Create(1, 1, 1, raft.Configuration{}, 1, nil)
			if err == nil {
				_, err := sink.Write([]byte("state"))
				if err == nil && (!test.cancel || test.store.close != nil) {
					sink.Close()
					sink.Close() // as raft does
				}
				if test.cancel {
					sink.Cancel()
				}
			}
			if len(seen.reports) != len(test.want) || len(test.want) == 1 && !errors.Is(seen.reports[0], test.want[0]) {
				t.Errorf("reports: got %v, want %v", seen.reports, test.want)
			}
			failed := len(test.want) == 1 && test.want[0] != nil
			if got := strings.Contains(log.String(), "level=WARN") && strings.Contains(log.String(), full.Error()); got != failed {
				t.Errorf("failure logged: got %v, want %v:\n%s", got, failed, &log)
			}
		})
	}
}
